import {test} from 'node:test';
import assert from 'node:assert/strict';
import {readFileSync} from 'node:fs';
import {EditorState, javascriptLanguage} from '../assets/lib/codemirror.js';
import {completeFields} from '../assets/pages/editor/completion.js';
import {contextOf} from '../assets/pages/editor/context.js';

const data = {
  total: 25,
  buyer: {name: 'Ada'},
  items: [{sku: 'A'}, {sku: 'B', gift: true}],
  'x-shop': {id: 1},
};
const args = [{id: 'evt_1', data}, contextOf({limit: 5}, false)];

// complete completes at the sign ‸.
function complete(text, values = args) {
  const state = EditorState.create({doc: text.replace('‸', ''), extensions: [javascriptLanguage]});
  return {state, ...completeFields({state, pos: text.indexOf('‸')}, values)};
}
const namesAt = (text, values) => complete(text, values).options?.map(option => option.label);
const inFunction = body => `export default async function transform(e, c) {\n  ${body}\n}`;

test('fields are known however the script reaches them', () => {
  const item = ['sku', 'gift'];
  for (const [text, names] of [
    [inFunction('e.‸'), ['id', 'data']],
    [inFunction('e.data?.buyer.na‸'), ['name']],
    [inFunction('if (e.data.buyer.‸) return'), ['name']],
    [inFunction('return `${e.data.buyer.‸}`'), ['name']],
    [inFunction(`e.data['x-shop'].‸`), ['id']],
    [inFunction('e.data.items[i].‸'), item],
    [inFunction('const {data: {buyer: b = {}}} = e; b.‸'), ['name']],
    [inFunction('const n = 1, all = e.data.lines ?? e.data.items ?? []; for (const one of all) one.‸'), item],
    [inFunction('const [first] = e.data.items; first.‸'), item],
    [inFunction('e.data.items.map(one => one.‸)'), item],
    [inFunction('c.config.‸'), ['limit']],
    ['export default ({data}, {webhook}) => { data.buyer.‸ }', ['name']],
    ['export default ({data}, {webhook}) => webhook.‸', ['id', 'name']],
    ['function run(event) { event.data.buyer.‸ }\nexport default run', ['name']],
  ])
    assert.deepEqual(namesAt(text), names, text);
});

test('nothing is offered in comments and texts, or for values of which nothing is known', () => {
  for (const body of [
    '// e.‸',
    `'e.‸'`,
    'other.‸',
    'e.data.total.‸',
    'e.data.none.‸',
    'e.constructor.‸',
    'c.drop.‸',
    'const e = load(); e.‸',
  ])
    assert.equal(namesAt(inFunction(body)), undefined, body);
});

test('a name that is no identifier is written as a text in brackets', () => {
  const name = '"]; run(); //';
  for (const dot of ['.', '?.']) {
    const {state, from, options} = complete(`export default e => e${dot}‸`, [{[name]: 1}]);
    const dispatch = change => {
      const written = state.update(change).state.doc.toString();
      assert.equal(new Function('return ' + written.replace('export default', ''))()({[name]: 7}), 7);
    };
    options[0].apply({dispatch}, options[0], from, from);
  }
});

test('ctx has the members of the types for editors', () => {
  const types = readFileSync(new URL('../../../sdk/javascript/edgerelay.d.ts', import.meta.url), 'utf8');
  const ofDeliveries = types
    .match(/interface WebhookContext.*?\n}/s)[0]
    .match(/(?<=^  (readonly )?)\w+(?=[:(])/gm);
  const ofRequests = types.match(/type InboundContext.*?;/s)[0].match(/(?<=')\w+(?=')/g);

  assert.deepEqual(Object.keys(contextOf({}, false)).sort(), ofDeliveries.sort());
  assert.deepEqual(Object.keys(contextOf({}, true)).sort(), ofRequests.sort());
});

test('a script that is being typed never makes completion throw', () => {
  const script = inFunction(`const {data: {items: [a, ...b]}, ...r} = (e ?? c), x = r.data['x-shop'];
    for (const {sku = 1} of b) a.gift = b.map(({sku}, i) => x.id + e?.data.items[i].sku);`);
  let seed = 1;
  const random = n => (seed = (seed * 48271) % 2147483647) % n;

  for (let round = 0; round < 2000; round++) {
    const from = random(script.length);
    const damaged = script.slice(0, from) + script.slice(from + random(12));
    const at = random(damaged.length);
    const {options = []} = complete(damaged.slice(0, at) + '.‸' + damaged.slice(at));
    assert.ok(options.every(option => typeof option.detail === 'string'));
  }
});
