import {isReceipt, type Answer, type BatchElement} from './answer.js';
import type {Parts} from './call.js';
import {BatchError, EdgerelayError} from './error.js';
import {toJson} from './json.js';
import {mayBeTooLarge, tooBusy, Tries, type Servers} from './retry.js';
import type {NewEvent, Receipt} from './types.js';

/** The limits of one request. A node takes more bytes, but nginx by default does not. */
export const maxEvents = 1_000;
export const maxBytes = 2 ** 20;

/** The factor by which each response raises a lowered size limit, because its cause may be a crash. */
const limitGrowth = 1.03;

/** An event as a line of NDJSON. `result` is undefined as long as the event may still be accepted. */
interface Item {
  id: string;
  orderingKey?: string | null | undefined;
  line: Uint8Array;
  result?: Receipt | EdgerelayError;
  /** How often a node was too busy for the event. */
  refusals?: number;
}

/**
 * Returns a new event id: `evt_` and 32 hex digits. The digits are the time in µs and 9 random bytes, because a node
 * stores ids that sort by time with less work.
 */
export function newId(): string {
  const time = (Date.now() * 1_000).toString(16).padStart(14, '0');
  const uuid = crypto.randomUUID(); // only its middle has digits that are not random
  return `evt_${time}${uuid.slice(0, 6)}${uuid.slice(-12)}`;
}

/** Publishes events in requests of up to 1 MiB, one after the other. */
export class Batch {
  readonly #post: (parts: Parts) => Promise<Answer>;
  readonly #servers: Servers;
  readonly #signal: AbortSignal | undefined;
  readonly #results: (Receipt | EdgerelayError)[] = [];
  #items: Item[] = [];
  #bytes = 0;
  /** The bytes of a request with several events. It is lowered if a proxy takes less. */
  #limit = maxBytes;
  /** An error that later requests would get, too. */
  #stop: EdgerelayError | undefined;
  /** The ordering keys of valid events that were given up, each with the first such error. */
  readonly #held = new Map<string, EdgerelayError>();

  constructor(post: (parts: Parts) => Promise<Answer>, servers: Servers, signal: AbortSignal | undefined) {
    this.#post = post;
    this.#servers = servers;
    this.#signal = signal;
  }

