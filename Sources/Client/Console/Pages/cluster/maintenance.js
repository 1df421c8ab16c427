// What root does to a cluster: a backup, and the steps that give space back.

import { readBackup } from "../client/backup.js";
import { call, patiently } from "../client/gateway.js";
import { hexID, member } from "../client/member.js";
import { changing, mayAdminister } from "../client/writes.js";
import { ask } from "../widgets/dialog.js";
import { h, update } from "../widgets/dom.js";
import { download } from "../widgets/download.js";
import { count, readCount, size } from "../widgets/format.js";
import { button, countInput, field, meter, muted } from "../widgets/parts.js";

/** @typedef {import("../client/member.js").Alarm} Alarm */

export function maintenanceList() {
  const free = size(Math.max(0, member.size - member.sizeInUse));
  const changes = [
    task(
      "History",
      "Earlier revisions take space until they are compacted.",
      button("Compact", askToCompact),
    ),
    task("File", `${free} of its ${size(member.size)} are free.`, button("Defragment", askToDefragment)),
    ...[...new Set(member.alarms.map(({ alarm }) => alarm))].map(alarmTask),
  ];
  const backup = task("Backup", "For etcdutl snapshot restore.", button("Download", askForBackup));
  return h("ul", { class: "tasks" }, backup, ...(mayAdminister() ? changes : []));
}

/** @param {string} name @param {string} text @param {Element} action */
function task(name, text, action) {
  return h("li", {}, h("b", {}, name), muted(text), action);
}

/** @param {string} kind */
function alarmTask(kind) {
  const alarms = member.alarms.filter(({ alarm }) => alarm === kind);
  const names = alarms.map(({ memberID }) => member.nameOf(hexID(memberID))).join(", ");
  const disarm = button("Disarm", () => askToDisarm(kind, alarms), "danger");
  return task("Alarm", `${kind} is raised for ${names}.`, disarm);
}

function askForBackup() {
  const name = member.nameOf(member.id);
  const progress = h("p", { class: "gauge" });
  return ask({
    title: "Download a backup",
    content: [h("p", {}, `The database of ${name}, with all keys, secrets and users.`), progress],
    action: "Download",
    async act(_, signal) {
      const file = await readBackup(signal, (bytes, total) =>
        update(progress, meter(bytes / total, "Received"), size(bytes), muted(`of ${size(total)}`)),
      );
      download(file, name, "db");
    },
  });
}

async function askToCompact() {
  await member.look();
  const revision = countInput(member.revision);
  return ask({
    title: "Compact the history",
    content: [
      h(
        "p",
        {},
        "All members delete the older revisions. These can then no longer be read, watched or undone.",
      ),
      field("Oldest revision to keep", revision),
      muted(`The store is at revision ${count(member.revision)}.`),
    ],
    action: "Compact",
    isDangerous: true,
    async act() {
      const oldest = readCount(revision.value);
      if (!oldest) throw new Error("a revision is a number above 0");
      await changing(call("kv/compaction", { revision: oldest, physical: true }, patiently));
    },
    done: "Compacted.",
  });
}

function askToDefragment() {
  return ask({
    title: `Defragment ${member.nameOf(member.id)}`,
    content: [h("p", {}, "This member writes its database anew. Its clients may have to wait meanwhile.")],
    action: "Defragment",
    act: () => changing(call("maintenance/defragment", {}, patiently)),
    done: "Defragmented.",
  });
}

/** @param {string} kind @param {Alarm[]} alarms */
function askToDisarm(kind, alarms) {
  const warning =
    kind === "NOSPACE"
      ? "Writes are allowed again. The alarm comes back unless every member is below its quota."
      : "Replace the damaged member first. Otherwise it serves wrong data again.";
  return ask({
    title: `Disarm ${kind}`,
    content: [h("p", {}, warning)],
    action: "Disarm",
    isDangerous: true,
    async act() {
      for (const alarm of alarms)
        await changing(call("maintenance/alarm", { ...alarm, action: "DEACTIVATE" }));
    },
    done: "Disarmed.",
  });
}
