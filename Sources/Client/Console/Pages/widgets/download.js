// Saving a file.

import { h } from "./dom.js";

/** The browser has begun to save the file by then. */
const keptMs = 60_000;

/**
 * The name gets the time, in UTC.
 * @param {Blob} file
 * @param {string} name
 * @param {string} suffix
 */
export function download(file, name, suffix) {
  const href = URL.createObjectURL(file);
  const time = new Date().toISOString().replace(/[-:]|\.\d+/g, "");
  h("a", {
    href,
    download: `${`etcd-${name.slice(0, 100)}-${time}`.replace(/\W+/g, "-")}.${suffix}`,
  }).click();
  setTimeout(() => URL.revokeObjectURL(href), keptMs);
}
