import {isReceipt} from './answer.js';
import {Batch, newId} from './batch.js';
import type {CallOptions, Parts} from './call.js';
import {canCollect, Collector} from './collect.js';
import type {Options} from './connection.js';
import {EdgerelayError} from './error.js';
import {Routes} from './routes.js';
import {follow, type StreamFilter, type StreamMessage} from './stream.js';
import type {NewEvent, Receipt} from './types.js';

/**
 * The client of edgerelay's HTTP API.
 *
 * A call that fails temporarily (lost connection, broken answer, status 429, 502, 503 or 504) is retried, and never
 * takes effect twice. A call that fails otherwise throws an `EdgerelayError`.
 */
export class Client extends Routes {
  readonly #collector: Collector | undefined;

  constructor(options: Options = {}) {
    super(options);
    if (options.collect && canCollect()) this.#collector = new Collector(this.connection, this.timeoutMs);
  }

  /**
   * Publishes an event. When the call returns, the event is stored on disk.
   *
   * If you store the event's id together with the data that the event is about, you can safely publish it again after a
   * crash. An event without an id gets one. If the call fails temporarily, the error has it.
   */
  async publish(event: NewEvent, options?: CallOptions): Promise<Receipt> {
    const id = event.id ?? newId();
    try {
      const body = {...event, id};
      const answer = await (this.#collector?.publish(body, options?.signal) ??
        this.request('POST', '/api/events', {body, publishes: true, fits: isReceipt}, options));
      const receipt = answer.data as Receipt;
      return answer.warnings ? {...receipt, warnings: answer.warnings} : receipt;
    } catch (error) {
      if (error instanceof EdgerelayError && (error.temporary || error.status >= 500)) error.id = id;
      throw error;
    }
  }

  /**
   * Publishes any number of events in requests of up to 1 MiB, one after the other. It returns a receipt for each
   * event, in the same order. If some events were not accepted, it throws a `BatchError` with all results.
   *
   * Events that a busy node refused are sent again. The events of an ordering key keep their order: if the retries for
   * one are used up, the later ones fail too. If no node responds or the API key is rejected, the remaining events are
   * not sent.
   */
  publishBatch(events: Iterable<NewEvent> | AsyncIterable<NewEvent>, options?: CallOptions): Promise<Receipt[]> {
    const timeoutMs = Math.max(this.timeoutMs, 60_000);
    const post = (parts: Parts) => this.request('POST', '/api/events/batch', {...parts, timeoutMs}, options);
    return new Batch(post, this.connection, options?.signal).publish(events);
  }

  /**
   * Follows accepted events and attempts as they happen. After a lost connection it continues after the last message.
   */
  stream(filter: StreamFilter = {}, options?: CallOptions): AsyncGenerator<StreamMessage> {
    return follow(this.connection, filter, this.timeoutMs, options?.signal);
  }
}
