// Modal forms. The browser keeps the focus inside them, closes them on Escape, and gives the focus back.

import { explain } from "../client/gateway.js";
import { byID, h, update } from "./dom.js";
import { button } from "./parts.js";

/**
 * @typedef {object} Question
 * @property {string} title
 * @property {import("./dom.js").Child[]} content
 * @property {string} action The label of the button that submits.
 * @property {boolean} [isDangerous] Cancel then has the focus, unless an input has `autofocus`.
 * @property {(submit: HTMLButtonElement, closed: AbortSignal) => Promise<unknown>} [act] If it throws, the
 *   form stays and says why.
 * @property {string} [done] What is said after the action.
 */

/** @param {Question} question @returns {Promise<boolean>} Whether the action was done. */
export function ask({ title, content, action, isDangerous, act, done }) {
  const life = new AbortController();
  const problem = h("p", { class: "notice problem", role: "alert" });
  const submit = h("button", { class: isDangerous ? "danger solid" : "primary" }, action);
  const cancel = button("Cancel", () => dialog.close());
  const form = h("form", {}, h("h2", {}, title), ...content, problem, h("footer", {}, cancel, submit));
  const dialog = h("dialog", { "aria-label": title }, form);
  onSubmit(form, problem, async () => {
    await act?.(submit, life.signal);
    if (done) toast(done);
    dialog.close("done");
  });
  form.onkeydown = (event) => {
    if (event.key === "Enter" && (event.ctrlKey || event.metaKey)) form.requestSubmit();
  };
  byID("dialogs").append(dialog);
  dialog.showModal();
  if (isDangerous && !form.querySelector("[autofocus]")) cancel.focus();
  return new Promise((resolve) => {
    dialog.onclose = () => {
      life.abort();
      dialog.remove();
      resolve(dialog.returnValue === "done");
    };
  });
}

/**
 * Runs one action at a time for a form, and shows its error.
 * @param {HTMLFormElement} form
 * @param {Element} problem
 * @param {() => Promise<unknown>} act
 */
export function onSubmit(form, problem, act) {
  form.onsubmit = async (event) => {
    event.preventDefault();
    if (form.hasAttribute("aria-busy")) return;
    form.setAttribute("aria-busy", "true");
    update(problem);
    await act().catch((error) => update(problem, explain(error)));
    form.removeAttribute("aria-busy");
  };
}

let toastTimer = 0;

/**
 * Says for a few seconds what was done.
 * @param {string} text
 */
export function toast(text) {
  update(byID("toast"), text);
  clearTimeout(toastTimer);
  toastTimer = setTimeout(() => update(byID("toast")), 4000);
}
