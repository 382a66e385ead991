import {parsed} from './answer.js';

/** A request was not verified, and must not be processed. Respond with status 401. */
export class VerificationError extends Error {
  override name = 'VerificationError';
}

export interface VerifyOptions {
  /** How many seconds the request's timestamp may differ from the current time. Default: 300. */
  tolerance?: number;
}

/**
 * Checks that a request came from edgerelay. It returns the parsed body, or undefined if the body is not JSON. It
 * throws a `VerificationError` unless the header webhook-signature matches. The body of a batch is an array of events.
 *
 * It ignores X-Webhook-Signature, which doesn't cover the timestamp and so stays valid in an old request.
 *
 * @param body The raw body, exactly as it arrived.
 * @param headers A `Headers`, a `Map` or a plain object, with names in any case.
 * @param secret The webhook's secret (`whsec_…`) or public key (`whpk_…`), or a list of them during a rotation.
 */
export async function verifyWebhook<T = any>(
  body: string | Uint8Array | ArrayBuffer,
  headers: object,
  secret: string | undefined | readonly (string | undefined)[],
  {tolerance = 300}: VerifyOptions = {},
): Promise<T> {
  const keys = [secret].flat().map(keyOf);
  if (keys.length === 0) throw new VerificationError('secret is missing or empty');
  const bytes = bytesOf(body);
  const header = (name: string) => headerOf(headers, name);
  if (!header('webhook-signature')) {
    throw new VerificationError('the request has no header webhook-signature; pass all headers of the request');
  }

  const timestamp = timestampOf(header('webhook-timestamp'), tolerance);
  const start = encode(`${header('webhook-id')}.${timestamp}.`);
  const message = new Uint8Array(start.length + bytes.length);
  message.set(start);
  message.set(bytes, start.length);

  const signatures = header('webhook-signature').split(/,?\s+/); // repeated headers are joined with ", "
  for (const key of keys) {
    const matches = key.isPublic ? matchesV1a : matchesV1;
    if (await matches(key, message, signatures)) return parsed(new TextDecoder().decode(bytes));
  }
  throw new VerificationError('no signature of the request matches; check the secret, and that the body is unchanged');
}

type Bytes = Uint8Array<ArrayBuffer>;

interface Key {
  decoded: Bytes;
  isPublic: boolean;
}

function keyOf(text: string | undefined): Key {
  if (!text) throw new VerificationError('secret is missing or empty');
  const [, kind, encoded = ''] = /^(whsec|whpk)_(.*)$/s.exec(text) ?? [];
  const decoded = fromBase64(encoded);
  const isPublic = kind === 'whpk';
  if (isPublic ? decoded.length === 32 : decoded.length >= 24 && decoded.length <= 64) return {decoded, isPublic};
  throw new VerificationError(
    'secret must be "whsec_" and the base64 of 24 to 64 bytes, or "whpk_" and that of 32 bytes',
  );
}

function bytesOf(body: unknown): Bytes {
  if (typeof body === 'string') return encode(body);
  // Unlike instanceof, these checks also work for values of another realm, as in Jest.
  if (ArrayBuffer.isView(body)) return new Uint8Array(body.buffer, body.byteOffset, body.byteLength).slice();
  if (Object.prototype.toString.call(body) === '[object ArrayBuffer]') return new Uint8Array(body as ArrayBuffer);
  throw new VerificationError(
    'body must be the raw body as bytes or text, not parsed JSON; ' +
      "use await request.arrayBuffer(), or express.raw({type: '*/*'}) instead of express.json()",
  );
}

/** Returns the value of a header, or '' if there is none. */
function headerOf(headers: any, name: string): string {
  const entries: [string, unknown][] = headers?.[Symbol.iterator] ? [...headers] : Object.entries(headers ?? {});
  const value = entries.find(([key]) => key.toLowerCase() === name)?.[1];
  return [value ?? (typeof headers?.get === 'function' ? headers.get(name) : '')].flat().join(', ');
}

function timestampOf(header: string, tolerance: number): number {
  const seconds = /^[+-]?\d+$/.test(header) ? Number(header) : NaN;
  if (Math.abs(seconds - Math.floor(Date.now() / 1_000)) <= tolerance) return seconds;
  throw new VerificationError(`the request's timestamp is missing, or more than ${tolerance} seconds from now`);
}

async function matchesV1(key: Key, message: Bytes, signatures: string[]): Promise<boolean> {
  const want = `v1,${btoa(String.fromCharCode(...(await hmac(key.decoded, message))))}`;
  return signatures.some(signature => equal(want, signature));
}

async function matchesV1a(key: Key, message: Bytes, signatures: string[]): Promise<boolean> {
  const publicKey = await crypto.subtle.importKey('raw', key.decoded, 'Ed25519', false, ['verify']);
  for (const signature of signatures) {
    const bytes = fromBase64(signature.startsWith('v1a,') ? signature.slice(4) : '');
    if (bytes.length === 64 && (await crypto.subtle.verify('Ed25519', publicKey, bytes, message))) return true;
  }
  return false;
}

async function hmac(key: Bytes, message: Bytes): Promise<Bytes> {
  const imported = await crypto.subtle.importKey('raw', key, {name: 'HMAC', hash: 'SHA-256'}, false, ['sign']);
  return new Uint8Array(await crypto.subtle.sign('HMAC', imported, message));
}

/** Compares in a time that doesn't depend on where the texts differ. */
function equal(want: string, got: string): boolean {
  let difference = want.length ^ got.length;
  for (let i = 0; i < want.length; i++) difference |= want.charCodeAt(i) ^ got.charCodeAt(i);
  return difference === 0;
}

function encode(text: string): Bytes {
  return new TextEncoder().encode(text);
}

/** Decodes standard base64 with padding, and ignores line ends, as Go does. Other text gives no bytes. */
function fromBase64(text: string): Bytes {
  const line = text.replace(/[\r\n]/g, '');
  const valid = line.length % 4 === 0 && /^[A-Za-z0-9+/]*={0,2}$/.test(line);
  return Uint8Array.from(valid ? atob(line) : '', character => character.charCodeAt(0));
}
