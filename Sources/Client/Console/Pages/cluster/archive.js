// How far this member's archive and its copy in another store have come.

import { h } from "../widgets/dom.js";
import { count, duration, size } from "../widgets/format.js";
import { badge, blank, card, facts, muted } from "../widgets/parts.js";

/** @typedef {(name: string) => number} Gauge Reads a metric by its name without `etcd_archive_`. */

/** From this age on the doctor warns too. */
const lateSeconds = 1200;

/**
 * There is no card beside etcd, which has no archive.
 * @param {import("./traffic.js").Traffic} traffic
 */
export function archiveCard(traffic) {
  if (traffic.gauge("etcd_server_release") === undefined) return undefined;
  /** @type {Gauge} */
  const gauge = (name) => traffic.gauge(`etcd_archive_${name}`) ?? 0;
  const content =
    traffic.gauge("etcd_archive_revision") === undefined
      ? blank("This member keeps no archive. With --archive-dir, any point in time can be restored.")
      : facts({
          "Can restore": reach(gauge),
          Size: size(gauge("size_bytes")),
          "Copy in another store": copy(gauge, traffic.serverSeconds),
        });
  return card("Archive", muted("this member"), content);
}

/** @param {Gauge} gauge */
function reach(gauge) {
  const text = gauge("revision") ? `Up to revision ${count(gauge("revision"))}` : "Nothing yet";
  return h("span", { class: "gauge" }, text, gauge("failing") > 0 && badge("Cannot be written", "problem"));
}

/** @param {Gauge} gauge @param {number} now The member's Unix time. */
function copy(gauge, now) {
  const [copied, revision] = [gauge("copied_timestamp_seconds"), gauge("copied_revision")];
  if (copied === 0) return "None";
  if (copied === 1) return badge("No round has succeeded yet", "warning");
  const age = Math.max(1, Math.round(now - copied));
  const text = `${revision ? `Up to revision ${count(revision)}, ` : ""}${duration(age)} ago`;
  return h("span", { class: "gauge" }, text, age >= lateSeconds && badge("Late", "warning"));
}
