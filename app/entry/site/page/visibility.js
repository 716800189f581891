// Whether anyone can see the page: its tab is in front, and its frame, if any, is scrolled into view.
import { IS_IN_FRAME } from "./frame.js";

const MIN_SHARE_IN_VIEW = 0.1; // With less, the reader sees only the frame's edge.

const listeners = [];
const notify = () => listeners.forEach((listener) => listener());
let isInView = !IS_IN_FRAME;

export function isVisible() {
  return isInView && !document.hidden;
}

// Calls `listener` now, and whenever `isVisible` may have changed.
export function onVisibilityChange(listener) {
  listeners.push(listener);
  listener();
}

export function untilVisible() {
  return new Promise((resolve) => onVisibilityChange(() => isVisible() && resolve()));
}

function observeFrame(entries) {
  const { intersectionRatio, intersectionRect } = entries.at(-1);
  isInView = intersectionRatio >= MIN_SHARE_IN_VIEW && intersectionRect.width * intersectionRect.height > 0;
  notify();
}

document.addEventListener("visibilitychange", notify);
if (IS_IN_FRAME) {
  new IntersectionObserver(observeFrame, { threshold: [0, MIN_SHARE_IN_VIEW] }).observe(document.documentElement);
}
