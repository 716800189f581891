// Connects the browser's address and history to the application. runtime/address_bar.py is the other end.
import { IS_IN_FRAME } from "./frame.js";

const FIRST_ADDRESS = location.href;
let navigations = 0;

// Calls `onNavigation` with the current address, and again after a link, Back or Forward has changed it.
export function followAddress(onNavigation) {
  const report = () => onNavigation({ number: ++navigations, address: location.href, entry: history.state });
  addEventListener("popstate", report);
  report();
}

export function setAddress({ entry, isNew, navigation }) {
  if (navigation !== navigations) {
    return; // This describes an entry that the user has left since.
  }
  const address = withoutFragment() + (entry.fragment && `#${entry.fragment}`);
  if (isNew && !IS_IN_FRAME) {
    history.pushState(entry, "", address);
  } else {
    history.replaceState(entry, "", address); // A frame shares its history with the page around it.
  }
  const scenario = entry.fragment.split(/[?/]/)[0];
  document.title = scenario ? `${scenario} · Swarmscope` : "Swarmscope";
}

// Starts the application again. A frame returns to the run that its page embeds, because it has no Back button.
export function restart() {
  if (IS_IN_FRAME) {
    history.replaceState(null, "", FIRST_ADDRESS);
  }
  location.reload();
}

export function forgetAddress() {
  history.replaceState(null, "", withoutFragment());
}

function withoutFragment() {
  return location.href.split("#")[0];
}
