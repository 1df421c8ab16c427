// Export and import of a prefix.

import { exportKeys, importKeys, planImport } from "../client/transfer.js";
import { toast } from "../widgets/dialog.js";
import { h } from "../widgets/dom.js";
import { download } from "../widgets/download.js";
import { count, counted } from "../widgets/format.js";
import { field } from "../widgets/parts.js";
import { askWithPlan } from "./plan.js";

/** @typedef {import("../client/bytes.js").Bytes} Bytes */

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
    const steps = writes.map(({ key, seen }) => ({ action: seen ? "change" : "create", key }));
    for (const { key } of leased) steps.push({ action: "leaseGone", key });
    return {
      counts: { create: writes.length - change, change, same, leaseGone: leased.length },
      steps,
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
