import {EdgerelayError} from './error.js';
import type {Warning} from './routes.js';

export interface Options {
  /** The URL of any node. Default: `http://127.0.0.1:8080`. */
  server?: string;
  /** An API key. It may be left out if the node accepts local requests without a key. */
  key?: string | undefined;
  /** Selects a store for an admin key. Other keys belong to one store. */
  store?: string | undefined;
  /** Limits each try of a call. Default: 30,000. */
  timeoutMs?: number;
  /** How often a failed call is retried. Default: 4. */
  retries?: number;
  /**
   * Sends concurrent calls of `publish` together in batch requests, which is faster if there are many. Each call still
   * gets its own result. A batch has no headers that `fetch` takes from the context of a call, such as a trace.
   */
  collect?: boolean;
  /**
   * Gets the API's warnings: about settings that are allowed but probably wrong, and about data that may be missing
   * because nodes are down. Warnings about a published event are in its receipt instead.
   */
  onWarning?: (warning: Warning) => void;
  /** Sends the requests. Default: the platform's `fetch`. */
  fetch?: Fetch;
}

export type Fetch = (url: string, init: RequestInit) => Promise<Response>;

/** A request as it is sent. */
export interface Request {
  method: string;
  path: string;
  query?: object | undefined;
  body?: string | Uint8Array | undefined;
  headers?: Record<string, string>;
}

/** Sends single requests to a node. */
export class Connection {
  readonly #server: string;
  readonly #headers: Headers;
  readonly #fetch: Fetch;

  constructor(options: Options) {
    const url = new URL(options.server ?? 'http://127.0.0.1:8080');
    if (!/^https?:$/.test(url.protocol) || url.username || url.search || url.hash) {
      throw new TypeError('server must be a URL such as http://127.0.0.1:8080, without a key or parameters');
    }
    this.#server = url.href.replace(/\/+$/, '');
    this.#headers = new Headers({'User-Agent': 'edgerelay-client-typescript'});
    if (options.key) this.#headers.set('Authorization', `Bearer ${options.key}`);
    if (options.store) this.#headers.set('Edgerelay-Store', options.store);
    this.#fetch = options.fetch ?? ((url, init) => fetch(url, init));
  }

  /** Sends a request and reads its response, within `timeoutMs`. */
  send<T>(
    request: Request,
    timeoutMs: number,
    signal: AbortSignal | undefined,
    read: (response: Response) => Promise<T>,
  ): Promise<T> {
    return within(timeoutMs, signal, async ended => read(await this.open(request, ended)));
  }

  /** Sends a request, and returns the response before its body has arrived. */
  open(request: Request, signal: AbortSignal): Promise<Response> {
    const headers = new Headers(this.#headers);
    for (const [name, value] of Object.entries(request.headers ?? {})) headers.set(name, value);
    const body = (request.body ?? null) as BodyInit | null;
    return this.#fetch(this.#server + request.path + queryOf(request.query), {
      method: request.method,
      headers,
      body,
      signal,
    });
  }
}

/** Makes one try of a call. `run` gets a signal that is aborted by `signal`, or after `timeoutMs`. */
export async function within<T>(
  timeoutMs: number,
  signal: AbortSignal | undefined,
  run: (ended: AbortSignal) => Promise<T>,
): Promise<T> {
  const controller = new AbortController();
  const end = () => controller.abort(signal?.reason);
  const late = () => controller.abort(new Error(`no response within ${timeoutMs / 1_000} s`));
  const timer = setTimeout(late, timeoutMs);
  signal?.addEventListener('abort', end);
  try {
    signal?.throwIfAborted();
    return await run(controller.signal);
  } catch (error) {
    signal?.throwIfAborted();
    throw connectionError(error);
  } finally {
    clearTimeout(timer);
    signal?.removeEventListener('abort', end);
  }
}

/** Returns the error of a call without a response. */
export function connectionError(error: unknown): EdgerelayError {
  if (error instanceof EdgerelayError) return error;
  // Node.js says only "fetch failed", and has the reason in the cause.
  const {message, cause} = error as {message?: string; cause?: {message?: string; code?: string}};
  return new EdgerelayError('unreachable', cause?.message || cause?.code || message || String(error), {cause: error});
}

function queryOf(values: object = {}): string {
  const query = new URLSearchParams();
  for (const [name, value] of Object.entries(values)) {
    if (value !== undefined && value !== null)
      query.set(name, value instanceof Date ? value.toISOString() : String(value));
  }
  return query.size > 0 ? `?${query}` : '';
}
