// What an undo or an import would do, and the dialog that shows it before anything is written.

import { explain } from "../client/gateway.js";
import { sleep } from "../client/pacing.js";
import { ask } from "../widgets/dialog.js";
import { h, update } from "../widgets/dom.js";
import { count, counted, readCount } from "../widgets/format.js";
import { code } from "../widgets/links.js";
import { badge, countInput, facts, field, muted } from "../widgets/parts.js";

/** @typedef {keyof typeof actions} Action */
/**
 * @typedef {object} Step
 * @property {Action} action
 * @property {import("../client/bytes.js").Bytes} key
 * @property {string} [oldPreview] The value that it removes, in one line.
 * @property {string} [newPreview] The value that it writes.
 * @property {string} [difference] Lines of YAML that begin with `-`, `+` or a space, in place of both values.
 */
/**
 * @typedef {object} Plan
 * @property {Partial<Record<Action, number>>} counts
 * @property {Step[]} steps Perhaps only the first.
 * @property {string} [warning]
 * @property {(progress: (text: string) => void, signal: AbortSignal) => Promise<void>} apply
 */

const actions = /** @type {const} */ ({
  create: ["Create", "good"],
  change: ["Change", "accent"],
  delete: ["Delete", "problem"],
  keep: ["Leave alone", "plain"],
  leased: ["Has a lease", "warning"],
  same: ["The same", "plain"],
  leaseGone: ["Lease ended", "warning"],
});
const stepsMax = 200;
const typingMs = 300;

/**
 * The plan is made anew when an input changes, and after a failure. Only the one on the screen is applied,
 * and one that deletes only after the number of its deletions has been typed.
 * @param {string} action
 * @param {import("../client/bytes.js").Bytes} prefix
 * @param {import("../widgets/dom.js").Child[]} inputs
 * @param {() => Promise<Plan | string>} make A text says what the inputs lack.
 */
export function askWithPlan(action, prefix, inputs, make) {
  const view = h("div", { class: "plan", role: "region", "aria-label": "Plan" });
  const typed = countInput();
  const guard = h("div", { hidden: true }, field("Type the number of keys to delete", typed));
  /** @type {Plan | undefined} */
  let shown;
  let newest = 0;

  /** @param {Plan | undefined} plan */
  function offer(plan) {
    shown = plan;
    typed.value = "";
    const deletions = plan?.counts.delete ?? 0;
    guard.hidden = !deletions;
    const submit = view.closest("form")?.querySelector("footer button:last-child");
    if (!submit) return;
    submit.className = deletions ? "danger solid" : "primary";
    update(submit, deletions ? `${action} and delete ${counted(deletions, "key")}` : action);
  }

  async function renew() {
    const own = ++newest;
    offer(undefined);
    update(view, muted("Making the plan…"));
    await sleep(typingMs);
    if (own !== newest || !view.isConnected) return;
    const plan = await make().catch(explain);
    if (own !== newest) return;
    if (typeof plan === "string") return update(view, muted(plan));
    offer(plan);
    update(view, ...planParts(plan));
  }

  /** @param {unknown} _ @param {AbortSignal} signal */
  async function act(_, signal) {
    if (!shown || !writesAnything(shown)) throw new Error("there is no plan that would write something");
    const deletions = shown.counts.delete;
    if (deletions && readCount(typed.value) !== deletions) {
      typed.focus();
      throw new Error(`this deletes ${counted(deletions, "key")}: type that number to go on`);
    }
    try {
      await shown.apply((text) => update(view, muted(text)), signal);
    } catch (error) {
      renew();
      throw error;
    }
  }

  renew();
  const content = [
    h("p", {}, prefix ? code(prefix) : "All keys"),
    h("div", { class: "inputs", oninput: renew }, ...inputs),
    view,
    guard,
  ];
  return ask({ title: action, content, action, act });
}

/** @param {Plan} plan */
function writesAnything({ counts }) {
  return Boolean(counts.create || counts.change || counts.delete);
}

/** @param {Plan} plan */
function planParts(plan) {
  const { counts, steps, warning } = plan;
  const present = /** @type {Action[]} */ (Object.keys(actions)).filter((action) => counts[action]);
  const figures = present.map((action) => [actions[action][0], count(counts[action] ?? 0)]);
  // Each action has its own share of the list, so that no deletion hides behind other keys.
  const order = counts.delete ? new Set(["delete", ...present]) : present;
  const listed = [...order].flatMap((each) =>
    steps.filter(({ action }) => action === each).slice(0, stepsMax),
  );
  const items = listed.map((step) => {
    const [label, tone] = actions[step.action];
    return h("li", {}, badge(label, tone), h("div", {}, code(step.key), ...details(step)));
  });
  return [
    figures.length > 0 && facts(Object.fromEntries(figures)),
    warning && h("p", { class: "notice warning" }, warning),
    !writesAnything(plan) && muted("There is nothing to write."),
    items.length > 0 && h("ul", { tabindex: 0 }, ...items),
    present.some((action) => action !== "same" && (counts[action] ?? 0) > stepsMax) &&
      muted(`These are the first ${stepsMax} keys of each kind.`),
    Boolean(counts.leased) &&
      muted("A key with a living lease is left alone: it may be a lock, held or released."),
    Boolean(counts.leaseGone) && muted("A key is skipped if it would come back without its lease."),
  ];
}

/** @param {Step} step */
function details({ oldPreview, newPreview, difference }) {
  if (!difference) return [oldPreview && h("del", {}, oldPreview), newPreview && h("ins", {}, newPreview)];
  const lines = difference.split("\n").map((line) => {
    if (line.startsWith("-")) return h("del", {}, line.slice(2));
    return h(line.startsWith("+") ? "ins" : "samp", {}, line.slice(2));
  });
  return [h("div", { class: "lines" }, ...lines)];
}
