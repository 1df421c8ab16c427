// Bringing a prefix back to an earlier moment. The code of `etcdctl undo` makes the plan and carries it out.

import { about } from "../client/about.js";
import { job } from "../client/gateway.js";
import { member } from "../client/member.js";
import { changing } from "../client/writes.js";
import { h, update } from "../widgets/dom.js";
import { count, counted } from "../widgets/format.js";
import { link } from "../widgets/links.js";
import { button, card, field, muted, option, table } from "../widgets/parts.js";
import { askWithPlan } from "./plan.js";

/**
 * @typedef {object} Outcome
 * @property {number} written
 * @property {number} skipped
 * @property {{key: string, reason: string}[]} skippedKeys The first of them.
 * @property {number} [revisionBefore] An undo to it undoes the undo.
 * @property {string} [error]
 * @property {boolean} [uncertain] A Txn has got no answer.
 */

/**
 * @param {import("../client/bytes.js").Bytes} prefix
 * @param {Element} result Gets the outcome.
 * @param {number} [suggested] A revision.
 */
export function askToUndo(prefix, result, suggested) {
  const revision = h("input", { type: "number", min: 1, value: suggested });
  const time = h("input", { type: "datetime-local", step: 1 });
  const keepsNewer = h("input", { type: "checkbox" });
  revision.oninput = () => Object.assign(time, { value: "" });
  time.oninput = () => Object.assign(revision, { value: "" });
  const inputs = [
    field("Back to revision", revision),
    about.hasTimes && field("Or to this time", time),
    option("Leave alone what was written since", keepsNewer),
  ];
  return askWithPlan("Undo", prefix, inputs, async () => {
    if (!revision.value && !time.value) return `The store is at revision ${count(member.revision)}.`;
    const common = `cluster=${member.clusterID}${keepsNewer.checked ? "&keepNewer" : ""}`;
    const moment = time.value ? `time=${new Date(time.value).toISOString()}` : `revision=${revision.value}`;
    /** @type {{toRevision: number, seenRevision: number, steps: any[]}} */
    const { toRevision, seenRevision, steps, ...counts } = await job(`plan?${common}&${moment}`, prefix);
    return {
      counts,
      steps: steps.map(({ action, key }) => ({ action, key: atob(key) })),
      async apply(progress) {
        progress("Writing… This goes on if you close the form.");
        const path = `undo?${common}&revision=${toRevision}&seen=${seenRevision}`;
        const outcome = await changing(job(path, prefix));
        const revert = () => askToUndo(prefix, result, outcome.revisionBefore);
        update(result, outcomeCard(outcome, toRevision, revert));
      },
    };
  });
}

/** @param {Outcome} outcome @param {number} revision @param {() => unknown} revert */
function outcomeCard({ written, skipped, skippedKeys, revisionBefore, error, uncertain }, revision, revert) {
  const rows = skippedKeys.map(({ key, reason }) => [link("key", atob(key)), muted(reason)]);
  return card(
    "Last undo",
    Boolean(revisionBefore) && button("Undo the undo", revert, "quiet"),
    h(
      "p",
      { class: `notice ${skipped || error ? "warning" : "good"}`, role: "status" },
      `Brought ${counted(written, "key")} back to revision ${count(revision)}.`,
      skipped > 0 && ` Skipped ${counted(skipped, "key")}.`,
      uncertain && " More may have been written.",
      error && ` It has ended early, and can be run again: ${error}`,
    ),
    rows.length > 0 && table(["Skipped", "Why"], rows),
  );
}
