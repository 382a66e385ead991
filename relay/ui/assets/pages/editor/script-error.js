// @ts-check
// The place that an error of a script names.

/** @typedef {{line: number, column: number, message: string}} ScriptError */

/**
 * scriptError returns the place of an error in a script, or undefined if the message names none. Lines and columns
 * start at 1.
 * @param {string | undefined} message such as "TypeError: not a function at transform.js:3:14"
 * @returns {ScriptError | undefined}
 */
export function scriptError(message) {
  const place = message?.match(/transform\.[jt]s:(\d+)(?::(\d+))?/);
  if (!message || !place) return undefined;
  return {line: +place[1], column: +(place[2] || 1), message};
}
