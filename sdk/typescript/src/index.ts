export type {Answer} from './answer.js';
export {newId} from './batch.js';
export type {CallOptions, Parts} from './call.js';
export {Client} from './client.js';
export type {Fetch, Options} from './connection.js';
export {BatchError, EdgerelayError} from './error.js';
export type {StreamFilter, StreamMessage} from './stream.js';
export type * from './types.js';
export {VerificationError, verifyWebhook, type VerifyOptions} from './verify.js';
