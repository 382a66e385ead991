// The fields that a JSON Schema describes, as rows of a table.

/** @typedef {{path: string, type: string, required: boolean, description: string, rules: string[]}} SchemaField */

// References can make a small schema describe millions of fields.
const maxFields = 500;
const maxParts = 200; // of one field

const ruleNames = {
  format: 'Format',
  pattern: 'Pattern',
  minimum: 'Minimum',
  exclusiveMinimum: 'Greater than',
  maximum: 'Maximum',
  exclusiveMaximum: 'Less than',
  multipleOf: 'Multiple of',
  minLength: 'Minimum length',
  maxLength: 'Maximum length',
  minItems: 'Minimum items',
  maxItems: 'Maximum items',
  default: 'Default',
};

const isObject = value => typeof value === 'object' && value !== null && !Array.isArray(value);
const listOf = value => (Array.isArray(value) ? value : []);
const unique = list => [...new Set(list)];
const textOf = value => (typeof value === 'string' && value ? value : JSON.stringify(value));

// resolve returns the target of a reference such as #/$defs/address, or undefined.
function resolve(root, ref) {
  if (!/^#(\/|$)/.test(ref)) return;
  try {
    const names = decodeURIComponent(ref).split('/').slice(1);
    return names.reduce((at, name) => at?.[name.replaceAll('~1', '/').replaceAll('~0', '~')], root);
  } catch {
    return;
  }
}

// partsOf returns all schemas that describe one value. A part is optional if it is one of several alternatives.
function partsOf(root, starts) {
  const parts = [];
  const add = (schema, isOptional) => {
    if (!isObject(schema) || parts.length >= maxParts || parts.some(p => p.schema === schema)) return;
    parts.push({schema, isOptional});

    for (const part of [resolve(root, schema.$ref), ...listOf(schema.allOf)]) add(part, isOptional);
    const choices = [...listOf(schema.anyOf), ...listOf(schema.oneOf)];
    const areSeveral = choices.filter(choice => choice?.type !== 'null').length > 1;
    for (const choice of choices) add(choice, isOptional || areSeveral);
    for (const branch of [schema.then, schema.else]) add(branch, true);
  };

  for (const {schema, isOptional} of starts) add(schema, isOptional);
  return parts;
}

// childrenOf returns the schemas of a value's properties and items, by what they add to its path.
function childrenOf(parts) {
  const children = parts.flatMap(({schema, isOptional}) =>
    [
      ...Object.entries(schema.properties ?? {}).map(([name, child]) => ['.' + name, child]),
      ...listOf(schema.required).map(name => ['.' + name, true]),
      ...listOf(schema.prefixItems ?? schema.items).map((child, i) => [`[${i}]`, child]),
      ...Object.entries(schema.patternProperties ?? {}).map(([pattern, child]) => [`./${pattern}/`, child]),
      ['[]', isObject(schema.items) && schema.items],
      ['.*', isObject(schema.additionalProperties) && schema.additionalProperties],
    ].map(([step, child]) => ({step, schema: child, isOptional})),
  );

  const byStep = new Map();
  for (const child of children) {
    if (child.schema !== false) byStep.set(child.step, [...(byStep.get(child.step) ?? []), child]);
  }
  return byStep;
}

// describe returns the type, the description and the rules of a value.
function describe(parts) {
  const all = keyword => parts.map(p => p.schema[keyword]).filter(value => value !== undefined);
  const values = unique([...all('enum').flat(), ...all('const')].map(value => JSON.stringify(value)));
  const rules = Object.entries(ruleNames).flatMap(([keyword, name]) =>
    all(keyword).map(value => `${name}: ${textOf(value)}`),
  );
  if (values.length > 0) rules.unshift('Values: ' + values.join(', '));
  if (all('deprecated').includes(true)) rules.unshift('Deprecated');

  return {
    type: unique(all('type').flat()).join(' or '),
    description: [...all('description'), ...all('title')].find(text => typeof text === 'string') ?? '',
    rules: unique(rules),
  };
}

/**
 * schemaFields returns the fields of an event's data, each before those inside it. required applies if the field's
 * parent is there.
 * @type {(root: any) => {fields: SchemaField[], isCut: boolean}}
 */
export function schemaFields(root) {
  const fields = [];
  const visit = (path, parts, parents) => {
    const required = parts
      .flatMap(p => (p.isOptional ? [] : listOf(p.schema.required)))
      .map(name => '.' + name);
    for (const [step, starts] of childrenOf(parts)) {
      if (fields.length > maxFields) return;
      const inner = partsOf(root, starts);
      const field = {path: path + step, required: required.includes(step), ...describe(inner)};
      fields.push(field);

      // The type is recursive if a parent has all parts that bring children.
      const nested = inner.filter(part => childrenOf([part]).size > 0);
      if (nested.length === 0) continue;
      const same = parents.find(parent => nested.every(a => parent.parts.some(b => a.schema === b.schema)));
      if (same) field.rules.push('Fields as in ' + same.path);
      else visit(field.path, inner, [...parents, {path: field.path, parts: inner}]);
    }
  };

  const parts = partsOf(root, [{schema: root, isOptional: false}]);
  visit('data', parts, [{path: 'data', parts}]);
  return {fields: fields.slice(0, maxFields), isCut: fields.length > maxFields};
}
