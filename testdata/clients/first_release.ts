// The example of the first release. It must keep working unchanged.
import {Client} from 'edgerelay';

const client = new Client({server: 'https://hooks.example.com', key: process.env['EDGERELAY_API_KEY']});
const webhook = await client.createWebhook({name: 'Orders', url: 'https://your-app.com/webhooks', events: ['order.*']});
console.log('the receiver verifies with', webhook.secret);
await client.publish({
  id: 'order-789-created', // with an id of your own, publishing again is safe
  event: 'order.created',
  data: {order_id: 'ord_789', total: 99.99},
});
for await (const failure of client.listFailures(webhook.id)) console.log(failure.event, failure.last_error);
