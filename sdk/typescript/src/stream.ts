import {responseError} from './answer.js';
import {abortAfter, connectionError, type Connection} from './connection.js';
import {EdgerelayError} from './error.js';
import {fromJson} from './json.js';
import {Tries} from './retry.js';
import type {Attempt, Event} from './types.js';

/** An accepted event, without its deliveries, or an attempt. */
export type StreamMessage =
  | {kind: 'event'; cursor: string; event: Omit<Event, 'deliveries'>}
  | {kind: 'attempt'; cursor: string; attempt: Attempt};

export interface StreamFilter {
  /** Only messages of this kind. */
  kind?: 'event' | 'attempt';
  /** Only this event type, or all that match a pattern such as `order.*`. */
  event?: string;
  /** Only events and attempts of this webhook. */
  webhook_id?: string;
  /** The cursor of the last message that was received. By default the stream starts now. */
  after?: string;
}

/** A connection is broken if nothing arrives for this long. The node sends heartbeats more often. */
const longestSilenceMs = 60_000;

/** Follows the stream. After a lost connection it continues after the last message. */
export async function* follow(
  connection: Connection,
  {after: cursor = '', ...query}: StreamFilter,
  timeoutMs: number,
  signal?: AbortSignal,
): AsyncGenerator<StreamMessage> {
  const tries = new Tries(connection, signal, false);
  for (;;) {
    let error: EdgerelayError;
    let retryAfter = 0;
    const controller = new AbortController();
    const end = () => controller.abort(signal?.reason);
    const timer = abortAfter(timeoutMs, controller);
    signal?.addEventListener('abort', end);
    try {
      signal?.throwIfAborted();
      const headers: Record<string, string> = {Accept: 'text/event-stream'};
      if (cursor) headers['Last-Event-ID'] = cursor;
      const request = {method: 'GET', path: '/api/events/stream', query, headers};
      const response = await connection.open(tries.server, request, controller.signal);
      if (!response.ok || !response.headers.get('Content-Type')?.startsWith('text/event-stream')) {
        throw responseError(response, await response.text());
      }
      clearTimeout(timer);
      tries.connected();
      for await (const message of messages(response.body!, controller)) {
        tries.resetPause();
        retryAfter = message.retryMs / 1_000 || retryAfter;
        const next = message.id ?? cursor;
        if (message.event === 'event') yield {kind: 'event', cursor: next, event: fromJson(message.data)};
        if (message.event === 'attempt') yield {kind: 'attempt', cursor: next, attempt: fromJson(message.data)};
        cursor = next;
      }
      throw new Error('the stream ended');
    } catch (cause) {
      error = connectionError(cause);
      if (retryAfter) error = new EdgerelayError(error.code, error.message, {retryAfter});
    } finally {
      clearTimeout(timer);
      signal?.removeEventListener('abort', end);
      controller.abort(); // also if the caller leaves the loop
    }
    await tries.failed(error);
  }
}

interface ServerSentEvent {
  event: string;
  id: string | undefined;
  data: string;
  retryMs: number;
}

async function* messages(
  body: ReadableStream<Uint8Array>,
  controller: AbortController,
): AsyncGenerator<ServerSentEvent> {
  const reader = body.getReader();
  const decoder = new TextDecoder();
  let text = '';
  for (;;) {
    const timer = setTimeout(() => controller.abort(new Error('the stream fell silent')), longestSilenceMs);
    const {done, value} = await reader.read().finally(() => clearTimeout(timer));
    if (done) return;
    text += decoder.decode(value, {stream: true}).replaceAll('\r', '');
    const complete = text.split('\n\n');
    text = complete.pop()!;
    yield* complete.map(messageOf);
  }
}

function messageOf(text: string): ServerSentEvent {
  const message: ServerSentEvent = {event: '', id: undefined, data: '', retryMs: 0};
  for (const line of text.split('\n')) {
    const [, name, value = ''] = /^(\w+)(?:: ?(.*))?$/s.exec(line) ?? []; // a comment has no name
    if (name === 'event') message.event = value;
    if (name === 'id') message.id = value;
    if (name === 'data') message.data += (message.data && '\n') + value;
    if (name === 'retry') message.retryMs = Number(value) || 0;
  }
  return message;
}
