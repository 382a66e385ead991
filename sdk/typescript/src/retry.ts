import {EdgerelayError} from './error.js';

/** Without the option `retries`, an outage is waited out for this long, which outlasts the restart of a node. */
const defaultRetryMs = 30_000;
/** Without the option `retries`, a call is repeated at least this often, even if its tries are slow. */
export const defaultRetries = 4;

/** The longest Retry-After, in seconds, that a call waits for. The caller has to handle longer ones. */
const longestWait = 60;

/**
 * The longest Retry-After, in seconds, of a node that recovers without help, for example by an election. A node that
 * asks for more rejects a change until an operator acts. Its message says what to do, so the caller gets it at once.
 */
const longestOutage = 10;

/** Reports whether a busy server has used up the default retries. More of them would add to its load. */
export function tooBusy({retries}: Servers, refusals: number): boolean {
  return retries === undefined && refusals > defaultRetries;
}

/** What all calls of a client share. */
export interface Servers {
  readonly urls: readonly string[];
  /** The server that new calls go to. */
  current: string;
  readonly retries: number | undefined;
}

/** The tries of one call: the server of each, the pauses between them, and when they end. */
export class Tries {
  /** The server of the current try. */
  server: string;
  /** The number of earlier tries. */
  count = 0;
  /** The error of the last try that may have taken effect. */
  uncertain: EdgerelayError | undefined;
  #endless = false;
  #pauses = 0;
  #refusals = 0;
  readonly #servers: Servers;
  readonly #signal: AbortSignal | undefined;
  readonly #publishes: boolean;
  readonly #start = performance.now();
  /** The last error of each server. */
  readonly #errors = new Map<string, EdgerelayError>();

  /** A call that publishes events is repeated even if an operator has to act first. */
  constructor(servers: Servers, signal: AbortSignal | undefined, publishes: boolean) {
    this.#servers = servers;
    this.#signal = signal;
    this.#publishes = publishes;
    this.server = servers.current;
  }

  /** Repeats a call that fails temporarily. */
  async repeat<T>(call: (tries: Tries) => Promise<T>): Promise<T> {
    for (;;) {
      try {
        const result = await call(this);
        this.#servers.current = this.server;
        return result;
      } catch (error) {
        if (!(error instanceof EdgerelayError)) throw error;
        await this.failed(error);
      }
    }
  }

  /** Records that a stream is connected. From now on it is retried without a limit. */
  connected(): void {
    this.#servers.current = this.server;
    this.#endless = true;
  }

  /** Makes the next pause as short as the first. */
  resetPause(): void {
    this.#pauses = 0;
  }

  /** Chooses the server of the next try and waits until the try is due. If there is no next try, it throws `error`. */
  async failed(error: EdgerelayError): Promise<void> {
    this.#signal?.throwIfAborted();
    // A proxy's 404 during a restart doesn't say that an earlier try has stored nothing.
    if (!error.temporary) throw this.#publishes && this.uncertain && !this.#isRefusal(error) ? this.uncertain : error;
    if (mayHaveTakenEffect(error)) this.uncertain = error;
    this.#errors.set(this.server, error);

    const {urls} = this.#servers;
    const stays = error.status === 429 || error.status === 409 || error.code === 'overloaded';
    if (stays && !this.#endless && tooBusy(this.#servers, ++this.#refusals)) throw error;
    const first = urls.indexOf(this.server) + (stays ? 0 : 1);
    const order = [...urls.slice(first), ...urls.slice(0, first)];
    if (stays || this.#servers.current === this.server) this.#servers.current = order[0]!;
    const hopeful = (stays ? [this.server] : order).filter(url => this.#endless || !this.#hopeless(url));
    const untried = hopeful.find(url => !this.#errors.has(url));
    const next = untried ?? hopeful[0];
    if (!next || !this.#mayRetry(untried !== undefined)) throw error;

    this.server = next;
    this.count++;
    if (!untried) await pause(this.#pauses++, Math.min(this.#errors.get(next)!.retryAfter, longestWait), this.#signal);
  }

  /** Reports whether the API itself has refused the request, or no try of this size can have reached it. */
  #isRefusal(error: EdgerelayError): boolean {
    const neverFitted = error.status === 413 && this.#servers.urls.length === 1; // another server may take more
    return neverFitted || (error.status < 500 && !error.code.startsWith('http_'));
  }

  #mayRetry(hasUntried: boolean): boolean {
    const {retries} = this.#servers;
    if (this.#endless || (hasUntried && retries !== 0)) return true;
    if (retries !== undefined) return this.count < retries;
    return this.count < defaultRetries || performance.now() - this.#start < defaultRetryMs;
  }

  /** Reports whether a server's last error will outlast the call. */
  #hopeless(url: string): boolean {
    const error = this.#errors.get(url);
    if (!error) return false;
    const patience = error.code === 'unavailable' && !this.#publishes ? longestOutage : longestWait;
    return error.retryAfter > patience || badCertificate.test(systemCode(error));
  }
}

const badCertificate = /CERT|UNABLE_TO_VERIFY/;
const notConnected = /ECONNREFUSED|ENOTFOUND|EAI_AGAIN|CONNECT_TIMEOUT/;

/** Returns the platform's code for a failed connection, such as `ECONNREFUSED`. */
function systemCode(error: EdgerelayError): string {
  const cause = error.cause as {code?: unknown; cause?: {code?: unknown}} | undefined;
  return String(cause?.cause?.code ?? cause?.code);
}

/** A size of request that is too small to be the reason for a lost connection. */
const smallBody = 16 * 2 ** 10;

/**
 * Reports whether a request may have failed because of the size of its body. If a proxy closes the connection while the
 * body is being sent, its status 413 can get lost.
 */
export function mayBeTooLarge(error: EdgerelayError, size: number): boolean {
  return error.status === 413 || (error.code === 'unreachable' && mayHaveTakenEffect(error) && size > smallBody);
}

function mayHaveTakenEffect(error: EdgerelayError): boolean {
  if (error.status === 429 || ['overloaded', 'unavailable', 'meta_unavailable'].includes(error.code)) return false;
  return !notConnected.test(systemCode(error)) && !badCertificate.test(systemCode(error));
}

/**
 * Waits before the next try, at least for `seconds`. The delay starts at 100 ms and doubles with each pause, up to 5 s.
 * Half of it is random.
 */
async function pause(pauses: number, seconds: number, signal?: AbortSignal): Promise<void> {
  signal?.throwIfAborted();
  const delay = Math.min(100 * 2 ** pauses, 5_000);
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
