// Who is logged in. The token lies in the storage of this tab and never in a cookie, so the browser adds it
// to no request by itself.

import { about } from "./about.js";
import { prefixRange } from "./ranges.js";

/** @typedef {import("./ranges.js").Range} Range */
/** @typedef {{isRoot: boolean, readable: Range[], writable: Range[]}} Rights */
/** @typedef {{user: string, token: string, rights: Rights}} Login */

/** @type {Rights} */
export const allRights = { isRoot: true, readable: [prefixRange("")], writable: [prefixRange("")] };

/** Sends `change` when a login begins or ends. */
class Session extends EventTarget {
  /**
   * Without a user while authentication is off.
   * @type {Login}
   */
  login = JSON.parse(sessionStorage.getItem("login") ?? "null") ?? {
    user: about.user,
    token: "",
    rights: allRights,
  };
  needsLogin = false;

  /** @param {Login} login */
  begin(login) {
    this.login = login;
    this.needsLogin = false;
    if (login.token) sessionStorage.setItem("login", JSON.stringify(login));
    this.dispatchEvent(new Event("change"));
  }

  /**
   * Notes that the member has refused a token, unless a newer one is in use.
   * @param {string} token
   */
  refused(token) {
    if (this.needsLogin || token !== this.login.token) return;
    this.needsLogin = true;
    sessionStorage.removeItem("login");
    this.dispatchEvent(new Event("change"));
  }

  logOut() {
    sessionStorage.removeItem("login");
    location.replace(location.pathname);
  }
}

export const session = new Session();
