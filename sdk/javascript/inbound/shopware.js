// Shopware: registers a private app, and discards its API keys. Configure the manifest's name, secret and url.
/** @type {Receive} */
export default async ({ method, query, body }, { config: { name, secret, url } }) => {
  const events = body.apiKey ? [] : [{ topic: body.data?.event, id: body.source?.eventId, data: body }];
  if (method !== 'GET' && method !== 'HEAD') return { events };
  if (url.includes(secret)) throw new Error("the manifest's secret must differ from the endpoint's");
  const utf8 = text => new TextEncoder().encode(text);
  const key = await crypto.subtle.importKey('raw', utf8(secret), { name: 'HMAC', hash: 'SHA-256' }, false, ['sign']);
  const sign = async text => new Uint8Array(await crypto.subtle.sign('HMAC', key, utf8(text))).toHex();
  const proof = await sign(query['shop-id'] + query['shop-url'] + name);
  return { response: { body: { proof, secret: await sign(proof + query.timestamp), confirmation_url: url } } };
};
