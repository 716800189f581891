// Connects the browser's address and history to the application. browser/address_bar.py is the other end.
import { IS_IN_FRAME } from "./frame.js";

const FIRST_ADDRESS = location.href;
let navigations = 0;

// Calls `onNavigation` with the current address, and again after a link, Back or Forward has changed it.
export function followAddress(onNavigation) {
  const report = () =>
    onNavigation({ number: ++navigations, address: location.href, entry: history.state, place: storedPlace() });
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

// The place in a run changes with every frame. Browsers limit the changes of their history, so it goes to the
// tab's storage.
export function setPlace({ place, navigation }) {
  if (navigation === navigations) {
    ifStorageIsAllowed(() => sessionStorage.setItem(placeKey(), place));
  }
}

function storedPlace() {
  return history.state && ifStorageIsAllowed(() => JSON.parse(sessionStorage.getItem(placeKey())));
}

function placeKey() {
  return `swarmscope ${location.href} ${history.state?.recording}`;
}

// Returns the result of `access`, or null if the browser refuses it. storage.js tells the user about a refusal.
function ifStorageIsAllowed(access) {
  try {
    return access();
  } catch {
    return null;
  }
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
