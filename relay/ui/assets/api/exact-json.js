// @ts-check
// Reads JSON without losing digits. Configs and events can have numbers that a double can't represent.

// Matches a number that has 16 digits or an exponent. Other numbers are written again as they were read.
const longNumber = /(?:^|[\s:,[])-?(?:[\d.]{16}|[\d.]+e)/i;

/**
 * parseJSON is like JSON.parse, but a number that would be rounded becomes a Number object, which JSON.stringify writes
 * with its original digits. Browsers without JSON.rawJSON round it.
 * @param {string} text
 * @returns {any}
 */
export function parseJSON(text) {
  const {rawJSON} = /** @type {any} */ (JSON);
  if (!rawJSON || !longNumber.test(text)) return JSON.parse(text);
  /** @type {(key: string, value: any, context?: any) => any} */
  const keepDigits = (_, value, {source}) =>
    typeof value === 'number' && String(value) !== source && longNumber.test(source)
      ? Object.assign(new Number(value), {toJSON: () => rawJSON(source), toString: () => source})
      : value;
  return JSON.parse(text, keepDigits);
}
