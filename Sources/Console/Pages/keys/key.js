// The pane for one key: its value and its history, as they change.

import { readHistory } from "../client/history.js";
import { repeat } from "../client/pacing.js";
import { keyRange } from "../client/ranges.js";
import { Flood, watch } from "../client/watch.js";
import { mayChange, writes } from "../client/writes.js";
import { h, update } from "../widgets/dom.js";
import { count, size } from "../widgets/format.js";
import { leaseLink } from "../widgets/links.js";
import { badge, blank, button, card, facts, segments, trouble } from "../widgets/parts.js";
import { formsOf, linesOf, valueBlock } from "../widgets/value.js";
import { askToDelete } from "./confirmations.js";
import { edit } from "./editor.js";
import { heading } from "./heading.js";
import { Timeline } from "./timeline.js";

/** @typedef {import("../client/bytes.js").Bytes} Bytes */
/** @typedef {import("../client/reads.js").Pair} Pair */

/** @param {HTMLElement} parent @param {Bytes} key @param {AbortSignal} signal */
export function showKey(parent, key, signal) {
  const [head, value] = [h("div", {}, heading(key)), h("div")];
  const [reading, watching] = [trouble(), trouble()];
  const timeline = new Timeline(key, () => refresh());
  /** @type {number[]} */
  let deletions = [];
  let shownRevision = -1;
  /** @type {import("../widgets/value.js").Form | undefined} */
  let wantedForm;

  /** @param {Pair} pair */
  function showValue(pair) {
    const forms = formsOf(pair.value);
    const form = wantedForm && forms.includes(wantedForm) ? wantedForm : forms[0];
    const choice = segments("Form of the value", forms, form, (chosen) => {
      wantedForm = chosen;
      showValue(pair);
    });
    const block = pair.value ? valueBlock(linesOf(pair.value, form), form) : blank("The value is empty.");
    update(value, h("div", { class: "toolbar" }, pairFacts(pair), choice), block);
  }

  async function load() {
    const history = await readHistory(key, deletions, timeline.limit);
    const { present, states } = history;
    update(head, heading(key, ...actions(key, present)));
    timeline.show(history);
    const absence = states.length ? `was deleted at revision ${count(states[0].revision)}` : "does not exist";
    if (!present) update(value, blank(`This key ${absence}.`));
    else if (present.revision !== shownRevision) showValue(present);
    shownRevision = present?.revision ?? -1;
  }

  const refresh = repeat(signal, load, { report: reading.report });
  writes.addEventListener("write", refresh, { signal });
  watch(signal, {
    begin(now) {
      deletions = [];
      const range = keyRange(key);
      return [
        { range, from: 1, onlyDeletions: true },
        { range, from: now },
      ];
    },
    changed(changes) {
      for (const { version, revision } of changes) if (!version) deletions.push(revision);
      refresh();
    },
  }).catch((error) => watching.report(error instanceof Flood && error));
  const pane = h(
    "section",
    { class: "card", "aria-label": "Key" },
    head,
    reading.element,
    watching.element,
    value,
  );
  parent.append(pane, card("History", undefined, timeline.element));
}

/** @param {Bytes} key @param {Pair | undefined} present */
function actions(key, present) {
  if (!mayChange(keyRange(key))) return [badge("Read only")];
  if (!present) return [button("Create", () => edit(key), "primary")];
  return [
    button("Edit", () => edit(key, present), "primary"),
    button("Delete", () => askToDelete(present), "danger"),
  ];
}

/** @param {Pair} pair */
function pairFacts({ value, version, revision, created, lease }) {
  return facts({
    Size: size(value.length),
    Version: count(version),
    "Mod revision": count(revision),
    "Create revision": count(created),
    Lease: lease && leaseLink(lease),
  });
}
