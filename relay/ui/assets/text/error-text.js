// @ts-check
// The API's errors and warnings in the words of the pages: labels instead of field names, and pages instead of routes.

/** @typedef {{field?: string, message: string}} FieldError */

/**
 * settingLabels has the labels of the settings that messages name away from their inputs. The forms use them too.
 * @type {Record<string, string>}
 */
export const settingLabels = {
  max_retries: 'Maximum attempts',
  timeout_seconds: 'Timeout (seconds)',
  max_in_flight: 'Concurrent requests',
  rate_limit: 'Rate limit (requests per second)',
  delay_ms: 'Delay',
  fair_by: 'Take turns by',
  ordered: 'Ordered delivery',
  latest_only: 'Send only the newest state',
  'latest_only.events': 'Types that a newer event replaces',
  'latest_only.wait_ms': 'Wait for newer events',
  'retry.initial_delay_ms': 'Initial delay',
  'retry.max_delay_ms': 'Maximum delay',
  'batch.max_wait_ms': 'Maximum wait for more events',
  'batch.body': 'Envelope',
  'batch.item_success': 'An item has succeeded if',
  'batch.item_give_up': 'An item fails at once if',
  success: 'Success rule',
  give_up: 'Give-up rule',
  back_off: 'Back-off rule',
  response_event: 'Publish responses as (optional)',
  auto_replay: 'Resend failed deliveries after an outage of the receiver',
  'tls.certificate': 'Client certificate',
  'tls.key': 'Private key',
  ip_whitelist: 'IP allowlist',
  signature_headers: 'Signatures to send',
};

/** @type {[RegExp, string][]} */
const hintsForPrograms = [
  [
    /(from|with) (GET|PUT) \/api\/event-types(\/[^\s,]*)?(, or with edgerelay .*)?/,
    'on the page Event types',
  ],
  [/; GET \/api\/.*/, ''],
  [/ \([a-z_.]+: null\)/, ''],
  [/set auth \(--basic-auth\)/, 'enter it under Authentication'],
  [/ \(--sasl\)/, ''], // the flags of a node stay, because no page can set them
];

/** withoutRoutes removes the hints of a message that only a program or the CLI can follow. */
export const withoutRoutes = (/** @type {string} */ message) =>
  hintsForPrograms.reduce((text, [hint, instead]) => text.replace(hint, instead), message);

const quoted = (/** @type {string} */ label) => `“${label.replace(/ \(.*\)$/, '')}”`;

// inWords returns the label of a field's first part, or makes one: "URL", "Header prefix".
function inWords(/** @type {string} */ field) {
  const [name] = field.split(/[.[]/);
  if (settingLabels[name]) return settingLabels[name];

  const words = name.replaceAll('_', ' ').replace(/\b(ca|id|ip|tls|url)\b/g, word => word.toUpperCase());
  return words[0].toUpperCase() + words.slice(1);
}

// A name such as "success" or "url" is also a word, so it is replaced only as the subject. A name after a dot or a
// quotation mark is part of what the user wrote.
const apiName = /(?<![\w."/-])[a-z]+([_.][a-z]+)+(?![\w"/-])/g;

const isSubject = (/** @type {FieldError} */ {field, message}) =>
  Boolean(field) && message.startsWith(field + ' ');

/**
 * errorAtField returns the message of an error for the place below its input.
 * @type {(error: FieldError, label?: string) => string}
 */
export function errorAtField(error, label = settingLabels[error.field]) {
  const {field, message} = error;
  if (!field) return message;

  const labelOf = (/** @type {string} */ name) => (name === field && label) || settingLabels[name];
  const labelled = withoutRoutes(message).replace(apiName, name =>
    labelOf(name) ? quoted(labelOf(name)) : name,
  );
  if (!isSubject({field, message: labelled})) return labelled;

  const isWhole = !/[.[]/.test(field);
  return label || isWhole ? quoted(label || inWords(field)) + labelled.slice(field.length) : labelled;
}

/**
 * errorText returns the message of an error or warning for a place away from its input. It names the field.
 * @param {FieldError} error
 */
export function errorText(error) {
  const text = errorAtField(error);
  if (!error.field || isSubject(error)) return text;
  return `${settingLabels[error.field] ?? inWords(error.field)}: ${text}`;
}
