// Notices that the site was built again. The files of this page are then gone from the host; see site/folder.py.

const ASSETS_FOLDER = /swarmscope-[0-9a-f]{16}(?=\/page\.js|\/version\.js)/;

// Returns whether the host now has another version of the page. The request also replaces the cached page.
export async function isOutdated() {
  try {
    const response = await fetch(location.href, { cache: "reload" });
    const current = (await response.text()).match(ASSETS_FOLDER)?.[0];
    return current !== undefined && current !== import.meta.url.match(ASSETS_FOLDER)[0];
  } catch {
    return false;
  }
}
