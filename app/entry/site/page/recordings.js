// Lets the user open a recording, by dropping its file on the page or with the browser's file picker.

const MAX_BYTES = 500e6 + 1; // above the limit for a recording, so that a larger file is refused and not cut

const dialog = document.querySelector("#open");
const input = dialog.querySelector("input");

// Calls `onFile` with the name and the content of each file that the user drops or picks.
export function acceptRecordings(onFile) {
  const read = async (file) => {
    if (file) {
      // A folder cannot be read. As an empty file, it gets the application's error message.
      const content = await file.slice(0, MAX_BYTES).arrayBuffer().catch(() => new ArrayBuffer(0));
      onFile({ name: file.name, content });
    }
  };
  addEventListener("dragover", (event) => event.preventDefault());
  addEventListener("drop", (event) => {
    event.preventDefault();
    dialog.close();
    read(event.dataTransfer.files[0]);
  });
  input.addEventListener("change", () => {
    dialog.close();
    read(input.files[0]);
  });
}

export function pickRecording() {
  input.value = ""; // Picking the same file again would not count as a change.
  try {
    input.showPicker();
  } catch {
    dialog.showModal(); // A browser opens its picker only shortly after a key or a tap, so ask for another one.
  }
}
