// The pane for one key: its value and its history, as they change.

import { readHistory } from "../client/history.js";
import { Decoder, describe, isSecret } from "../client/kubernetes.js";
import { repeat } from "../client/pacing.js";
import { keyRange } from "../client/ranges.js";
import { Flood, watch } from "../client/watch.js";
import { mayChange, writes } from "../client/writes.js";
import { h, update } from "../widgets/dom.js";
import { count, size } from "../widgets/format.js";
import { leaseLink } from "../widgets/links.js";
import { badge, blank, button, card, facts, segments, trouble } from "../widgets/parts.js";
import { formsOf, valueBlock } from "../widgets/value.js";
import { askToDelete } from "./confirmations.js";
import { edit } from "./editor.js";
import { heading } from "./heading.js";
import { Timeline } from "./timeline.js";

/** @typedef {import("../client/bytes.js").Bytes} Bytes */
/** @typedef {import("../client/reads.js").Pair} Pair */

/** @param {HTMLElement} parent @param {Bytes} key @param {AbortSignal} signal */
export function showKey(parent, key, signal) {
  const [head, value] = [h("div", {}, heading(key)), new ValueView()];
  const [reading, watching] = [trouble(), trouble()];
  const timeline = new Timeline(key, signal, () => refresh());
  const decoder = new Decoder();
  /** @type {number[]} */
  let deletions = [];

  function toggleSecrets() {
    decoder.showsSecrets = !decoder.showsSecrets;
    refresh();
  }

  async function load() {
    const history = await readHistory(key, deletions, timeline.limit);
    const { present, states } = history;
    const pairs = states.flatMap(({ pair }) => pair ?? []);
    await decoder.decode(pairs);
    const secret = pairs.find((pair) => isSecret(pair.value));
    const toggle = secret && button(secret.isHidden ? "Show data" : "Hide data", toggleSecrets);
    update(head, heading(key, toggle, ...actions(key, present)));
    timeline.show(history);
    value.show(history);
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
    value.element,
  );
  parent.append(pane, card("History", undefined, timeline.element));
}

/** The present value, in the form that the user has chosen. */
class ValueView {
  element = h("div");
  /** @type {Pair | undefined} */
  #shown;
  /** @type {import("../widgets/value.js").Form | undefined} */
  #wanted;

  /** @param {import("../client/history.js").History} history */
  show({ present, states }) {
    const absence = states.length ? `was deleted at revision ${count(states[0].revision)}` : "does not exist";
    if (!present) update(this.element, blank(`This key ${absence}.`));
    else if (present.revision !== this.#shown?.revision || present.isHidden !== this.#shown.isHidden)
      this.#draw(present);
    this.#shown = present;
  }

  /** @param {Pair} pair */
  #draw(pair) {
    const forms = formsOf(pair);
    const form = this.#wanted && forms.includes(this.#wanted) ? this.#wanted : forms[0];
    const choice = segments("Form of the value", forms, form, (chosen) => {
      this.#wanted = chosen;
      this.#draw(pair);
    });
    const absence = pair.isHidden ? "The data of a Secret is hidden." : "The value is empty.";
    update(
      this.element,
      h("div", { class: "toolbar" }, pairFacts(pair), forms.length > 1 && choice),
      pair.value && form ? valueBlock(pair, form) : blank(absence),
    );
  }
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
function pairFacts({ value, version, revision, created, lease, object }) {
  return facts({
    Kind: object?.kind,
    Name: object?.name,
    "Not decoded": !object && describe(value),
    Size: size(value.length),
    Version: count(version),
    "Mod revision": count(revision),
    "Create revision": count(created),
    Lease: lease && leaseLink(lease),
  });
}
