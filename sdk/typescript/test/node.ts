import type {TestContext} from 'node:test';
import {Client, type Options} from '../src/index.js';

/** A request that the client sent. */
export interface Sent {
  method: string;
  url: string;
  headers: Headers;
  body: string;
}

type Reply = (sent: Sent) => Response | Promise<Response>;

/**
 * Returns a client whose requests get the replies in turn, the last one again and again, and the lists of the requests
 * and pauses. Time is virtual: a pause ends at once.
 */
export function scripted(t: TestContext, replies: Reply[], options: Options = {}) {
  const sent: Sent[] = [];
  const pauses: number[] = [];
  const send = async (url: string, init: RequestInit): Promise<Response> => {
    const body = init.body instanceof Uint8Array ? new TextDecoder().decode(init.body) : String(init.body ?? '');
    const request = {method: init.method!, url, headers: new Headers(init.headers), body};
    sent.push(request);
    return replies[Math.min(sent.length, replies.length) - 1]!(request);
  };
  t.mock.restoreAll(); // a mock of a mock would outlast the test
  let now = 0;
  t.mock.method(performance, 'now', () => now);
  const timer = (end: () => void, ms: number) => {
    if (ms >= 30_000) return undefined; // a timeout
    pauses.push(ms);
    now += ms;
    return setImmediate(end);
  };
  t.mock.method(globalThis, 'setTimeout', timer as unknown as typeof setTimeout);
  return {client: new Client({server: 'http://node', fetch: send, ...options}), sent, pauses};
}

export function answer(data: unknown, more: object = {}): Reply {
  return () => Response.json({success: true, data, ...more});
}

export function failure(status: number, code: string, more: {field?: string; retryAfter?: number} = {}): Reply {
  const headers: Record<string, string> = more.retryAfter ? {'Retry-After': String(more.retryAfter)} : {};
  const error = {code, message: 'the reason', field: more.field};
  return () => Response.json({success: false, error}, {status, headers});
}

export const lost: Reply = () => Promise.reject(new TypeError('fetch failed', {cause: new Error('connection reset')}));

/** Returns data that has no JSON. */
export function circular(): object {
  const data = {self: {}};
  return (data.self = data);
}
