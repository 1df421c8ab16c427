// The section Leases: each with its keys, and the locks and elections in which these stand.

import { call, Refusal } from "../client/gateway.js";
import { readHolders } from "../client/holders.js";
import { hexID } from "../client/member.js";
import { repeat } from "../client/pacing.js";
import { changing, mayWrite, writes } from "../client/writes.js";
import { callerCell, usageCard } from "../cluster/clients.js";
import { ask } from "../widgets/dialog.js";
import { h, update } from "../widgets/dom.js";
import { count, counted, duration } from "../widgets/format.js";
import { code, leaseLink, link } from "../widgets/links.js";
import { blank, button, card, meter, muted, table, trouble } from "../widgets/parts.js";
import { queuePrefix, queueTable, readQueue } from "./queue.js";

/**
 * @typedef {{id: string, left: number, granted: number, keys: import("../client/bytes.js").Bytes[]}} Lease
 */

const pageLeases = 50;
const shownKeysMax = { inList: 3, alone: 500 };

/** @type {import("../main.js").Show} */
export function showLeases(parent, signal) {
  const [list, total, queues] = [h("div"), h("div", { class: "actions" }), h("div", { class: "queues" })];
  const { element, report } = trouble();
  let limit = pageLeases;
  /** The one lease to show, in hexadecimal digits; empty for all. */
  let only = "";

  function more() {
    limit += pageLeases;
    refresh();
  }

  async function load() {
    const ids = only ? [decimalID(only)] : await allIDs();
    const leases = (await Promise.all(ids.slice(0, limit).map(readLease))).filter(({ left }) => left >= 0);
    const holders = await readHolders(leases.map(({ id }) => id));
    const keysMax = only ? shownKeysMax.alone : shownKeysMax.inList;
    const rows = leases.map((lease) => row(lease, holders[lease.id], keysMax));
    update(total, only ? h("a", { href: "#leases" }, "All leases") : muted(counted(ids.length, "lease")));
    update(
      list,
      rows.length
        ? table(["Lease", "Time left", "Keys", "Last renewed by", ">"], rows)
        : blank(only ? "This lease has ended." : "No leases."),
      ids.length > limit && h("footer", {}, button("Show more", more, "quiet")),
    );
    update(queues, ...(await queueCards(leases, only ? undefined : holders)));
  }

  const refresh = repeat(signal, load, { everyMs: 2000, report });
  writes.addEventListener("write", refresh, { signal });
  parent.append(queues, card("Leases", total, element, list), ownersCard(signal));
  return ({ name }) => {
    only = /^-?[0-9a-f]{1,16}$/.test(name) ? name : "";
    refresh();
  };
}

/**
 * The reverse of `hexID`. A client may have chosen a negative id.
 * @param {string} digits
 */
function decimalID(digits) {
  return digits.replace(/\w+/, (magnitude) => BigInt(`0x${magnitude}`).toString());
}

/**
 * In a steady order: the member lists them by their expiry.
 * @returns {Promise<string[]>}
 */
async function allIDs() {
  try {
    /** @type {{leases?: {ID: string}[]}} */
    const { leases = [] } = await call("lease/leases");
    return leases.map(({ ID }) => ID).sort();
  } catch (error) {
    if (!(error instanceof Refusal && error.status === 403)) throw error;
    throw new Error(
      "listing leases needs the right to read all their keys. Open a lease from one of your keys",
    );
  }
}

/** @param {string} id @returns {Promise<Lease>} */
async function readLease(id) {
  const { TTL = 0, grantedTTL = 0, keys = [] } = await call("lease/timetolive", { ID: id, keys: true });
  return { id, left: Number(TTL), granted: Number(grantedTTL), keys: keys.map(atob).sort() };
}

/** @param {AbortSignal} signal */
function ownersCard(signal) {
  return usageCard("By client", "granted or renewed at this member", signal, 10_000, async () => {
    /** @type {{lease_owners?: any[]}} */
    const { lease_owners = [] } = await call("usage/clients", { with_leases: true });
    const rows = lease_owners
      .slice(0, pageLeases)
      .map(({ caller, leases, keyless = 0 }) => [
        callerCell(caller),
        count(Number(leases)),
        count(Number(keyless)),
      ]);
    return rows.length ? table(["Client", ">Leases", ">Without keys"], rows) : blank("None.");
  });
}

/** @param {Lease} lease @param {string | undefined} holder @param {number} keysMax */
function row({ id, left, granted, keys }, holder, keysMax) {
  const links = keys.slice(0, keysMax).map((key) => link("key", key));
  const bar = meter(left / granted, "Time left");
  return [
    leaseLink(id),
    h("span", { class: "gauge" }, bar, left ? duration(left) : "0 s", muted(`of ${duration(granted)}`)),
    h(
      "div",
      { class: "lease-keys" },
      ...links,
      keys.length > keysMax && muted(`and ${count(keys.length - keysMax)} more`),
      !keys.length && muted("None"),
    ),
    holder ?? muted("Not known"),
    mayWrite() && button("Revoke", () => askToRevoke(id, keys), "quiet"),
  ];
}

/** @param {string} id @param {Lease["keys"]} keys */
function askToRevoke(id, keys) {
  const examples = keys.slice(0, shownKeysMax.inList).map((key) => h("li", {}, code(key)));
  return ask({
    title: `Revoke the lease ${hexID(id)}`,
    content: [
      h("p", {}, `This deletes ${counted(keys.length, "key")}, and frees the locks that it holds.`),
      h("ul", {}, ...examples, keys.length > examples.length && h("li", {}, "…")),
    ],
    action: "Revoke",
    isDangerous: true,
    act: () => changing(call("lease/revoke", { ID: id })),
    done: "Revoked.",
  });
}

/** @param {Lease[]} leases @param {import("./queue.js").Holders} [holders] */
async function queueCards(leases, holders) {
  const prefixes = leases.flatMap(({ id, keys }) =>
    keys.flatMap((key) => queuePrefix({ key, lease: id }) ?? []),
  );
  const shown = [...new Set(prefixes)].sort().slice(0, pageLeases);
  const queues = await Promise.all(shown.map((prefix) => readQueue(prefix, holders)));
  return queues.map((queue) => queue && card(queue.kind, link("prefix", queue.prefix), queueTable(queue)));
}
