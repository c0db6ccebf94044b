// Runs the script of a result page without a browser: node page_dom.js PAGE. Prints what it shows, as JSON: its title, its text, and what
// is under the pointer in the middle of each picture and on the first bar.
"use strict";
const WIDTH = 390;
class Element {
  constructor(tag) { Object.assign(this, {tag, children: [], style: {setProperty() {}}, value: "", clientWidth: WIDTH, offsetWidth: 100, offsetHeight: 40, classList: {toggle() {}}}); }
  append(...children) { this.children.push(...children); }
  replaceChildren(...children) { this.children = children; }
  setAttribute(name, value) { if (/undefined|NaN|Infinity/.test(value)) throw new Error(`${this.tag}: ${name}="${value}"`); }
  removeAttribute() {}
  getBoundingClientRect() { return {left: 0, top: 0, width: WIDTH, height: 200}; }
  get textContent() { return this.children.map(child => child.textContent ?? String(child)).join(this.tag === "tr" ? " " : ""); }
  all() { return [this, ...this.children.flatMap(child => child.all ? child.all() : [])]; }
}
const page = require("fs").readFileSync(process.argv[2], "utf8"), parts = {page: new Element("main"), tip: new Element("div"), data: new Element("script")};
parts.data.append(page.match(/id="data">([^]*?)<\/script>/)[1]);
globalThis.document = {title: "", documentElement: {clientWidth: WIDTH}, getElementById: id => parts[id], createElement: tag => new Element(tag), createElementNS: (_, tag) => new Element(tag)};
globalThis.addEventListener = () => {};
(0, eval)(page.match(/<script>([^]*?)<\/script>/)[1]);
const pointed = parts.page.all().filter(one => one.onpointermove), tips = [...pointed.filter(one => one.tag === "svg"), ...pointed.filter(one => one.tag === "li").slice(0, 1)].map(one => {
  one.onpointermove({clientX: WIDTH / 2, clientY: 100});
  return parts.tip.children.map(line => line.textContent).join("; ");
});
console.log(JSON.stringify({title: document.title, tips, text: parts.page.all().filter(one => /^(p|h1|h2|li|tr|dt|dd|pre|figcaption)$/.test(one.tag)).map(one => one.textContent).join("\n")}));
