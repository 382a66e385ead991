import {Connection, type Options, type Request} from './connection.js';
import {EdgerelayError, parsed, responseError} from './error.js';
import {pages} from './list.js';
import {repeated} from './retry.js';
import type {Warning} from './routes.js';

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
}

/** A response of the API. Lists also have `next_cursor`. */
export interface Answer {
  data: unknown;
  next_cursor?: string | null;
  warnings?: Warning[];
  [more: string]: unknown;
}

/** Makes calls, and repeats them if that is safe and may help. */
export class Caller {
  protected readonly connection: Connection;
  protected readonly retries: number;
  protected readonly timeoutMs: number;
  readonly #onWarning: (warning: Warning) => void;

  constructor(options: Options = {}) {
    this.connection = new Connection(options);
    this.retries = options.retries ?? 4;
    this.timeoutMs = options.timeoutMs ?? 30_000;
    this.#onWarning = options.onWarning ?? (() => {});
  }

  /** Calls a route that has no method of its own, and returns the whole response. */
  request(method: string, path: string, parts: Parts = {}, options?: CallOptions): Promise<Answer> {
    return this.#call(method, path, parts, options, answerOf);
  }

  protected async one<T>(method: string, path: string, parts: Parts, options?: CallOptions): Promise<T> {
    const answer = await this.request(method, path, parts, options);
    answer.warnings?.forEach(this.#onWarning);
    return answer.data as T;
  }

  protected list<T>(path: string, filter?: {limit?: number}, options?: CallOptions): AsyncGenerator<T> {
    return pages(query => this.request('GET', path, {query}, options), filter, this.#onWarning);
  }

  protected async delete(path: string, parts: Parts, options?: CallOptions): Promise<void> {
    await this.#call('DELETE', path, parts, options, async (response, tries) => {
      const deletedBefore = response.status === 404 && tries > 0; // by a try whose response was lost
      if (!deletedBefore) (await answerOf(response)).warnings?.forEach(this.#onWarning);
    });
  }

  protected bytes(path: string, options?: CallOptions): Promise<Uint8Array> {
    return this.#call('GET', path, {}, options, async response => {
      if (!response.ok) throw responseError(response, await response.text());
      return new Uint8Array(await response.arrayBuffer());
    });
  }

  async #call<T>(
    method: string,
    path: string,
    parts: Parts,
    {signal}: CallOptions = {},
    read: (response: Response, tries: number) => Promise<T>,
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
      request.body = JSON.stringify(parts.body);
      headers['Content-Type'] = 'application/json';
    }
    const timeoutMs = parts.timeoutMs ?? this.timeoutMs;
    return repeated(this.retries, signal, parts.publishes ?? false, tries =>
      this.connection.send(request, timeoutMs, signal, response => read(response, tries)),
    );
  }
}

export async function answerOf(response: Response): Promise<Answer> {
  const text = await response.text();
  const answer = response.ok ? parsed(text) : undefined;
  if (answer?.['data'] === undefined) throw responseError(response, text);
  return answer as Answer;
}

/** Fills a path with ids. */
export function path(parts: TemplateStringsArray, ...ids: string[]): string {
  return String.raw({raw: parts}, ...ids.map(encodeURIComponent));
}
