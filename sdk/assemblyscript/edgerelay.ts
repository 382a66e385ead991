// edgerelay.ts: a plugin in AssemblyScript for edgerelay, ABI v1. The module's
// entry file exports two things:
//
//   export { edgerelay_abi_v1 } from "./edgerelay";
//   export function transform(length: i32): i32 { const event = body(length); … }
//
// transform returns UNCHANGED, deliver(json), deliverRaw(type, bytes), drop(reason) or fail(reason).
// Compile with --runtime stub: what a call allocates is gone after it anyway.

import { Json } from "./json";
export { Entry, Json, quote, text } from "./json";

@external("edgerelay", "input") declare function hostInput(at: usize, cap: i32): i32;
@external("edgerelay", "output") declare function hostOutput(at: usize, length: i32): void;
@external("edgerelay", "config") declare function hostConfig(key: usize, keyLength: i32, at: usize, cap: i32): i32;
@external("edgerelay", "meta") declare function hostMeta(key: usize, keyLength: i32, at: usize, cap: i32): i32;
@external("edgerelay", "header_get") declare function hostHeaderGet(key: usize, keyLength: i32, at: usize, cap: i32): i32;
@external("edgerelay", "header_set") declare function hostHeaderSet(key: usize, keyLength: i32, value: usize, valueLength: i32): i32;
@external("edgerelay", "log") declare function hostLog(level: i32, at: usize, length: i32): void;
@external("edgerelay", "fail") declare function hostFail(at: usize, length: i32): void;
@external("edgerelay", "output_raw")
declare function hostOutputRaw(type: usize, typeLength: i32, at: usize, length: i32): i32;
@external("edgerelay", "method_set") declare function hostMethodSet(at: usize, length: i32): i32;
@external("edgerelay", "path_set") declare function hostPathSet(at: usize, length: i32): i32;
@external("edgerelay", "hash")
declare function hostHash(algorithm: i32, at: usize, length: i32, out: usize, cap: i32): i32;
@external("edgerelay", "hmac")
declare function hostHmac(algorithm: i32, key: usize, keyLength: i32, at: usize, n: i32, out: usize, cap: i32): i32;

/** The time of this attempt in Unix milliseconds. It changes with every retry. */
@external("edgerelay", "attempt_at") export declare function attemptAt(): i64;

export function edgerelay_abi_v1(): void {}

export const UNCHANGED: i32 = 0;
export enum Level { DEBUG, INFO, WARN, ERROR }

/** The body as it would be delivered: {"id","event","created_at","data"}. */
export function body(length: i32): Json {
  const bytes = new ArrayBuffer(length);
  return new Json(bytes, 0, hostInput(changetype<usize>(bytes), length));
}

/** Delivers this value instead. */
export function deliver(json: Json): i32 {
  hostOutput(json.start, json.length);
  return 1;
}

/**
 * Delivers these bytes instead, with a Content-Type such as application/xml. Only the last plugin of a chain may do so.
 * For text, pass String.UTF8.encode(text).
 */
export function deliverRaw(contentType: string, bytes: ArrayBuffer): i32 {
  const t = Json.of(contentType);
  if (hostOutputRaw(t.start, t.length, changetype<usize>(bytes), bytes.byteLength) == 0) return 1;
  return fail("the content type is not a media type, such as application/xml");
}

/** Delivers nothing; the log says why. */
export function drop(reason: string): i32 {
  fail(reason);
  return 2;
}

/** Ends in an error; the webhook's on_error says what follows. */
export function fail(reason: string): i32 {
  const r = Json.of(reason);
  hostFail(r.start, r.length);
  return 3;
}

/** A line that is shown with the delivery. */
export function log(level: Level, line: string): void {
  const l = Json.of(line);
  hostLog(level, l.start, l.length);
}

/** A top-level key of the webhook's config for this plugin; all of it for "". */
export function config(key: string): Json { return read(hostConfig, key); }

/**
 * event.id event.type event.created_at webhook.id webhook.name store plugin.version; "" for another.
 * event.ordering_key, event.customer and event.channels (with commas between them) are "" if the event has none.
 */
export function meta(key: string): string { return read(hostMeta, key).toString(); }

/** A header of the delivery; "" where it has none. */
export function header(name: string): string { return read(hostHeaderGet, name).toString(); }

/** Sets a header of the delivery; false: it is refused. */
export function setHeader(name: string, value: string): bool {
  const n = Json.of(name), v = Json.of(value);
  return hostHeaderSet(n.start, n.length, v.start, v.length) == 0;
}

/** Sets the method of the request: GET, POST, PUT, PATCH or DELETE; false: it is refused. */
export function setMethod(method: string): bool {
  const m = Json.of(method);
  return hostMethodSet(m.start, m.length) == 0;
}

/** Adds a path, a query or both to the webhook's URL, such as /orders/4711?v=2; false: it is refused. */
export function setPath(path: string): bool {
  const p = Json.of(path);
  return hostPathSet(p.start, p.length) == 0;
}

/** The SHA-256 digest of data. */
export function sha256(data: ArrayBuffer): ArrayBuffer {
  const sum = new ArrayBuffer(32);
  hostHash(256, changetype<usize>(data), data.byteLength, changetype<usize>(sum), 32);
  return sum;
}

/** The HMAC-SHA-256 of data. */
export function hmacSha256(key: ArrayBuffer, data: ArrayBuffer): ArrayBuffer {
  const sum = new ArrayBuffer(32), out = changetype<usize>(sum);
  hostHmac(256, changetype<usize>(key), key.byteLength, changetype<usize>(data), data.byteLength, out, 32);
  return sum;
}

function read(get: (key: usize, keyLength: i32, at: usize, cap: i32) => i32, key: string): Json {
  const k = Json.of(key);
  let bytes = new ArrayBuffer(256);
  const length = get(k.start, k.length, changetype<usize>(bytes), 256);
  if (length > 256) {
    bytes = new ArrayBuffer(length);
    get(k.start, k.length, changetype<usize>(bytes), length);
  }
  return new Json(bytes, 0, max(length, 0));
}
