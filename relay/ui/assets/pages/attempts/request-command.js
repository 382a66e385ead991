// A curl command that repeats the request of an attempt.
import {shellQuote} from '../../kit.js';

const automatic = /^(content-length|host|connection|accept-encoding)$/i; // curl sets these
const batchSize = /-batch-size$/i; // the body has only one event of a batch

// base64Of returns the body in Base64 if it can't be an argument: curl reads a file after "@", and a terminal changes
// control characters.
function base64Of(request) {
  const {body, body_encoding: encoding, body_base64: exact} = request;
  if (exact || encoding) return exact ?? body;
  if (/^@|[\0-\t\v-\x1f\x7f]/.test(body))
    return btoa(Array.from(new TextEncoder().encode(body), byte => String.fromCharCode(byte)).join(''));
}

/**
 * requestCommand returns the command. Secrets are left out; request.body must be loaded.
 * @param {{method?: string, headers: Record<string, string>, body: string, body_encoding?: string,
 *   body_base64?: string}} request
 * @param {string} url
 */
export function requestCommand(request, url) {
  const {method = 'POST', headers, body} = request;
  const shown = Object.entries(headers).filter(
    ([name, value]) => !automatic.test(name) && !value.includes('***'),
  );
  const piped = base64Of(request);
  const curl = `curl -i ${/[[{]/.test(url) ? '--globoff ' : ''}-X ${method} ${shellQuote(url)}`;
  const lines = [
    (piped ? `echo ${shellQuote(piped)} | base64 -d | ` : '') + curl,
    ...shown.map(([name, value]) => '-H ' + shellQuote(`${name}: ${batchSize.test(name) ? 1 : value}`)),
    '--data-binary ' + (piped ? '@-' : shellQuote(body)),
  ];
  return lines.join(' \\\n  ');
}
