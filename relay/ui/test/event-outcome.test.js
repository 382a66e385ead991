import {test} from 'node:test';
import assert from 'node:assert/strict';
import {outcomeOf} from '../assets/pages/events/event-outcome.js';

const webhooks = {
  erp: {name: 'ERP', state: {summary: 'failing'}},
  shop: {name: 'Shop', state: {summary: 'active'}},
  crm: {name: 'CRM', state: {summary: 'failing'}},
  old: {name: 'Old', state: {summary: 'off'}},
  busy: {name: 'Busy', state: {summary: 'delayed'}},
};
const delivery = (webhook_id, status) => ({
  id: 'd-' + webhook_id,
  webhook_id,
  status,
  attempts: 1,
  next_attempt_at: null,
});
const textOf = (...deliveries) => outcomeOf({matched: deliveries.length, deliveries}, webhooks).text;

test('the words name what is worst', () => {
  assert.equal(textOf(delivery('shop', 'succeeded'), delivery('crm', 'dead')), 'Failed: CRM');
  assert.equal(textOf(delivery('shop', 'dead'), delivery('crm', 'dead')), '2 failed');
  assert.equal(textOf(delivery('crm', 'dead')), 'Failed');
  assert.equal(textOf(delivery('shop', 'succeeded'), delivery('erp', 'pending')), 'Waiting: ERP is failing');
  assert.equal(textOf(delivery('old', 'pending')), 'Waiting: Old is off');
  assert.equal(textOf(delivery('busy', 'retrying')), 'Waiting: Busy is delayed');
  assert.equal(textOf(delivery('old', 'succeeded')), 'Delivered');
  assert.equal(textOf(delivery('shop', 'succeeded'), delivery('shop', 'filtered')), 'Delivered');
  assert.equal(textOf(delivery('crm', 'cancelled')), 'Skipped');
  assert.equal(textOf(delivery('crm', 'superseded')), 'Skipped');
  assert.equal(textOf(), 'Skipped');
});

test('failures say if all of them will be resent', () => {
  const resent = {...delivery('crm', 'dead'), will_resend: true};
  assert.equal(textOf(resent), 'Failed, will be resent');
  assert.equal(textOf(resent, delivery('shop', 'dead')), '2 failed');
});

test('each webhook has a dot, also those whose delivery has not begun', () => {
  const deliveries = [delivery('shop', 'succeeded'), delivery('gone', 'dead')];
  const {dots} = outcomeOf({matched: 3, deliveries}, {...webhooks, gone: null});
  assert.deepEqual(
    dots.map(d => [d.tone, d.label]),
    [
      ['bad', 'Webhook: failed'],
      ['warn', 'Webhook: waiting'],
      ['good', 'Shop: delivered'],
    ],
  );
});
