// Reshapes an event into a Slack message: a title, and a line for each field
// of the data. Config, none of it needed:
//
//   {"title":"New order","fields":["order_id","total","customer.name"]}
//
// A dot leads into an object. Without fields, all that are no object or array.

import { Json, body, config, deliver, fail, meta, quote, text } from "../edgerelay";
export { edgerelay_abi_v1 } from "../edgerelay";

export function transform(length: i32): i32 {
  const data = body(length).get("data");
  if (!data.exists) return fail("the body is no event with data: an earlier plugin reshaped it");
  const title = config("title"), lines = [plain(title.exists ? text(title) : meta("event.type"))];
  const fields = config("fields"), members = fields.exists ? fields.entries() : data.entries();
  for (let i = 0; i < members.length; i++) {
    const name = text(fields.exists ? members[i].value : members[i].key);
    const value = fields.exists ? find(data, name) : members[i].value;
    if (value.exists && (fields.exists || !isNested(value))) lines.push(plain(name) + ": " + plain(text(value)));
  }
  return deliver(Json.of('{"text":' + quote(lines.join("\n")) + ',"mrkdwn":false}'));
}

function find(data: Json, path: string): Json {
  const names = path.split(".");
  for (let i = 0; i < names.length; i++) data = data.get(names[i]);
  return data;
}

function isNested(value: Json): bool {
  const first = value.toString().charAt(0);
  return first == "{" || first == "[";
}

/** Slack reads these three as links and mentions. It has no escapes for * _ ~ and `, so mrkdwn is false. */
function plain(s: string): string {
  return s.replaceAll("&", "&amp;").replaceAll("<", "&lt;").replaceAll(">", "&gt;");
}
