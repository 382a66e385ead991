import {test} from 'node:test';
import assert from 'node:assert/strict';
import {errorAtField, errorText} from '../assets/text/error-text.js';

test('an error at its field has the label instead of the name', () => {
  for (const [field, label, message, expected] of [
    ['url', 'URL', 'url must start with https://', '“URL” must start with https://'],
    ['rate_limit.burst', 'Burst', 'rate_limit.burst must be 1', '“Burst” must be 1'],
    ['expires_at', 'Expires (optional)', 'expires_at must be later', '“Expires” must be later'],
    ['delay_ms', 'Delay', 'lower delay_ms or max_retries', 'lower “Delay” or “Maximum attempts”'],
  ]) {
    assert.equal(errorAtField({field, message}, label), expected);
  }
});

test('what the user wrote stays as it is', () => {
  for (const [field, message] of [
    ['schema', 'schema.type must be a text'],
    ['filter', 'no field data.max_retries or "delay_ms"'],
    ['url', 'https://a.example/rate_limit answered with success'],
  ]) {
    assert.equal(errorAtField({field, message}, 'Label'), message);
  }
});

test('an error away from its field names the field', () => {
  for (const [field, message, expected] of [
    ['url', 'url must start with https://', '“URL” must start with https://'],
    ['ordered', 'ordered is true', '“Ordered delivery” is true'],
    ['header_prefix', 'Too long.', 'Header prefix: Too long.'],
    ['ip_whitelist[0]', 'Bad.', 'IP allowlist: Bad.'],
    [undefined, 'No such event.', 'No such event.'],
  ]) {
    assert.equal(errorText({field, message}), expected);
  }
});

test('hints for programs are replaced or left out', () => {
  for (const [message, expected] of [
    ['use a type from GET /api/event-types, or *', 'use a type on the page Event types, or *'],
    ['add it first, with PUT /api/event-types/{name}', 'add it first, on the page Event types'],
    ['no plugin "a"; GET /api/plugins lists yours', 'no plugin "a"'],
    ['set auth (--basic-auth) instead', 'enter it under Authentication instead'],
    ['start all nodes with --smtp-url', 'start all nodes with --smtp-url'],
  ]) {
    assert.equal(errorAtField({field: 'events', message}), expected);
  }
});