  async publish(events: Iterable<NewEvent> | AsyncIterable<NewEvent>): Promise<Receipt[]> {
    for await (const event of events) {
      const item = itemOf(event);
      if (this.#items.length === maxEvents || this.#bytes + item.line.length > this.#limit) await this.#flush();
      this.#items.push(item);
      this.#bytes += item.line.length;
    }
    await this.#flush();
    if (this.#results.some(r => r instanceof EdgerelayError)) throw new BatchError(this.#results);
    return this.#results as Receipt[];
  }

  async #flush(): Promise<void> {
    const items = this.#items;
    this.#items = [];
    this.#bytes = 0;

    const valid = items.filter(item => !item.result);
    await this.#settle(new Tries(this.#servers, this.#signal, true), valid);
    this.#results.push(...items.map(item => item.result!));
  }

  /** Sends the items until each one is accepted or permanently rejected, or the retries are used up. */
  async #settle(tries: Tries, left: Item[]): Promise<void> {
    left = this.#failHeld(left);
    if (left.length === 0) return;

    const mustSplit = () => left.length > 1 && sizeOf(left) > this.#limit;
    const send = async () => {
      if (mustSplit()) return;
      try {
        await this.#send(tries, left);
      } catch (error) {
        if (left.length > 1 && error instanceof EdgerelayError && mayBeTooLarge(error, sizeOf(left))) {
          this.#limit = sizeOf(left) / 2;
          if (!error.temporary) return;
        }
        throw error;
      }

      this.#limit = Math.min(this.#limit * limitGrowth, maxBytes);
      left = left.filter((item, i) => {
        if (!(item.result instanceof EdgerelayError)) return false;
        if (i > 0 && item.result.reason === 'batch_too_costly') return true; // it needs a smaller batch, and no pause
        if (item.result.code === 'overloaded') item.refusals = (item.refusals ?? 0) + 1;
        if (!item.result.temporary) return false;

        const givenUp = tooBusy(this.#servers, item.refusals ?? 0);
        if (givenUp) this.#hold(item);
        return !givenUp;
      });
      left = this.#failHeld(left);
      const errors = left.map(item => item.result as EdgerelayError).filter(error => error.temporary);
      if (errors.length > 0) throw errors.find(error => error.code === 'outcome_unknown') ?? errors[0];
    };

    try {
      if (this.#stop) throw this.#stop;
      await tries.repeat(send);
    } catch (error) {
      if (!(error instanceof EdgerelayError)) throw error;
      if (left.some(item => item.result === error)) left.forEach(item => this.#hold(item));
      else this.#failAll(left, error);
      return;
    }
    if (mustSplit()) await this.#settleHalves(tries, left);
    else await this.#settle(tries, left);
  }

  async #settleHalves(tries: Tries, items: Item[]): Promise<void> {
    const half = Math.floor(items.length / 2);
    const {uncertain} = tries;
    await this.#settle(tries, items.slice(0, half));

    const second = new Tries(this.#servers, this.#signal, true);
    second.uncertain = uncertain;
    await this.#settle(second, items.slice(half));
  }

  /** Sends one request, and sets the results of its items. */
  async #send(tries: Tries, items: Item[]): Promise<void> {
    const fits = (data: any) =>
      Array.isArray(data) && data.length === items.length && data.every(r => r?.error?.code || isReceipt(r));
    const file = joined(items);
    const parts = {file, mediaType: 'application/x-ndjson', publishes: true, isBatch: true};
    const {data} = await this.#post({...parts, fits, tries});
    items.forEach((item, i) => (item.result = resultOf((data as BatchElement[])[i]!, item.id)));
  }

  #failAll(items: Item[], error: EdgerelayError): void {
    if (error.temporary || error.status === 401 || error.status === 403) this.#stop = error;

    const eventAtFault = items.length === 1 && (error.status ?? 0) < 500;
    for (const item of items) {
      item.result = new EdgerelayError(error.code, error.message, {...error, cause: error.cause, id: item.id});
      if (!eventAtFault) this.#hold(item);
    }
  }

  /** Keeps later events from overtaking an item that is given up. */
  #hold({orderingKey, result}: Item): void {
    if (orderingKey && !this.#held.has(orderingKey)) this.#held.set(orderingKey, result as EdgerelayError);
  }

  /** Fails the items whose ordering key is held, and returns the others. */
  #failHeld(items: Item[]): Item[] {
    if (this.#stop) return items;
    return items.filter(item => {
      const cause = this.#held.get(item.orderingKey ?? '');
      if (!cause) return true;

      const mayBeStored = item.result instanceof EdgerelayError && item.result.temporary;
      const message = `an earlier event with this ordering key was not accepted: ${cause.message}`;
      if (!mayBeStored) item.result = new EdgerelayError(cause.code, message, {...cause, id: item.id});
      return false;
    });
  }
}

function itemOf(event: NewEvent): Item {
  const id = event.id ?? newId();
  try {
    return {id, orderingKey: event.ordering_key, line: new TextEncoder().encode(toJson({...event, id}) + '\n')};
  } catch (cause) {
    const result = new EdgerelayError('invalid', `is not JSON: ${(cause as Error).message}`, {id, cause});
    return {id, line: new Uint8Array(), result};
  }
}

function sizeOf(items: Item[]): number {
  return items.reduce((bytes, item) => bytes + item.line.length, 0);
}

function joined(items: Item[]): Uint8Array {
  const lines = new Uint8Array(sizeOf(items));
  let at = 0;
  for (const {line} of items) {
    lines.set(line, at);
    at += line.length;
  }
  return lines;
}

function resultOf(answer: BatchElement, id: string): Receipt | EdgerelayError {
  if (!('error' in answer)) return answer;
  const {code, reason, message, field} = answer.error;
  return new EdgerelayError(code, message, {reason, field, id: answer.id ?? id});
}
