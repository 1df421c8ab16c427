// The form that writes a value. After a conflict it keeps the draft, and shows what saving it would replace.

import { encode, escaped, fromHex, hexDigits, plainText, unescaped } from "../client/bytes.js";
import { sleep } from "../client/pacing.js";
import { Conflict, put } from "../client/writes.js";
import { ask, toast } from "../widgets/dialog.js";
import { difference } from "../widgets/difference.js";
import { h, update } from "../widgets/dom.js";
import { href } from "../widgets/links.js";
import { field, muted, segments } from "../widgets/parts.js";

/** @typedef {import("../client/bytes.js").Bytes} Bytes */

/** A value being written: as text, or as hexadecimal digits where text would not keep its bytes. */
class Draft {
  area = h("textarea", { rows: 10, spellcheck: "false" });
  choice = h("div", { class: "toolbar" });
  /** @type {"Text" | "Hex"} */
  #form = "Text";

  /** @param {Bytes} value */
  constructor(value) {
    this.#show(value, "Text");
  }

  get bytes() {
    return this.#form === "Text" ? encode(this.area.value) : fromHex(this.area.value);
  }

  /** @param {Bytes | undefined} value @param {"Text" | "Hex"} wanted */
  #show(value, wanted) {
    const text = value !== undefined && wanted === "Text" ? plainText(value) : undefined;
    if (value !== undefined) {
      this.#form = text === undefined ? "Hex" : "Text";
      this.area.value = text ?? hexDigits(value).join(" ");
    }
    const choice = segments("Form of the value", ["Text", "Hex"], this.#form, (form) =>
      this.#show(this.bytes, form),
    );
    update(this.choice, choice, this.#form !== wanted && muted("These bytes are no plain text."));
  }
}

/**
 * @param {Bytes} key Of a new key: how its name begins.
 * @param {import("../client/reads.js").Pair} [pair] What the user has seen of the key.
 */
export async function edit(key, pair) {
  const name = h("input", {
    value: escaped(key),
    required: true,
    readonly: Boolean(pair),
    spellcheck: "false",
  });
  const draft = new Draft(pair?.value ?? "");
  const conflict = h("div", { class: "field" });
  let seen = pair;
  draft.area.autofocus = Boolean(pair);
  name.setSelectionRange(name.value.length, name.value.length);

  /** @param {HTMLButtonElement} submit */
  async function act(submit) {
    const [target, value] = [unescaped(name.value), draft.bytes];
    if (value === undefined) throw new Error("the value needs two hexadecimal digits for each byte");
    try {
      await put(target, value, seen?.key === target ? seen : undefined);
    } catch (error) {
      if (!(error instanceof Conflict)) throw error;
      // The form stays busy for so long that the second half of a double click cannot overwrite.
      await sleep(500);
      seen = error.present;
      update(conflict, h("span", {}, "What saving again would change"), difference(seen?.value, value));
      update(submit, seen ? "Overwrite" : "Create again");
      throw pair ? error : new Error("this key exists already, so nothing was written");
    }
  }

  const content = [field("Key", name), field("Value", draft.area), draft.choice, conflict];
  if (!(await ask({ title: pair ? "Edit key" : "New key", content, action: "Save", act }))) return;
  toast("Saved.");
  location.hash = href("key", unescaped(name.value));
}
