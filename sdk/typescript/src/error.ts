import type {Receipt} from './types.js';

/** The API's error response or, if `status` is 0, the reason why there was no response. */
export class EdgerelayError extends Error {
  override name = 'EdgerelayError';
  /** The HTTP status; 0 if there was no response. */
  readonly status: number;
  /**
   * Never changes, so programs can rely on it: `invalid`, `unauthorized`, `forbidden`, `not_found`, `conflict`,
   * `id_conflict`, `too_large`, `overloaded`, `unavailable`, `outcome_unknown`, `internal` and others. It is
   * `unreachable` if there was no response.
   */
  readonly code: string;
  /** Tells some errors of one code apart, such as `batch_too_costly`. It never changes either. */
  readonly reason: string | undefined;
  /** The request field that caused the error. */
  readonly field: string | undefined;
  /** The event's id. It is safe to publish the event again with this id. */
  id: string | undefined;
  /** How many seconds the node asks to wait; 0 if it doesn't. */
  readonly retryAfter: number;
  /** Identifies the request. The node's log has it too. */
  readonly requestId: string | undefined;

  constructor(code: string, message: string, more: ErrorDetails = {}) {
    super(message, {cause: more.cause});
    this.code = code;
    this.status = more.status ?? 0;
    this.reason = more.reason;
    this.field = more.field;
    this.id = more.id;
    this.retryAfter = more.retryAfter ?? 0;
    this.requestId = more.requestId;
  }

  /** Whether the same call may succeed later. */
  get temporary(): boolean {
    switch (this.status) {
      case 0:
        return this.code === 'unreachable' || temporaryCodes.includes(this.code);
      case 409:
        return this.retryAfter > 0; // the previous try is still in progress
      default:
        // After a broken answer with a status of success, or a proxy's own error, the outcome is unknown.
        return this.status < 300 || /^http_5/.test(this.code) || [429, 502, 503, 504].includes(this.status);
    }
  }
}

export interface ErrorDetails {
  status?: number;
  reason?: string | undefined;
  field?: string | undefined;
  id?: string | undefined;
  retryAfter?: number;
  requestId?: string | undefined;
  cause?: unknown;
}

export const raiseProxyLimit = "raise the proxy's size limit (client_max_body_size in nginx)";

const temporaryCodes = ['overloaded', 'unavailable', 'meta_unavailable', 'outcome_unknown'];

/** Some events of a batch were not accepted. */
export class BatchError extends Error {
  override name = 'BatchError';
  /** The result of each event, in the order of the batch: a receipt, or the reason why the event was not accepted. */
  readonly results: readonly (Receipt | EdgerelayError)[];

  constructor(results: readonly (Receipt | EdgerelayError)[]) {
    const errors = results.filter(r => r instanceof EdgerelayError);
    const first = errors[0];
    super(
      `${errors.length} of ${results.length} events were not accepted, the first: ${first?.code}: ${first?.message}`,
      {
        cause: first,
      },
    );
    this.results = results;
  }
}

/** An error in a response, or in an element of a batch response. */
export interface ErrorBody {
  code: string;
  message: string;
  reason?: string;
  field?: string;
  id?: string;
}
