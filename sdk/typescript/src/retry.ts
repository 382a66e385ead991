import {EdgerelayError} from './error.js';

/** The longest Retry-After, in seconds, that a call waits for. The caller has to handle longer ones. */
const longestWait = 60;

/**
 * The longest Retry-After, in seconds, of a node that recovers without help, for example by an election. A node that
 * asks for more rejects a change until an operator acts. Its message says what to do, so the caller gets it at once.
 */
const longestOutage = 10;

/**
 * Repeats a call that fails temporarily, up to `retries` times. `call` gets the number of earlier tries. A call that
 * publishes events is repeated even if an operator has to act first.
 */
export async function repeated<T>(
  retries: number,
  signal: AbortSignal | undefined,
  publishes: boolean,
  call: (tries: number) => Promise<T>,
): Promise<T> {
  for (let tries = 0; ; tries++) {
    try {
      return await call(tries);
    } catch (error) {
      if (!(error instanceof EdgerelayError && error.temporary) || tries >= retries) throw error;
      const patience = error.code === 'unavailable' && !publishes ? longestOutage : longestWait;
      if (error.retryAfter > patience) throw error;
      await pause(tries, error.retryAfter, signal);
    }
  }
}

/**
 * Waits before the next try, at least for `seconds`. The delay starts at 100 ms and doubles with each try, up to 5 s.
 * Half of it is random.
 */
export async function pause(tries: number, seconds: number, signal?: AbortSignal): Promise<void> {
  signal?.throwIfAborted();
  const delay = Math.min(100 * 2 ** tries, 5_000);
  const ms = Math.max(delay / 2 + (Math.random() * delay) / 2, seconds * 1_000);
  await new Promise<void>(resolve => {
    const timer = setTimeout(end, ms);
    signal?.addEventListener('abort', end);
    function end() {
      clearTimeout(timer);
      signal?.removeEventListener('abort', end);
      resolve();
    }
  });
  signal?.throwIfAborted();
}
