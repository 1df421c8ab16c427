// The pane for a prefix: what it holds, who waits in it, and its changes.

import { repeat } from "../client/pacing.js";
import { prefixRange } from "../client/ranges.js";
import { countKeys, measure } from "../client/reads.js";
import { session } from "../client/session.js";
import { mayChange, writes } from "../client/writes.js";
import { queueTable, readQueue } from "../leases/queue.js";
import { h, update } from "../widgets/dom.js";
import { count, size } from "../widgets/format.js";
import { button, card, facts, trouble } from "../widgets/parts.js";
import { askToDeletePrefix } from "./confirmations.js";
import { edit } from "./editor.js";
import { feedCard } from "./feed.js";
import { heading } from "./heading.js";

/**
 * @param {HTMLElement} parent
 * @param {import("../client/bytes.js").Bytes} prefix
 * @param {AbortSignal} signal
 */
export function showPrefix(parent, prefix, signal) {
  const [head, queue] = [h("div"), h("div")];
  const { element, report } = trouble();
  const { isRoot, writable } = session.login.rights;
  /** @type {{keys?: number, usage?: import("../client/reads.js").Usage}} */
  const known = {};

  function render() {
    const { keys, usage } = known;
    const mayDelete = prefix && Boolean(keys) && mayChange(prefixRange(prefix));
    const figures = facts({
      [isRoot ? "Keys" : "Keys you may read"]: keys === undefined ? "–" : count(keys),
      Size: isRoot && (usage ? size(usage.bytes) : "–"),
      "Writes to these keys": isRoot && (usage ? count(usage.writes) : "–"),
    });
    const actions = [
      writable.length > 0 && button("New key", () => edit(prefix), "primary"),
      mayDelete && button("Delete all", () => askToDeletePrefix(prefix).catch(report), "danger"),
    ];
    update(head, heading(prefix, ...actions), h("div", { class: "toolbar" }, figures));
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
    h("section", { class: "card", "aria-label": "Prefix" }, head, element),
    queue,
    feedCard(prefix, signal),
  );
}
