// Bringing a prefix back to an earlier moment. The code of `etcdctl undo` makes the plan and carries it out.

import { about } from "../client/about.js";
import { job } from "../client/gateway.js";
import { member } from "../client/member.js";
import { changing } from "../client/writes.js";
import { h, update } from "../widgets/dom.js";
import { count, counted, readCount } from "../widgets/format.js";
import { link } from "../widgets/links.js";
import { button, card, countInput, field, muted, option, table } from "../widgets/parts.js";
import { askWithPlan } from "./plan.js";

/**
 * @typedef {object} Outcome
 * @property {number} written Created, changed or deleted.
 * @property {number} deleted
 * @property {number} skipped
 * @property {{key: string, reason: string}[]} skippedKeys The first of them.
 * @property {string} [revisions] Those of its writes.
 * @property {number} [revisionBefore] Taking these writes back to it undoes the undo.
 * @property {string} [error]
 * @property {boolean} [uncertain] A Txn has got no answer.
 */

/**
 * @param {import("../client/bytes.js").Bytes} prefix
 * @param {Element} result Gets the outcome.
 * @param {number} [suggested] A revision.
 * @param {string} [only] Revisions. Keys whose last change has another one are left alone.
 */
export function askToUndo(prefix, result, suggested, only) {
  const revision = countInput(suggested);
  const time = h("input", { type: "datetime-local", step: 1 });
  const keepsNewer = h("input", { type: "checkbox" });
  const includesLeased = h("input", { type: "checkbox", checked: Boolean(only) });
  revision.oninput = () => Object.assign(time, { value: "" });
  time.oninput = () => Object.assign(revision, { value: "" });
  const choices = [
    field("Back to revision", revision),
    about.hasTimes && field("Or to this time", time),
    option("Leave alone what was written since", keepsNewer),
    option("Include keys with a lease", includesLeased),
  ];
  const inputs = only ? [muted("This takes back the writes of the last undo, and no others.")] : choices;
  return askWithPlan("Undo", prefix, inputs, async () => {
    const typed = readCount(revision.value);
    if (!typed && !time.value) return `Type a revision. The store is at ${count(member.revision)}.`;
    const common = new URLSearchParams({ cluster: member.clusterID });
    if (keepsNewer.checked) common.set("keepNewer", "");
    if (includesLeased.checked) common.set("includeLeased", "");
    if (only) common.set("onlyRevisions", only);
    const moment = time.value ? `time=${new Date(time.value).toISOString()}` : `revision=${typed}`;
    /** @type {{toRevision: number, seenRevision: number, steps: any[]}} */
    const { toRevision, seenRevision, steps, ...counts } = await job(`plan?${common}&${moment}`, prefix);
    return {
      counts,
      steps: steps.map((step) => ({ ...step, key: atob(step.key) })),
      async apply(progress) {
        progress("Writing… This goes on if you close the form.");
        const path = `undo?${common}&revision=${toRevision}&seen=${seenRevision}`;
        const outcome = await changing(job(path, prefix));
        const revert = () => askToUndo(prefix, result, outcome.revisionBefore, outcome.revisions);
        update(result, outcomeCard(outcome, toRevision, revert));
      },
    };
  });
}

/** @param {Outcome} outcome @param {number} revision @param {() => unknown} revert */
function outcomeCard(outcome, revision, revert) {
  const { written, deleted, skipped, skippedKeys, revisionBefore, error, uncertain } = outcome;
  const rows = skippedKeys.map(({ key, reason }) => [link("key", atob(key)), muted(reason)]);
  return card(
    "Last undo",
    Boolean(revisionBefore) && button("Undo the undo", revert, "quiet"),
    h(
      "p",
      { class: `notice ${deleted || skipped || error ? "warning" : "good"}`, role: "status" },
      deleted > 0 && `Deleted ${counted(deleted, "key")} that revision ${count(revision)} did not have. `,
      (written > deleted || !deleted) &&
        `Brought ${counted(written - deleted, "key")} back to revision ${count(revision)}.`,
      skipped > 0 && ` Skipped ${counted(skipped, "key")}.`,
      uncertain && " More may have been written.",
      error && ` It has ended early, and can be run again: ${error}`,
    ),
    rows.length > 0 && table(["Skipped", "Why"], rows),
  );
}
