// @ts-check
// The result of a test or a preview that the user starts.
import {useRef, useState} from '../kit.js';

/**
 * useResult returns the result of the last run, but only while the input is the one that the run began with. run calls
 * request, and passes on its result or its error.
 * @template T
 * @param {any} input everything that the result depends on; it is compared as JSON
 * @param {() => Promise<T>} request
 * @returns {[result: T | undefined, run: () => Promise<T>, clear: () => void]}
 */
export function useResult(input, request) {
  const key = JSON.stringify(input);
  const [last, setLast] = useState();
  const runs = useRef(0);

  const run = async () => {
    const number = ++runs.current;
    setLast();

    const result = await request();
    if (number === runs.current) setLast({key, result});
    return result;
  };
  return [last?.key === key ? last.result : undefined, run, () => setLast()];
}
