// The table of the members. Names and roles come from this member each second, the rest from the doctor.

import { member } from "../client/member.js";
import { h } from "../widgets/dom.js";
import { count, size } from "../widgets/format.js";
import { badge, blank, muted, quotaMeter, table } from "../widgets/parts.js";

/** @typedef {import("./doctor.js").Examined} Examined */

/** @param {import("./doctor.js").Doctor} doctor */
export function membersTable({ report }) {
  if (!member.cluster.length) return blank("This member does not list the others. A learner never does.");
  const rows = member.cluster.map((listed) => {
    const examined = report?.members.find(({ id }) => id === listed.id);
    const hasLag = examined?.answers && member.leader;
    return [
      h("b", {}, listed.name || "Not started"),
      role(listed, examined && !examined.answers && !examined.unasked),
      version(examined),
      hasLag ? count(examined.entriesBehind ?? 0) : "–",
      examined?.answers ? space(examined) : muted(examined?.unasked ? "Not asked" : "–"),
      h("code", {}, listed.url),
      h("code", { class: "muted" }, listed.id),
    ];
  });
  return table(["Name", "Role", "Version", ">Entries behind", "Space", "Client URL", "ID"], rows);
}

/**
 * @param {import("../client/member.js").Listed} listed
 * @param {boolean | undefined} isSilent It was asked, and has not answered.
 */
function role({ id, isLearner }, isSilent) {
  if (isSilent) return badge("No answer", "problem");
  if (id === member.leader) return badge("Leader", "accent");
  return isLearner ? badge("Learner", "warning") : badge("Follower");
}

/**
 * A member of this server tells the version of its cluster.
 * @param {Examined | undefined} examined
 */
function version(examined) {
  if (!examined?.release) return examined?.version ?? "–";
  return h("span", {}, `swift-etcd ${examined.release} `, muted(`as ${examined.version}`));
}

/** @param {Examined} examined */
function space({ dbSize = 0, dbSizeInUse = 0, quotaUsed = 0, dbSizeQuota }) {
  return h(
    "span",
    { class: "gauge", title: `${size(dbSizeInUse)} in use, in a file of ${size(dbSize)}` },
    dbSizeQuota !== undefined && quotaMeter(quotaUsed, dbSizeQuota),
    size(quotaUsed),
    dbSizeQuota !== undefined && muted(`of ${size(dbSizeQuota)}`),
  );
}
