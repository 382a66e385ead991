// @ts-check
// Reads the JSON that people type into a test or a form.
import {parseJSON} from '../../api/exact-json.js';

/**
 * parseConfig returns the config in a text, or undefined if there is none.
 * @param {string} text
 */
export function parseConfig(text) {
  try {
    return text.trim() ? parseJSON(text) : undefined;
  } catch (error) {
    throw {field: 'config', message: `The config isn’t valid JSON: ${error.message}`};
  }
}

/** @param {string} text */
export function parseInput(text) {
  let value;
  try {
    value = parseJSON(text);
  } catch (error) {
    throw {message: `The input isn’t valid JSON: ${error.message}`};
  }

  if (!text.trimStart().startsWith('{')) throw {message: 'The input must be a JSON object.'};
  return value;
}
