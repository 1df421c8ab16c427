// The forms that change users and roles.

import { encode, escaped, unescaped } from "../client/bytes.js";
import { call } from "../client/gateway.js";
import { prefixRange, toWire } from "../client/ranges.js";
import { changing } from "../client/writes.js";
import { ask } from "../widgets/dialog.js";
import { h } from "../widgets/dom.js";
import { field, muted, option } from "../widgets/parts.js";
import { permissionParts, types } from "./permissions.js";

/** @param {string} path @param {object} request */
function change(path, request) {
  return changing(call(`auth/${path}`, request));
}

/** @param {string} name */
function shown(name) {
  return escaped(encode(name));
}

function nameInput() {
  return h("input", { required: true, spellcheck: "false", autocomplete: "off" });
}

/**
 * Two fields, and what returns the password if both have the same.
 * @param {boolean} required
 */
function passwordInputs(required) {
  const attributes = { type: "password", autocomplete: "new-password", required };
  const [first, second] = [h("input", attributes), h("input", attributes)];
  function password() {
    if (first.value !== second.value) throw new Error("the two passwords differ");
    return first.value;
  }
  return { fields: [field("New password", first), field("Once more", second)], password };
}

export function addUser() {
  const [name, { fields, password }] = [nameInput(), passwordInputs(false)];
  return ask({
    title: "New user",
    content: [field("Name", name), ...fields, muted("A user without a password needs a client certificate.")],
    action: "Add",
    act: () =>
      change("user/add", { name: name.value, password: password(), options: { no_password: !password() } }),
  });
}

/** @param {string} name */
export function changePassword(name) {
  const { fields, password } = passwordInputs(true);
  return ask({
    title: `Password of ${shown(name)}`,
    content: fields,
    action: "Save",
    act: () => change("user/changepw", { name, password: password() }),
    done: "The password is changed.",
  });
}

/** @param {string} name @param {string[]} own @param {string[]} all */
export function chooseRoles(name, own, all) {
  const granted = new Set(own);
  // The role root can be granted without having been added.
  const boxes = [...new Set([...all, "root"])].map((role) => ({
    role,
    box: h("input", { type: "checkbox", checked: granted.has(role) }),
  }));
  return ask({
    title: `Roles of ${shown(name)}`,
    content: boxes.map(({ role, box }) => option(shown(role), box)),
    action: "Save",
    async act() {
      for (const { role, box } of boxes) {
        if (box.checked === granted.has(role)) continue;
        await (box.checked
          ? change("user/grant", { user: name, role })
          : change("user/revoke", { name, role }));
        if (!granted.delete(role)) granted.add(role);
      }
    },
  });
}

/** @param {string} name */
export function deleteUser(name) {
  return ask({
    title: `Delete the user ${shown(name)}`,
    content: [muted("Its clients are refused from then on.")],
    action: "Delete",
    isDangerous: true,
    act: () => change("user/delete", { name }),
  });
}

export function addRole() {
  const name = nameInput();
  const act = () => change("role/add", { name: name.value });
  return ask({ title: "New role", content: [field("Name", name)], action: "Add", act });
}

/** @param {string} role */
export function deleteRole(role) {
  return ask({
    title: `Delete the role ${shown(role)}`,
    content: [muted("Its users lose its permissions.")],
    action: "Delete",
    isDangerous: true,
    act: () => change("role/delete", { role }),
  });
}

/** @param {string} name Of a role. */
export function grant(name) {
  const key = nameInput();
  const isPrefix = h("input", { type: "checkbox", checked: true });
  const type = h(
    "select",
    {},
    ...Object.entries(types).map(([value, label]) => h("option", { value }, label)),
  );
  return ask({
    title: `Grant to ${shown(name)}`,
    content: [field("Key", key), option("And all that begin with it", isPrefix), field("Permission", type)],
    action: "Grant",
    act() {
      const bytes = unescaped(key.value);
      const keys = isPrefix.checked ? toWire(prefixRange(bytes)) : { key: btoa(bytes) };
      return change("role/grant", { name, perm: { ...keys, permType: type.value } });
    },
  });
}

/** @param {string} role @param {import("./permissions.js").Permission} permission */
export function revoke(role, permission) {
  return ask({
    title: `Revoke from ${shown(role)}`,
    content: [h("p", { class: "actions" }, ...permissionParts(permission))],
    action: "Revoke",
    isDangerous: true,
    act: () => change("role/revoke", { role, key: permission.key, range_end: permission.range_end }),
  });
}
