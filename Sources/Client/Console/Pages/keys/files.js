// Export and import of a prefix.

import { escaped, plainText } from "../client/bytes.js";
import { isSecret } from "../client/kubernetes.js";
import { exportKeys, importKeys, planImport } from "../client/transfer.js";
import { toast } from "../widgets/dialog.js";
import { h } from "../widgets/dom.js";
import { download } from "../widgets/download.js";
import { count, counted, size } from "../widgets/format.js";
import { field } from "../widgets/parts.js";
import { askWithPlan } from "./plan.js";

/** @typedef {import("../client/bytes.js").Bytes} Bytes */

/** A longer value is shown in part, from a little before its first difference on. */
const preview = { bytes: 72, leadBytes: 24 };

/** @param {Bytes} prefix */
export async function exportPrefix(prefix) {
  toast("Exporting…");
  const { file, keys } = await exportKeys(prefix);
  download(file, prefix, "json");
  toast(`Exported ${counted(keys, "key")}.`);
}

/** @param {Bytes} prefix */
export function askToImport(prefix) {
  const input = h("input", { type: "file", accept: ".json" });
  return askWithPlan("Import", prefix, [field("File", input)], async () => {
    const file = input.files?.[0];
    if (!file) return "A file of Export, or of etcdctl get --prefix --write-out=json. No key is deleted.";
    const { writes, leased, same } = await planImport(file, prefix);
    const change = writes.filter(({ seen }) => seen).length;
    /** @type {import("./plan.js").Plan["steps"]} */
    const steps = writes.map(stepOf);
    for (const { key } of leased) steps.push({ action: "leaseGone", key });
    return {
      counts: { create: writes.length - change, change, same, leaseGone: leased.length },
      steps,
      warning: warningOf(writes),
      async apply(progress, signal) {
        for await (const written of importKeys(writes)) {
          const text = `Imported ${count(written)} of ${counted(writes.length, "key")}.`;
          progress(text);
          toast(text);
          if (signal.aborted) break;
        }
      },
    };
  });
}

/** @param {import("../client/transfer.js").Write} write @returns {import("./plan.js").Step} */
function stepOf({ key, value, seen }) {
  let same = 0;
  if (seen && Math.max(value.length, seen.value.length) > preview.bytes)
    while (same < value.length && value[same] === seen.value[same]) same += 1;
  const start = Math.max(0, same - preview.leadBytes);
  const [oldPreview, newPreview] = [seen && excerpt(seen.value, start), excerpt(value, start)];
  return { action: seen ? "change" : "create", key, oldPreview, newPreview };
}

/** @param {Bytes} value @param {number} start */
function excerpt(value, start) {
  if (isSecret(value)) return `(a Secret of ${size(value.length)})`;
  const end = start + preview.bytes;
  const text = `${start ? "..." : ""}"${escaped(value.slice(start, end))}"${end < value.length ? "..." : ""}`;
  return start || end < value.length ? `${text} (${size(value.length)})` : text;
}

/**
 * A value that was typed into the file by hand may happen to be valid base64, as `8080` is.
 * @param {import("../client/transfer.js").Write[]} writes
 */
function warningOf(writes) {
  const emptied = writes.filter(({ value, seen }) => seen && !value).length;
  const garbled = writes.filter(
    ({ value, seen }) => (seen ? isText(seen.value) : value.length <= preview.bytes) && !isText(value),
  );
  const texts = [
    emptied > 0 && `This empties ${counted(emptied, "value")}.`,
    garbled.length > 0 && `This writes ${counted(garbled.length, "value")} that cannot be read as text.`,
    garbled.length > 0 && "Values in the file must be in base64.",
  ];
  return texts.filter(Boolean).join(" ");
}

/** @param {Bytes} value */
function isText(value) {
  return plainText(value.replaceAll("\r", "")) !== undefined;
}
