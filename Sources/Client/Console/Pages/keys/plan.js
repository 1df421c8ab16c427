// What an undo or an import would do, and the dialog that shows it before anything is written.

import { explain } from "../client/gateway.js";
import { sleep } from "../client/pacing.js";
import { ask } from "../widgets/dialog.js";
import { h, update } from "../widgets/dom.js";
import { count } from "../widgets/format.js";
import { code } from "../widgets/links.js";
import { badge, facts, muted } from "../widgets/parts.js";

/** @typedef {keyof typeof actions} Action */
/**
 * @typedef {object} Plan
 * @property {Partial<Record<Action, number>>} counts
 * @property {{action: Action, key: import("../client/bytes.js").Bytes}[]} steps Perhaps only the first.
 * @property {(progress: (text: string) => void, signal: AbortSignal) => Promise<void>} apply
 */

const actions = /** @type {const} */ ({
  create: ["Create", "good"],
  change: ["Change", "accent"],
  delete: ["Delete", "problem"],
  keep: ["Leave alone", "plain"],
  same: ["The same", "plain"],
  leaseGone: ["Skip: lease", "warning"],
});
const stepsMax = 200;
const typingMs = 300;

/**
 * The plan is made anew when an input changes, and after a failure. Only the one on the screen is applied.
 * @param {string} action
 * @param {import("../client/bytes.js").Bytes} prefix
 * @param {import("../widgets/dom.js").Child[]} inputs
 * @param {() => Promise<Plan | string>} make A text says what the inputs lack.
 */
export function askWithPlan(action, prefix, inputs, make) {
  const view = h("div", { class: "plan", role: "region", "aria-label": "Plan" });
  /** @type {Plan | undefined} */
  let shown;
  let newest = 0;

  async function renew() {
    const own = ++newest;
    shown = undefined;
    update(view, muted("Making the plan…"));
    await sleep(typingMs);
    if (own !== newest || !view.isConnected) return;
    const plan = await make().catch(explain);
    if (own !== newest) return;
    if (typeof plan === "string") return update(view, muted(plan));
    shown = plan;
    update(view, ...planParts(plan));
  }

  /** @param {unknown} _ @param {AbortSignal} signal */
  async function act(_, signal) {
    if (!shown || !writesAnything(shown)) throw new Error("there is no plan that would write something");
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
  ];
  return ask({ title: action, content, action, act });
}

/** @param {Plan} plan */
function writesAnything({ counts }) {
  return Boolean(counts.create || counts.change || counts.delete);
}

/** @param {Plan} plan */
function planParts(plan) {
  const { counts, steps } = plan;
  const present = /** @type {Action[]} */ (Object.keys(actions)).filter((action) => counts[action]);
  const figures = present.map((action) => [actions[action][0], count(counts[action] ?? 0)]);
  const items = steps.slice(0, stepsMax).map(({ action, key }) => {
    const [label, tone] = actions[action];
    return h("li", {}, badge(label, tone), code(key));
  });
  return [
    figures.length > 0 && facts(Object.fromEntries(figures)),
    !writesAnything(plan) && muted("There is nothing to write."),
    items.length > 0 && h("ul", { tabindex: 0 }, ...items),
    items.length === stepsMax && muted(`These are the first ${stepsMax} keys.`),
    Boolean(counts.leaseGone) && muted("A key is skipped if it would come back without its lease."),
  ];
}
