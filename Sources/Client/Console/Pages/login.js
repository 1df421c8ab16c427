// The form for name and password. It covers the page, which keeps its state behind it.

import { logIn } from "./client/auth.js";
import { Refusal } from "./client/gateway.js";
import { session } from "./client/session.js";
import { onSubmit } from "./widgets/dialog.js";
import { h } from "./widgets/dom.js";
import { field, muted } from "./widgets/parts.js";

export function askForLogin() {
  const known = session.login.user;
  const user = h("input", { autocomplete: "username", required: true, value: known, autofocus: !known });
  const password = h("input", {
    type: "password",
    autocomplete: "current-password",
    autofocus: Boolean(known),
  });
  const problem = h("p", { class: "notice problem", role: "alert" });
  const form = h(
    "form",
    {},
    h("span", { class: "brand" }, h("img", { src: "icon.svg", alt: "" }), "swift-etcd"),
    h("h2", {}, known ? "Your login has ended" : "Log in"),
    muted(
      known
        ? "Log in again to go on where you were."
        : "With the name and password of a user of this cluster.",
    ),
    field("User", user),
    field("Password", password),
    problem,
    h("button", { class: "primary" }, "Log in"),
  );
  const dialog = h("dialog", { class: "login", "aria-label": "Log in" }, form);
  onSubmit(form, problem, async () => {
    await logIn(user.value, password.value).catch(rethrow);
    dialog.close();
  });
  dialog.onclose = () => (session.needsLogin ? dialog.showModal() : dialog.remove());
  document.body.append(dialog);
  dialog.showModal();
}

/** @param {unknown} error */
function rethrow(error) {
  if (!(error instanceof Refusal)) throw error;
  if (error.message === "authentication is not enabled") return session.logOut();
  if (error.status < 503) throw error;
  throw new Error(`${error.message}. A login needs a leader, and the cluster may have none`);
}
