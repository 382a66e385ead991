import {answerOf, isObject, type Answer, type Fits} from './answer.js';
import {Connection, within, type Options, type Request} from './connection.js';
import {pluginOf} from './download.js';
import {EdgerelayError} from './error.js';
import {toJson} from './json.js';
import {pages} from './list.js';
import {defaultRetries, Tries} from './retry.js';
import type {Warning} from './types.js';

export interface CallOptions {
  /** Ends the call, which then throws the signal's reason. */
  signal?: AbortSignal | undefined;
}

/** What a call sends besides its method and path. */
export interface Parts {
  query?: object | undefined;
  /** Sent as JSON. */
  body?: object | undefined;
  /** Sent as it is: bytes as a WebAssembly module, text as a script. */
  file?: Uint8Array | string;
  mediaType?: string;
  /** The request publishes events. Their ids make it safe to send it again, so it needs no Idempotency-Key. */
  publishes?: boolean;
  timeoutMs?: number;
  /** @internal A try fails unless the data of its response fits. */
  fits?: Fits;
  /** @internal An error response with the error of each event counts as an answer. */
  isBatch?: boolean;
  /** @internal The call makes only the current one of these tries. */
  tries?: Tries;
}

/** Makes calls, and repeats them if that is safe and may help. */
export class Caller {
  protected readonly connection: Connection;
  protected readonly retries: number;
  protected readonly timeoutMs: number;
  readonly #onWarning: (warning: Warning) => void;

  constructor(options: Options = {}) {
    this.connection = new Connection(options);
    this.retries = options.retries ?? defaultRetries; // for subclasses
    this.timeoutMs = options.timeoutMs ?? 30_000;
    if (!(this.timeoutMs > 0)) throw new TypeError('timeoutMs must be greater than 0, or Infinity for no limit');
    this.#onWarning = options.onWarning ?? (() => {});
  }

  /** Calls a route that has no method of its own, and returns the whole response. */
  request(method: string, path: string, parts: Parts = {}, options?: CallOptions): Promise<Answer> {
    return this.#call(method, path, parts, options, response => answerOf(response, parts.fits, parts.isBatch));
  }

  protected async one<T>(method: string, path: string, parts: Parts, options?: CallOptions, fits: Fits = isObject) {
    const answer = await this.request(method, path, {...parts, fits}, options);
    answer.warnings?.forEach(this.#onWarning);
    return answer.data as T;
  }

  protected list<T>(path: string, filter?: {limit?: number}, options?: CallOptions): AsyncGenerator<T> {
    return pages(query => this.request('GET', path, {query, fits: Array.isArray}, options), filter, this.#onWarning);
  }

  protected async delete(path: string, parts: Parts, options?: CallOptions): Promise<void> {
    const answer = await this.#call('DELETE', path, parts, options, (response, tries) =>
      answerOf(response, isObject).catch(error => {
        const deletedBefore = error.code === 'not_found' && tries.uncertain; // by a try whose response was lost
        if (!deletedBefore) throw error;
      }),
    );
    answer?.warnings?.forEach(this.#onWarning);
  }

  protected bytes(path: string, options?: CallOptions): Promise<Uint8Array> {
    return this.#call('GET', path, {}, options, pluginOf);
  }

  async #call<T>(
    method: string,
    path: string,
    parts: Parts,
    {signal}: CallOptions = {},
    read: (response: Response, tries: Tries) => Promise<T>,
  ): Promise<T> {
    if (/\/\.{0,2}(\/|$)/.test(path)) throw new EdgerelayError('invalid', 'id must not be empty, "." or ".."');
    const headers: Record<string, string> = {};
    const request: Request = {method, path, query: parts.query, headers};
    if (method === 'POST' && !parts.publishes) headers['Idempotency-Key'] = crypto.randomUUID();
    if (parts.file !== undefined) {
      request.body = parts.file;
      const mediaType = typeof parts.file === 'string' ? 'text/javascript' : 'application/wasm';
      headers['Content-Type'] = parts.mediaType ?? mediaType;
    } else if (parts.body !== undefined) {
      request.body = toJson(parts.body);
      headers['Content-Type'] = 'application/json';
    }
    const timeoutMs = parts.timeoutMs ?? this.timeoutMs;
    const send = (tries: Tries) =>
      within(timeoutMs, signal, async ended => read(await this.connection.open(tries.server, request, ended), tries));
    return parts.tries ? send(parts.tries) : new Tries(this.connection, signal, parts.publishes ?? false).repeat(send);
  }
}

/** Fills a path with ids. */
export function path(parts: TemplateStringsArray, ...ids: string[]): string {
  return String.raw({raw: parts}, ...ids.map(encodeURIComponent));
}
