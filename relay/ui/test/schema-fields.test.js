import {test} from 'node:test';
import assert from 'node:assert/strict';
import {schemaFields} from '../assets/text/schema-fields.js';

const lines = schema =>
  schemaFields(schema).fields.map(f =>
    [f.path, f.type, f.required && 'required', f.description, ...f.rules].filter(Boolean).join('|'),
  );

test('nested fields, items and nullable types get a row each', () => {
  const item = {
    type: ['object', 'null'],
    required: ['n'],
    properties: {n: {minimum: 0, description: 'Count'}},
  };
  const properties = {items: {type: 'array', items: item}, tags: {type: 'array'}, never: false};
  assert.deepEqual(lines({required: ['id'], properties}), [
    'data.items|array',
    'data.items[]|object or null',
    'data.items[].n|required|Count|Minimum: 0',
    'data.tags|array',
    'data.id|required',
  ]);
});

test('allOf and references are merged, also in items', () => {
  const list = {items: {allOf: [{$ref: '#/$defs/a~1b'}, {required: ['y']}]}};
  const schema = {$defs: {'a/b': {required: ['x']}}, allOf: [{properties: {list}}, {required: ['list']}]};
  assert.deepEqual(lines(schema), [
    'data.list|required',
    'data.list[]',
    'data.list[].x|required',
    'data.list[].y|required',
  ]);
});

test('a field of one alternative is not required', () => {
  const card = {required: ['last4'], properties: {kind: {const: 'card'}}};
  const cash = {properties: {kind: {enum: ['cash']}, note: {anyOf: [{type: 'string'}, {type: 'null'}]}}};
  assert.deepEqual(lines({oneOf: [card, cash]}), [
    'data.kind|Values: "cash", "card"',
    'data.last4',
    'data.note|string or null',
  ]);
});

test('a recursive type names the field that it repeats', () => {
  assert.deepEqual(lines({type: 'object', properties: {parent: {$ref: '#'}}}), [
    'data.parent|object|Fields as in data',
  ]);
});

test('a schema with billions of fields is cut', () => {
  const level = (_, i) => ({properties: {a: {$ref: `#/$defs/${i + 1}`}, b: {$ref: `#/$defs/${i + 1}`}}});
  assert.ok(schemaFields({$ref: '#/$defs/0', $defs: {...Array.from({length: 40}, level)}}).isCut);
});

test('no JSON makes it throw', () => {
  let seed = 1;
  const pick = list => list[(seed = (seed * 48271) % 2147483647) % list.length];
  const keywords = '$ref properties items allOf oneOf required enum description then'.split(' ');
  const value = depth => {
    if (depth === 0) return pick([null, true, false, 1, '#', '#/items', '#/%', {}]);
    const [a, b] = [value(depth - 1), value(pick([0, depth - 1]))];
    return pick([[a, b], {[pick(keywords)]: a, [pick(keywords)]: b}]);
  };
  for (let i = 0; i < 3000; i++) schemaFields(value(5));
});
