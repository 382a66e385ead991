// The types of a script. Editors read them; edgerelay does not. The types of Intl come with the editor, and
// promise more than scripts have: the manual's page on plugins lists the locales and options.

/** These files are imported as text. Lines end with \n. */
declare module '*.csv' {
  const text: string;
  export default text;
}
declare module '*.txt' {
  const text: string;
  export default text;
}

/** The body of a delivery. An earlier plugin of the webhook may have replaced it by any other JSON value. */
interface WebhookEvent<Data = any> {
  id: string;
  /** The event type, such as order.created. */
  event: string;
  /** For example 2025-01-16T10:30:00Z. */
  created_at: string;
  data: Data;
}

/** What a script knows about the delivery, and what it can do besides returning a body. */
interface WebhookContext<Config = any> {
  /** The plugin's configuration in the webhook, or {}. */
  readonly config: Config;
  /** Returns a header that the webhook or an earlier plugin has set. */
  header(name: string): string | undefined;
  /** Adds a header to the request. Headers that edgerelay sets itself are refused. */
  setHeader(name: string, value: string): void;
  /** Sets the method of the request. For Kafka, DELETE makes the record a tombstone. */
  setMethod(method: 'GET' | 'POST' | 'PUT' | 'PATCH' | 'DELETE'): void;
  /** Appends a path to the webhook's path, and a query to its query, such as /orders/4711?v=2. */
  setPath(path: string): void;
  /** Makes a body that is not JSON. Return the result. Only the last plugin of a webhook may do so. */
  raw(contentType: string, body: string | URLSearchParams | Bytes): RawBody;
  /** Drops the delivery: nothing is sent. The reason appears in the webhook's log. */
  drop(reason?: string): void;
  /** The id of the event. */
  readonly id: string;
  /** The event type, such as order.created. */
  readonly event: string;
  /** The time when the event was accepted, such as 2025-01-16T10:30:00Z. It is the same in every attempt. */
  readonly createdAt: string;
  /** The ordering key of the event, or null. */
  readonly orderingKey: string | null;
  /** The customer that the event was published for, or null. */
  readonly customer: string | null;
  /** The channels of the event. */
  readonly channels: string[];
  /** The time of this attempt, such as 2025-01-16T10:30:00.250Z. Date.now() returns the same time. */
  readonly attemptAt: string;
  readonly webhook: { readonly id: string; readonly name: string };
  /** The tenant that owns the webhook. */
  readonly store: string;
  /** The version of this plugin. */
  readonly version: number;
}

/** The result of ctx.raw. */
interface RawBody {
  readonly __rawBody: never;
}

/** Returns the new body, or nothing if the event was changed in place. It may be async. */
type Transform<Data = any, Config = any> = (event: WebhookEvent<Data>, ctx: WebhookContext<Config>) => any;

/** A verified request to an inbound endpoint, without the endpoint's secret. */
interface InboundRequest<Body = any> {
  method: string;
  /** The names are in lower case. */
  headers: Record<string, string>;
  query: Record<string, string>;
  /** Parsed JSON, the fields of a form, or other text as a string. Without a body, the fields of the query, or {}. */
  body: Body;
  /**
   * Set if text is not valid in the request's charset, and body is null then. It is {body_base64}, or the fields of a
   * form, in which such a text is a file.
   */
  undecoded?: any;
}

/** An event of a request. A field that is left out has the value that it has without a plugin. */
interface InboundEvent {
  /** The event type after the endpoint's name. */
  topic?: string | number;
  /** A second event with the same topic and id is a duplicate. Give each item of a list its own. */
  id?: string | number | bigint;
  ordering_key?: string | number | bigint;
  /** Default: the whole body, with the script's changes. undefined and null are errors. */
  data?: unknown;
}

interface InboundResult {
  /** Default: one event for a POST or PUT, or for a GET with data that gets no response. Otherwise none. */
  events?: InboundEvent[];
  /** It is sent when all events are stored. */
  response?: {
    /** 200 to 299, or without events 400 to 499. Default: 200. */
    status?: number;
    content_type?: 'text/plain' | 'application/json' | 'application/xml' | 'text/xml';
    /** Only headers of handshakes, such as X-Hook-Secret. */
    headers?: Record<string, string | undefined>;
    /** A string is sent unchanged, any other value as JSON. */
    body?: unknown;
  };
}

/** id, event and orderingKey are as without a plugin. webhook is the inbound endpoint. drop() stores no event. */
type InboundContext<Config = any> =
  Pick<WebhookContext<Config>, 'config' | 'drop' | 'id' | 'event' | 'createdAt' | 'webhook' | 'store' | 'version'> &
  Pick<WebhookContext<Config>, 'orderingKey' | 'setHeader'>;

