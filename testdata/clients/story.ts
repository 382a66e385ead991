// A shop's program, which an end-to-end test compiles and runs with the packaged client.
import assert from 'node:assert/strict';
import {execFileSync} from 'node:child_process';
import {once} from 'node:events';
import {createServer} from 'node:http';
import {createRequire} from 'node:module';
import type {AddressInfo} from 'node:net';
import {buffer} from 'node:stream/consumers';
import {BatchError, Client, EdgerelayError, newId, VerificationError, verifyWebhook} from 'edgerelay';

// Parts of it use CommonJS, and get the same classes.
assert.equal(createRequire(import.meta.url)('edgerelay').EdgerelayError, EdgerelayError);
execFileSync(process.execPath, ['--no-experimental-require-module', '--eval', "require('edgerelay')"]);

const key = process.env['EDGERELAY_API_KEY'];
const client = new Client({server: process.env['EDGERELAY_SERVER']!, key});

// It subscribes a receiver to its orders.
const webhook = await client.createWebhook({name: 'Orders', url: 'http://127.0.0.1:1/', events: ['order.*'], paused: true});
assert.match(webhook.secret, /^whsec_/);
assert.deepEqual((await client.changeWebhook(webhook.id, {max_retries: 5})).max_retries, 5);

// An event that is published again is accepted once.
const order = {id: 'order-789-created', event: 'order.created', data: {order_id: 'ord_789', total: 99.99}};
const {matched, duplicate} = await client.publish(order);
assert.deepEqual({matched, duplicate}, {matched: 1, duplicate: false});
assert.equal((await client.publish(order)).duplicate, true);

// A batch says which events were not accepted.
const orders = Array.from({length: 150}, () => ({...order, id: newId()}));
const receipts = await client.publishBatch(orders);
assert.deepEqual(receipts.map(r => r.id), orders.map(o => o.id));
await assert.rejects(client.publishBatch([order, {event: 'order.invented', data: {}}]), (e: BatchError) => {
  const [first, second] = e.results;
  assert.ok(!(first instanceof EdgerelayError) && first?.duplicate);
  assert.ok(second instanceof EdgerelayError);
  return second.field === 'event';
});

// A list has more than one page.
let events = 0;
for await (const event of client.listEvents({event: 'order.created', since: new Date(0)})) {
  assert.equal(event.deliveries[0]?.webhook_id, webhook.id);
  events++;
}
assert.equal(events, 151);

// An error names the field.
await assert.rejects(client.createWebhook({name: 'Orders', url: 'shop.example', events: ['order.*']}), {
  status: 400,
  code: 'invalid',
  field: 'url',
});

// This server refuses the first request with 503.
const busy = new Client({server: process.env['EDGERELAY_BUSY_SERVER']!, key});
assert.equal((await busy.getWebhook(webhook.id)).name, 'Orders');

// It follows its events. The stream starts when it is connected, so one of several events is enough.
const shipping = setInterval(() => client.publish({event: 'order.shipped', data: {}}), 100);
for await (const message of client.stream({event: 'order.shipped'})) {
  assert.equal(message.kind === 'event' && message.event.matched, 1);
  break;
}
clearInterval(shipping);

await client.deleteWebhook(webhook.id);

// Its receiver verifies a delivery with each kind of signature. A long id keeps its digits.
const receiver = createServer().listen(0, '127.0.0.1');
await once(receiver, 'listening');
const url = `http://127.0.0.1:${(receiver.address() as AddressInfo).port}/`;
const signed = await client.createWebhook({name: 'Refunds', url, events: ['order.cancelled'], signing: ['v1', 'v1a']});
const delivered = once(receiver, 'request', {signal: AbortSignal.timeout(60_000)});
const data = {order_id: 820982911946154508n, note: 'Größe'};
const {id} = await client.publish({event: 'order.cancelled', data});
const [request, response] = await delivered;
const body = await buffer(request);
response.writeHead(204, {Connection: 'close'}).end();
receiver.close();
for (const [headers, secret] of [
  [request.headers, signed.secret],
  [request.headers, signed.public_key],
]) {
  assert.deepEqual((await verifyWebhook(body, headers, secret)).data, data);
  await assert.rejects(verifyWebhook(`${body} `, headers, secret), VerificationError);
}
assert.deepEqual((await client.getEvent(id)).data, data);
