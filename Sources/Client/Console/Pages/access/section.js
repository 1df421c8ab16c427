// The section Users: who has which role, and what each role allows.

import { encode } from "../client/bytes.js";
import { call } from "../client/gateway.js";
import { repeat } from "../client/pacing.js";
import { session } from "../client/session.js";
import { mayAdminister, writes } from "../client/writes.js";
import { h, update } from "../widgets/dom.js";
import { code } from "../widgets/links.js";
import { blank, button, card, muted, table, trouble } from "../widgets/parts.js";
import * as forms from "./forms.js";
import { permissionParts } from "./permissions.js";

const pageRows = 50;

/** @type {import("../main.js").Show} */
export function showAccess(parent, signal) {
  const content = h("div", { class: "detail access" });
  const { element, report } = trouble();
  const { user, rights } = session.login;
  let limit = pageRows;

  function more() {
    limit += pageRows;
    refresh();
  }

  /**
   * @param {string[]} titles
   * @param {string[]} names
   * @param {(name: string) => Promise<import("../widgets/dom.js").Child[]>} row
   */
  async function list(titles, names, row) {
    const rows = await Promise.all(names.slice(0, limit).map(row));
    const footer = names.length > limit && h("footer", {}, button("Show more", more, "quiet"));
    return rows.length ? h("div", {}, table(titles, rows), footer) : blank("None yet.");
  }

  async function load() {
    // Others than root may see only themselves and their roles. etcd 3.4 does not tell the status.
    /** @type {{users?: string[]}} */
    const { users = [] } = rights.isRoot ? await call("auth/user/list") : { users: [user] };
    const { roles = [] } = await (rights.isRoot
      ? call("auth/role/list")
      : call("auth/user/get", { name: user }));
    const status = rights.isRoot && (await call("auth/status").catch(() => undefined));
    const off =
      "Authentication is off, so every client may do everything. Turn it on by etcdctl auth enable.";
    update(
      content,
      status && !status.enabled && h("p", { class: "notice warning" }, off),
      card(
        "Users",
        mayAdminister() && button("New user", forms.addUser, "primary"),
        await list(["Name", "Roles", ">"], users, (name) => userRow(name, roles)),
      ),
      card(
        "Roles",
        mayAdminister() && button("New role", forms.addRole, "primary"),
        await list(["Name", "Permissions", ">"], roles, roleRow),
      ),
    );
  }

  // Each of these reads is an entry in the log, so they are repeated only once a minute.
  const refresh = repeat(signal, load, { report });
  writes.addEventListener("write", refresh, { signal });
  parent.append(element, content);
  return () => {};
}

/** @param {Record<string, () => unknown>} actions */
function controls(actions) {
  const buttons = Object.entries(actions).map(([label, act]) => button(label, act, "quiet"));
  return mayAdminister() && h("span", {}, ...buttons);
}

/** @param {string} name @param {string[]} allRoles */
async function userRow(name, allRoles) {
  /** @type {{roles?: string[]}} */
  const { roles = [] } = await call("auth/user/get", { name });
  return [
    h("b", {}, code(encode(name))),
    roles.length ? code(encode(roles.join(", "))) : muted("None"),
    controls({
      Roles: () => forms.chooseRoles(name, roles, allRoles),
      Password: () => forms.changePassword(name),
      Delete: () => forms.deleteUser(name),
    }),
  ];
}

/** @param {string} role */
async function roleRow(role) {
  const name = h("b", {}, code(encode(role)));
  if (role === "root") return [name, muted("Everything"), undefined];
  /** @type {{perm?: import("./permissions.js").Permission[]}} */
  const { perm = [] } = await call("auth/role/get", { role });
  const items = perm.map((each) =>
    h(
      "li",
      { class: "actions" },
      ...permissionParts(each),
      controls({ Revoke: () => forms.revoke(role, each) }),
    ),
  );
  return [
    name,
    items.length ? h("ul", {}, ...items) : muted("None"),
    controls({ Grant: () => forms.grant(role), Delete: () => forms.deleteRole(role) }),
  ];
}
