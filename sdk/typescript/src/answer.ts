import {EdgerelayError, raiseProxyLimit, type ErrorBody} from './error.js';
import {fromJson} from './json.js';
import type {Receipt, Warning} from './types.js';

/** A response of the API. Lists also have `next_cursor`. */
export interface Answer {
  data: unknown;
  next_cursor?: string | null;
  /** On an empty page of events, attempts or failures: since when events are stored, or null if none are. */
  stored_since?: string | null;
  warnings?: Warning[];
  [more: string]: unknown;
}

/** The result of one event of a batch. */
export type BatchElement = Receipt | {id?: string; error: ErrorBody};

/** Reports whether the data of a response is what its request must get. */
export type Fits = (data: any) => boolean;

export const isObject: Fits = data => typeof data === 'object' && data !== null && !Array.isArray(data);

export const isReceipt: Fits = data => typeof data?.id === 'string' && !('error' in data);

/**
 * Reads a response. It throws unless the response is a whole, successful answer of the API whose data fits. With
 * `isBatch`, it also returns an error response that has the error of each event.
 */
export async function answerOf(response: Response, fits?: Fits, isBatch = false): Promise<Answer> {
  const text = await response.text();
  const answer = parsed(text);
  const succeeded = response.ok && answer?.data !== undefined && answer.success !== false;
  const hasResults = isBatch && response.status >= 400 && answer?.success === false && Array.isArray(answer.data);
  if (!succeeded && !hasResults) throw responseError(response, text);
  if (fits && !fits(answer.data)) throw unexpected(response, 'the answer does not fit the request');
  return answer;
}

export function unexpected(response: Response, problem: string): EdgerelayError {
  const message = `${problem}; check the proxies between the client and edgerelay`;
  return new EdgerelayError('unexpected_answer', message, detailsOf(response));
}

/** Returns the error of an unsuccessful response. It may come from a proxy instead of the API. */
export function responseError(response: Response, text: string): EdgerelayError {
  const details = detailsOf(response);
  const body: ErrorBody | undefined = parsed(text)?.error;
  if (typeof body?.code === 'string') {
    return new EdgerelayError(body.code, body.message, {
      ...details,
      reason: body.reason,
      field: body.field,
      id: body.id,
    });
  }
  if (response.status === 413) {
    const message = `the request is too large for a proxy in front of edgerelay; ${raiseProxyLimit}`;
    return new EdgerelayError('http_413', message, details);
  }

  // An answer of the API that was cut may have a secret, such as a new key.
  const start = text
    .replace(/("success":\s*true).*/s, '$1')
    .slice(0, 200)
    .replace(/\s+/g, ' ')
    .trim();
  const message = `HTTP ${response.status} is not an answer of edgerelay's API: ${JSON.stringify(start)}`;
  return new EdgerelayError(`http_${response.status}`, message, details);
}

function detailsOf({status, headers}: Response) {
  return {
    status,
    retryAfter: retryAfter(headers.get('Retry-After')),
    requestId: headers.get('X-Request-Id') ?? undefined,
  };
}

/** Returns the value of a text, or undefined if the text is not JSON. */
export function parsed(text: string): any {
  try {
    return fromJson(text);
  } catch {
    return undefined;
  }
}

function retryAfter(header: string | null): number {
  if (header === null) return 0;
  const seconds = /^\d+$/.test(header) ? Number(header) : (Date.parse(header) - Date.now()) / 1000;
  return seconds > 0 ? seconds : 0; // also if it is not a number
}
