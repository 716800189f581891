// In a frame, the wheel, swipes and keys belong to the surrounding page until the reader clicks the terminal.

export const IS_IN_FRAME = window.top !== window;
const IS_TOUCH = matchMedia("(pointer: coarse)").matches;
const HOW_TO_ENTER = IS_TOUCH
  ? "Tap the run to scroll in it"
  : "Click the run, or press Enter here, to use the keyboard and to scroll in it";
const HOW_TO_LEAVE = IS_TOUCH
  ? "Tap outside the run to scroll the page"
  : "Press Esc, then Tab, to return to the page";

let followsEscape = false;

// `hint` is the button below the terminal. It is the frame's only tab stop, so that Tab can pass the frame.
export function shareInputWithPage(terminal, container, hint) {
  const setActive = (isActive) => {
    container.classList.toggle("active", isActive);
    hint.textContent = isActive ? HOW_TO_LEAVE : HOW_TO_ENTER;
    followsEscape = false;
  };
  const hideFromTerminal = (event) => {
    if (!container.classList.contains("active")) {
      event.stopPropagation();
    }
  };
  terminal.textarea.tabIndex = -1;
  terminal.textarea.addEventListener("focus", () => setActive(true));
  terminal.textarea.addEventListener("blur", () => setActive(false));
  container.addEventListener("wheel", hideFromTerminal, { capture: true, passive: true });
  container.addEventListener("pointerdown", () => (followsEscape = false));
  hint.addEventListener("click", () => terminal.focus());
  setActive(false);
}

// Returns whether `event` is a Tab after an Esc, which moves the focus out of the frame. Call it for every key event.
export function isLeavingFrame({ type, key }) {
  if (!IS_IN_FRAME || type !== "keydown" || key === "Shift") {
    return false;
  }
  const isLeaving = followsEscape && key === "Tab";
  followsEscape = key === "Escape";
  return isLeaving;
}
