// The pane for a prefix: what it holds, who waits in it, and its changes.

import { repeat } from "../client/pacing.js";
import { prefixRange } from "../client/ranges.js";
import { countKeys, hasSizes, measure } from "../client/reads.js";
import { session } from "../client/session.js";
import { mayChange, mayWrite, writes } from "../client/writes.js";
import { queueTable, readQueue } from "../leases/queue.js";
import { h, update } from "../widgets/dom.js";
import { count, size } from "../widgets/format.js";
import { button, card, facts, trouble } from "../widgets/parts.js";
import { askToDeletePrefix } from "./confirmations.js";
import { edit } from "./editor.js";
import { Feed } from "./feed.js";
import { askToImport, exportPrefix } from "./files.js";
import { heading } from "./heading.js";
import { askToUndo } from "./undo.js";

/**
 * @param {HTMLElement} parent
 * @param {import("../client/bytes.js").Bytes} prefix
 * @param {AbortSignal} signal
 */
export function showPrefix(parent, prefix, signal) {
  const [head, queue, undone] = [h("div"), h("div"), h("div")];
  const [{ element, report }, acting] = [trouble(), trouble()];
  const mayUndo = mayChange(prefixRange(prefix));
  const feed = new Feed(
    prefix,
    signal,
    mayUndo ? (revision) => askToUndo(prefix, undone, revision) : undefined,
  );
  /** @type {{keys?: number, usage?: import("../client/reads.js").Usage}} */
  const known = {};

  function render() {
    const { keys, usage } = known;
    /** @param {(name: typeof prefix) => Promise<unknown>} act */
    const reported = (act) => () => act(prefix).then(() => acting.report(), acting.report);
    const actions = [
      mayWrite() && button("New key", () => edit(prefix), "primary"),
      mayUndo && button("Undo", () => askToUndo(prefix, undone, feed.beforeLastChange)),
      mayWrite() && button("Import", () => askToImport(prefix)),
      Boolean(keys) && button("Export", reported(exportPrefix)),
      prefix && Boolean(keys) && mayUndo && button("Delete all", reported(askToDeletePrefix), "danger"),
    ];
    update(head, heading(prefix, ...actions), h("div", { class: "toolbar" }, figures(keys, usage)));
  }

  async function load() {
    const [keys, found] = await Promise.all([countKeys(prefix), readQueue(prefix)]);
    known.keys = keys;
    render();
    update(queue, found && card(found.kind, undefined, queueTable(found)));
  }

  async function weigh() {
    known.usage = (await measure(prefix)).get(prefix);
    render();
  }

  render();
  for (const again of [
    repeat(signal, load, { everyMs: 2000, report }),
    repeat(signal, weigh, { everyMs: 30_000 }),
  ]) {
    writes.addEventListener("write", again, { signal });
  }
  parent.append(
    h("section", { class: "card", "aria-label": "Prefix" }, head, element, acting.element),
    undone,
    queue,
    feed.element,
  );
}

/** @param {number | undefined} keys @param {import("../client/reads.js").Usage | undefined} usage */
function figures(keys, usage) {
  return facts({
    [session.login.rights.isRoot ? "Keys" : "Keys you may read"]: keys === undefined ? "–" : count(keys),
    Size: hasSizes() && (usage ? size(usage.bytes) : "–"),
    History: hasSizes() && (usage ? size(usage.history) : "–"),
    "Writes to these keys": hasSizes() && (usage ? count(usage.writes) : "–"),
  });
}
