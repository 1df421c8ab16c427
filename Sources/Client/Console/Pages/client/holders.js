// Who keeps a lease alive. The job asks all members, as `etcdctl top --holder` does.

import { job } from "./gateway.js";

/** The ids have to fit into the URL. */
const leasesMax = 200;

/**
 * The user, certificate and address that have last renewed each of the first leases, as far as that is known.
 * @param {string[]} leases In decimal digits.
 * @returns {Promise<Record<string, string | undefined>>}
 */
export async function readHolders(leases) {
  const query = new URLSearchParams(leases.slice(0, leasesMax).map((id) => ["lease", id]));
  return leases.length ? job(`holders?${query}`).catch(() => ({})) : {};
}
