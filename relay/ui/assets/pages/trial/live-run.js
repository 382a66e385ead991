// @ts-check
// Repeats a test whenever its request changes.
import {apiRequest, useDebounced, useEffect, useRetry, useState} from '../../kit.js';

/** @typedef {{path: string, body: object}} TestRequest */

const typingPause = 350; // ms

/**
 * useLiveRun returns the response to a request, or its error. Until the answer to a changed request is there, it
 * returns the earlier one with isOld. After an error, result is that of the last run that had one. Only one request is
 * in progress at a time, so fast typing can't queue up work on the node.
 * @param {TestRequest | undefined} request
 * @returns {{result?: any, error?: any, isOld: boolean}}
 */
export function useLiveRun(request) {
  const key = request && JSON.stringify(request);
  const settled = useDebounced(key, typingPause);
  const [answer, setAnswer] = useState({key: undefined});
  const [isRunning, setRunning] = useState(false);

  const run = async () => {
    setRunning(true);
    try {
      const {data} = await apiRequest('POST', request.path, request.body);
      setAnswer({key, result: data});
    } catch (error) {
      setAnswer(({result}) => ({key, result, error}));
    }
    setRunning(false);
  };

  const isDue = Boolean(key) && key === settled && key !== answer.key && !isRunning;
  useEffect(() => {
    if (isDue) run();
  }, [isDue, key, answer]);
  useRetry(answer.error, () => setAnswer(now => ({...now, key: undefined})));

  return {result: answer.result, error: answer.error, isOld: !key || key !== answer.key};
}
