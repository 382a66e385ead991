import {EdgerelayError, raiseProxyLimit} from './error.js';
import {mayBeTooLarge, type Servers} from './retry.js';
import type {Warning} from './types.js';

export interface Options {
  /**
   * The URL of any node. Default: `http://127.0.0.1:8080`. With several nodes of one cluster, in a list or separated by
   * commas, the client goes to the next one when a node fails.
   */
  server?: string | readonly string[];
  /** An API key. It may be left out if the node accepts local requests without a key. */
  key?: string | undefined;
  /** Selects a tenant for an admin key. Other keys belong to one tenant. */
  tenant?: string | undefined;
  /** Limits each try of a call. Default: 30,000. `Infinity` sets no limit. `publishBatch` gets at least 60 s. */
  timeoutMs?: number;
  /** How often a failed call is retried. By default four times, and in an outage for 30 s. */
  retries?: number;
  /**
   * Sends concurrent calls of `publish` together in batch requests, which is faster if there are many. Each call still
   * gets its own result. A batch has no headers that `fetch` takes from the context of a call, such as a trace.
   * It has no effect in Cloudflare Workers and Vercel's Edge Runtime.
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

/** Sends single requests to the nodes. */
export class Connection implements Servers {
  readonly urls: readonly string[];
  current: string;
  readonly retries: number | undefined;
  readonly #headers: Headers;
  readonly #fetch: Fetch;

  constructor(options: Options) {
    this.urls = urlsOf(options.server ?? 'http://127.0.0.1:8080');
    this.current = this.urls[0]!;
    this.retries = options.retries ?? undefined;
    // Without a version, a node answers 202 even to a batch of which it stored nothing.
    this.#headers = new Headers({'User-Agent': 'edgerelay-client-typescript/2'});
    if (options.key) this.#headers.set('Authorization', `Bearer ${options.key}`);
    if (options.tenant) this.#headers.set('Edgerelay-Tenant', options.tenant);
    this.#fetch = options.fetch ?? ((url, init) => fetch(url, init));
  }

  /** Sends a request, and returns the response before its body has arrived. */
  async open(server: string, request: Request, signal: AbortSignal): Promise<Response> {
    const headers = new Headers(this.#headers);
    for (const [name, value] of Object.entries(request.headers ?? {})) headers.set(name, value);
    const {method} = request;
    const body = (request.body ?? null) as BodyInit | null;
    const size = request.body?.length ?? 0;
    const route = request.path + queryOf(request.query);
    let url = server + route;
    for (let redirects = 0; ; redirects++) {
      const response = await this.#send(url, {method, headers, body, signal, redirect: 'manual'}, size);
      const {status} = response;
      const location = [301, 302, 303, 307, 308].includes(status) && response.headers.get('Location');
      if (!location || !URL.canParse(location, url)) return response;
      response.body?.cancel().catch(() => {});

      // Only the very same request may follow. Otherwise the answer to a GET could be taken for a receipt.
      const [from, to] = [new URL(url), new URL(location, url)];
      const path = new URL(route, 'http://node').pathname;
      const sameMethod = status >= 307 || method === 'GET' || (status !== 303 && method !== 'POST');
      const sameRoute = to.pathname.endsWith(path) && `${to.searchParams}` === `${from.searchParams}`;
      const leaksKey = to.origin !== from.origin && headers.has('Authorization');
      if (!sameMethod || !sameRoute || leaksKey || redirects === maxRedirects) throw redirectError(status, to, path);
      url = to.href;
    }
  }

  async #send(url: string, init: RequestInit, size: number): Promise<Response> {
    const fetch = this.#fetch; // Workers and browsers refuse to run their fetch as a method of another object
    try {
      return await fetch(url, init);
    } catch (cause) {
      const error = connectionError(cause);
      if (!init.signal?.aborted && mayBeTooLarge(error, size)) {
        error.message += `; if only large requests fail, ${raiseProxyLimit}`;
      }
      throw error;
    }
  }
}

const maxRedirects = 20; // as in fetch

function redirectError(status: number, to: URL, path: string): EdgerelayError {
  const address = to.origin + to.pathname; // the rest may have secrets
  const remedy = address.endsWith(path)
    ? `use ${address.slice(0, -path.length)} as the server`
    : "use edgerelay's own address as the server";
  return new EdgerelayError(`http_${status}`, `HTTP ${status} redirects to ${address}; ${remedy}`, {status});
}

function urlsOf(server: string | readonly string[]): string[] {
  const problem = 'server must be a URL such as http://127.0.0.1:8080, without a key or parameters';
  const texts = [server].flat().flatMap(text => String(text).split(/,\s*(?=https?:\/\/)/i));
  if (texts.length === 0) throw new TypeError(problem);
  const urls = texts.map(text => {
    const url = URL.canParse(text) && new URL(text);
    if (!url || !/^https?:$/.test(url.protocol) || url.username || url.password || url.search || url.hash) {
      throw new TypeError(problem);
    }
    return url.href.replace(/\/+$/, '');
  });
  return [...new Set(urls)];
}

/** Aborts a request after `timeoutMs`, unless the returned timer is cleared. */
export function abortAfter(timeoutMs: number, controller: AbortController): ReturnType<typeof setTimeout> {
  const late = () => controller.abort(new Error(`no response within ${timeoutMs / 1_000} s`));
  return setTimeout(late, Math.min(timeoutMs, 2 ** 31 - 1)); // a longer timer would fire at once
}

/** Makes one try of a call. `run` gets a signal that is aborted by `signal`, or after `timeoutMs`. */
export async function within<T>(
  timeoutMs: number,
  signal: AbortSignal | undefined,
  run: (ended: AbortSignal) => Promise<T>,
): Promise<T> {
  const controller = new AbortController();
  const end = () => controller.abort(signal?.reason);
  const timer = abortAfter(timeoutMs, controller);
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
    if (value instanceof Date && Number.isNaN(value.getTime())) {
      throw new EdgerelayError('invalid', `${name} is an invalid Date; check how it was parsed`, {field: name});
    }
    if (value !== undefined && value !== null)
      query.set(name, value instanceof Date ? value.toISOString() : String(value));
  }
  return query.size > 0 ? `?${query}` : '';
}
