// Builds and updates elements. A string always becomes a text node: nothing in the console parses markup.

/** @typedef {Node | string | false | undefined} Child What is false or undefined is left out. */
/** @typedef {Record<string, string | number | boolean | undefined | ((event: any) => unknown)>} Attributes */

/**
 * @template {keyof HTMLElementTagNameMap} Tag
 * @param {Tag} tag
 * @param {Attributes} attributes A function is a handler, such as `onclick`.
 * @param {Child[]} children
 */
export function h(tag, attributes = {}, ...children) {
  return fill(document.createElement(tag), attributes, children);
}

/** @param {string} tag @param {Attributes} attributes @param {Child[]} children */
export function svg(tag, attributes, ...children) {
  return fill(document.createElementNS("http://www.w3.org/2000/svg", tag), attributes, children);
}

/** @template {Element} E @param {E} element @param {Attributes} attributes @param {Child[]} children */
function fill(element, attributes, children) {
  for (const [name, value] of Object.entries(attributes)) {
    if (typeof value === "function") Object.assign(element, { [name]: value });
    else if (value !== undefined && value !== false)
      element.setAttribute(name, value === true ? "" : `${value}`);
  }
  for (const child of children) if (child) element.append(child);
  return element;
}

/**
 * Makes the content of an element equal to these new children. Nodes that are there already are changed in
 * place, so the focus, a selected text and scroll positions outlast a refresh. Of handlers only `onclick` is
 * renewed.
 * @param {Element} parent
 * @param {Child[]} children
 */
export function update(parent, ...children) {
  adoptChildren(parent, fill(document.createElement("div"), {}, children));
}

/** @param {Element} parent @param {Element} model */
function adoptChildren(parent, model) {
  const [olds, news] = [[...parent.childNodes], [...model.childNodes]];
  for (const surplus of olds.slice(news.length)) surplus.remove();
  for (const [place, fresh] of news.entries()) {
    const old = olds.at(place);
    if (!old) parent.append(fresh);
    else if (old.nodeName !== fresh.nodeName) old.replaceWith(fresh);
    else if (old instanceof Element && fresh instanceof Element) adopt(old, fresh);
    else if (old.nodeValue !== fresh.nodeValue) old.nodeValue = fresh.nodeValue;
  }
}

/** @param {Element} element @param {Element} model */
function adopt(element, model) {
  for (const name of element.getAttributeNames())
    if (!model.hasAttribute(name)) element.removeAttribute(name);
  for (const { name, value } of [...model.attributes]) {
    if (element.getAttribute(name) !== value) element.setAttribute(name, value);
  }
  if (element instanceof HTMLElement && model instanceof HTMLElement) element.onclick = model.onclick;
  adoptChildren(element, model);
}

/**
 * An element of index.html.
 * @param {string} id
 */
export function byID(id) {
  return /** @type {HTMLElement} */ (document.getElementById(id));
}
