// Signs requests in a receiver's own way, with the secret of the configuration: {"secret": "…"}.
// Change the signed text and the headers to those that your receiver expects.

async function hmac(secret, text) {
  const utf8 = new TextEncoder();
  const algorithm = { name: 'HMAC', hash: 'SHA-256' };
  const key = await crypto.subtle.importKey('raw', utf8.encode(secret), algorithm, false, ['sign']);
  return new Uint8Array(await crypto.subtle.sign('HMAC', key, utf8.encode(text)));
}

/** @type {Transform} */
export default async function transform(event, ctx) {
  const { secret } = ctx.config;
  if (typeof secret !== 'string' || !secret) throw new Error('the configuration needs a secret: {"secret": "…"}');

  const timestamp = String(Math.floor(Date.now() / 1000));
  const body = JSON.stringify(event);
  const signature = await hmac(secret, `POST\n${timestamp}\n${body}`);

  ctx.setMethod('POST');
  ctx.setHeader('X-Timestamp', timestamp);
  ctx.setHeader('Authorization', `HMAC-SHA256 ${signature.toHex()}`);
  // A raw body is sent byte for byte, and no later plugin can change it.
  return ctx.raw('application/json', body);
}
