import assert from 'node:assert/strict';
import {createHmac, generateKeyPairSync, sign} from 'node:crypto';
import {readFileSync} from 'node:fs';
import {test} from 'node:test';
import {Webhook} from 'standardwebhooks';
import {verifyWebhook} from '../src/index.js';

const secretOf = (fill: string, bytes = 32) => `whsec_${Buffer.alloc(bytes, fill).toString('base64')}`;
const [secret, other] = [secretOf('a'), secretOf('b')];
const body = '{"name":"Zoë"}';
const event = {name: 'Zoë'};

/** Returns the headers with which the Standard Webhooks library signs a body. */
function signed(text = body, age = 0) {
  const at = Math.floor(Date.now() / 1_000) - age;
  const signature = new Webhook(secret).sign('evt_1', new Date(at * 1_000), text);
  return {'Webhook-Id': 'evt_1', 'webhook-timestamp': `${at}`, 'WEBHOOK-SIGNATURE': signature};
}

function refused(verified: Promise<unknown>, message: RegExp) {
  return assert.rejects(verified, {name: 'VerificationError', message});
}

test('a signed request is verified, whatever form its body and headers have', async () => {
  const headers = signed();
  const entries = Object.entries(headers);
  const lists = Object.fromEntries(entries.map(([name, value]) => [name, [value]]));
  const getter = {get: (name: string) => new Headers(headers).get(name)};
  for (const form of [headers, lists, getter, new Headers(headers), new Map(entries)]) {
    assert.deepEqual(await verifyWebhook(body, form, secret), event);
  }
  for (const form of [Buffer.from(`--${body}`).subarray(2), new TextEncoder().encode(body).buffer]) {
    assert.deepEqual(await verifyWebhook(form, headers, secret), event);
  }
  assert.equal(await verifyWebhook('<a/>', signed('<a/>'), secret), undefined);
});

test('one of several secrets must match one of several signatures', async () => {
  const headers = signed();
  headers['WEBHOOK-SIGNATURE'] = `v2,a v1,${'A'.repeat(43)}= ${headers['WEBHOOK-SIGNATURE']}`;
  assert.deepEqual(await verifyWebhook(body, headers, [other, secret]), event);
  await refused(verifyWebhook(body, headers, other), /no signature/);
});

test('a changed request is refused', async () => {
  const headers = signed();
  const signature = headers['WEBHOOK-SIGNATURE'];
  await refused(verifyWebhook(`${body} `, headers, secret), /no signature/);
  for (const change of [
    {'Webhook-Id': 'evt_2'},
    {'webhook-timestamp': `${Number(headers['webhook-timestamp']) + 1}`},
    ...['v1,', signature.slice(0, -1), `${signature}A`].map(changed => ({'WEBHOOK-SIGNATURE': changed})),
  ]) {
    await refused(verifyWebhook(body, {...headers, ...change}, secret), /no signature/);
  }
  await refused(verifyWebhook(body, {}, secret), /has no header/);
});

test('the timestamp must be within the tolerance', async t => {
  t.mock.method(Date, 'now', () => 1_800_000_000_000);
  for (const age of [300, -300]) await verifyWebhook(body, signed(body, age), secret);
  for (const age of [301, -301]) await refused(verifyWebhook(body, signed(body, age), secret), /timestamp/);
  await verifyWebhook(body, signed(body, 301), secret, {tolerance: 301});
  await refused(verifyWebhook(body, signed(), secret, {tolerance: NaN}), /timestamp/);
});

test('an old request is refused with any headers', async () => {
  const old = signed(body, 301);
  const now = signed()['webhook-timestamp'];
  const hex = createHmac('sha256', secret).update(body).digest('hex');
  const plain = {'X-Webhook-Signature': hex, 'X-Webhook-Signature-Next': hex, 'X-Webhook-Timestamp': now};
  const changed = (value: string) => [undefined, '', ' ', value, now, [now, value], ['', value]];

  for (const id of changed(old['Webhook-Id'])) {
    for (const timestamp of changed(old['webhook-timestamp'])) {
      for (const signature of changed(old['WEBHOOK-SIGNATURE'])) {
        const headers = {...plain, 'webhook-id': id, 'webhook-timestamp': timestamp, 'webhook-signature': signature};
        await refused(verifyWebhook(body, headers, secret), /signature|timestamp/);
      }
    }
  }
});

test('a public key verifies v1a, and is never the key of an HMAC', async () => {
  const {publicKey, privateKey} = generateKeyPairSync('ed25519');
  const raw = publicKey.export({type: 'spki', format: 'der'}).subarray(-32);
  const key = `whpk_${raw.toString('base64')}`;
  const headers = signed();
  const message = Buffer.from(`evt_1.${headers['webhook-timestamp']}.${body}`);
  headers['WEBHOOK-SIGNATURE'] = `v1a,! v1a,${sign(null, message, privateKey).toString('base64')}`;
  assert.deepEqual(await verifyWebhook(body, headers, key), event);
  headers['WEBHOOK-SIGNATURE'] = `v1,${createHmac('sha256', raw).update(message).digest('base64')}`;
  await refused(verifyWebhook(body, headers, key), /no signature/);
});

test('a parsed body or a bad secret is an error that says so', async () => {
  await refused(verifyWebhook(event as never, signed(), secret), /express\.raw/);
  for (const bad of ['', undefined, [], [secret, '']]) await refused(verifyWebhook(body, signed(), bad), /missing/);
  for (const bad of ['whsec_', 'whpk_', secret.slice(6), secret.slice(0, -1), secretOf('a', 23), secretOf('a', 65)]) {
    await refused(verifyWebhook(body, signed(), bad), /^secret must be/);
  }
});

test('the sample takes an event and a batch', async t => {
  const order = '{"event":"order.created","data":{}}';
  process.env['WEBHOOK_SECRET'] = secret;

  const script = readFileSync('README.md', 'utf8')
    .split(/```\w*/)
    .find(block => block.includes('await verifyWebhook('))!
    .replace("'edgerelay'", JSON.stringify(new URL('../src/index.js', import.meta.url)))
    .replace(/\w+\(request: Request\): Promise<Response>/, 'receive(request)');
  const {receive} = await import(`data:text/javascript,${encodeURIComponent(script)}`);

  const printed: string[] = [];
  const log = t.mock.method(console, 'log', (type: string) => printed.push(type));
  for (const body of [order, `[${order},${order}]`]) {
    assert.ok((await receive(new Request('http://127.0.0.1/', {method: 'POST', body, headers: signed(body)}))).ok);
  }
  log.mock.restore();
  assert.deepEqual(printed, Array(3).fill('order.created'));
});
