// Export and import of a prefix. The code of `etcdctl export` and `etcdctl import` does the work.

import { job, patiently, send, silence } from "../client/gateway.js";
import { member } from "../client/member.js";
import { prefixRange, toWire } from "../client/ranges.js";
import { read, readable } from "../client/reads.js";
import { changing } from "../client/writes.js";
import { toast } from "../widgets/dialog.js";
import { h } from "../widgets/dom.js";
import { download } from "../widgets/download.js";
import { count, counted } from "../widgets/format.js";
import { field } from "../widgets/parts.js";
import { askWithPlan } from "./plan.js";

/** @typedef {import("../client/bytes.js").Bytes} Bytes */

/** The page holds the whole file of an export, and the member that of an import. */
const bytesMax = { export: 100_000_000, import: 4 * 1024 * 1024 };

/**
 * Saves the keys that the user may read, all as they were at one revision.
 * @param {Bytes} prefix
 */
export async function exportPrefix(prefix) {
  toast("Exporting…");
  const ranges = readable(prefixRange(prefix)).map(toWire);
  const { revision } = await read({ ...ranges[0], count_only: true });
  const pieces = [];
  let size = 0;
  for (const range of ranges) {
    for (let { key } = range; key; key = pieces.at(-1).next) {
      const body = JSON.stringify({ ...range, key, prefix: btoa(prefix) });
      pieces.push(await job(`export?cluster=${member.clusterID}&revision=${revision}`, body));
      size += pieces.at(-1).text.length;
      if (size > bytesMax.export) throw new Error("the console exports at most 100 MB. Use etcdctl export");
    }
  }
  download(new Blob([pieces[0].start, ...pieces.map(({ text }) => text), pieces[0].end]), prefix, "yaml");
  const keys = pieces.reduce((sum, piece) => sum + piece.keys, 0);
  toast(`Exported ${counted(keys, "key")}. Those with a lease are left out.`);
}

/** @param {Bytes} prefix */
export function askToImport(prefix) {
  const input = h("input", { type: "file", accept: ".yaml,.yml,.json" });
  return askWithPlan("Import", prefix, [field("File", input)], async () => {
    const file = input.files?.[0];
    if (!file) return "A file of Export or of etcdctl export. No key is deleted.";
    if (file.size > bytesMax.import) return "The console imports at most 4 MiB. Use etcdctl import.";
    const body = new Uint8Array(await file.arrayBuffer());
    const query = new URLSearchParams({ cluster: member.clusterID, prefix: btoa(prefix), name: file.name });
    /** @param {string} path @returns {Promise<any>} */
    const post = async (path) => (await send(path, body, patiently)).json().catch(silence);
    /** @type {{seenRevision: number, steps: any[], warnings: string[]}} */
    const { seenRevision, steps, warnings, ...counts } = await post(`import-plan?${query}`);
    return {
      counts,
      steps: steps.map((step) => ({ ...step, key: atob(step.key) })),
      warning: warnings.map((text) => `${text[0].toUpperCase()}${text.slice(1)}.`).join(" "),
      async apply(progress) {
        progress("Writing… This goes on if you close the form.");
        /** @type {import("./undo.js").Outcome} */
        const outcome = await changing(post(`import?${query}&seen=${seenRevision}`));
        const { written, skipped, error, revisionBefore } = outcome;
        const reason = error ?? (skipped > 0 && "someone else has changed one of these keys");
        if (reason) throw new Error(`${reason}, so the import has ended after ${counted(written, "key")}`);
        toast(
          `Imported ${counted(written, "key")}. Undo goes back to revision ${count(revisionBefore ?? 0)}.`,
        );
      },
    };
  });
}
