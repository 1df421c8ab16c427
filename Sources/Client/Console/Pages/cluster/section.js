// The section Cluster.

import { member } from "../client/member.js";
import { session } from "../client/session.js";
import { h, update } from "../widgets/dom.js";
import { count, size } from "../widgets/format.js";
import { card, muted, quotaMeter } from "../widgets/parts.js";
import { archiveCard } from "./archive.js";
import { usageCards } from "./clients.js";
import { Doctor, findingsCard } from "./doctor.js";
import { maintenanceList } from "./maintenance.js";
import { membersTable } from "./members.js";
import { latencyPlot, requestsPlot, Traffic } from "./traffic.js";

/** @type {import("../main.js").Show} */
export function showCluster(parent, signal) {
  const [tiles, members, requests, latency] = [h("dl", { class: "tiles" }), h("div"), h("div"), h("div")];
  const [maintenance, archive] = [h("div"), h("div", { class: "archive" })];
  const doctor = new Doctor(signal);
  const traffic = new Traffic(signal);
  const here = () => muted("this member");
  const tasks = session.login.rights.isRoot && card("Maintenance", undefined, maintenance);
  parent.append(
    tiles,
    h("div", { class: "pair" }, findingsCard(doctor), tasks),
    card("Members", undefined, members),
    archive,
    h("div", { class: "pair" }, card("Requests", here(), requests), card("Latency", here(), latency)),
    ...usageCards(signal),
  );
  function render() {
    update(maintenance, maintenanceList());
    update(tiles, ...summary(doctor, traffic));
    update(members, membersTable(doctor));
    update(archive, archiveCard(traffic));
    update(requests, requestsPlot(traffic));
    update(latency, latencyPlot(traffic));
  }
  for (const source of [member, doctor, traffic]) source.addEventListener("change", render, { signal });
  return render;
}

/** @param {Doctor} doctor @param {Traffic} traffic */
function summary(doctor, traffic) {
  const { handover, leader, cluster } = member;
  const since = handover
    ? `, after ${member.nameOf(handover.from)} at ${handover.at.toLocaleTimeString()}`
    : "";
  const answering = doctor.report?.members.filter((each) => each.answers).length;
  const voters = cluster.filter((each) => !each.isLearner).length;
  return [
    tile("Leader", leader ? member.nameOf(leader) : "None", `Term ${count(member.term)}${since}`),
    tile(
      "Members that answer",
      `${answering ?? "–"} of ${cluster.length || "–"}`,
      doctor.report?.conclusive === false
        ? "Not all could be asked"
        : voters > 0 && `A majority is ${Math.floor(voters / 2) + 1}`,
    ),
    tile(
      "Keys",
      traffic.keys === undefined ? "–" : count(traffic.keys),
      `Revision ${count(member.revision)}`,
    ),
    databaseTile(doctor.report?.members.find(({ id }) => id === member.id)),
  ];
}

/**
 * Only the doctor knows what counts against the quota: the bytes in use, or in etcd the whole file.
 * @param {Partial<import("./doctor.js").Examined>} examined
 */
function databaseTile({ quotaUsed = 0, dbSizeQuota = 0 } = {}) {
  if (dbSizeQuota <= 0) return tile("Database", size(member.sizeInUse), `In a file of ${size(member.size)}`);
  const share = `${count((quotaUsed / dbSizeQuota) * 100)} % of ${size(dbSizeQuota)}`;
  return tile(
    "Database",
    size(quotaUsed),
    h("span", { class: "gauge" }, quotaMeter(quotaUsed, dbSizeQuota), share),
  );
}

/** @param {string} name @param {string} value @param {import("../widgets/dom.js").Child} detail */
function tile(name, value, detail) {
  return h("div", { class: "card" }, h("dt", {}, name), h("dd", {}, value), h("dd", {}, detail));
}
