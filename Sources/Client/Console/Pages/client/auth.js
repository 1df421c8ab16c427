// Logging in, and asking what the user may do. The member checks each request; the page needs the rights only
// to know which ranges to ask for and which buttons to offer.

import { call } from "./gateway.js";
import { fromWire, merged } from "./ranges.js";
import { allRights, session } from "./session.js";

/** @param {string} user @param {string} password */
export async function logIn(user, password) {
  const { token } = await call("auth/authenticate", { name: user, password }, { token: "" });
  session.begin({ user, token, rights: await readRights(user, { token }) });
}

/** Reads the rights of a login anew. That needs a leader; without one the known rights stay. */
export async function renewRights() {
  const { user, token } = session.login;
  const rights = user && (await readRights(user, {}).catch(() => undefined));
  if (rights) session.begin({ user, token, rights });
}

/** @param {string} name @param {import("./gateway.js").Options} options */
async function readRights(name, options) {
  /** @type {{roles?: string[]}} */
  const { roles = [] } = await call("auth/user/get", { name }, options);
  if (roles.includes("root")) return allRights;
  const answers = await Promise.all(roles.map((role) => call("auth/role/get", { role }, options)));
  const permissions = answers.flatMap((answer) => answer.perm ?? []);
  /** @param {string} type */
  const allBut = (type) => merged(permissions.filter((p) => (p.permType ?? "READ") !== type).map(fromWire));
  return { isRoot: false, readable: allBut("WRITE"), writable: allBut("READ") };
}
