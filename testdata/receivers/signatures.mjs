// A receiver that verifies signatures with the published libraries of other systems. Outpost has none, so its signature
// is verified as its documentation says.
import {createHmac} from 'node:crypto';
import {verify} from '@octokit/webhooks-methods';
import '@shopify/shopify-api/adapters/node';
import {LogSeverity, shopifyApi} from '@shopify/shopify-api';
import express from 'express';
import Stripe from 'stripe';
import {Webhook} from 'svix';

const secret = process.env.WEBHOOK_SECRET;
const hmac = text => createHmac('sha256', secret).update(text).digest('hex');
const shopify = shopifyApi({
  apiKey: 'key',
  apiSecretKey: secret,
  apiVersion: '2026-10',
  hostName: 'localhost',
  isEmbeddedApp: false,
  logger: {level: LogSeverity.Error},
});

const verifiers = {
  svix: (body, req) => {
    new Webhook(secret).verify(body, req.headers); // throws if the signature is wrong
    return true;
  },
  stripe: (body, req) => Stripe.webhooks.constructEvent(body, req.get('Stripe-Signature'), secret),
  github: (body, req) => verify(secret, body, req.get('X-Hub-Signature-256')),
  shopify: async (body, req, res) =>
    (await shopify.webhooks.validate({rawBody: body, rawRequest: req, rawResponse: res})).valid,
  // https://hookdeck.com/docs/outpost/destinations/webhook
  outpost: (body, req) => req.get('X-Outpost-Signature').replace('v0=', '').split(',').includes(hmac(body)),
};

const app = express();
app.post('/:system', express.raw({type: '*/*', limit: '2mb'}), async (req, res) => {
  try {
    const valid = await verifiers[req.params.system](req.body.toString(), req, res);
    res.status(valid ? 204 : 401).end();
  } catch (error) {
    res.status(401).json({error: error.message});
  }
});

app.listen(process.env.PORT, '127.0.0.1');
