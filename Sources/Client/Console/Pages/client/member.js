// What the member that served the page knows of itself and of its cluster.

import { call, Refusal } from "./gateway.js";
import { repeat } from "./pacing.js";

/** @typedef {{id: string, name: string, url: string, isLearner: boolean}} Listed */
/** @typedef {{memberID: string, alarm: string}} Alarm As the gateway takes it. */

/**
 * An id of a member or a lease as etcdctl prints it.
 * @param {string} decimal
 */
export function hexID(decimal) {
  return BigInt(decimal).toString(16);
}

/** Sends `change` after each look at the member. */
class Member extends EventTarget {
  id = "";
  /** In decimal digits. */
  clusterID = "";
  /** Empty while the member knows of no leader. */
  leader = "";
  /**
   * The last change of the leader that this page has seen.
   * @type {{from: string, at: Date} | undefined}
   */
  handover = undefined;
  term = 0;
  revision = 0;
  version = "";
  size = 0;
  sizeInUse = 0;
  /** @type {Alarm[]} */
  alarms = [];
  /** @type {Listed[]} */
  cluster = [];
  /**
   * Why the last look has failed.
   * @type {unknown}
   */
  failure = undefined;
  #lastLeader = "";

  /** @param {string} id */
  nameOf(id) {
    return this.cluster.find((each) => each.id === id)?.name || id;
  }

  /** Looks once a second, for as long as the page is open. */
  follow() {
    repeat(new AbortController().signal, () => this.look(), { everyMs: 1000, isSteady: true });
  }

  async look() {
    const options = { timeoutMs: 5000 };
    try {
      // A learner does not list the members.
      const listing = call("cluster/member/list", {}, options).catch(() => ({}));
      this.#adopt(await call("maintenance/status", {}, options), (await listing).members);
      this.failure = undefined;
    } catch (error) {
      this.failure = error instanceof Refusal && error.isAboutLogin ? undefined : error;
    }
    this.dispatchEvent(new Event("change"));
  }

  /** @param {any} status @param {any[] | undefined} members */
  #adopt(status, members) {
    this.id = hexID(status.header.member_id);
    this.leader = status.leader ? hexID(status.leader) : "";
    if (this.leader && this.#lastLeader && this.leader !== this.#lastLeader) {
      this.handover = { from: this.#lastLeader, at: new Date() };
    }
    this.#lastLeader = this.leader || this.#lastLeader;
    this.term = Number(status.raftTerm ?? 0);
    this.revision = Number(status.header.revision ?? 0);
    this.version = status.version;
    this.size = Number(status.dbSize ?? 0);
    this.sizeInUse = Number(status.dbSizeInUse ?? 0);
    this.clusterID = status.header.cluster_id;
    // The status has the alarms as texts. The call that lists them would be an entry in the log.
    const alarms = `${status.errors}`.matchAll(/(?:memberID:(\d+) +)?alarm:(\w+)/g);
    this.alarms = Array.from(alarms, ([, memberID = "0", alarm]) => ({ memberID, alarm }));
    if (!members) return;
    this.cluster = members
      .map(({ ID, name = "", clientURLs = [], isLearner = false }) => ({
        id: hexID(ID),
        name,
        url: clientURLs[0] ?? "",
        isLearner,
      }))
      .sort((a, b) => a.name.localeCompare(b.name));
  }
}

export const member = new Member();
