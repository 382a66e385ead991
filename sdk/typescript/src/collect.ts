import {answerOf, isReceipt, type Answer} from './answer.js';
import {maxBytes, maxEvents} from './batch.js';
import {connectionError, within, type Connection, type Request} from './connection.js';
import {EdgerelayError, type ErrorBody} from './error.js';
import {toJson} from './json.js';
import {Tries} from './retry.js';

/** The number of requests in flight from which calls wait for a batch. */
const maxRequests = 2;
/** A size of body that every node reads from a single request. Larger events are sent alone. */
const maxEventBytes = 64 * 2 ** 10;

/**
 * Reports whether calls can wait for each other in this runtime. In Cloudflare Workers and the runtimes that are built
 * on them, promises and connections end with the incoming request that created them.
 */
export function canCollect(): boolean {
  const isWorker = globalThis.navigator?.userAgent === 'Cloudflare-Workers' || 'WebSocketPair' in globalThis;
  return !isWorker && !('EdgeRuntime' in globalThis);
}

/** What a single request would have returned or thrown. It is undefined if the event must be sent alone. */
type Result = Answer | EdgerelayError | undefined;

/** A call that waits for a batch, or for the batch's response. */
interface Call {
  body: string;
  bytes: number;
  tries: Tries;
  settle: (result: Result) => void;
  /** Takes the call out of the queue or its batch. */
  leave: () => void;
}

/**
 * Sends the first tries of concurrent calls in batches. Retries are sent alone. So is an event that a batch refuses,
 * because the cause may be another event, and a batch has no status or Retry-After for each event.
 */
export class Collector {
  readonly #connection: Connection;
  readonly #timeoutMs: number;
  readonly #waiting = new Set<Call>();
  #inFlight = 0;
  #wake = () => {};

  constructor(connection: Connection, timeoutMs: number) {
    this.#connection = connection;
    this.#timeoutMs = timeoutMs;
    void this.#sendBatches();
  }

  publish(event: object, signal: AbortSignal | undefined): Promise<Answer> {
    const body = toJson(event);
    const bytes = new TextEncoder().encode(body).length;
    return new Tries(this.#connection, signal, true).repeat(tries =>
      within(this.#timeoutMs, signal, async ended => {
        const request = post('/api/events', 'application/json', body);
        const alone = async () => answerOf(await this.#connection.open(tries.server, request, ended), isReceipt);
        if (tries.count > 0 || bytes > maxEventBytes) return alone();
        if (this.#inFlight < maxRequests && this.#waiting.size === 0) return this.#counted(alone);
        const result = await this.#wait({body, bytes, tries}, ended);
        if (result instanceof EdgerelayError) throw result;
        return result ?? alone();
      }),
    );
  }

  #wait(event: Omit<Call, 'settle' | 'leave'>, ended: AbortSignal): Promise<Result> {
    return new Promise((settle, reject) => {
      const call: Call = {...event, settle, leave: () => this.#waiting.delete(call)};
      this.#waiting.add(call);
      ended.addEventListener('abort', () => {
        call.leave();
        reject(ended.reason);
      });
    });
  }

  async #counted<T>(request: () => Promise<T>): Promise<T> {
    this.#inFlight++;
    try {
      return await request();
    } finally {
      this.#inFlight--;
      this.#wake();
    }
  }

  /**
   * Runs in the asynchronous context in which the client was created, so that no batch gets the trace of another call.
   * Its pending promise doesn't keep a program alive.
   */
  async #sendBatches(): Promise<never> {
    for (;;) {
      await new Promise<void>(resolve => (this.#wake = resolve));
      while (this.#inFlight < maxRequests && this.#waiting.size > 0) void this.#counted(() => this.#sendBatch());
    }
  }

  async #sendBatch(): Promise<void> {
    const controller = new AbortController();
    const server = this.#connection.current;
    const calls: Call[] = [];
    let bytes = 0;
    let left = 0;
    for (const call of this.#waiting) {
      if (calls.length === maxEvents || (bytes += call.bytes + 1) > maxBytes) break;
      this.#waiting.delete(call);
      call.leave = () => ++left === calls.length && controller.abort();
      call.tries.server = server;
      calls.push(call);
    }
    const request = post('/api/events/batch', 'application/x-ndjson', calls.map(call => call.body).join('\n'));
    try {
      const response = await this.#connection.open(server, request, controller.signal);
      const {data} = await answerOf(response, undefined, true);
      const results = Array.isArray(data) && data.length === calls.length ? data : [];
      calls.forEach((call, i) => call.settle(resultOf(results[i], response)));
    } catch (cause) {
      const e = connectionError(cause);
      const isTry =
        e.temporary && e.code !== 'unavailable' && (this.#connection.retries !== 0 || e.code !== 'overloaded');
      for (const call of calls) call.settle(isTry ? new EdgerelayError(e.code, e.message, e) : undefined);
    }
  }
}

function post(path: string, mediaType: string, body: string): Request {
  return {method: 'POST', path, body, headers: {'Content-Type': mediaType}};
}

function resultOf(element: {error?: ErrorBody} | undefined, response: Response): Result {
  if (!element?.error) return isReceipt(element) ? {data: element} : undefined;
  const {code, message} = element.error;
  const requestId = response.headers.get('X-Request-Id') ?? undefined;
  if (code === 'outcome_unknown') return new EdgerelayError(code, message, {status: 503, retryAfter: 1, requestId});
  return undefined;
}
