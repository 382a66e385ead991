// @ts-check
// The notice on every page that has lost its node.
import {html, useCallback, useState, useInterval, apiRequest, connection, Time, Age} from '../kit.js';

const checkEvery = 1000; // ms
const maxSilence = 5000; // ms without a response, after which the node is asked
const maxWait = 8000; // ms; a node that hangs, or is cut off, causes no error

// probe reports whether the node answers. The route needs no majority, and proxies pass it on for the portal too.
async function probe() {
  try {
    await apiRequest('GET', '/webhooks/session', undefined, {signal: AbortSignal.timeout(maxWait)});
    return true;
  } catch (error) {
    return error.code !== 'unreachable';
  }
}

/** ConnectionNotice is the first element of a page, because the style sheet takes the colour from all that follows. */
export function ConnectionNotice() {
  const [lost, setLost] = useState();

  const check = async () => {
    const {answeredAt, isInDoubt} = connection;
    const mustAsk = isInDoubt || Date.now() - answeredAt > maxSilence;

    // A probe can wait behind slow requests, whose responses count too.
    const isLost = mustAsk && !(await probe()) && connection.answeredAt === answeredAt;
    setLost(isLost && {since: new Date(answeredAt).toISOString()});
  };
  useInterval(checkEvery, useCallback(check, []));

  return (
    lost &&
    html`<div class="note bad not-updated connection">
      <b role="status">The connection to the server is lost.</b>
      ${' '}It last answered on <${Time} exact at=${lost.since}/>, so this page is at least
      ${' '}<${Age} since=${lost.since}/> old. Trying again …</div>`
  );
}
