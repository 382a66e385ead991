/** Returns the JSON of a value. It throws a TypeError if a part of the value would be changed or lost. */
export function toJson(value: unknown): string {
  const text = stringify(value); // first, because it refuses a value that contains itself
  if (isPlain(value)) return text;

  const loss = findLoss(value, '');
  if (loss) throw new TypeError(loss.startsWith('.') ? loss.slice(1) : `the body${loss}`);
  return text;
}

/** Reports whether a value has only what JSON.parse could return, or undefined. It is much faster than findLoss. */
function isPlain(value: any): boolean {
  if (typeof value === 'number') return Number.isFinite(value);
  if (typeof value !== 'object') return typeof value === 'string' || typeof value === 'boolean' || value === undefined;
  if (value === null) return true;
  if (value.toJSON !== undefined) return false;
  if (Array.isArray(value)) return value.every(isPlain);
  if (Object.getPrototypeOf(value) !== Object.prototype) return false;

  for (const key in value) if (!isPlain(value[key])) return false;
  return true;
}

/** Describes the first part of a value that JSON doesn't keep. The text starts with the part's path, as in `.a[2]`. */
function findLoss(value: any, key: string | number): string | undefined {
  if (typeof value?.toJSON === 'function') {
    const json = value.toJSON(String(key));
    if (json === null && typeOf(value) === 'Date') return ' is an invalid Date; send a valid one or null';
    value = json;
  }
  if (typeof value === 'number' && !Number.isFinite(value)) {
    return ` is ${value}, for which JSON has no number; send null or a string`;
  }

  const remedy = remedyFor(value, key);
  if (remedy) return ` has the type ${typeOf(value)}, which JSON lacks; ${remedy}`;
  if (typeof value !== 'object' || value === null) return undefined;

  for (const part of Array.isArray(value) ? value.keys() : Object.keys(value)) {
    const loss = findLoss(value[part], part);
    if (loss) return (typeof part === 'number' ? `[${part}]` : `.${part}`) + loss;
  }
  return undefined;
}

/** Returns what to do about a value whose type JSON lacks, or undefined for other values. Methods are not data. */
function remedyFor(value: unknown, key: string | number): string | undefined {
  if (typeof value === 'symbol') return 'send a string';
  if (typeof value === 'function' && typeof key === 'number') return 'send its result';
  if (typeof value !== 'object' || value === null || Array.isArray(value)) return undefined;

  const type = typeOf(value);
  if (['Object', 'String', 'Number', 'Boolean'].includes(type)) return undefined;
  if (type === 'Map') return 'convert it with Object.fromEntries()';
  if (type === 'Set') return 'convert it with Array.from()';
  if (type === 'Error') return 'send its message';
  if (type === 'Promise') return 'await it';
  if (type === 'ArrayBuffer' || ArrayBuffer.isView(value)) return 'send an array or a Base64 string';
  return Object.keys(value).length === 0 ? 'convert it to a plain object, an array or a string' : undefined;
}

/** Returns a name such as `Map`. Unlike instanceof, it also works for values from another realm, as in Jest. */
function typeOf(value: unknown): string {
  return Object.prototype.toString.call(value).slice('[object '.length, -1);
}

/** Returns the JSON of a value, with each BigInt as a number. */
function stringify(value: unknown): string {
  try {
    return JSON.stringify(value); // faster without a replacer
  } catch {
    return JSON.stringify(value, (_, v) => (typeof v === 'bigint' ? JSON.rawJSON(String(v)) : v));
  }
}

const longNumber = /(?:^|[:,[\s])-?\d{16}/;

/** Returns the value of a JSON text. A whole number that would lose digits is a BigInt. */
export function fromJson(text: string): any {
  if (!longNumber.test(text)) return JSON.parse(text); // faster without a reviver
  return JSON.parse(text, (_, value, {source}) => (source && losesDigits(source) ? BigInt(source) : value));
}

/** Reports whether a token is a whole number that a double doesn't hold, or prints with other digits. */
function losesDigits(token: string): boolean {
  return /^-?\d{16,}$/.test(token) && (String(Number(token)) !== token || BigInt(Number(token)) !== BigInt(token));
}
