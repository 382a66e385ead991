// Uses the TypeScript client of the previous release.
import {Client} from './sdk/typescript/dist/index.js';

const {SERVER, KEY, TENANT, RECEIVER} = process.env;
const client = new Client({server: SERVER, key: KEY, tenant: TENANT});

await client.createWebhook({name: 'Shop', url: RECEIVER, events: ['*']});
for await (const webhook of client.listWebhooks()) console.log(webhook.name);

const receipt = await client.publish({event: 'order.created', data: {order_id: 'ord_1'}});
console.log((await client.getEvent(receipt.id)).event);