/** The script of an inbound endpoint. If it returns nothing, the usual event has its changes to the body. */
type Receive<Body = any, Config = any> =
  (request: InboundRequest<Body>, ctx: InboundContext<Config>) => InboundResult | void | Promise<InboundResult | void>;

/** Writes to the log of the delivery: up to 16 lines of 1 KB. */
declare var console: Record<'debug' | 'log' | 'info' | 'warn' | 'error', (...values: unknown[]) => void>;

declare function structuredClone<T>(value: T): T;
declare function queueMicrotask(task: () => void): void;

declare function btoa(latin1: string): string;
declare function atob(base64: string): string;

type Bytes = ArrayBuffer | ArrayBufferView;

interface Uint8Array {
  toHex(): string;
  toBase64(options?: { alphabet?: 'base64' | 'base64url'; omitPadding?: boolean }): string;
}

interface Uint8ArrayConstructor {
  fromHex(hex: string): Uint8Array;
  fromBase64(base64: string, options?: { alphabet?: 'base64' | 'base64url' }): Uint8Array;
}

declare class TextEncoder {
  readonly encoding: 'utf-8';
  encode(text?: string): Uint8Array;
  encodeInto(text: string, target: Uint8Array): { read: number; written: number };
}

declare class TextDecoder {
  constructor(encoding?: 'utf-8' | 'utf8' | 'UTF-8', options?: { fatal?: boolean; ignoreBOM?: boolean });
  readonly encoding: 'utf-8';
  readonly fatal: boolean;
  readonly ignoreBOM: boolean;
  decode(data?: Bytes, options?: { stream?: boolean }): string;
}

declare class URLSearchParams {
  constructor(init?: string | Record<string, unknown> | Iterable<readonly unknown[]>);
  readonly size: number;
  get(name: string): string | null;
  getAll(name: string): string[];
  has(name: string, value?: unknown): boolean;
  append(name: string, value: unknown): void;
  set(name: string, value: unknown): void;
  delete(name: string, value?: unknown): void;
  sort(): void;
  forEach(visit: (value: string, name: string, params: URLSearchParams) => void, self?: unknown): void;
  keys(): IterableIterator<string>;
  values(): IterableIterator<string>;
  entries(): IterableIterator<[string, string]>;
  [Symbol.iterator](): IterableIterator<[string, string]>;
}

declare class URL {
  constructor(url: string | URL, base?: string | URL);
  static canParse(url: string | URL, base?: string | URL): boolean;
  static parse(url: string | URL, base?: string | URL): URL | null;
  href: string;
  readonly origin: string;
  protocol: string;
  username: string;
  password: string;
  host: string;
  hostname: string;
  port: string;
  pathname: string;
  search: string;
  readonly searchParams: URLSearchParams;
  hash: string;
  toJSON(): string;
}

/** SHA-1, SHA-256, SHA-384 or SHA-512. */
type HashAlgorithm = string | { name: string };
type SigningName = 'HMAC' | 'RSASSA-PKCS1-v1_5' | 'RSA-PSS' | 'ECDSA' | 'Ed25519' | (string & {});

/**
 * importKey needs hash for HMAC and RSA, and namedCurve for ECDSA: P-256, P-384 or P-521. sign and verify need hash for
 * ECDSA, and saltLength for RSA-PSS.
 */
type SigningAlgorithm =
  | SigningName
  | { name: SigningName; hash?: HashAlgorithm; namedCurve?: string; saltLength?: number };

interface CryptoKey {
  readonly type: 'secret' | 'private' | 'public';
  readonly algorithm: {
    name: string;
    hash?: { name: string };
    length?: number;
    modulusLength?: number;
    publicExponent?: Uint8Array;
    namedCurve?: string;
  };
  readonly extractable: boolean;
  readonly usages: string[];
}

declare var crypto: {
  /** Random values can't be predicted. Every attempt of a delivery gets new ones. */
  getRandomValues<T extends ArrayBufferView>(array: T): T;
  /** Every attempt of a delivery gets a new one. For an idempotency key, use ctx.id. */
  randomUUID(): string;
  readonly subtle: {
    digest(algorithm: HashAlgorithm, data: Bytes): Promise<ArrayBuffer>;
    importKey(format: 'raw' | 'pkcs8' | 'spki', key: Bytes, algorithm: SigningAlgorithm, extractable: boolean,
      usages: string[]): Promise<CryptoKey>;
    importKey(format: 'jwk', key: object, algorithm: SigningAlgorithm, extractable: boolean,
      usages: string[]): Promise<CryptoKey>;
    /** An ECDSA signature is r and s side by side, as in a JWT, and not DER. */
    sign(algorithm: SigningAlgorithm, key: CryptoKey, data: Bytes): Promise<ArrayBuffer>;
    verify(algorithm: SigningAlgorithm, key: CryptoKey, signature: Bytes, data: Bytes): Promise<boolean>;
  };
};
