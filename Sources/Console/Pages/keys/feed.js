// The changes below a prefix as they happen, after those of the last revisions.

import { escaped } from "../client/bytes.js";
import { explain } from "../client/gateway.js";
import { repeat } from "../client/pacing.js";
import { prefixRange } from "../client/ranges.js";
import { readable } from "../client/reads.js";
import { Flood, watch } from "../client/watch.js";
import { h, update } from "../widgets/dom.js";
import { count } from "../widgets/format.js";
import { link } from "../widgets/links.js";
import { badge, blank, button, card, table } from "../widgets/parts.js";
import { changeBadge } from "./timeline.js";

const replayedRevisions = 1000;
const rowsMax = 50;
const previewBytes = 80;

/** @param {import("../client/bytes.js").Bytes} prefix @param {AbortSignal} signal */
export function feedCard(prefix, signal) {
  const [content, control] = [h("div", { class: "feed" }), h("div", { class: "actions" })];
  const notice = h("p", { class: "notice warning", role: "status" });
  /**
   * The newest first.
   * @type {import("../client/watch.js").Change[]}
   */
  let changes = [];
  let from = 0;
  const nothing = () => from > 0 && blank(`The store keeps no change here from revision ${count(from)} on.`);
  let following = new AbortController();
  const titles = [">Revision", "Change", "Key", "Value"];
  const draw = async () => update(content, changes.length ? table(titles, changes.map(row)) : nothing());
  const redraw = repeat(signal, draw, {});

  /** @param {number} replayed */
  function follow(replayed) {
    following = new AbortController();
    update(notice);
    update(control, badge("Live", "good"), button("Pause", pause, "quiet"));
    watch(following.signal, {
      begin(now) {
        from = Math.max(1, now + 1 - replayed);
        changes = changes.filter(({ revision }) => revision < from);
        redraw();
        return readable(prefixRange(prefix)).map((range) => ({ range, from }));
      },
      changed(fresh) {
        changes = [...fresh.reverse(), ...changes].sort((a, b) => b.revision - a.revision).slice(0, rowsMax);
        redraw();
      },
    }).catch((error) => {
      if (error instanceof Flood && replayed) {
        changes = [];
        return follow(0);
      }
      pause();
      update(notice, explain(error));
    });
  }

  function pause() {
    following.abort();
    const replayed = () => (notice.textContent ? 0 : replayedRevisions);
    update(
      control,
      badge("Paused"),
      button("Resume", () => follow(replayed()), "quiet"),
    );
  }

  signal.addEventListener("abort", () => following.abort());
  follow(replayedRevisions);
  return card("Changes", control, notice, content);
}

/** @param {import("../client/watch.js").Change} change */
function row(change) {
  const { revision, key, value } = change;
  const preview = escaped(value.slice(0, previewBytes).replace(/[\t\n\r ]+/g, " "));
  return [count(revision), changeBadge(change), link("key", key), h("code", { class: "muted" }, preview)];
}
