// The report of `etcdctl doctor`.

import { about } from "../client/about.js";
import { job } from "../client/gateway.js";
import { member } from "../client/member.js";
import { repeat } from "../client/pacing.js";
import { session } from "../client/session.js";
import { writes } from "../client/writes.js";
import { h, update } from "../widgets/dom.js";
import { count } from "../widgets/format.js";
import { badge, blank, button, card, icon, muted, trouble } from "../widgets/parts.js";

/**
 * @typedef {object} Examined
 * @property {string} id
 * @property {boolean} answers
 * @property {boolean} [unasked] It could not be asked, which says nothing about it.
 * @property {string} [error]
 * @property {string} [version]
 * @property {string} [release] That of swift-etcd.
 * @property {number} [entriesBehind]
 * @property {number} [dbSize]
 * @property {number} [dbSizeInUse]
 * @property {number} [dbSizeQuota]
 * @property {number} [quotaUsed] The bytes that count against the quota.
 */
/** @typedef {"problem" | "warning" | "missing"} Severity */
/** @typedef {{severity?: Severity, member?: string, text: string, next: string}} Finding */
/**
 * @typedef {object} Report
 * @property {Examined[]} members
 * @property {Finding[]} findings
 * @property {Finding[]} checklist What production asks for, and the cluster lacks.
 * @property {Finding[]} [unasked] What could not be asked. These have no severity.
 * @property {boolean} conclusive Every member could be asked.
 * @property {number} [comparedRevision]
 */

/** Sends `change` with each report. */
export class Doctor extends EventTarget {
  /** @type {Report | undefined} */
  report = undefined;
  trouble = trouble();

  /** @param {AbortSignal} signal */
  constructor(signal) {
    super();
    const options = { everyMs: 5000, report: this.trouble.report, isSteady: true };
    const again = repeat(signal, () => this.#refresh(), options);
    let { leader } = member;
    const afterElection = () => {
      if (leader !== member.leader) again();
      leader = member.leader;
    };
    member.addEventListener("change", afterElection, { signal });
    writes.addEventListener("write", again, { signal });
  }

  async #refresh() {
    try {
      this.report = await examine("doctor");
    } catch (error) {
      this.report = undefined;
      throw error;
    } finally {
      this.dispatchEvent(new Event("change"));
    }
  }
}

/** @param {string} path @returns {Promise<Report>} */
async function examine(path) {
  /** @type {Report} */
  const report = await job(path, "", { timeoutMs: 120_000 });
  // A member that cannot reach even itself would call a healthy cluster dead.
  if (about.isLocal || report.members.some((each) => each.answers)) return report;
  const reason = report.members.find((each) => each.error)?.error ?? "no answer";
  throw new Error(`this member cannot ask the client URLs of its cluster (${reason}). Run etcdctl doctor`);
}

/** @param {Doctor} doctor */
export function findingsCard(doctor) {
  const [list, verdict] = [h("div", {}, blank("Asking the members…")), h("div", { role: "status" })];
  doctor.addEventListener("change", () => {
    if (!doctor.report) return update(list, blank("There is no report."));
    const { findings, checklist, unasked = [], conclusive } = doctor.report;
    const allWell = h("p", { class: "all-well" }, icon("check"), "Nothing is wrong.");
    const all = [...findings, ...checklist, ...unasked];
    update(list, conclusive && !findings.length && allWell, findingsList(all));
  });
  const comparing = trouble();
  async function compare() {
    update(verdict, blank("Each member reads its whole database…"));
    comparing.report();
    const report = await examine("doctor?compare").catch(comparing.report);
    update(verdict, report ? comparison(report) : undefined);
  }
  const action = session.login.rights.isRoot && button("Compare data", compare, "quiet");
  return card("Findings", action, doctor.trouble.element, list, comparing.element, verdict);
}

/** @param {Report} report */
function comparison({ comparedRevision, findings }) {
  if (!comparedRevision)
    return blank("Not compared: that needs two members with the same compacted revision.");
  const problems = findings.filter(({ severity }) => severity === "problem");
  if (problems.length) return findingsList(problems);
  return blank(`The members that answer hold the same data at revision ${count(comparedRevision)}.`);
}

/** @param {Finding[]} findings */
function findingsList(findings) {
  const items = findings.map(({ severity, member: name, text, next }) => {
    const [command, ...where] = next.split("  # ");
    // A line does not break within a flag.
    const words = command.split(/(?<= )/).map((word) => h("span", { class: "word" }, word));
    return h(
      "li",
      {},
      badge(severity ?? "not asked", severity === "missing" ? undefined : severity),
      h("p", {}, h("b", {}, name ?? "The cluster"), ` ${text}`),
      h("code", {}, ...words, where.length > 0 && muted(`  # ${where.join("  # ")}`)),
    );
  });
  return h("ul", { class: "findings" }, ...items);
}
