// A receiver that never sees the bytes of the body, like many that were written for OmniSales. It serializes the parsed
// body again, so the signature matches only if the sender writes JSON exactly as JSON.stringify does.
const {createHmac, timingSafeEqual} = require('node:crypto');
const express = require('express');

const toleranceMs = 5 * 60 * 1000;

function isRecent(request) {
  const sentAt = Number(request.get('X-Webhook-Timestamp')) * 1000;
  return Math.abs(Date.now() - sentAt) <= toleranceMs;
}

// The digests are compared as text, so that only lowercase hex is accepted.
function isSigned(request) {
  const mac = createHmac('sha256', process.env.WEBHOOK_SECRET);
  mac.update(JSON.stringify(request.body ?? null));

  const computed = Buffer.from(mac.digest('hex'));
  const claimed = Buffer.from(request.get('X-Webhook-Signature') ?? '');
  return claimed.length === computed.length && timingSafeEqual(claimed, computed);
}

function receive(request, response) {
  const authentic = isRecent(request) && isSigned(request);
  response.sendStatus(authentic ? 200 : 401);
}

// The parser keeps its defaults: it requires application/json and at most 100 KiB.
express().post('/webhooks', express.json(), receive).listen(process.env.PORT, '127.0.0.1');
