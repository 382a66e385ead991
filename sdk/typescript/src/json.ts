/**
 * Returns the JSON of a value, with each BigInt as a number.
 *
 * Node.js 20 has no `JSON.rawJSON`, so a BigInt first becomes a string that starts with a marker. The marker is random
 * and new for each call, so no text of the value contains it.
 */
export function toJson(value: unknown): string {
  try {
    return JSON.stringify(value); // faster without a replacer
  } catch {
    const marker = crypto.randomUUID();
    const text = JSON.stringify(value, (_, v) => (typeof v === 'bigint' ? marker + v : v));
    return text.replace(new RegExp(`"${marker}(-?\\d+)"`, 'g'), '$1');
  }
}

const longNumber = /(?:^|[:,[\s])-?\d{16}/;
const escapeQuoteOrNumber = /\\.|"|[-\d][-+.\deE]*/g; // a pattern for whole strings would overflow the stack

/** Returns the value of a JSON text. A whole number that would lose digits is a BigInt. */
export function fromJson(text: string): any {
  const value: unknown = JSON.parse(text);
  if (!longNumber.test(text)) return value;
  const marker = crypto.randomUUID();
  let inString = false;
  const marked = text.replace(escapeQuoteOrNumber, token => {
    if (token === '"') inString = !inString;
    return !inString && losesDigits(token) ? `"${marker}${token}"` : token;
  });
  if (marked === text) return value;
  return JSON.parse(marked, (_, v) =>
    typeof v === 'string' && v.startsWith(marker) ? BigInt(v.slice(marker.length)) : v,
  );
}

/** Reports whether a token is a whole number that a double doesn't hold, or prints with other digits. */
function losesDigits(token: string): boolean {
  return /^-?\d{16,}$/.test(token) && (String(Number(token)) !== token || BigInt(Number(token)) !== BigInt(token));
}
