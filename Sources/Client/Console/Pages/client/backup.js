// The file of `etcdctl snapshot save`.

import { toArray } from "./bytes.js";
import { results, send } from "./gateway.js";

/** Parts are handed to the browser in groups, and it moves them to its disk. */
const groupParts = 256;
/** A backup is whole sectors and a SHA-256. */
const [sectorBytes, checksumBytes] = [512, 32];

/** @param {AbortSignal} signal @param {(bytes: number, total: number) => void} progress */
export async function readBackup(signal, progress) {
  const [groups, parts] = [[new Blob()], [new Uint8Array()]];
  let bytes = 0;
  const response = await send("../v3/maintenance/snapshot", "{}", { signal });
  for await (const { blob = "", remaining_bytes = 0 } of results(response)) {
    const part = toArray(atob(blob));
    if (parts.push(part) === groupParts) groups.push(new Blob(parts.splice(0)));
    bytes += part.length;
    progress(bytes, bytes + Number(remaining_bytes));
  }
  if (bytes % sectorBytes !== checksumBytes) throw new Error("the backup has ended early, and was not saved");
  return new Blob([...groups, ...parts]);
}
