// Draws /api/openapi.json: what a request takes, what it answers, and a curl
// line that works. Nothing is loaded from anywhere else.

const methods = ["get", "post", "put", "patch", "delete"];
let doc;

// h makes an element. Text is only ever text: nothing of the document is HTML.
function h(tag, attributes = {}, ...children) {
  const e = document.createElement(tag);
  for (const [name, value] of Object.entries(attributes)) e.setAttribute(name, value);
  e.append(...children.flat(Infinity).filter((c) => c != null && c !== false));
  return e;
}

function resolve(o) {
  while (o?.$ref) o = o.$ref.slice(2).split("/").reduce((at, step) => at[step.replaceAll("~1", "/").replaceAll("~0", "~")], doc);
  return o;
}

// prose draws paragraphs with `code`, **strong** and *stressed* words. The path of a page of the manual is a link.
function prose(text = "") {
  return text.trim().split(/\n\s*\n|\n/).filter(Boolean).map((p) => h("p", {}, inline(p)));
}

function inline(text) {
  return text.split(/(`[^`]+`|\*\*[^*]+\*\*|\*[^*\s][^*]*\*)/).map((part) => {
    const page = /^`(\/docs\/[\w#-]+)`$/.exec(part)?.[1];
    if (page) return h("a", { href: new URL("../.." + page, import.meta.url) }, page);
    if (part.length > 2 && part.startsWith("`")) return h("code", {}, part.slice(1, -1));
    if (part.length > 4 && part.startsWith("**")) return h("strong", {}, part.slice(2, -2));
    if (part.length > 2 && /^\*.+\*$/.test(part)) return h("em", {}, part.slice(1, -1));
    return part;
  });
}

// flat joins a schema with what it refers to.
function flat(schema) {
  if (typeof schema !== "object") return {};
  return { ...resolve(schema), ...schema, $ref: undefined };
}

// kind says in a few words what values a schema takes.
function kind(s) {
  const words = [];
  const values = s.enum ?? s["x-extensible-enum"];
  if (values) words.push(values.map((v) => JSON.stringify(v)).join(" or "));
  else if (s.anyOf) words.push(s.anyOf.map((one) => kind(flat(one))).filter(Boolean).join(" or "));
  else if (s.type) words.push([s.type].flat().map((t) => (t === "array" && s.items ? "array of " + (kind(flat(s.items)) || "anything") : t)).join(" or "));
  if (s.format && s.format !== "int64") words.push(s.format);
  if (s.minimum != null || s.maximum != null) words.push(`${s.minimum ?? "…"} to ${s.maximum ?? "…"}`);
  if (s.minLength > 1 || s.maxLength) words.push(`${s.minLength ?? 0} to ${s.maxLength ?? "…"} characters`);
  if (s.minItems > 1 || s.maxItems) words.push(`${s.minItems ?? 0} to ${s.maxItems ?? "…"} items`);
  if (s.pattern && !s.format) words.push(s.pattern);
  if ("x-default" in s) words.push("default " + JSON.stringify(s["x-default"]));
  return words.filter(Boolean).join(", ");
}

// members draws what an object holds, and what its members hold.
function members(schema, depth = 0) {
  let s = flat(schema);
  if (s.type === "array") s = flat(s.items);
  if (s.anyOf) s = { ...s.anyOf.map(flat).find((one) => one.properties || one.items), ...s };
  const properties = Object.entries(s.properties ?? {});
  if (!properties.length || depth > 6) return null;
  return h("dl", {}, properties.map(([name, property]) => row(name, property, s.required?.includes(name), depth)));
}

function row(name, schema, required, depth = 0) {
  const s = flat(schema);
  const inner = members(schema, depth + 1);
  return h("div", {},
    h("dt", {}, h("code", {}, name), " ", h("span", { class: "kind" }, kind(s)), required && h("span", { class: "must" }, " required")),
    h("dd", {}, prose(s.description), inner && (depth ? h("details", {}, h("summary", { class: "soft" }, `members of ${name}`), inner) : inner)));
}

function examplesOf(media) {
  if (media.example !== undefined) return [["Example", media.example]];
  return Object.values(media.examples ?? {}).map((e) => [e.summary, e.value]);
}

const pretty = (value) => (typeof value === "string" ? value : JSON.stringify(value, null, 2));

function copyable(text) {
  const button = h("button", { type: "button" }, "Copy");
  button.addEventListener("click", async () => {
    await navigator.clipboard.writeText(text);
    button.textContent = "Copied";
    setTimeout(() => (button.textContent = "Copy"), 1500);
  });
  return h("div", { class: "copy" }, h("pre", { tabindex: "0" }, text), button);
}

const quote = (text) => "'" + text.replaceAll("'", "'\\''") + "'";

// curl is a line that makes the request, with the examples filled in.
function curl(path, method, parameters, operation) {
  const filled = path.replace(/\{(\w+)\}/g, (_, name) => parameters.find((p) => p.name === name)?.example ?? name);
  const query = parameters.filter((p) => p.in === "query" && p.required).map((p) => `${p.name}=${p.example}`).join("&");
  const target = new URL("../.." + filled, import.meta.url).href;
  const lines = [`curl ${method === "get" ? "" : `-X ${method.toUpperCase()} `}${query ? quote(target + "?" + query) : target}`];
  if (!operation.security) lines.push('-H "Authorization: Bearer $KEY"');
  const [mediaType, media] = Object.entries(resolve(operation.requestBody)?.content ?? {})[0] ?? [];
  const body = media && examplesOf(media)[0]?.[1];
  if (body !== undefined) {
    lines.push(`-H 'Content-Type: ${mediaType}'`, `-d ${quote(typeof body === "string" ? body : JSON.stringify(body))}`);
  } else if (media?.schema?.format === "binary") {
    lines.push(`-H 'Content-Type: ${mediaType}'`, "--data-binary @plugin.wasm");
  }
  return lines.join(" \\\n  ");
}

function answer(status, response) {
  const r = resolve(response);
  const headers = Object.entries(r.headers ?? {}).map(([name, header]) => row(name, { description: resolve(header).description, ...resolve(header).schema }, resolve(header).required, 1));
  return h("details", { class: "answer" },
    h("summary", {}, h("strong", {}, status), " ", inline(r.description)),
    headers.length > 0 && [h("h4", {}, "Headers"), h("dl", {}, headers)],
    Object.entries(r.content ?? {}).map(([mediaType, media]) => [
      h("h4", {}, mediaType), members(media.schema),
      examplesOf(media).map(([title, value]) => [h("p", { class: "soft" }, title), h("pre", { tabindex: "0" }, pretty(value))]),
    ]));
}

function section(path, method, operation, shared) {
  const parameters = [...(shared ?? []), ...(operation.parameters ?? [])].map(resolve);
  const body = resolve(operation.requestBody);
  const places = { path: "Path", query: "Query", header: "Headers" };
  return h("section", { id: operation.operationId, "aria-label": operation.summary },
    h("h3", {}, operation.summary),
    h("p", { class: "route" }, h("span", { class: "verb " + method }, method.toUpperCase()), h("span", {}, path)),
    prose(operation.description),
    copyable(curl(path, method, parameters, operation)),
    Object.entries(places).map(([place, title]) => {
      const here = parameters.filter((p) => p.in === place);
      return here.length > 0 && [h("h4", {}, title), h("dl", {}, here.map((p) => row(p.name, { ...flat(p.schema), description: p.description }, p.required, 1)))];
    }),
    body && [
      h("h4", {}, "Body"), prose(body.description),
      Object.entries(body.content).map(([mediaType, media]) => [
        h("p", {}, h("code", {}, mediaType)), members(media.schema) ?? prose(flat(media.schema).description),
        examplesOf(media).map(([title, value]) => h("details", {}, h("summary", {}, title), h("pre", { tabindex: "0" }, pretty(value)))),
      ]),
    ],
    h("h4", {}, "Answers"),
    Object.entries(operation.responses).map(([status, response]) => answer(status, response)));
}

function draw() {
  const main = document.getElementById("main"), index = document.getElementById("index");
  const key = doc.components.securitySchemes.key;
  main.replaceChildren(h("h1", { id: "top" }, doc.info.title + " API"), ...prose(doc.info.description), h("h4", {}, "Authorization"), ...prose(key.description));
  for (const tag of doc.tags) {
    const links = [];
    main.append(h("h2", {}, tag.name), ...prose(tag.description));
    for (const [path, item] of Object.entries(doc.paths)) {
      for (const method of methods) {
        const operation = item[method];
        if (!operation?.tags.includes(tag.name)) continue;
        main.append(section(path, method, operation, item.parameters));
        links.push(h("li", { "data-text": `${method} ${path} ${operation.summary} ${operation.description ?? ""}`.toLowerCase() },
          h("a", { href: "#" + operation.operationId }, h("span", { class: "verb " + method }, method.toUpperCase()), h("span", {}, operation.summary))));
      }
    }
    index.append(h("div", {}, h("h2", {}, tag.name), h("ul", {}, links)));
  }
  document.getElementById(location.hash.slice(1))?.scrollIntoView();
}

function find(words) {
  for (const group of document.querySelectorAll("#index > div")) {
    const rows = [...group.querySelectorAll("li")];
    for (const li of rows) li.hidden = !words.every((word) => li.dataset.text.includes(word));
    group.hidden = rows.every((li) => li.hidden);
  }
}

const input = document.getElementById("find");
input.addEventListener("input", () => find(input.value.toLowerCase().split(/\s+/).filter(Boolean)));
document.addEventListener("keydown", (e) => {
  if (e.key === "/" && e.target.tagName !== "INPUT") {
    e.preventDefault();
    input.focus();
  }
});

try {
  const response = await fetch(new URL("../openapi.json", import.meta.url));
  if (!response.ok) throw new Error(`it was answered ${response.status}`);
  doc = await response.json();
  draw();
} catch (error) {
  document.getElementById("top").textContent = `The document could not be read: ${error.message}. Is the node up?`;
}
