// Who serves the page.

/**
 * @typedef {object} About
 * @property {boolean} isLocal It is `etcdctl ui`, which logs in by itself, and not a member.
 * @property {string} user That of etcdctl, if it is known.
 * @property {boolean} isReadOnly
 * @property {boolean} hasTimes There is an archive or an audit log.
 */

/** @type {About} */
export const about = await (await fetch("about")).json();
