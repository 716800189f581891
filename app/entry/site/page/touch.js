// Touch screens. The browser turns a tap into a click, but xterm.js ignores swipes.

const ROWS_PER_WHEEL_STEP = 2; // as far as Textual scrolls, so that the text follows the finger

// Turns a vertical swipe into steps of the wheel, at the place where it started.
export function scrollOnSwipe(terminal, container) {
  let start = null;
  let sentSteps = 0;
  container.addEventListener("pointerdown", (event) => {
    const isSwipe = event.pointerType !== "mouse" && event.isPrimary && container.classList.contains("active");
    start = isSwipe ? event : null;
    sentSteps = 0;
  });
  container.addEventListener("pointermove", (event) => {
    if (event.pointerId !== start?.pointerId || !event.buttons) {
      return;
    }
    const stepHeight = (ROWS_PER_WHEEL_STEP * container.clientHeight) / terminal.rows;
    const steps = Math.trunc((start.clientY - event.clientY) / stepHeight);
    while (sentSteps !== steps) {
      const deltaY = Math.sign(steps - sentSteps);
      const { clientX, clientY } = start;
      const deltaMode = WheelEvent.DOM_DELTA_LINE;
      terminal.element.dispatchEvent(new WheelEvent("wheel", { deltaY, deltaMode, clientX, clientY }));
      sentSteps += deltaY;
    }
  });
}

// Every tap focuses the terminal's hidden text area. Without this, the on-screen keyboard would cover the run.
export function setTyping(terminal, isTyping) {
  terminal.textarea.inputMode = isTyping ? "text" : "none";
}
