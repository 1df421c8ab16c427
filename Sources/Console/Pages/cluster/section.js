// The section Cluster.

import { member } from "../client/member.js";
import { h, update } from "../widgets/dom.js";
import { count, size } from "../widgets/format.js";
import { card, muted, quotaMeter } from "../widgets/parts.js";
import { clientsCard } from "./clients.js";
import { Doctor, findingsCard } from "./doctor.js";
import { membersTable } from "./members.js";
import { latencyPlot, requestsPlot, Traffic } from "./traffic.js";

/** @type {import("../main.js").Show} */
export function showCluster(parent, signal) {
  const [tiles, members, requests, latency] = [h("dl", { class: "tiles" }), h("div"), h("div"), h("div")];
  const doctor = new Doctor(signal);
  const traffic = new Traffic(signal);
  const here = () => muted("this member");
  parent.append(
    tiles,
    h("div", { class: "pair" }, card("Requests", here(), requests), card("Latency", here(), latency)),
    card("Members", undefined, members),
    h("div", { class: "pair" }, findingsCard(doctor), clientsCard(signal)),
  );
  function render() {
    update(tiles, ...summary(doctor, traffic));
    update(members, membersTable(doctor));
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
  const quota = member.quota || traffic.quota;
  return [
    tile("Leader", leader ? member.nameOf(leader) : "None", `Term ${count(member.term)}${since}`),
    tile(
      "Members that answer",
      `${answering ?? "–"} of ${cluster.length || "–"}`,
      voters > 0 && `A majority is ${Math.floor(voters / 2) + 1}`,
    ),
    tile(
      "Keys",
      traffic.keys === undefined ? "–" : count(traffic.keys),
      `Revision ${count(member.revision)}`,
    ),
    tile(
      "Database",
      size(member.size),
      quota > 0 && h("span", { class: "gauge" }, quotaMeter(member.size, quota), `of ${size(quota)}`),
    ),
  ];
}

/** @param {string} name @param {string} value @param {import("../widgets/dom.js").Child} detail */
function tile(name, value, detail) {
  return h("div", { class: "card" }, h("dt", {}, name), h("dd", {}, value), h("dd", {}, detail));
}
