// Generated from the OpenAPI document by `make reference`.

import {Caller, path, type CallOptions} from './call.js';

/** One HTTP request of a delivery. */
export interface Attempt {
  id: string;
  /** Sent as the header `X-Webhook-Delivery`. */
  delivery_id: string;
  /** Sent as the header `webhook-id`. */
  event_id: string;
  /** The event's ordering key, if it has one. */
  ordering_key?: string;
  /**
   * Up to three of the event's references, with an order number first. Left out if there are none, or if the event's
   * data is gone or hidden from the key.
   */
  references?: Reference[];
  event: string;
  webhook_id: string;
  /** The number of the attempt, from 1. Sent as the header `X-Webhook-Attempt`. */
  attempt: number;
  status: 'succeeded' | 'failed' | 'filtered';
  /** The response's status code; null if there was no response. */
  response_code: number | null;
  /**
   * Starts with a code for programs: timeout, connection_refused, tls, dns, destination_refused, proxy, token,
   * status_500, rule_success, rule_give_up, plugin, …
   */
  error: string | null;
  /** The webhook's rule that decided the attempt; null if none did. */
  rule: 'success' | 'give_up' | 'back_off' | 'item_success' | 'item_give_up' | null;
  /**
   * The request that the event was part of; null if it was not sent in an array. `request.body` has only this event.
   * `response` is the start of the response to the whole request.
   */
  batch: AttemptBatch | null;
  /**
   * From the DNS lookup to the last response header. It includes the body only if a rule reads more than the status.
   */
  duration_ms: number;
  /** Null if `evidence` is `reduced`. */
  phases: AttemptPhases | null;
  /**
   * The HTTP request; null if a plugin prevented it. Signatures, the values of your own headers and those of headers
   * set by plugins are shown as `***`.
   * The body is recreated from the event with the plugins of that attempt, and is shown only if it is the one that was
   * sent. Otherwise it is null, and `body_missing` says why. What plugins may have changed is then left out too: `url`,
   * and also `method` and `Content-Type` if `evidence` is `reduced`.
   */
  request: Message | null;
  /**
   * The HTTP response; null if there was none, or if it was erased or deleted. If `evidence` is `reduced`, it has the
   * first 256 bytes of the body and no headers.
   */
  response: Message | null;
  /**
   * The result of each plugin in this attempt. Empty if the webhook has no plugins, or if `evidence` is `reduced` and
   * the request has no `plugin_bodies`.
   */
  plugins: PluginRun[];
  /**
   * Why bodies that plugins made are missing: the request's `body` and, with `plugin_bodies`, the `input` and `output`
   * of a plugin.
   */
  plugin_bodies_missing?: string;
  /**
   * How much is stored of the attempt. `full`: request and response details. `reduced`: status code, time, size and the
   * start of the response, as for most successful attempts.
   */
  evidence: 'full' | 'reduced';
  /** The node that made the request. */
  node: string;
  /** The receiver's IP address, or its host name if an egress proxy resolves it. */
  address?: string;
  test: boolean;
  replay: boolean;
  /** Size of the response body, as far as it was read. */
  response_bytes: number;
  created_at: string | null;
  next_attempt_at: string | null;
  /** Present if the delivery has failed and an automatic resend was scheduled after this attempt. */
  will_resend?: true;
}

export interface AttemptBatch {
  /** The request's header `webhook-id`. */
  id: string;
  /** The number of events in the request. */
  size: number;
}

export interface AttemptPhases {
  dns_ms: number;
  connect_ms: number;
  tls_ms: number;
  first_byte_ms: number;
}

export interface Audit {
  id: string;
  at: string;
  /**
   * The id of the API key, portal link or person, `admin-key-file` for the key from that file, `anonymous` for a
   * refused sign-in, or `open` if no key was needed.
   */
  actor: string;
  /**
   * The name that the key or person had at that time, or `portal of CUSTOMER`. Null for actors without an id, and in
   * entries of older versions whose key was revoked.
   */
  actor_name?: string | null;
  action: string;
  /** The tenant in which something was changed. Empty for admin keys and the cluster, which belong to no tenant. */
  store: string;
  /** The id or name of what was changed. */
  target: string | null;
  /** The name that the webhook or key had at that time. For a portal link it is the customer. */
  target_name: string | null;
  /**
   * The changed fields. An action such as a resend has its parameters here, for example `event_id` or `since`, with
   * their values in `new`. Long values are shortened. `***` replaces secrets: header values, plugin configs, the URL's
   * query, a token in its path, signing secrets and private keys.
   */
  changes: AuditChange[];
  /** The client's IP address. Behind a proxy, it is the proxy's unless `--trusted-proxies` has that address. */
  address: string;
  /** The request's `X-Request-Id`. */
  request_id: string | null;
}

export interface AuditChange {
  field: string;
  /** Null if the field had no value. */
  old: string | null;
  /** Null if the field was removed. */
  new: string | null;
}

/**
 * Basic authentication, an OAuth 2.0 access token that edgerelay gets, a signature for AWS, or a SASL login. `***`
 * stands for a stored secret.
 */
export interface Auth {
  type: 'basic' | 'oauth2' | 'aws' | 'sasl';
  /** With `sasl`. */
  mechanism?: 'plain' | 'scram-sha-256' | 'scram-sha-512';
  /** With `basic` or `sasl`. */
  username?: string;
  /** With `basic` or `sasl`. */
  password?: '***';
  /**
   * With `oauth2`: the identity provider's token endpoint. API keys with the role `read` see `***` instead of tokens in
   * it.
   */
  token_url?: string;
  /** With `oauth2`. */
  client_id?: string;
  /** With `oauth2`. */
  client_secret?: '***';
  /** With `oauth2`. */
  scopes?: string[];
  /** With `oauth2`: more parameters of the token request. */
  parameters?: Record<string, string>;
  /** With `oauth2`: where the token request has the client's id and secret. */
  credentials_in?: 'header' | 'body' | 'assertion';
  /** With `oauth2`, unless the grant is client credentials. */
  grant?: 'jwt_bearer' | 'refresh_token';
  /** With the grant `refresh_token`. */
  refresh_token?: '***';
  jwt?: Jwt;
  /** With `oauth2`, unless it is `Authorization`. */
  token_header?: string;
  /** With `oauth2`, if it was set. */
  token_prefix?: string;
  /** With `aws`. */
  region?: string;
  /** With `aws`. */
  service?: string;
  /** With `aws`. */
  access_key_id?: string;
  /** With `aws`. */
  secret_access_key?: '***';
  /** With `aws`. */
  role_arn?: string;
  /** With `aws`. */
  external_id?: string;
}

/** AWS Signature Version 4. It needs an access key, a role, or both. The role of the machine is never used. */
export interface AwsAuth {
  type: 'aws';
  region: string;
  /** The signing name of the service. */
  service: string;
  access_key_id?: string;
  /** Stored encrypted and never shown. The value `***` keeps the stored one. */
  secret_access_key?: string;
  /**
   * A role whose temporary credentials sign the requests. It is assumed with the access key. Without one, the nodes
   * must allow it for the tenant with `--aws-roles`, and the webhook can't be a customer's.
   */
  role_arn?: string;
  /** Sent when the role is assumed with an access key. It is not secret. */
  external_id?: string;
}

export interface BasicAuth {
  type: 'basic';
  /** Without a colon. */
  username: string;
  /** Stored encrypted and never shown. The value `***` keeps the stored one. */
  password?: string;
}

export interface BatchLimits {
  /** Maximum number of events in a request. */
  max_events: number;
  /** Maximum size of a request's body. A larger event is sent alone. */
  max_bytes: number;
  /** How long an event waits for others. With 0, a batch has only the events that are ready. */
  max_wait_ms: number;
  /**
   * How the events are joined. With `lines`, each ends with a line feed (NDJSON), and raw bodies of plugins are joined
   * too.
   */
  format?: 'array' | 'lines';
  /** The request's body, in which `{items}` stands for the array or the lines. It is not secret. */
  body?: string | null;
  /**
   * Appended to the URL, after a plugin's path. It must contain `{id}`, which is the same only for batches of the same
   * events. `{date}` and `{time}` are those of the attempt in UTC, as in `2027-01-04` and `20270104T213005.123Z`. It is
   * not secret.
   */
  path?: string | null;
  /**
   * A rule like `success` for each event of a request that has succeeded. `index` is the event's place in the request,
   * from 0, and `item` is what was sent for it. Only events for which it is not true are retried.
   */
  item_success?: string | null;
  /**
   * A rule like `give_up` for each event of a request that has succeeded, unless `item_success` has accepted the event.
   */
  item_give_up?: string | null;
}

/**
 * A batch is sent as soon as it reaches one of the three limits. Responses leave out the other fields while they have
 * their defaults. Customers see and change only the limits.
 */
export interface BatchLimitsInput {
  /** Maximum number of events in a request. */
  max_events?: number;
  /** Maximum size of a request's body. A larger event is sent alone. */
  max_bytes?: number;
  /** How long an event waits for others. With 0, a batch has only the events that are ready. */
  max_wait_ms?: number;
  /**
   * How the events are joined. With `lines`, each ends with a line feed (NDJSON), and raw bodies of plugins are joined
   * too.
   */
  format?: 'array' | 'lines';
  /** The request's body, in which `{items}` stands for the array or the lines. It is not secret. */
  body?: string | null;
  /**
   * Appended to the URL, after a plugin's path. It must contain `{id}`, which is the same only for batches of the same
   * events. `{date}` and `{time}` are those of the attempt in UTC, as in `2027-01-04` and `20270104T213005.123Z`. It is
   * not secret.
   */
  path?: string | null;
  /**
   * A rule like `success` for each event of a request that has succeeded. `index` is the event's place in the request,
   * from 0, and `item` is what was sent for it. Only events for which it is not true are retried.
   */
  item_success?: string | null;
  /**
   * A rule like `give_up` for each event of a request that has succeeded, unless `item_success` has accepted the event.
   */
  item_give_up?: string | null;
}

export interface Certificate {
  /** `api`: for clients. `cluster`: for other nodes. `cluster-ca`: the CA that has signed the latter. */
  name: 'api' | 'cluster' | 'cluster-ca';
  expires_at: string;
  /**
   * From then on the node warns. This is 30 days before the certificate expires. If it is valid for less than 120 days,
   * it is when a quarter of that time is left.
   */
  renew_by: string;
  /**
   * Why the node can't use the present files. It still uses what they contained before, but only until it restarts.
   * Null if it uses them.
   */
  error: string | null;
}

export interface Cluster {
  /** The leader of the metadata group, which stores webhooks, API keys, event types and plugins. */
  meta_leader: string | null;
  nodes: Node[];
  partitions: Partition[];
  /** The results of the checks that `edgerelay doctor` and the admin UI show. Missing up to version 0.4.0. */
  findings?: ClusterFinding[];
  /**
   * A sentence that says whether events are accepted, and whether another node may fail. Missing up to version 0.4.0.
   */
  availability?: string;
  /** How many replicas each partition has if there are enough nodes. */
  replicas: 3 | 5;
  /** The zones whose nodes lead; empty if all nodes do. Missing up to version 0.5.0. */
  leader_zones?: string[];
  /**
   * When all deliveries were paused; null if they are not paused. `POST /api/cluster/resume` resumes them. In a
   * restored cluster this is the time of the backup.
   */
  deliveries_paused_since: string | null;
  /**
   * Failed or skipped deliveries that were deleted although nobody had resent them, for each reason that occurred in
   * the last day.
   */
  deleted_failures: DeletedFailures[];
  /**
   * The tenants and customers that wanted more than their share of a resource in the last ten minutes. At most 500,
   * with tenants first.
   */
  exceeded_shares: ExceededShare[];
  /** The id of the key in secret.key that encrypts secrets. It is not secret. */
  secret_key_id?: string;
  /** When the last confirmed backup began; null if there is none. */
  last_backup_at: string | null;
}

export interface ClusterFinding {
  /** The subject of the message, such as `backup`, `node-1` or `partition 3`. */
  check: string;
  /** A `notice` is advice. A `problem` needs attention. A `critical` finding also makes `edgerelay doctor` fail. */
  severity: 'ok' | 'notice' | 'problem' | 'critical';
  /** The result of the check. Its wording may change. */
  message: string;
  /** What the operator should do. It may be empty. */
  remedy: string;
  /** The node that the finding is about, if any. */
  node?: string;
  /** The tenant that the finding is about, if any. */
  tenant?: string;
}

export interface Concern {
  kind: 'receiver_down' | 'state' | 'failed_deliveries' | 'unsent_events' | 'late' | 'refused_events' |
  'inbound_refused' | 'kept_requests' | 'silence' | 'no_webhook' | 'switched_off' | 'customers' | 'limit' | 'advice';
  /** Only a `problem` needs attention and raises an alarm. A `warning` is probably not intended. */
  severity: 'problem' | 'warning' | 'notice';
  message: string;
  /** Further sentences about it. */
  detail?: string;
  /** The path of the admin UI's page with the events, the plugin or the setting concerned. */
  link?: string;
  /** What helps. It may be empty. */
  remedy: string;
  /** A sentence that ends with a command line. */
  command?: string;
  webhook_id?: string;
  /** For `DELETE /api/attention/{id}`. */
  dismiss_id?: string;
}

export interface ConfirmBackupRequest {
  /** When the backup began, in Unix seconds. A future time counts as now. */
  time: number;
}

export interface CreateKeyRequest {
  /** Who or what uses the key. */
  name: string;
  /** What the key may do; see Authorization. In a request, `publish` is another name of `send`. */
  role: Role;
  /**
   * The key's tenant. By default the tenant of this request. Leave it out for an admin key, which is valid for every
   * tenant.
   */
  tenant?: string | null;
  /** The former name of `tenant`. */
  store?: string | null;
  /** When the key expires; null for never. */
  expires_at?: string | Date | number | null;
}

export interface CreatePortalLinkRequest {
  customer: string;
  /** When the link expires, at most 30 days from now; by default in a day. */
  expires_at?: string | Date | number | null;
}

export interface CreateStoreRequest {
  name: string;
  /** False creates the tenant without the built-in event types. It is one of the tenant's settings. */
  built_in_event_types?: boolean | null;
}

export interface CreateTenantRequest {
  name: string;
  /** False creates the tenant without the built-in event types. It is one of the tenant's settings. */
  built_in_event_types?: boolean | null;
}

export interface CustomerSummary {
  id: string;
  /** The number of its webhooks. */
  webhooks: number;
  /** The number of its webhooks that need attention. */
  problems: number;
  /** The number of its valid portal links. */
  portal_links: number;
}

export interface DeletedFailures {
  reason: 'disk_space' | 'retention' | 'webhook_deleted';
  count: number;
  /** The first deletion after a day without any. */
  since: string;
  /** The last deletion. */
  until: string;
}

/** What remains of a deleted webhook until its events expire. */
export interface DeletedWebhook {
  id: string;
  name: string;
  /** The last URL. Its query and any token in its path are masked for all keys. */
  url: string;
  customer: string | null;
  deleted_at: string;
}

/** One event on its way to one webhook. */
export interface Delivery {
  /** Sent as the header `X-Webhook-Delivery`. */
  id: string;
  webhook_id: string;
  /** Present if the webhook was deleted, as long as `GET /api/deleted-webhooks` lists it. */
  deleted_webhook?: DeletedWebhook;
  /** `superseded`: it was skipped for a newer event, because of the webhook's `latest_only`. */
  status: 'pending' | 'retrying' | 'succeeded' | 'dead' | 'filtered' | 'cancelled' | 'superseded';
  /**
   * The id of the event that has replaced this one, which has the same `ordering_key`. Present if the status is
   * `superseded`.
   */
  superseded_by?: string;
  /**
   * The name of the key or user that skipped the delivery, whose status is then `cancelled`. Absent for the key of a
   * portal link.
   */
  skipped_by?: string;
  /** Present if the delivery has failed and was dismissed. */
  dismissed?: true;
  /**
   * Present if the delivery has failed and edgerelay will resend it by itself. Later events with its ordering key wait
   * for that.
   */
  will_resend?: true;
  /** Present if the delivery has failed because a plugin had an error. Not in lists. */
  plugin_failed?: true;
  attempts: number;
  next_attempt_at: string | null;
  /** The HTTP status of the last attempt; null if there was no response. */
  response_code: number | null;
  /**
   * This field and the following ones are not in lists. The results of attempts are only looked up for the first 100
   * deliveries.
   */
  last_attempt_at?: string | null;
  /** The error of the last attempt, as in the list of attempts. */
  error?: string | null;
  /** The start of the last response, if it is text and was stored. */
  response_excerpt?: string | null;
  /** Why the delivery isn't finished; null if it is. */
  waiting?: Waiting | null;
  /**
   * The result of each plugin in the last attempt that is stored with full details. Only for the first 100 deliveries,
   * and not in lists.
   */
  plugins?: PluginRun[];
}

/** An event that a webhook treats differently after a change. */
export interface Difference {
  kind: 'changed' | 'newly_dropped' | 'newly_delivered' | 'newly_failing';
  event_id: string;
  /** The event type. */
  event: string;
  before: PreviewOutcome;
  after: PreviewOutcome;
}

export interface DismissAllFailuresRequest {
  /** Deliveries that failed from this time on. You can leave out `since` or `until`. */
  since?: string | Date | number;
  until?: string | Date | number;
  /** True for all failed deliveries. */
  all?: boolean;
  /** Only events of this type, or of all types that match a pattern such as `order.*`. */
  event?: string;
  /** Only deliveries whose last attempt got this response status. */
  response_code?: number;
  /** Only deliveries whose last attempt had this error, such as `timeout`. */
  error?: string;
  /** If true, only counts the deliveries. */
  dry_run?: boolean;
}

export interface DismissFailuresRequest {
  /** The id of one failed delivery. */
  failure_id?: string;
  /** The ids of several failed deliveries. Unknown ids are ignored. */
  failure_ids?: string[];
  /** Deliveries that failed from this time on. You can leave out `since` or `until`. */
  since?: string | Date | number;
  until?: string | Date | number;
  /** True for all failed deliveries. */
  all?: boolean;
  /** Only events of this type, or of all types that match a pattern such as `order.*`. */
  event?: string;
  /** Only deliveries whose last attempt got this response status. */
  response_code?: number;
  /** Only deliveries whose last attempt had this error, such as `timeout`. */
  error?: string;
  /** If true, only counts the deliveries. */
  dry_run?: boolean;
}

export interface Dismissed {
  /** The number of deliveries that were dismissed, or with `dry_run` would be. */
  count: number;
}

export interface DismissedEvents {
  dismissed: number;
}

export interface DryRun {
  name: string;
  /** 0 if the code isn't a version of a plugin. */
  version: number;
  /**
   * `unchanged`: the body is delivered as it was. `output`: the plugin returned another body. `drop`: the event is not
   * delivered. `error`: the plugin failed. `skipped`, only in a test: no sample request fits the plugin of an inbound
   * endpoint.
   */
  decision: PluginDecision;
  /** The reason for a drop or an error; otherwise empty. */
  reason: string;
  /** The plugin's log lines. */
  logs: PluginLog[];
  duration_us: number;
  /** How much of its CPU budget the call used. */
  fuel: number;
  memory_bytes: number;
  /** The headers that the plugin set. */
  headers: Record<string, string>;
  /** The plugin's input. */
  input: Payload;
  /** The body to deliver instead, any JSON value; null unless `decision` is `output`. */
  output: unknown;
  /** The Content-Type of a raw output. `output` is then its text, or null if it is not UTF-8. */
  output_type?: string;
  /** A raw output that is not UTF-8. */
  output_base64?: string;
  /**
   * The request as it would be sent if this were the webhook's only plugin; null after a drop or an error. Signatures
   * and the values of the webhook's own headers are `***`.
   */
  request?: Message | null;
}

export interface EraseEventDataQuery {
  /**
   * Erases only the event with this ordering key; if empty, only the event without a key. Without this parameter, all
   * events with this id are erased, whatever their ordering key.
   */
  ordering_key?: string;
}

export interface EraseEventsRequest {
  /** The whole value, such as an e-mail address or a customer's id. At most 256 bytes. */
  ref: string;
  /**
   * Looks only at this reference, such as `customer_id`. That name also selects `customer.id`, and `id` in a customer's
   * own events. By default, all references count.
   */
  field?: string;
  /**
   * Also covers events that have the whole value in any other field. An e-mail address needs no `anywhere`, and is
   * found inside texts too. It reads all stored events of the tenant. Not with `field`.
   */
  anywhere?: boolean;
  /** Only counts the events. */
  dry_run?: boolean;
  /** The `next_cursor` of the previous response. The other fields must stay the same. */
  cursor?: string | null;
}

export interface Erasure {
  dry_run: boolean;
  /** The number of events that this request has erased, or found in a dry run. */
  events: number;
  /** The events by type. */
  by_event: Record<string, number>;
  /** The events by the first reference that has the value. */
  by_field: Record<string, number>;
  /** The events that `field` has left out, by the reference that has the value. Absent if there are none. */
  other_fields?: Record<string, number>;
  /** The deliveries that the erasure cancels, by webhook and event type. Absent if there are none. */
  deliveries?: ErasureDeliverie[];
  /** The types whose stored events were not searched. Give them `references`, or set `anywhere`. */
  types_without_references: string[];
  /** Null if the work is complete. Otherwise send it as `cursor`. */
  next_cursor: string | null;
}

export interface ErasureDeliverie {
  webhook_id: string;
  webhook_name: string;
  event: string;
  waiting: number;
  failed: number;
}

export interface Event {
  id: string;
  event: string;
  created_at: string;
  accepted_at: string;
  /** Null if the data was erased, or deleted early to free disk space. */
  data: Record<string, any> | null;
  /** Only if the data was erased. */
  erased_at?: string;
  /**
   * Why `data` is null; not in lists. `disk_space`: the data was larger than `--retention-bytes`. Failed deliveries of
   * the event were deleted with it.
   */
  data_deleted?: 'erased' | 'disk_space';
  /**
   * The number of webhooks that the event matched. Lists return the first 100 deliveries of an event; a request for the
   * event returns all.
   */
  matched: number;
  /** The number of webhooks that lack the event because their filter failed. Only if there are any. */
  failed_filters?: number;
  /** The trace that the event belongs to (W3C Trace Context); its id is the second part. Only if there is one. */
  traceparent?: string;
  ordering_key: string | null;
  /**
   * Up to three of the event's references, with an order number first. Left out if there are none, or if the event's
   * data is gone or hidden from the key.
   */
  references?: Reference[];
  channels: string[];
  customer: string | null;
  deliveries: Delivery[];
  /** Webhooks that didn't receive the event because their filter failed on it. Not in lists. */
  filter_errors?: EventFilterError[];
  /**
   * Webhooks without a delivery that are subscribed to the event's type, or were when it arrived. At most 20 for each
   * reason. Deleted webhooks are left out. Not in lists.
   */
  not_sent?: NotSent[];
  /**
   * By reason, the number of webhooks that `not_sent` leaves out. In a tenant with more than 200 webhooks, `customer`
   * counts all webhooks of other customers, whatever they are subscribed to.
   */
  not_sent_more?: Record<string, number>;
}

export interface EventFilterError {
  webhook_id: string;
  /** The error of the webhook's current filter; null if it no longer fails. */
  error: string | null;
}

export interface EventType {
  name: string;
  description: string;
  /** Sample data; null if there is none. */
  sample: Record<string, any> | null;
  /** A JSON Schema that the data of published events must match. Absent if there is none. */
  schema?: Record<string, any>;
  /** Fields of the data by which events are found and erased. */
  references?: string[];
  /** True for the tenant's own event types, and for built-in ones that it has changed. */
  custom: boolean;
  /** True for built-in types, changed or not. Absent for others. */
  built_in?: boolean;
  /** True if the type is hidden from customers. Absent otherwise. */
  hidden?: boolean;
  /** True if an inbound endpoint added the type, and it is unchanged. Absent otherwise. */
  automatic?: boolean;
  /** True if the type of an inbound endpoint is not stored yet. Absent otherwise. */
  expected?: boolean;
  /** True if the sample is that of an inbound endpoint's provider. Absent otherwise. */
  provider_sample?: boolean;
  /**
   * With `expected`, for a customer's key: true if the type is built in and unchanged, and the tenant has no stored
   * event of it. Absent otherwise.
   */
  unused?: boolean;
  /** With `expected`: the name of the inbound endpoint that publishes the type. Absent for other types. */
  inbound?: string;
}

export interface ExceededShare {
  store: string;
  /** Null if the share of the whole tenant was exceeded. */
  customer: string | null;
  resource: 'slots' | 'backlog' | 'publish_queue' | 'streams' | 'plugin_time' | 'details' | 'requests' | 'links';
  /** The last time. */
  at: string;
}

export interface Expiry {
  kind: 'api_key' | 'client_certificate' | 'ca_certificate';
  /** Null for a key that belongs to no tenant. */
  tenant: string | null;
  /** The id of the key or the webhook. */
  id: string;
  /** The name of the key or the webhook. */
  name: string;
  expires_at: string;
  expired: boolean;
  /** Names the key or the certificate, for people. */
  label: string;
  /** What to do, for people. */
  advice: string;
}

/** A failed delivery. It has used up its attempts. */
export interface Failure {
  id: string;
  event_id: string;
  /** The event's ordering key, if it has one. */
  ordering_key?: string;
  /**
   * Up to three of the event's references, with an order number first. Left out if there are none, or if the event's
   * data is gone or hidden from the key.
   */
  references?: Reference[];
  event: string;
  webhook_id: string;
  webhook_name: string;
  attempts: number;
  last_response_code: number | null;
  last_error: string | null;
  status: 'dead' | 'replaying' | 'replayed' | 'dismissed';
  /** Present if edgerelay will resend the delivery by itself, because the webhook has `auto_replay`. */
  will_resend?: true;
  /** The body before plugins change it. Null if it was erased, and for customers if the webhook has plugins. */
  payload: Payload | null;
  created_at: string;
  failed_at: string | null;
}

export interface FailureCause {
  /** The response status of the last attempts; null if there was no response. */
  response_code: number | null;
  /** The error of the newest delivery in the group. */
  error: string | null;
  /** The start of the response to the newest delivery in the group; null if it is not text or no longer stored. */
  response_excerpt: string | null;
  count: number;
  /** How many of these deliveries edgerelay will resend by itself. */
  will_resend_count: number;
  /** The number of webhooks that have such deliveries. */
  webhook_count: number;
  /** Present if only one webhook has such deliveries. */
  webhook_name?: string;
  first_failed_at: string;
  last_failed_at: string;
}

export interface FilterTrial {
  /** The filter that was tested. An empty filter matches every event. */
  filter: string;
  matches: boolean;
  /** The error, if the filter failed. The event doesn't match then. */
  error: string | null;
  event: string;
  data: Record<string, any>;
}

export interface GetEventQuery {
  /** `not_sent` then has only this webhook, whatever it is subscribed to. It is empty if the webhook has a delivery. */
  webhook_id?: string;
  /**
   * Only needed if several events have the same id with different ordering keys: the key of the event that you mean.
   * Empty for the event without a key.
   */
  ordering_key?: string;
}

export interface GetStatsQuery {
  /** The time range. */
  window?: '1h' | '24h' | '7d';
  /**
   * Start of the time range, as RFC 3339 or Unix seconds. It is rounded down to 5 minutes, and is at most as old as the
   * retention. By default 24 hours before `until`.
   */
  since?: string | Date | number;
  /** End of the time range, in the same forms. By default the current time. */
  until?: string | Date | number;
}

export interface GetTotalsQuery {
  /** The time range. */
  window?: '1h' | '24h' | '7d';
  /**
   * Start of the time range, as RFC 3339 or Unix seconds. It is rounded down to 5 minutes, and is at most as old as the
   * retention. By default 24 hours before `until`.
   */
  since?: string | Date | number;
  /** End of the time range, in the same forms. By default the current time. */
  until?: string | Date | number;
  /** Adds up all tenants. It needs the role `admin`. */
  all_tenants?: boolean;
  /** The former name of `all_tenants`. */
  all_stores?: boolean;
}

export interface GiveUpDeliveryRequest {
  /** The id of the event. */
  event_id: string;
  /** Only needed if several events have the same id with different ordering keys. */
  ordering_key?: string;
}

export interface Inbound {
  id: string;
  /** Where the provider sends its requests. */
  url: string;
  name: string;
  /** The system that sends the requests. */
  provider: 'shopify' | 'woocommerce' | 'stripe' | 'github' | 'standard-webhooks' | 'custom';
  /** `***`, or null if no secret is set yet. */
  secret: string | null;
  /** With `custom`: how the sender signs. Without it, the sender sends the secret as a token. */
  signature: Signature | null;
  /** With `custom`: the header that has the token. By default it is in `Authorization`, or in the parameter `token`. */
  token_header: string | null;
  /**
   * A CEL expression with `headers` and `body` for the part of the event type after the name. By default it is the
   * provider's topic.
   */
  topic: string | null;
  /**
   * A CEL expression for the id by which a repeated request of the same topic is recognized. By default it is the
   * provider's id.
   */
  event_id: string | null;
  /**
   * A CEL expression for the event's ordering key. By default it is the id of the order, product or other object for
   * Shopify, WooCommerce, Stripe and GitHub.
   */
  ordering_key: string | null;
  /**
   * A CEL expression for the event's `created_at`: a timestamp, a date with a time (UTC if it has no zone), or Unix
   * seconds or milliseconds. The default is `X-Shopify-Triggered-At` for Shopify, `date_modified_gmt` for WooCommerce
   * and `created` for Stripe. The event gets the node's time if the value is missing, null, invalid, before 1990 or
   * over five minutes ahead.
   */
  event_time: string | null;
  /** Turns each verified request into events and a response. */
  plugin: InboundPlugin | null;
  /** Null if only one secret is valid. */
  previous_secret_expires_at: string | null;
  /** Null if no node has had a request since it started. */
  last_request: InboundRequest | null;
  /** How many requests wait for a retry. */
  kept_requests: number;
  created_at: string;
  updated_at: string;
}

export interface InboundInput {
  /** The first word of the endpoint's event types, as in `shopify.orders.create`. It can't be changed. */
  name?: string;
  /** The system that sends the requests. */
  provider?: 'shopify' | 'woocommerce' | 'stripe' | 'github' | 'standard-webhooks' | 'custom';
  /**
   * The provider's signing secret, or a token. `***` and null keep the stored one. A new endpoint with null refuses all
   * events until it has a secret.
   */
  secret?: string | null;
  /** When the replaced secret stops being valid. A time in the past ends it now. Null changes nothing. */
  previous_secret_expires_at?: string | Date | number | null;
  /** With `custom`: how the sender signs. Without it, the sender sends the secret as a token. */
  signature?: Signature | null;
  /** With `custom`: the header that has the token. By default it is in `Authorization`, or in the parameter `token`. */
  token_header?: string | null;
  /**
   * A CEL expression with `headers` and `body` for the part of the event type after the name. By default it is the
   * provider's topic.
   */
  topic?: string | null;
  /**
   * A CEL expression for the id by which a repeated request of the same topic is recognized. By default it is the
   * provider's id.
   */
  event_id?: string | null;
  /**
   * A CEL expression for the event's ordering key. By default it is the id of the order, product or other object for
   * Shopify, WooCommerce, Stripe and GitHub.
   */
  ordering_key?: string | null;
  /**
   * A CEL expression for the event's `created_at`: a timestamp, a date with a time (UTC if it has no zone), or Unix
   * seconds or milliseconds. The default is `X-Shopify-Triggered-At` for Shopify, `date_modified_gmt` for WooCommerce
   * and `created` for Stripe. The event gets the node's time if the value is missing, null, invalid, before 1990 or
   * over five minutes ahead.
   */
  event_time?: string | null;
  /** Turns each verified request into events and a response. */
  plugin?: InboundPlugin | null;
  /**
   * A new plugin or config is tried on each topic that the endpoint has received. If it fails on a request that the
   * endpoint accepts now, `save`, the default, gives a warning. `reject` saves nothing, and the response is 409 with
   * the code `trial_failed`.
   */
  on_failed_trial?: 'save' | 'reject' | null;
  /** Ignored. */
  kept_requests?: unknown;
  /** Ignored. */
  id?: unknown;
  /** Ignored. */
  url?: unknown;
  /** Ignored. */
  last_request?: unknown;
  /** Ignored. */
  created_at?: unknown;
  /** Ignored. */
  updated_at?: unknown;
}

export interface InboundPlugin {
  /** `split` for the newest version, `split@3` for version 3. */
  name: string;
  /**
   * At most 16 KiB, stored encrypted. Keys that can only read get `{"***": "***"}`. Sending that keeps the stored
   * config.
   */
  config?: Record<string, any> | null;
  /**
   * What happens to a request on which the plugin fails. `keep`, the default, answers 200, and stores the request
   * encrypted until it is retried or erased. `refuse` answers 503 and stores nothing, for data that must reach no disk.
   * An update that leaves it out keeps the stored value.
   */
  on_error?: 'refuse' | 'keep' | null;
}

export interface InboundRequest {
  at: string;
  /** All but the first five are refusals. `no_event` and `rejected` are decisions of the plugin. */
  result: 'accepted' | 'duplicate' | 'ping' | 'no_event' | 'kept' | 'no_secret' | 'no_signature' | 'wrong_signature' |
  'wrong_time' | 'wrong_method' | 'too_large' | 'incomplete' | 'not_stored' | 'rejected' | 'plugin_failed';
  /** The status of the response. */
  status: number;
  /** Why the request was refused or kept, and what to do. */
  message: string | null;
  /** Problems that are no reason to refuse, such as an expression that failed. */
  warnings: string[];
  /** The event's type. Null unless the request was verified. */
  event: string | null;
  /** Null unless the event is stored. For a kept request, that of its `delivery.inbound_failed`. */
  event_id: string | null;
  /** How many events the request has, if all are stored. `event` and `event_id` are those of the first. */
  events: number;
  /** The size of the body. */
  bytes: number;
  /** The IP address of the sender. */
  address: string;
}

export interface InboundRetry {
  /** Requests that have passed and are no longer kept. */
  retried: number;
  /** New events of these requests. */
  events: number;
  /** Requests that have failed again. */
  failed: number;
  /** Requests that stay behind a failed one with their ordering key. */
  waiting: number;
  /** The first 10 of the failed requests. */
  failures: InboundRetryFailure[];
  /** Null if every request has had its turn. */
  next_cursor: string | null;
}

export interface InboundRetryFailure {
  /** The request's event `delivery.inbound_failed`. Erasing it deletes the request. */
  event_id: string;
  reason: string;
}

/** A request to an inbound endpoint. */
export interface InboundSample {
  method?: string;
  headers?: Record<string, string>;
  query?: Record<string, string>;
  /** Any JSON. A string is the text of the body. */
  body?: unknown;
}

/** Without `request`, a sample of the endpoint's provider is used. */
export interface InboundTest {
  request?: InboundSample;
  /** Uses the oldest kept request in place of `request`. */
  kept?: boolean;
  /**
   * Uses the data of one of the endpoint's events as the body, in place of `request`. The headers are those of a
   * sample.
   */
  event_id?: string;
  /** With `event_id`: selects one of several events with this id. */
  ordering_key?: string;
  /** An uploaded plugin, such as `split` or `split@3`. */
  plugin?: string;
  /** A script in JavaScript. */
  source?: string;
  /** A WebAssembly module. */
  module?: string;
  /** By default, that of the endpoint's plugin. */
  config?: Record<string, any> | null;
}

export interface InboundTestResult {
  result: 'accepted' | 'ping' | 'no_event' | 'rejected' | 'wrong_method' | 'too_large' | 'plugin_failed';
  /** Why the plugin failed. */
  error: string | null;
  input: InboundSample;
  events: InboundTestResultEvent[];
  /** Null if the sender gets the usual response. */
  response: InboundTestResultResponse | null;
  /** Those that the plugin has set. */
  response_headers: Record<string, string>;
  warnings: string[];
  /** The plugin's log lines. */
  logs: PluginLog[];
  duration_us: number;
  fuel: number;
  memory_bytes: number;
}

export interface InboundTestResultEvent {
  event: string;
  /** Null if a repeated request would make a second event. */
  id: string | null;
  ordering_key: string | null;
  /** Null if the event would get the node's time. If the request has a time that can't be used, `warnings` says why. */
  created_at: string | null;
  data: Record<string, any>;
}

export interface InboundTestResultResponse {
  status: number;
  content_type: string;
  body: string;
}

/**
 * Resends or skips deliveries in the background. If a node stops, the job continues where it left off and queues
 * nothing twice. Events with the same ordering key keep their order.
 */
export interface Job {
  id: string;
  /** Null if the job is for all webhooks. */
  webhook_id: string | null;
  /** `replay` sends failed deliveries, and `resend` the events of a time range. `skip` ends waiting deliveries. */
  kind: 'replay' | 'resend' | 'skip';
  /** `finished`: all deliveries are queued or skipped. The job can be cancelled until `results.waiting` is 0. */
  status: 'running' | 'finished' | 'cancelled';
  /** The name of the key or user. Absent if it is not known, or hidden from a customer. */
  started_by?: string;
  /**
   * True if the job was started by cancelling another one. It only repeats newer events of the ordering keys that would
   * otherwise end with an old event.
   */
  restores_order?: boolean;
  /** The number of deliveries when the job started; null until they are counted. */
  count: number | null;
  /** The number processed so far. */
  done: number;
  /** The number queued for delivery. The others were already waiting, or have expired. */
  replayed: number;
  /** Only with the kind `skip`: the number skipped so far. */
  skipped?: number;
  /** Present if a resend includes waiting deliveries. They count in `done`, but not in `replayed` and `results`. */
  waiting?: true;
  /**
   * What became of the queued deliveries. Null if that is not known: the job is past the retention or ran while a node
   * had an older release, or a partition is unavailable.
   */
  results: JobResults | null;
  /** Present if a replay for all webhooks leaves some out. */
  left_out?: LeftOut[];
  since: string | null;
  until: string | null;
  /** The event type or pattern, if the request had one. */
  event?: string;
  /** The response status, if the request had one. */
  response_code?: number;
  /** The error, if the request had one. */
  error?: string;
  as_accepted: boolean;
  /** Present if a resend includes the events that the webhook already got. */
  delivered?: true;
  /** Present if a replay selects dismissed deliveries. */
  dismissed?: true;
  /**
   * If true, edgerelay started the job for failures of an outage from before version 0.7.0. Later failures are resent
   * without a job.
   */
  automatic: boolean;
  per_second: number | null;
  created_at: string;
  ended_at: string | null;
}

export interface JobResults {
  /** They arrived. */
  succeeded: number;
  /** They used up their attempts. */
  failed: number;
  /**
   * A plugin or the filter skipped them, their event was replaced or erased, their webhook was deleted, or the job was
   * cancelled.
   */
  dropped: number;
  /** They wait for an attempt or are being sent. */
  waiting: number;
}

/**
 * The signed assertion of a token request (RFC 7523), for the grant `jwt_bearer` or for `credentials_in: assertion`.
 */
export interface Jwt {
  /**
   * An RSA or ECDSA key in PEM, without a passphrase. Stored encrypted and never shown. The value `***` keeps the
   * stored one.
   */
  private_key: string;
  /** By default RS256 for an RSA key, and the one for the curve of an ECDSA key. */
  algorithm?: 'RS256' | 'RS384' | 'RS512' | 'PS256' | 'PS384' | 'PS512' | 'ES256' | 'ES384' | 'ES512';
  /** The header `kid`. */
  key_id?: string;
  /**
   * Claims that add to the defaults or replace them, at most 4,096 bytes. Null removes a default. They are not secret.
   */
  claims?: Record<string, any>;
}

export interface Key {
  id: string;
  name: string;
  /** What the key may do; see Authorization. In a request, `publish` is another name of `send`. */
  role: Role;
  /** Null for an admin key. */
  store: string | null;
  /** The first characters of the key, to tell keys apart. */
  prefix: string;
  /** The key itself. Only in the response to its creation. */
  key?: string;
  created_at: string;
  last_used_at: string | null;
  expires_at: string | null;
}

export interface KeyWithKey {
  id: string;
  name: string;
  /** What the key may do; see Authorization. In a request, `publish` is another name of `send`. */
  role: Role;
  /** Null for an admin key. */
  store: string | null;
  /** The first characters of the key, to tell keys apart. */
  prefix: string;
  /** The key itself. Only in the response to its creation. */
  key: string;
  created_at: string;
  last_used_at: string | null;
  expires_at: string | null;
}

export interface LatestOnly {
  /**
   * Event types and patterns, as in the webhook's `events`. List only types whose events carry the whole state. An
   * event of another type is never skipped or passed.
   */
  events: string[];
  /**
   * How long an event waits for newer ones, counted from the oldest waiting event of its key. With 0, events are
   * skipped only while the receiver is behind.
   */
  wait_ms: number;
  /**
   * Which event is the newest: the one that was accepted last, or the one with the latest `created_at`. Among equal
   * times, the one that was accepted last wins.
   */
  by: 'arrival' | 'created_at';
}

/** The events of which the receiver needs only the newest. The deliveries of the others end as `superseded`. */
export interface LatestOnlyInput {
  /**
   * Event types and patterns, as in the webhook's `events`. List only types whose events carry the whole state. An
   * event of another type is never skipped or passed.
   */
  events: string[];
  /**
   * How long an event waits for newer ones, counted from the oldest waiting event of its key. With 0, events are
   * skipped only while the receiver is behind.
   */
  wait_ms?: number;
  /**
   * Which event is the newest: the one that was accepted last, or the one with the latest `created_at`. Among equal
   * times, the one that was accepted last wins.
   */
  by?: 'arrival' | 'created_at';
}

/** Webhooks whose failed deliveries a replay for all webhooks leaves out. */
export interface LeftOut {
  /**
   * `paused` includes webhooks whose plugin is stopped. `job_running`: the webhook has a running replay or resend of
   * its own.
   */
  reason: 'switched_off' | 'paused' | 'job_running';
  /** Their failed deliveries that the request selects. */
  deliveries: number;
  webhook_count: number;
  /** The first 20 of them. */
  webhooks: LeftOutWebhook[];
}

export interface LeftOutWebhook {
  id: string;
  name: string;
}

export interface ListAllFailureCausesQuery {
  /**
   * Only failed deliveries with this status. By default those that are neither resent nor dismissed. Responses have
   * `dead` for `failed`.
   */
  status?: 'failed' | 'replaying' | 'replayed' | 'dismissed' | 'dead';
  /** Only this event type, or all types that match a pattern such as `order.*`. */
  event?: string;
  /** Only deliveries whose last attempt got this response status. */
  response_code?: number;
  /**
   * Only deliveries whose last attempt had this error: a code such as `timeout`, or a whole error, whose numbers may
   * differ.
   */
  error?: string;
  /** Only rows from this time on, as RFC 3339 or Unix seconds. */
  since?: string | Date | number;
  /** Only rows up to this time, as RFC 3339 or Unix seconds. It must not be before `since`. */
  until?: string | Date | number;
}

export interface ListAllFailuresQuery {
  /** Maximum number of results. By default all. */
  limit?: number;
  /** Only failed deliveries with this status. Responses have `dead` for `failed`. */
  status?: 'failed' | 'replaying' | 'replayed' | 'dismissed' | 'dead';
  /** Only this event type, or all types that match a pattern such as `order.*`. */
  event?: string;
  /** Only deliveries whose last attempt got this response status. */
  response_code?: number;
  /**
   * Only deliveries whose last attempt had this error: a code such as `timeout`, or a whole error, whose numbers may
   * differ.
   */
  error?: string;
  /** Only rows from this time on, as RFC 3339 or Unix seconds. */
  since?: string | Date | number;
  /** Only rows up to this time, as RFC 3339 or Unix seconds. It must not be before `since`. */
  until?: string | Date | number;
}

export interface ListAttemptsQuery {
  /** Maximum number of results. By default all. */
  limit?: number;
  /** Only attempts with this result. */
  status?: 'succeeded' | 'failed' | 'filtered';
  /** Only this event type. */
  event?: string;
  /** Only attempts of this event. */
  event_id?: string;
  /** Only attempts with this response status. */
  response_code?: number;
  /** Search in the events' data, ignoring case. At most 200 bytes. */
  text?: string;
  /** Only rows from this time on, as RFC 3339 or Unix seconds. */
  since?: string | Date | number;
  /** Only rows up to this time, as RFC 3339 or Unix seconds. It must not be before `since`. */
  until?: string | Date | number;
  /**
   * Also return the `input` and `output` of each plugin. For this the plugins run again, for at most 1 s per response,
   * so request only a few attempts.
   */
  plugin_bodies?: boolean;
}

export interface ListAuditQuery {
  /** Maximum number of results. By default all. */
  limit?: number;
  /** Only entries with this `actor`, or with this text in `actor_name`, ignoring case. */
  actor?: string;
  /** Only rows from this time on, as RFC 3339 or Unix seconds. */
  since?: string | Date | number;
  /** Only rows up to this time, as RFC 3339 or Unix seconds. It must not be before `since`. */
  until?: string | Date | number;
}

export interface ListConcernsQuery {
  /** `false` leaves out the states, limits and deliveries of single webhooks, which is faster. */
  webhooks?: boolean;
}

export interface ListCustomersQuery {
  /** Maximum number of results. By default all. */
  limit?: number;
  /** Only customers whose id contains this text, ignoring case. At most 200 bytes. */
  text?: string;
  /** With `problem`, only customers with a webhook that `GET /api/problems` lists. */
  status?: 'problem';
}

export interface ListDeletedWebhooksQuery {
  /** Maximum number of results. By default all. */
  limit?: number;
  /** Search in name, URL and customer (ignoring case), or an exact id. At most 200 bytes. */
  text?: string;
}

export interface ListEventTypesQuery {
  /** Maximum number of results. By default all. */
  limit?: number;
  /**
   * Ends the list with the usual types of each inbound endpoint, also before their first event. Types without a sample
   * get their provider's.
   */
  expected?: boolean;
}

export interface ListEventsQuery {
  /** Maximum number of results. By default all. */
  limit?: number;
  /** Only this event type, or the types of a pattern such as `order.*`. */
  event?: string;
  /** Only the event with this id. */
  event_id?: string;
  /** Only rows from this time on, as RFC 3339 or Unix seconds. */
  since?: string | Date | number;
  /** Only rows up to this time, as RFC 3339 or Unix seconds. It must not be before `since`. */
  until?: string | Date | number;
  /**
   * Only events with a delivery in this state; with `webhook_id`, the delivery to that webhook. `failed` means that the
   * delivery has used up its attempts. Responses have `dead` for `failed`.
   */
  status?: 'pending' | 'retrying' | 'succeeded' | 'failed' | 'filtered' | 'cancelled' | 'superseded' | 'dead';
  /** Only events that matched this webhook, which may have been deleted. */
  webhook_id?: string;
  /** Only events that name this customer. */
  customer?: string;
  /**
   * Only events that have this whole value in one of their type's `references`. They are found without reading the
   * others. Case matters, except in a value with `@`. At most 256 bytes. The warning `references_missing` says that
   * older events can only be found with `text`.
   */
  ref?: string;
  /**
   * Only events whose data contains this text, or whose `id` or `ordering_key` it is, ignoring case. At most 200 bytes.
   */
  text?: string;
  /**
   * What became of the event at any webhook, or at `webhook_id`; `status` is then ignored. `failed` includes errors of
   * filters and plugins after a few seconds; without `webhook_id`, it may lack events that a corrected filter rejects.
   * `skipped` includes events that went to no webhook, or with `webhook_id` those of its types that it left out.
   */
  summary?: 'delivered' | 'waiting' | 'failed' | 'skipped';
}

export interface ListExpiriesQuery {
  /** Maximum number of results. By default all. */
  limit?: number;
  /** Lists those of all tenants. Only for admin keys. */
  all_tenants?: boolean;
}

export interface ListFailureCausesQuery {
  /**
   * Only failed deliveries with this status. By default those that are neither resent nor dismissed. Responses have
   * `dead` for `failed`.
   */
  status?: 'failed' | 'replaying' | 'replayed' | 'dismissed' | 'dead';
  /** Only this event type, or all types that match a pattern such as `order.*`. */
  event?: string;
  /** Only deliveries whose last attempt got this response status. */
  response_code?: number;
  /**
   * Only deliveries whose last attempt had this error: a code such as `timeout`, or a whole error, whose numbers may
   * differ.
   */
  error?: string;
  /** Only rows from this time on, as RFC 3339 or Unix seconds. */
  since?: string | Date | number;
  /** Only rows up to this time, as RFC 3339 or Unix seconds. It must not be before `since`. */
  until?: string | Date | number;
}

export interface ListFailuresQuery {
  /** Maximum number of results. By default all. */
  limit?: number;
  /** Only failed deliveries with this status. Responses have `dead` for `failed`. */
  status?: 'failed' | 'replaying' | 'replayed' | 'dismissed' | 'dead';
  /** Only this event type, or all types that match a pattern such as `order.*`. */
  event?: string;
  /** Only deliveries whose last attempt got this response status. */
  response_code?: number;
  /**
   * Only deliveries whose last attempt had this error: a code such as `timeout`, or a whole error, whose numbers may
   * differ.
   */
  error?: string;
  /** Only rows from this time on, as RFC 3339 or Unix seconds. */
  since?: string | Date | number;
  /** Only rows up to this time, as RFC 3339 or Unix seconds. It must not be before `since`. */
  until?: string | Date | number;
}

export interface ListOutagesQuery {
  /** Maximum number of results. By default all. */
  limit?: number;
  /** Only this webhook. */
  webhook_id?: string;
}

export interface ListPortalLinksQuery {
  /** Maximum number of results. By default all. */
  limit?: number;
  /** Only links of this customer. */
  customer?: string;
}

export interface ListProblemsQuery {
  /** Maximum number of results. By default all. */
  limit?: number;
  /** Only this webhook. */
  webhook_id?: string;
  /** List the webhooks that wait for a limit instead. */
  limited?: boolean;
  /** Leave out the problems that customers have to solve. */
  own?: boolean;
}

export interface ListQuery {
  /** Maximum number of results. By default all. */
  limit?: number;
}

export interface ListStoresQuery {
  /** Maximum number of results. By default all. */
  limit?: number;
  /** Only tenants whose name contains this text, ignoring case. At most 200 bytes. */
  text?: string;
}

export interface ListTenantsQuery {
  /** Maximum number of results. By default all. */
  limit?: number;
  /** Only tenants whose name contains this text, ignoring case. At most 200 bytes. */
  text?: string;
}

export interface ListWebhooksQuery {
  /** Maximum number of results. By default all. */
  limit?: number;
  /** Search in name, URL, description, customer and event types (ignoring case), or an exact id. At most 200 bytes. */
  text?: string;
  /**
   * Only webhooks with this status; `problem` selects those that `GET /api/problems` lists. `switched_off` means
   * `disabled`, and `on_hold` means `breaker_open`.
   */
  status?: 'active' | 'paused' | 'disabled' | 'failing' | 'breaker_open' | 'problem' | 'switched_off' | 'on_hold';
  /** Only webhooks whose `state` has this name. */
  state?: StateName;
  /** Only webhooks of this customer. */
  customer?: string;
  /** Only webhooks whose `state` has this summary. */
  summary?: StateSummary;
}

export interface LostPartition {
  partition: number;
  /** The nodes that are down or have lost their disks. */
  missing: string[];
  /**
   * The node with the most advanced replica; null if no node has one, so that a repair loses all events of the
   * partition.
   */
  survivor: string | null;
  /** The last log entry that the survivor has. */
  last_index: number;
}

export interface Message {
  /** Of a request. A mail has none. */
  method?: 'POST' | 'PUT' | 'PATCH' | 'DELETE';
  /**
   * Of a request: the URL that was called, with the path and query that plugins added. Secrets in it are `***` for keys
   * that can't read them, in the event stream, and once the webhook has another URL.
   */
  url?: string;
  /**
   * Present if `url` is only the webhook's URL of that time. Plugins may have added a path or a query, which are not
   * known.
   */
  url_incomplete?: true;
  /** Why the settings with which a request was made are not known. It then has no `url`. */
  url_missing?: string;
  /**
   * Why a request has no `body`, for example because its event was erased, or because its plugins now make another one.
   */
  body_missing?: string;
  /** Why some `headers` of a request are left out. */
  headers_missing?: string;
  headers: Record<string, string>;
  body: string | null;
  /** The exact bytes of a request's body. Present if they are not UTF-8. */
  body_base64?: string;
  /** Present if the body is not text. */
  body_encoding?: 'base64';
  /** Present if the body was too long to store in full, or was cut off. */
  truncated?: true;
}

export interface NewEvent {
  /** An event type from `GET /api/event-types`. `webhook.*` and `delivery.*` are reserved for system events. */
  event: string;
  /**
   * The event's data. It is delivered in the form that JavaScript's JSON.stringify(JSON.parse(…)) returns. Numbers
   * that lose precision as a double cause a warning, or an error with the flag `--strict-numbers`. At most 511 levels
   * deep.
   */
  data: Record<string, any>;
  /**
   * Your id for the event, unique within your tenant. By default one is generated: `evt_` and 32 hex digits. Within the
   * retention, an id is accepted only once with the same ordering key.
   */
  id?: string | null;
  /** When the event happened; by default the current time. It doesn't affect order or retention. */
  created_at?: string | Date | null;
  /** Webhooks with `ordered` receive events with the same key in order. 1 to 128 bytes, without NUL characters. */
  ordering_key?: string | null;
  /**
   * Webhooks with channels receive the event only if they have one of these. Webhooks without channels receive all
   * events.
   */
  channels?: string[] | null;
  /**
   * The event also goes to the webhooks of this customer. Without a customer, it only goes to webhooks that have none.
   */
  customer?: string | null;
}

export interface NewWebhook {
  /** A name for people. At most 200 bytes. */
  name: string;
  /**
   * The http or https URL that receives the events, without user name, password or fragment, or e-mail addresses as
   * `mailto:ops@example.com`, optionally with the fields `to`, `cc`, `bcc` and `subject`, or a message broker, as
   * `kafka+ssl://HOSTS/TOPIC` or `amqps://HOSTS/VHOST/EXCHANGE`. The exchange `amq.default` is the default one, and
   * `/ROUTING_KEY` may follow. Path and query are sent as given; only characters that a URL can't contain are
   * percent-encoded. Deliveries to private addresses fail unless the flag `--allow-destinations` allows them, or
   * `--allow-customer-destinations` if a customer has entered the address. A public address needs TLS, unless the node
   * has `--allow-unencrypted`. With another host, the request must have the credentials again, or remove them.
   */
  url: string;
  /** The HTTP method of requests, unless a plugin sets another. Empty or null means POST. */
  method?: 'POST' | 'PUT' | 'PATCH' | 'DELETE' | '' | null;
  /**
   * If true, a plugin may set a path with `%2F`, for an id that contains a slash. The receiver must not treat `%2F` as
   * a separator. The key of a portal link can't set this, and doesn't see it.
   */
  allow_encoded_slashes?: boolean;
  /**
   * Your customer who owns the webhook. It receives only events that name this customer. Null if it is your own; it
   * then receives the events for all customers. It can't change.
   */
  customer?: string | null;
  /**
   * Event types: a single one (`order.created`), all that start with a prefix that ends in a dot, slash or colon
   * (`order.*`), or all (`*`). `*` doesn't include system events, such as `webhook.failing`; subscribe to them by name,
   * or with `webhook.*` and `delivery.*`.
   */
  events: string[];
  /** Free text. */
  description?: string | null;
  /** If false, new events are skipped, and earlier ones wait. */
  is_active?: boolean;
  /** If true, new events wait until you resume the webhook. */
  paused?: boolean;
  /**
   * Headers to send with every request, at most 50. API keys with the role `read` see `***` instead of the values.
   * Sending `***` keeps the stored value.
   */
  headers?: Record<string, string> | null;
  /**
   * The only IP addresses and networks to which edgerelay may deliver. This can restrict what the server allows, but
   * not extend it.
   */
  ip_whitelist?: string[] | null;
  /**
   * CA and client certificate. A change replaces the whole object. Null to trust the system's CA certificates and send
   * no client certificate.
   */
  tls?: TlsInput | null;
  /**
   * How requests authenticate themselves in the header `Authorization` or `token_header`, which `headers` must not
   * contain then, or how to log in at a broker. A change replaces the whole object. Null for not at all.
   */
  auth?: BasicAuth | OAuth2 | AwsAuth | SaslAuth | null;
  /**
   * If set, the webhook only receives events that have at least one of these channels. The key of a portal link can set
   * this only in a new webhook, and doesn't see it.
   */
  channels?: string[] | null;
  /**
   * Only events for which this expression is true are delivered; null delivers all events. The key of a portal link
   * can't set this, and doesn't see it.
   */
  filter?: string | null | '';
  /** `v1` signs with HMAC-SHA256. `v1a` adds an Ed25519 signature, which the receiver verifies with `public_key`. */
  signing?: ('v1' | 'v1a')[];
  /**
   * Which HMAC signatures a request has: `standard` is `webhook-signature`, and `omnisales` is `X-Webhook-Signature`.
   * Sending only the one that the receiver verifies saves CPU.
   */
  signature_headers?: 'both' | 'standard' | 'omnisales' | null;
  /**
   * The form of the request's body: the event as `json`, or a message for people as `slack` (incoming webhook), `teams`
   * (workflow with an Adaptive Card) or plain `text`.
   */
  format?: 'json' | 'slack' | 'teams' | 'text' | null;
  /**
   * An additional signature in the form of another system. A change replaces the whole object. Null for the one in the
   * tenant's settings.
   */
  signature?: Signature | null;
  /**
   * Time limit of an attempt, from the DNS lookup to the response's status line. Headers and body may take up to one
   * more second, and can't make the attempt fail.
   */
  timeout_seconds?: number;
  /** Maximum number of attempts, **including the first** (3 means 2 retries). */
  max_retries?: number;
  retry?: RetryInput;
  /**
   * A rule that decides which responses are a success; null accepts every 2xx status for which `back_off` and `give_up`
   * are not true. The key of a portal link can't set this, and doesn't see it.
   */
  success?: string | null | '';
  /**
   * A rule that is evaluated for every response that `success` has not accepted. If it is true, the delivery fails
   * without further attempts. Without `success` and `batch.item_success`, that includes 2xx responses, unless the rule
   * reads only `status` and is true for all of them. The key of a portal link can't set this, and doesn't see it.
   */
  give_up?: string | null | '';
  /**
   * A rule that is evaluated before `give_up`, for the same responses. If it is true, the attempt counts like the
   * status 503: the receiver is in trouble, and no event is at fault. If `batch.item_success` judges the response, that
   * applies to the events that would be retried. The key of a portal link can't set this, and doesn't see it.
   */
  back_off?: string | null | '';
  /** Maximum rate of attempts; null for no limit. The default is 0.5 per second for mail, and 1 for Slack and Teams. */
  rate_limit?: RateLimit | null;
  /**
   * If set, each request has several events, by default as a JSON array. It needs the format `json` and an HTTP URL. A
   * change replaces the whole object, and `{}` takes the defaults. Null for one event per request.
   */
  batch?: BatchLimitsInput | null;
  /** Maximum number of attempts in progress at the same time. The default is 3 for mail, and 1 for Slack and Teams. */
  max_in_flight?: number;
  /**
   * If true, events with the same `ordering_key` are delivered one at a time, in the order in which they were
   * published. The next one follows when the previous delivery succeeded, was skipped, or has failed and will not be
   * resent automatically. Events without a key are not ordered. Resent events keep their order among themselves.
   */
  ordered?: boolean | null;
  /**
   * If set, a waiting event of a listed type is skipped when a newer one with the same type, `ordering_key` and
   * customer waits too or was sent. It needs `ordered`. A change replaces the whole object, but keeps `by` if it is
   * left out. Null to send every event.
   */
  latest_only?: LatestOnlyInput | null;
  /**
   * If true, failed deliveries are resent when the receiver works again, unless it has blamed their event, as with 400
   * or 422, or `give_up` has ended them. They have `will_resend` until then. With `ordered`, later events with the same
   * `ordering_key` wait for them.
   */
  auto_replay?: boolean;
  /**
   * The plugins that transform the webhook's deliveries, in this order. Each one receives the output of the one before.
   * A plugin may appear more than once. The key of a portal link can't set this, and doesn't see it.
   */
  plugins?: PluginUseInput[] | null;
  /** Your own secret: `whsec_` and the Base64 of 24 to 64 bytes. Leave it out to have one generated. */
  secret?: string;
  /**
   * Also send the stored events that were published from this time on. New events of an ordering key wait for its
   * earlier ones. It is not a setting, and the key of a portal link can't use it.
   */
  since?: string | Date | number;
}

export interface Node {
  id: string;
  /** The address that the other nodes use. */
  address: string;
  api_address: string;
  version: string;
  /** A node is also `starting` while it catches up with a partition. */
  status: 'ready' | 'starting' | 'unreachable';
  zone: string;
  /** The number of raft groups that the node leads: partitions and the metadata group. */
  leaders: number;
  /** The number of raft groups in which the node votes. */
  voters: number;
  disk_free_bytes: number | null;
  /** Low disk space. Leadership moves to other nodes; when the disk is full, the node stops accepting events. */
  disk_short: boolean;
  /** The partitions that the node leads accept no events. Missing up to version 0.5.0. */
  disk_full?: boolean;
  /** The nodes to which this node has no connection. */
  cannot_reach: string[];
  /** True while the node is being removed. */
  leaving: boolean;
  /**
   * Difference between this node's clock and the majority of the nodes; negative if this node is behind, null if
   * unknown. The node corrects differences of more than 2000 ms by itself, but you should still synchronize the clock
   * with NTP.
   */
  clock_offset_ms: number | null;
  /**
   * The state of the node's clock; null if the node runs an older version. `agreed`: the majority of the nodes has the
   * same time. `off`: this node differs by more than a minute; it uses the time of the others and gives up its
   * leaderships. `disputed`: no majority has the same time, and no expired data is deleted until one has. `alone`:
   * there is no other node to compare with.
   * `unconfirmed`: the clock has jumped, and it is unknown whether the old or the new time is right. Data is kept
   * longer: a single node deletes nothing by the new time for a day. If the time is right now, confirm it with `POST
   * /api/cluster/confirm-clock`.
   */
  clock: 'starting' | 'alone' | 'agreed' | 'off' | 'disputed' | 'unconfirmed' | null;
  /** Why the node that answered has no connection to this one; null if it has one. */
  connection_error: string | null;
  /** The certificates that the node uses; empty if it uses none or runs an older version. */
  certificates: Certificate[];
  /**
   * The nodes whose certificates this node would reject at the next connection, because their CA is not in its
   * `--cluster-ca`.
   */
  distrusts: string[];
  /**
   * The node was started without `--join`. If it loses its disk while the other nodes are down, it can't find its
   * cluster again.
   */
  without_join: boolean;
  /** An operator has asked that the node leads nothing. */
  drained: boolean;
  /** What is wrong with the node; empty if it is unreachable or runs an older version. */
  problems: NodeProblem[];
  /**
   * The settings that must be the same on all nodes, by the name of the flag; empty if the node is unreachable or runs
   * an older version.
   */
  settings: Record<string, string>;
  /** Null if the node is unreachable, has just started or runs an older version. */
  usage?: NodeUsage | null;
}

export interface NodeProblem {
  /**
   * `low_disk`, `clock`, `slow_disk`, `secret_key`, `link`, `egress`, `detour`, `drained`, `mismatch`, `damage`,
   * `conflict`, `clone`, `unreadable`, `unchecked`, `short_retention` or `over_limit`. Later versions may add kinds.
   */
  kind: string;
  /** What is wrong. */
  message: string;
  /** What the operator should do. */
  advice: string;
  /** Other nodes should lead while the problem lasts. */
  unfit: boolean;
}

/** How busy a node was, measured over five seconds. */
export interface NodeUsage {
  /** Null if unknown. */
  cpu_cores: Utilization | null;
  /** Resident memory; null if unknown. */
  memory_bytes: Utilization | null;
  /** New events of the partitions that the node leads. */
  events_per_second: number;
  /** Successful deliveries. */
  deliveries_per_second: number;
}

/** Why an event was not sent to a webhook, by the settings that the webhook had when the event arrived. */
export interface NotSent {
  webhook_id: string;
  webhook_name: string;
  /** `unknown`: the stored settings don't tell, for example because only those of the last 20 changes are kept. */
  reason: 'switched_off' | 'filter_failed' | 'filter' | 'customer_filter' | 'channel' | 'event_type' | 'hidden_type' |
  'created_later' | 'customer' | 'unknown';
  /** The reason in a sentence. */
  message: string;
}

export interface OAuth2 {
  type: 'oauth2';
  /** What is exchanged for an access token: the client's credentials, `jwt` or `refresh_token`. */
  grant?: 'client_credentials' | 'jwt_bearer' | 'refresh_token';
  /** The identity provider's token endpoint. The rules for addresses are those of `url`. */
  token_url: string;
  /** Required, unless `jwt.claims` has `iss`. */
  client_id?: string;
  /**
   * Required for the grant `client_credentials` without `jwt`. Stored encrypted and never shown. The value `***` keeps
   * the stored one.
   */
  client_secret?: string;
  scopes?: string[] | null;
  /** More parameters of the token request, such as `audience` or `resource`. They are not secret. */
  parameters?: Record<string, string> | null;
  /**
   * Where the token request has the client's id and secret: in an `Authorization` header, or in the body. With
   * `assertion`, `jwt` replaces the secret.
   */
  credentials_in?: 'header' | 'body' | 'assertion';
  /**
   * The refresh token from your login at the provider. edgerelay stores those that replace it, and sending the first
   * one again changes nothing. Stored encrypted and never shown. The value `***` keeps the stored one.
   */
  refresh_token?: string;
  jwt?: Jwt;
  /** The header that has the access token. */
  token_header?: string;
  /**
   * The text before the access token. A space follows if it ends with a letter or digit. By default `Bearer` in the
   * header `Authorization`, and nothing in another one.
   */
  token_prefix?: string;
}

export interface Outage {
  webhook_id: string;
  webhook_name: string;
  /** The number of failed deliveries from the outage. */
  deliveries: number;
  /** If true, there are more than `deliveries`. */
  at_least: boolean;
  /** When the first of these deliveries finally failed. */
  since: string;
  /** When the last of these deliveries finally failed. */
  until: string;
  /** The webhook's retry schedule. */
  schedule: string;
  /** Always null. */
  longer_retry: string | null;
  /** The webhook's `auto_replay`. It applies to outages that begin after it was set. */
  auto_replay: boolean;
  /** How many of `deliveries` are sent again by themselves when the receiver works. */
  automatic: number;
}

export interface Partition {
  id: number;
  leader: string | null;
  /** The nodes that hold a replica. The first one is the preferred leader. */
  replicas: string[];
  term: number;
  applied_index: number;
  /** The number of waiting deliveries. */
  backlog: number;
  /** The approximate number of events and attempts in the last minute. Leaders are balanced by it. */
  load: number;
  /** When the event of the oldest waiting delivery was published; null if there is none or it is unknown. */
  backlog_since: string | null;
  /** The number of log entries that the slowest replica has not applied yet. */
  lag: number;
  /** True while replicas are being moved, added or removed, or are catching up. */
  moving: boolean;
  /** The running nodes whose replicas can't stand in for another one yet. Missing up to version 0.5.0. */
  behind?: string[];
  /** How many replicas vote; 0 if unknown. A new replica votes once it is copied. Missing up to version 0.5.0. */
  voters?: number;
  /** Progress of copying the replica's data. */
  arrived_percent: number | null;
  /**
   * `open`: accepts and delivers events. `closed`: replaced by newer partitions; finishes its deliveries. `coming`: not
   * open yet.
   */
  state: 'open' | 'closed' | 'coming';
  /**
   * Null unless too few replicas are available to elect a leader. Start the missing nodes, or use `POST
   * /api/cluster/repair` if their disks are lost.
   */
  majority_lost: LostPartition | null;
}

/** The body that a receiver gets, with the fields in this order. */
export interface Payload {
  id: string;
  event: string;
  created_at: string;
  data: Record<string, any>;
}

export interface Plan {
  /** The name of the tenant. */
  store: string;
  /** The requests to make, in this order. */
  steps: PlanStep[];
  previews: Preview[];
  /** The number of missing previews. All share 10 s and ten changed plugins. */
  left_out: number;
}

export interface PlanConfigurationRequest {
  settings?: StoreSettings;
  event_types?: PlannedEventType[];
  /** Without this field, `prune` deletes no inbound endpoint. */
  inbound?: PlannedInbound[];
  plugins?: PlannedPlugin[];
  /** `since` is not allowed here. */
  webhooks?: NewWebhook[];
  /** Also plans to delete what the configuration doesn't have, except the webhooks of customers. */
  prune?: boolean;
  /** Accepts changed plugins and configs without a test. */
  skip_trials?: boolean;
  /** Also previews the webhooks that would get other events or bodies. */
  preview?: boolean;
}

export interface PlanStep {
  /** `pin` is an update that keeps a webhook on its current plugin versions during the uploads. */
  action: 'create' | 'update' | 'delete' | 'pin';
  kind: 'settings' | 'event_type' | 'inbound' | 'plugin' | 'webhook';
  name: string;
  /** The id of a stored webhook. */
  id?: string;
  /** The part of the request that causes the step, such as `webhooks[2]`. */
  field?: string;
  /** The ETag of the object that was compared, for `If-Match`. */
  etag?: string;
  /** The body of the request, which may contain secrets. */
  body?: Record<string, any>;
  /** The changed fields with their values in JSON. `***` replaces secrets. */
  changes?: PlanStepChange[];
}

export interface PlanStepChange {
  field: string;
  old: string | null;
  new: string | null;
}

export interface PlannedEventType {
  /** Words of `A-Za-z0-9_:-` joined by dots or slashes, such as `invoice.paid` or `orders/create`. Case matters. */
  name: string;
  description?: string | null;
  /** Sample data for tests. It must match the schema. */
  sample?: Record<string, any> | null;
  /** A JSON Schema that the data of published events must match. */
  schema?: Record<string, any> | null;
  /** Customers don't see the type, and their webhooks get no events of it. */
  hidden?: boolean | null;
  /**
   * Fields of the data by which events are found and erased, such as `invoice_id` or `customer.email`. An empty list
   * means none. Null means those of the built-in type with this name.
   */
  references?: string[] | null;
}

export interface PlannedInbound {
  /** The first word of the endpoint's event types, as in `shopify.orders.create`. It can't be changed. */
  name: string;
  /** The system that sends the requests. */
  provider: 'shopify' | 'woocommerce' | 'stripe' | 'github' | 'standard-webhooks' | 'custom';
  /**
   * The provider's signing secret, or a token. `***` and null keep the stored one. A new endpoint with null refuses all
   * events until it has a secret.
   */
  secret?: string | null;
  /** With `custom`: how the sender signs. Without it, the sender sends the secret as a token. */
  signature?: Signature | null;
  /** With `custom`: the header that has the token. By default it is in `Authorization`, or in the parameter `token`. */
  token_header?: string | null;
  /**
   * A CEL expression with `headers` and `body` for the part of the event type after the name. By default it is the
   * provider's topic.
   */
  topic?: string | null;
  /**
   * A CEL expression for the id by which a repeated request of the same topic is recognized. By default it is the
   * provider's id.
   */
  event_id?: string | null;
  /**
   * A CEL expression for the event's ordering key. By default it is the id of the order, product or other object for
   * Shopify, WooCommerce, Stripe and GitHub.
   */
  ordering_key?: string | null;
  /**
   * A CEL expression for the event's `created_at`: a timestamp, a date with a time (UTC if it has no zone), or Unix
   * seconds or milliseconds. The default is `X-Shopify-Triggered-At` for Shopify, `date_modified_gmt` for WooCommerce
   * and `created` for Stripe. The event gets the node's time if the value is missing, null, invalid, before 1990 or
   * over five minutes ahead.
   */
  event_time?: string | null;
  /** Turns each verified request into events and a response. */
  plugin?: InboundPlugin | null;
}

/** A plugin with one of `source`, `module` and `sha256`. */
export interface PlannedPlugin {
  name: string;
  /** A script in JavaScript. */
  source?: string;
  /** A .wasm file in standard base64. */
  module?: string;
  /** The digest of a .wasm file that is a version of this plugin. */
  sha256?: string;
}

/** A version of a plugin. */
export interface Plugin {
  name: string;
  version: number;
  /** The SHA-256 of the uploaded module. */
  sha256: string;
  /** The module's size in bytes. */
  size: number;
  /** The language, if the plugin is a script. */
  language?: 'javascript';
  /** True if the script runs with the JavaScript engine of another release. Upload it again to get the current one. */
  old_engine?: boolean;
  /** The functions and memories that the module exports. */
  exports: string[];
  /** The version fails on every call, or was stopped, for one of its webhooks. Their `state` has the details. */
  failing: boolean;
  /** The webhooks that use this version. */
  used_by: string[];
  /** The names of the inbound endpoints that use this version. */
  used_by_inbound: string[];
  /** The webhooks for which this version is stopped. */
  quarantined: PluginQuarantined[];
  trial: PluginTrial;
  /**
   * The plugin's calls on all reachable nodes, since it was loaded there: for deliveries and test events, not for `POST
   * /api/plugins/{name}/test`. The numbers may be a second old.
   */
  stats: PluginStats;
  created_at: string;
  /** How long the module took to compile. Only in the response to an upload. */
  compile_ms?: number;
}

/**
 * `unchanged`: the body is delivered as it was. `output`: the plugin returned another body. `drop`: the event is not
 * delivered. `error`: the plugin failed. `skipped`, only in a test: no sample request fits the plugin of an inbound
 * endpoint.
 */
export type PluginDecision = 'unchanged' | 'output' | 'drop' | 'error' | 'skipped';

export interface PluginLog {
  level: 'debug' | 'info' | 'warn' | 'error';
  message: string;
}

/** What the upload of a plugin version would do. */
export interface PluginPreview {
  trial: PluginTrial;
  webhooks: Preview[];
  /** The number of webhooks for which no time was left. */
  left_out: number;
  /** The number of webhooks that were not compared, because they name a version. */
  pinned: number;
}

export interface PluginQuarantined {
  webhook_id: string;
  reason: string;
  since: string;
}

export interface PluginRun {
  name: string;
  /** 0 if the version didn't exist. */
  version: number;
  /**
   * `unchanged`: the body is delivered as it was. `output`: the plugin returned another body. `drop`: the event is not
   * delivered. `error`: the plugin failed. `skipped`, only in a test: no sample request fits the plugin of an inbound
   * endpoint.
   */
  decision: PluginDecision;
  /** The reason for a drop or an error; otherwise empty. */
  reason: string;
  /** The plugin's log lines. */
  logs: PluginLog[];
  /** How long the plugin ran. Several webhooks can share one run; each then shows the same duration. */
  duration_us: number;
  /** With `plugin_bodies`: the plugin's input. */
  input?: unknown;
  /** With `plugin_bodies`: the plugin's output; null unless `decision` is `output`. */
  output?: unknown;
  /** The Content-Type of a raw output. `output` is then its text, or null if it is not UTF-8. */
  output_type?: string;
  /** A raw output that is not UTF-8. */
  output_base64?: string;
}

export interface PluginStats {
  calls: number;
  /** The number of calls that failed. */
  errors: number;
  /** Null if there were no calls yet. */
  average_duration_us: number | null;
  /**
   * A histogram of the calls' durations. Each entry counts the calls that took longer than the previous entry's
   * `up_to_us` and at most its own. The last entry has no limit.
   */
  durations: PluginStatsDuration[];
  /**
   * The memory that the plugin uses on a node, including code and idle instances; the highest value of all nodes. 0 if
   * it is not loaded.
   */
  memory_bytes: number;
}

export interface PluginStatsDuration {
  up_to_us: number | null;
  calls: number;
}

/** The result of running the plugin on a sample event when it was uploaded. */
export interface PluginTrial {
  /** The event type of the sample or of the stored event that replaced it, or `inbound request`. */
  event: string;
  /** The webhook whose config was used. Missing if the plugin ran without a config. */
  webhook_id?: string;
  /**
   * `unchanged`: the body is delivered as it was. `output`: the plugin returned another body. `drop`: the event is not
   * delivered. `error`: the plugin failed. `skipped`, only in a test: no sample request fits the plugin of an inbound
   * endpoint.
   */
  decision: PluginDecision;
  /** The reason for a drop or an error. */
  reason?: string;
  duration_us: number;
  fuel: number;
  memory_bytes: number;
}

export interface PluginUse {
  /**
   * The plugin's name. With a version (`redact@3`), always that version; without one, the newest version at the time an
   * event is published.
   */
  name: string;
  config: Record<string, any> | null;
  /**
   * What happens if the plugin fails. `retry`: the attempt fails and is retried on schedule. `deliver_original`: the
   * plugin is skipped. `drop`: the delivery fails at once.
   */
  on_error: 'retry' | 'deliver_original' | 'drop';
}

export interface PluginUseInput {
  name: string;
  config?: Record<string, any> | null;
  on_error?: 'retry' | 'deliver_original' | 'drop';
}

export interface PluginWithCompileMs {
  name: string;
  version: number;
  /** The SHA-256 of the uploaded module. */
  sha256: string;
  /** The module's size in bytes. */
  size: number;
  /** The language, if the plugin is a script. */
  language?: 'javascript';
  /** True if the script runs with the JavaScript engine of another release. Upload it again to get the current one. */
  old_engine?: boolean;
  /** The functions and memories that the module exports. */
  exports: string[];
  /** The version fails on every call, or was stopped, for one of its webhooks. Their `state` has the details. */
  failing: boolean;
  /** The webhooks that use this version. */
  used_by: string[];
  /** The names of the inbound endpoints that use this version. */
  used_by_inbound: string[];
  /** The webhooks for which this version is stopped. */
  quarantined: PluginQuarantined[];
  trial: PluginTrial;
  /**
   * The plugin's calls on all reachable nodes, since it was loaded there: for deliveries and test events, not for `POST
   * /api/plugins/{name}/test`. The numbers may be a second old.
   */
  stats: PluginStats;
  created_at: string;
  /** How long the module took to compile. Only in the response to an upload. */
  compile_ms: number;
}

export interface PortalLink {
  id: string;
  customer: string;
  /** The link. Whoever has it can change the customer's webhooks. Only in the response to its creation. */
  url?: string;
  created_at: string;
  last_used_at: string | null;
  expires_at: string;
}

export interface PortalLinkWithUrl {
  id: string;
  customer: string;
  /** The link. Whoever has it can change the customer's webhooks. Only in the response to its creation. */
  url: string;
  created_at: string;
  last_used_at: string | null;
  expires_at: string;
}

/** What a change of a webhook would do with the newest events. */
export interface Preview {
  webhook_id: string;
  webhook_name: string;
  /** How many events were looked at: the sum of the six counts. */
  events: number;
  /** Both versions send the same request, both drop the event, or both fail. */
  same: number;
  /** The requests differ. */
  changed: number;
  /** Only the changed version drops the event. */
  newly_dropped: number;
  /** Only the changed version delivers the event. */
  newly_delivered: number;
  /** The filter or a plugin fails only in the changed version, whatever `on_error` does then. */
  newly_failing: number;
  /** The event's data was erased or is no longer stored. */
  skipped: number;
  /** Whether older events were left out because the time ran out. */
  timed_out: boolean;
  /** Up to three examples of each kind, newest first. There are fewer if their bodies are large. */
  differences: Difference[];
}

export interface PreviewEventTypeRequest {
  /** The event type's name. */
  name: string;
  description?: string | null;
  sample?: Record<string, any> | null;
  /** Without this field, the stored schema is checked. */
  schema?: Record<string, any> | null;
  hidden?: boolean | null;
  references?: string[] | null;
  /** Ignored. */
  built_in?: unknown;
  /** Ignored. */
  automatic?: unknown;
  /** Ignored. */
  expected?: unknown;
  /** Ignored. */
  provider_sample?: unknown;
  /** Ignored. */
  custom?: unknown;
}

/** What a version of a webhook does with an event. */
export interface PreviewOutcome {
  outcome: 'delivered' | 'dropped' | 'failed';
  /** Why the event is skipped, or what has failed; otherwise empty. */
  reason: string;
  /**
   * The request, if the event is delivered. Signatures and the webhook's secrets in the URL and the headers are `***`.
   */
  request: Message | null;
}

export interface PreviewPluginQuery {
  /** The event type whose sample is used for the test, as in an upload. */
  event?: string;
}

/** A webhook that needs attention. */
export interface Problem {
  webhook_id: string;
  webhook_name: string;
  url: string;
  /**
   * A coarser kind than `state`. `on_hold`: the receiver fails constantly, has asked to wait or needs a new login, and
   * its deliveries wait. `plugin_stopped`: a plugin kept failing, and deliveries wait. `failing`: many attempts in a
   * row have failed, or a plugin or the filter keeps failing. `key_blocked`: events of an ordering key have waited for
   * 30 seconds or more behind one that fails. `limited`, only with `limited=true`: the receiver works, but deliveries
   * have waited for a limit for 10 seconds or more. `failed_deliveries`, `unsent_events` and `late`: see the fields
   * with these names.
   */
  problem: 'on_hold' | 'plugin_stopped' | 'failing' | 'key_blocked' | 'limited' | 'failed_deliveries' | 'unsent_events'
  | 'late';
  state: WebhookState;
  /** The cause. */
  message: string;
  /**
   * When it began. For `failed_deliveries`: when the oldest of them failed. Null if it isn't known, as for webhooks
   * that an older release switched off.
   */
  since: string | null;
  /** With `on_hold`: when the next waiting delivery is tried. */
  next_attempt_at: string | null;
  /** The number of waiting deliveries. */
  pending: number;
  /** When the oldest waiting event was published. */
  oldest_pending_at: string | null;
  /** Deliveries that have used up their attempts and were not resent. */
  failed_deliveries: number;
  /** The count of `GET /api/webhooks/{id}/unsent`. */
  unsent_events?: number;
  /**
   * A delivery has waited for 8 minutes, deliveries wait while the webhook is paused or switched off, or its rate limit
   * needs over an hour for them.
   */
  late?: boolean;
  /** Only with `key_blocked`: the event that fails. Resend it or give it up. */
  event_id?: string;
  /** Only with `key_blocked`: the key that has been blocked longest. */
  ordering_key?: string;
  /**
   * Only with `limited`: the webhook's own `max_in_flight` or `rate_limit`, or its share of the requests that a node
   * makes to one `host` or as a whole (`node`). Only admin keys see the last two. Other keys get `share` for both.
   */
  limit?: 'max_in_flight' | 'rate_limit' | 'host' | 'node' | 'share';
}

export interface PushPluginQuery {
  /** The plugin's name: up to 64 characters of `a-z`, `0-9`, `_` and `-`, starting with a letter or digit. */
  name: string;
  /** The event type whose sample is used for the test. By default the first one with a sample that the webhook gets. */
  event?: string;
  /**
   * With `reject`, no version is created if the test fails and webhooks would use the version at once, because they
   * name none. The response is then 409 with the code `trial_failed`. Ask the user, and send the request again without
   * this parameter.
   */
  on_failed_trial?: 'create' | 'reject';
}

export interface PutEventTypeRequest {
  description?: string | null;
  /** Sample data for tests. At most 1 MiB. Those above 64 KiB may have 8 MiB together. It must match the schema. */
  sample?: Record<string, any> | null;
  /** A JSON Schema that the data of published events must match. At most 64 KiB. */
  schema?: Record<string, any> | null;
  /** Customers don't see the type, and their webhooks get no events of it. Only false makes it visible again. */
  hidden?: boolean | null;
  /**
   * Fields of the data by which events are found and erased, such as `invoice_id` or `customer.email`. An empty list
   * means none. Null means those of the built-in type with this name.
   */
  references?: string[] | null;
  /** Ignored. */
  built_in?: unknown;
  /** Ignored. */
  automatic?: unknown;
  /** Ignored. */
  expected?: unknown;
  /** Ignored. */
  provider_sample?: unknown;
  /** Ignored. The name is in the path. */
  name?: unknown;
  /** Ignored. */
  custom?: unknown;
}

/** Attempts are spread evenly at `per_second`; after a pause, up to `burst` may start at once. */
export interface RateLimit {
  per_second: number;
  /** By default, the number of attempts that `per_second` allows in 10 ms, but at least 1. */
  burst?: number;
}

export interface RateLimitWithBurst {
  per_second: number;
  /** By default, the number of attempts that `per_second` allows in 10 ms, but at least 1. */
  burst: number;
}

export interface Receipt {
  id: string;
  event: string;
  created_at: string;
  /** The number of webhooks that receive the event. */
  matched: number;
  /**
   * True if the event was already accepted before. `matched` is then the number from the first time. So is
   * `created_at`, except that a key with the role `send` gets the current time.
   */
  duplicate: boolean;
  /**
   * Likely mistakes in the request. `partition_unavailable` means that this response lacks data because too many nodes
   * are down. Absent if there are no warnings.
   */
  warnings?: Warning[];
}

export interface Reference {
  field: string;
  value: string;
}

export interface RefusedEvents {
  count: number;
  /** The most frequent first. */
  reasons: RefusedEventsReason[];
}

export interface RefusedEventsReason {
  reason: 'data' | 'event_type' | 'invalid' | 'too_large' | 'id_conflict' | 'key' | 'signature' | 'not_stored' |
  'plugin' | 'unknown_key' | 'unknown_endpoint' | 'overloaded' | 'unavailable';
  /** The reason in words, with the key or inbound endpoint of the last event. */
  message: string;
  count: number;
  since: string;
  last_at: string;
}

export interface RemoveNodeQuery {
  /** Remove the node even if too few ready nodes remain. */
  force?: boolean;
}

export interface Repair {
  dry_run: boolean;
  partitions: LostPartition[];
}

export interface RepairClusterRequest {
  /** Only list the partitions, and change nothing. */
  dry_run?: boolean;
}

export interface RepartitionClusterRequest {
  /** The new number of partitions. A multiple of the number of nodes gives each node the same work. */
  partitions: number;
}

export interface ReplayAllFailuresRequest {
  /** Deliveries that failed from this time on. You can leave out `since` or `until`. */
  since?: string | Date | number;
  until?: string | Date | number;
  /** True for all failed deliveries. */
  all?: boolean;
  /** Only events of this type, or of all types that match a pattern such as `order.*`. */
  event?: string;
  /** Only deliveries whose last attempt got this response status. */
  response_code?: number;
  /**
   * Only deliveries whose last attempt had this error: a code such as `timeout`, or a whole error, whose numbers may
   * differ. `GET /api/failures/causes` lists the errors.
   */
  error?: string;
  /**
   * Select the dismissed deliveries instead of the others. A delivery that is named by its id is resent in either case.
   */
  dismissed?: boolean;
  /**
   * Use the plugins that the webhook had when the event was published, not its current ones. That does not hold if its
   * host or the plugins for all customers have changed since.
   */
  as_accepted?: boolean;
  /** Maximum number of deliveries to queue per second. The webhook's `rate_limit` and `max_in_flight` apply as well. */
  per_second?: number;
  /** If true, only counts the deliveries and sends nothing. */
  dry_run?: boolean;
}

export interface ReplayFailuresRequest {
  /** The id of one failed delivery. */
  failure_id?: string;
  /** The ids of several failed deliveries. Ids that are not listed are ignored and not counted in `replayed`. */
  failure_ids?: string[];
  /** Deliveries that failed from this time on. You can leave out `since` or `until`. */
  since?: string | Date | number;
  until?: string | Date | number;
  /** True for all failed deliveries. */
  all?: boolean;
  /** Only events of this type, or of all types that match a pattern such as `order.*`. */
  event?: string;
  /** Only deliveries whose last attempt got this response status. */
  response_code?: number;
  /**
   * Only deliveries whose last attempt had this error: a code such as `timeout`, or a whole error, whose numbers may
   * differ. `GET …/replay/causes` lists the errors.
   */
  error?: string;
  /**
   * Select the dismissed deliveries instead of the others. A delivery that is named by its id is resent in either case.
   */
  dismissed?: boolean;
  /**
   * Use the plugins that the webhook had when the event was published, not its current ones. That does not hold if its
   * host or the plugins for all customers have changed since. A customer's replay always uses the current ones.
   */
  as_accepted?: boolean;
  /** Maximum number of deliveries to queue per second. The webhook's `rate_limit` and `max_in_flight` apply as well. */
  per_second?: number;
  /** If true, only counts the deliveries and sends nothing. */
  dry_run?: boolean;
}

export interface Replayed {
  /** The number of deliveries that were queued again; with `job_id`, the number so far. */
  replayed: number;
  /**
   * Present if the request takes longer than a second. The rest continues in the background, even if the node restarts.
   * `GET /api/jobs/{id}` shows the progress.
   */
  job_id?: string;
  /**
   * The job, also if it has ended. Absent with `dry_run`, and if deliveries that were named by their ids were queued at
   * once.
   */
  job?: Job;
  /** Present if a replay for all webhooks leaves some out. */
  left_out?: LeftOut[];
  /** With `dry_run`: the number of deliveries that would be queued. */
  count?: number;
  /** With the `dry_run` of a resend: what has become of these events so far. */
  by_status?: ReplayedByStatus;
  /**
   * With `dry_run`: how many of the delivered events, without `repeated`, are the newest state of a key by
   * `latest_only`. It does no harm if they arrive again.
   */
  newest_states?: number;
  /**
   * With `dry_run`: how many of `count` are later events that the receiver already has. They are sent again so that
   * each ordering key ends with its newest event.
   */
  repeated?: number;
  /** With `dry_run`: how many of `count` are not sent, because `latest_only` has a newer event. */
  replaced?: number;
  /** With `dry_run`: counting stopped after 10 s, and there are more than `count`. */
  at_least?: true;
}

export interface ReplayedByStatus {
  failed: number;
  waiting: number;
  skipped: number;
  delivered: number;
}

export interface ResendEventsRequest {
  /** The id of the event. */
  event_id?: string;
  /**
   * Only needed if several events have the same id with different ordering keys: the key of the event that you mean.
   * Empty for the event without a key.
   */
  ordering_key?: string;
  /** Resend events that were published from this time on. It must not be in the future. */
  since?: string | Date | number;
  /** By default the current time. */
  until?: string | Date | number;
  /**
   * Only failed and skipped events, including those from before the webhook was created. Must be true with
   * `while_switched_off`.
   */
  missing?: boolean;
  /** Also attempt the waiting deliveries of the time range now, without using up an attempt. */
  waiting?: boolean;
  /** Only the events that were skipped because the webhook was switched off. `since` is optional then. */
  while_switched_off?: boolean;
  /** Only events of this type, or of all types that match a pattern such as `order.*`. */
  event?: string;
  /**
   * Use the plugins that the webhook had when the event was published. If the event didn't match the webhook then, or
   * if its host or the plugins for all customers have changed since, its current plugins are used.
   */
  as_accepted?: boolean;
  /** Maximum number of deliveries to queue per second. The webhook's `rate_limit` and `max_in_flight` apply as well. */
  per_second?: number;
  /** If true, only counts the deliveries and sends nothing. */
  dry_run?: boolean;
}

export interface ResendUnsentEventsRequest {
  /** The most deliveries that are queued in a second. */
  per_second?: number;
  /** Only count the events that would be sent. */
  dry_run?: boolean;
}

export interface Retention {
  /** How long events are kept if there is enough space. */
  retention_seconds: number;
  /** Events accepted since then have their data, unless it was erased. Null if there are none. */
  data_since: string | null;
  /** Events accepted since then are listed, and their duplicates are recognized. Null if there are none. */
  ids_since: string | null;
  /** True if `--retention-bytes` has deleted data before its retention ended. */
  shortened: boolean;
}

/**
 * The delay before attempt n+1 is initial_delay_ms × multiplierⁿ⁻¹, at most max_delay_ms, randomly varied by
 * ±jitter.
 */
export interface Retry {
  initial_delay_ms: number;
  max_delay_ms: number;
  multiplier: number;
  /** Random variation of the delay: 0.1 means between 90 % and 110 %. */
  jitter: number;
}

export interface RetryInboundRequest {
  /** The `next_cursor` of the call before. */
  cursor?: string | null;
}

/**
 * The retry schedule of failed deliveries. A webhook that is created without `retry` and `max_retries` gets the default
 * schedule of the tenant (`GET /api/settings`), or else of the node (flag `--default-retry`). If neither has set one,
 * mail gets the preset `3d`, and Slack and Teams get `1h`. If you set only some of the fields, the others get the
 * defaults shown here.
 */
export interface RetryInput {
  /**
   * A predefined schedule (`GET /api/retry-presets`) that sets the fields below and `max_retries`. Fields that you set
   * as well take precedence. The webhook shows the resulting fields, not the preset's name.
   */
  preset?: 'default' | 'guide' | '1h' | '1d' | '3d';
  initial_delay_ms?: number;
  /** At least `initial_delay_ms`. */
  max_delay_ms?: number;
  multiplier?: number;
  /** Random variation of the delay: 0.1 means between 90 % and 110 %. */
  jitter?: number;
}

export interface RetryPreset {
  name: string;
  description: string;
  /** Maximum number of attempts, **including the first** (3 means 2 retries). */
  max_retries: number;
  retry: Retry;
}

/** What the key may do; see Authorization. In a request, `publish` is another name of `send`. */
export type Role = 'admin' | 'manage' | 'support' | 'publish' | 'read' | 'monitor' | 'send';

export interface RotateSecretKeyRequest {
  /** Only remove the old keys. This is possible a day after the rotation. */
  finish?: boolean;
}

export interface RotateSecretRequest {
  /** Length of the grace period, in which both secrets are valid. */
  grace_seconds?: number;
  /** Ends the grace period now. */
  finish?: boolean;
}

/** The login at a Kafka broker. */
export interface SaslAuth {
  type: 'sasl';
  mechanism: 'plain' | 'scram-sha-256' | 'scram-sha-512';
  username: string;
  /** Stored encrypted and never shown. The value `***` keeps the stored one. */
  password: string;
}

export interface SchemaPreview {
  /** Events that were checked. */
  checked: number;
  /** Checked events that the schema would refuse. */
  refused: number;
  /** Events whose data is not stored. */
  skipped: number;
  /** The time ran out, so older events were left out. */
  timed_out: boolean;
  /** The most frequent reasons. Each event counts for its first fault. */
  reasons: SchemaPreviewReason[];
}

export interface SchemaPreviewReason {
  message: string;
  events: number;
  /** The newest of these events. */
  event_id: string;
}

export interface SecretKeys {
  /** The id of the key that encrypts. It reveals nothing about the key. */
  key_id: string;
  /** The keys that only decrypt. */
  old_key_ids: string[];
  /** The number of webhooks whose secrets were encrypted again. */
  webhooks: number;
}

export interface SetLeaderZonesRequest {
  /** Each zone must have a node. */
  zones: string[];
}

export interface SetReplicasRequest {
  replicas: 3 | 5;
}

/**
 * A signature in the form of another system: either a `preset` or the other fields. Both may have a `secret`. The
 * manual explains the templates in *Keeping existing signatures*.
 */
export interface Signature {
  /** The system. `none` means no additional signature, although the tenant's settings have one. */
  preset?: 'none' | 'convoy' | 'github' | 'outpost' | 'shopify' | 'stripe' | 'svix';
  /**
   * The headers to send, each with a template. One of them must contain `{signature}` or `{signatures:SEPARATOR}`.
   * Further placeholders are `{id}`, `{event}`, `{timestamp}` and `{time}`.
   */
  headers?: Record<string, string>;
  /** Template of what is signed, with `{body}`, `{id}`, `{event}`, `{timestamp}` and `{time}`. */
  content?: string;
  algorithm?: 'hmac-sha256' | 'hmac-sha1' | 'hmac-sha512';
  /** How the signature is written. */
  encoding?: 'hex' | 'base64';
  /**
   * How the key is made from the secret. `text` takes it as it is, the others decode it, without `whsec_` at its start.
   */
  secret_encoding?: 'text' | 'base64' | 'hex';
  /**
   * The secret to sign with, if it is not the webhook's own. Responses have `***`, which keeps the stored secret. Only
   * for webhooks.
   */
  secret?: string;
}

export interface SkipDeliveriesRequest {
  /** The id of one event. */
  event_id?: string;
  /** Only needed if several events have the same id with different ordering keys. */
  ordering_key?: string;
  /** Skip events that were published from this time on. */
  since?: string | Date | number;
  /** By default the current time. */
  until?: string | Date | number;
  /** Only events of this type, or of all types that match a pattern such as `order.*`. */
  event?: string;
  /** Maximum number of deliveries to skip per second. */
  per_second?: number;
  /** If true, only counts the deliveries. */
  dry_run?: boolean;
}

export interface Skipped {
  /** The number of deliveries that were skipped; with `job_id`, the number so far. */
  skipped: number;
  /** Present if the job continues in the background. `GET /api/jobs/{id}` shows the progress. */
  job_id?: string;
  /** The job, also if it has ended. Absent with `dry_run`. */
  job?: Job;
  /** With `dry_run`: the number of deliveries that would be skipped. */
  count?: number;
  /** With `dry_run`: counting stopped after 10 s, and there are more than `count`. */
  at_least?: true;
}

/**
 * The exact cause of a state, for programs. Customers see `at_sender` for those whose cause is internal to the
 * platform. Later releases may add names.
 */
export type StateName = 'active' | 'switched_off' | 'plugin_stopped' | 'login_needed' | 'paused' | 'all_paused' |
'on_hold' | 'retry_after' | 'plugin_failing' | 'failing' | 'key_blocked' | 'filter_failing' | 'no_leader' | 'retrying' |
'limited' | 'slow_receiver' | 'slow_plugins' | 'at_sender';

/**
 * The state to show to people, together with `reason`. `delayed`: events arrive later than usual. `failing`: something
 * needs repair. `paused`: events wait. `off`: new events are skipped.
 */
export type StateSummary = 'active' | 'delayed' | 'failing' | 'paused' | 'off';

export interface Stats {
  /** Null if the request has `since` or `until`. */
  window: '1h' | '24h' | '7d' | null;
  /** The webhook's current status. */
  status: 'active' | 'paused' | 'disabled' | 'failing' | 'breaker_open';
  /** With `breaker_open`: when the next waiting delivery is tried. */
  next_attempt_at: string | null;
  since: string;
  until: string;
  /** The length of a step in `series`. */
  step_seconds: number;
  /** Deliveries of the events that were published in this time range. */
  deliveries: number;
  succeeded: number;
  /** Deliveries that have used up their attempts. */
  failed: number;
  pending: number;
  filtered: number;
  cancelled: number;
  /** Deliveries that were skipped for a newer event, because of `latest_only`. */
  superseded: number;
  /**
   * Events on which the webhook's filter failed when they were published. Until they are resent, they count in `failed`
   * too.
   */
  filter_errors: number;
  /** Attempts that ended in this time range. */
  attempts: number;
  /**
   * The attempts without a 2xx response, or that the webhook's rule `success` did not accept. They stay counted after a
   * retry or replay has succeeded.
   */
  failed_attempts: number;
  /** succeeded / (succeeded + failed); null if there is neither yet. */
  success_rate: number | null;
  average_response_time_ms: number | null;
  /** Half of the attempts took at most this many milliseconds. */
  p50: number | null;
  p95: number | null;
  p99: number | null;
  /** All waiting deliveries, including those of events from before this time range. */
  backlog: StatsBacklog;
  by_event: Record<string, StatsByEvent>;
  /** The number of attempts by response status code. */
  by_status_code: Record<string, number>;
  /**
   * The values over time, in steps of 5 minutes (`1h`), 1 hour (`24h`) or 6 hours (`7d`). With `since` or `until` the
   * step fits the time range, so that there are at most about 100.
   */
  series: StatsSeries[];
}

export interface StatsBacklog {
  pending: number;
  /** When the oldest waiting event was published. Null if nothing is waiting. */
  since: string | null;
}

export interface StatsByEvent {
  deliveries: number;
  succeeded: number;
  failed: number;
  filtered: number;
  superseded: number;
}

export interface StatsSeries {
  at: string;
  deliveries: number;
  succeeded: number;
  failed: number;
  pending: number;
  filtered: number;
  superseded: number;
  attempts: number;
  failed_attempts: number;
  average_response_time_ms: number | null;
  p50: number | null;
  p95: number | null;
  p99: number | null;
}

export interface Store {
  name: string;
  /** Null for the tenant `default`, which always exists. */
  created_at: string | null;
}

export interface StoreSettings {
  /** What applies to each of your customers. */
  customers?: StoreSettingsCustomers;
  /** Maximum number of attempts of new webhooks that are created without a schedule. Null: see `retry`. */
  max_retries?: number | null;
  /**
   * The retry schedule of new webhooks that are created without one. Null for the default of the node (flag
   * `--default-retry`).
   */
  retry?: RetryInput | null;
  /** What your customers see in the portal. */
  portal?: StoreSettingsPortal;
  /** The header `User-Agent` of requests to receivers. */
  user_agent?: string | null;
  /**
   * False leaves the tenant with its own event types and the system events. It is refused while a webhook subscribes to
   * a name or prefix that only built-in types have.
   */
  built_in_event_types?: boolean | null;
  /**
   * What the names of edgerelay's own headers start with. The headers `webhook-id`, `webhook-timestamp` and
   * `webhook-signature` don't change.
   */
  header_prefix?: string | null;
  /**
   * An additional signature of all webhooks that have none of their own. It can't have a `secret`: each webhook signs
   * with its own.
   */
  signature?: Signature | null;
}

export interface StoreSettingsCustomers {
  /** How many webhooks a customer can have. */
  max_webhooks?: number;
  /** The highest `rate_limit` of a customer's webhook, and its default. It also limits the customer's test events. */
  rate_limit?: RateLimit | null;
  /** Plugins that run for all webhooks of customers, before a webhook's own. Customers can't see or remove them. */
  plugins?: PluginUseInput[] | null;
  /** Customers' webhooks get only the events for which this expression is true, and that pass their own filter. */
  filter?: string | null | '';
}

export interface StoreSettingsPortal {
  /** Your company's name. */
  name?: string | null;
  /** The https URL of an image. */
  logo?: string | null;
  /** The color of buttons and links. */
  color?: string | null;
  /** The sites that may show the portal in a frame. `https://*.example.com` allows all subdomains. */
  origins?: string[] | null;
}

export interface TestCodeRequest {
  /** A script in JavaScript. */
  source?: string;
  /** The language of `source`. */
  language?: 'javascript';
  /** Instead of `source`: a .wasm file in base64. */
  module?: string;
  /** The id of a published event. */
  event_id?: string;
  /**
   * The ordering key of a made-up event. With `event_id`, it selects one of several events with that id, and is empty
   * for the event without a key.
   */
  ordering_key?: string;
  /** The customer of a made-up event. Default: the webhook's. */
  customer?: string | null;
  /** The channels of a made-up event. */
  channels?: string[] | null;
  /** The event type. */
  event?: string;
  /**
   * The event's data. By default the sample of the event type. For a type without a sample, its newest event is used.
   */
  data?: Record<string, any>;
  /** The plugin's config, as in a webhook. */
  config?: Record<string, any> | null;
  /**
   * The webhook whose URL, method, format and headers `request` shows. The plugin can read its id and name. Default: a
   * webhook with the URL `https://receiver.example/webhook`.
   */
  webhook_id?: string;
}

export interface TestFilterRequest {
  /** The filter to test. By default the webhook's own. */
  filter?: string | '';
  /** The id of a published event. */
  event_id?: string;
  /**
   * Only needed if several events have the same id with different ordering keys: the key of the event that you mean.
   * Empty for the event without a key.
   */
  ordering_key?: string;
  /** The event type. */
  event?: string;
  /**
   * The event's data. By default the sample of the event type. For a type without a sample, its newest event is used.
   */
  data?: Record<string, any>;
}

export interface TestPluginRequest {
  /** The id of a published event. */
  event_id?: string;
  /**
   * The ordering key of a made-up event. With `event_id`, it selects one of several events with that id, and is empty
   * for the event without a key.
   */
  ordering_key?: string;
  /** The customer of a made-up event. Default: the webhook's. */
  customer?: string | null;
  /** The channels of a made-up event. */
  channels?: string[] | null;
  /** The event type. */
  event?: string;
  /**
   * The event's data. By default the sample of the event type. For a type without a sample, its newest event is used.
   */
  data?: Record<string, any>;
  /** The plugin's config, as in a webhook. */
  config?: Record<string, any> | null;
  /**
   * The webhook whose URL, method, format and headers `request` shows. The plugin can read its id and name. Default: a
   * webhook with the URL `https://receiver.example/webhook`.
   */
  webhook_id?: string;
}

export interface TestWebhookRequest {
  /** The event type whose sample is sent. By default the webhook's first event type that has a sample. */
  event?: string;
}

/** Certificates for https, in PEM. Text around the certificates is left out, and the private key is never shown. */
export interface Tls {
  /** The CA certificates that are trusted for this receiver; null for the system's. */
  ca: string | null;
  /** The client certificate and its intermediate certificates. */
  certificate: string | null;
}

/**
 * Certificates for https, in PEM. Each field may have 65,536 bytes, with at most 12,288 bytes of decoded certificates.
 * Text around the PEM blocks is ignored. The key must belong to the certificate; you can leave it out as long as the
 * certificate doesn't change.
 */
export interface TlsInput {
  /**
   * The CA certificates to trust for this receiver, or the receiver's own certificate. By default the system's CA
   * certificates.
   */
  ca?: string | null;
  /**
   * The client certificate and its intermediate certificates. It may include the private key, instead of `key`. It is
   * also sent to receivers that ask for it after the request (TLS 1.2 renegotiation).
   */
  certificate?: string | null;
  /**
   * The certificate's private key without a passphrase, in PKCS #8, PKCS #1 or SEC 1 format. It is stored encrypted and
   * never shown.
   */
  key?: string | null;
}

export interface Totals {
  /** Null if the request has `since` or `until`. */
  window: '1h' | '24h' | '7d' | null;
  since: string;
  until: string;
  /**
   * Null if the figures cover the whole time range. Otherwise they start at this time, because earlier ones have
   * expired, or because a node ran a release that keeps none.
   */
  complete_since: string | null;
  /** The length of a step in `series`. */
  step_seconds: number;
  /** The part of the time that has passed and is counted. Rates are divided by it. */
  seconds: number;
  /** Accepted events, also system events and those that match no webhook. */
  events: number;
  events_per_second: number;
  /** Attempts that succeeded, per second. */
  deliveries_per_second: number;
  /**
   * Deliveries of the events that were published in this time. The next five fields divide them by their current state.
   */
  deliveries: number;
  succeeded: number;
  failed: number;
  pending: number;
  filtered: number;
  cancelled: number;
  /** Deliveries that were skipped for a newer event, because of `latest_only`. */
  superseded: number;
  /** succeeded / (succeeded + failed); null if there is neither yet. */
  success_rate: number | null;
  /** Attempts that ended in this time. */
  attempts: number;
  failed_attempts: number;
  average_response_time_ms: number | null;
  /** Half of the attempts took at most this many milliseconds. */
  p50: number | null;
  p95: number | null;
  p99: number | null;
  /** The deliveries that are waiting now, including those of events from before this time range. */
  backlog: TotalsBacklog;
  /** The number of events by type. */
  by_event: Record<string, TotalsByEvent>;
  /** The values over time, in the same steps as a webhook's statistics. There are no steps before `complete_since`. */
  series: TotalsSeries[];
  /** What is wrong now, whatever the time range is. */
  attention: TotalsAttention;
}

export interface TotalsAttention {
  /**
   * The number of webhooks that `GET /api/problems?own=true` lists. The figures of deliveries and `unsent_events` cover
   * only these.
   */
  webhooks: number;
  /** Customers' webhooks with a problem of their own. They need attention only if many fail together. */
  customer_webhooks?: number;
  /** Steady flows that have stopped, and shops whose events reach no webhook. */
  silent_flows?: number;
  /** Failed deliveries that were not resent. */
  failed_deliveries: number;
  /** Whether anything here needs attention. */
  needed?: boolean;
  /** The events of `GET /api/refused-events` that need attention. */
  refused_events?: number;
  /** Events that were skipped while their webhook was off, if it is on again. */
  unsent_events?: number;
  /**
   * At least this many events were skipped by webhooks that are still off. They need no attention, and can be
   * dismissed.
   */
  missed_while_off?: number;
  /** The webhooks that `GET /api/problems` lists with `late`. */
  late_webhooks?: number;
  /** When the event of the oldest waiting delivery was published or resent, if that is over 8 minutes ago. */
  late_since?: string | null;
  /** When all deliveries of the cluster were paused. Null if they are not. */
  deliveries_paused_since: string | null;
  /** The tenants that need attention, the worst first. */
  stores: TotalsAttentionStore[];
}

export interface TotalsAttentionStore {
  store: string;
  webhooks: number;
  failed_deliveries: number;
  refused_events?: number;
  customer_webhooks?: number;
  silent_flows?: number;
  unsent_events?: number;
  missed_while_off?: number;
  late_webhooks?: number;
  late_since?: string | null;
}

export interface TotalsBacklog {
  pending: number;
}

export interface TotalsByEvent {
  events: number;
}

export interface TotalsSeries {
  at: string;
  /** The deliveries that were waiting at the end of the step. Null until all nodes are upgraded. */
  backlog: number | null;
  seconds: number;
  events: number;
  events_per_second: number;
  deliveries_per_second: number;
  deliveries: number;
  succeeded: number;
  failed: number;
  pending: number;
  filtered: number;
  cancelled: number;
  superseded: number;
  success_rate: number | null;
  attempts: number;
  failed_attempts: number;
  average_response_time_ms: number | null;
  p50: number | null;
  p95: number | null;
  p99: number | null;
}

export interface TransferPartitionRequest {
  /** The new leader: a node that holds a replica of the partition. */
  to: string;
}

export interface Tried {
  /** The number of deliveries that were waiting. */
  pending: number;
}

export interface UnsentEvents {
  count: number;
  /** When the first was published. */
  since: string | null;
  /** The reasons in words. */
  message: string;
}

export interface Utilization {
  /** The amount that the node's process uses. */
  used: number;
  /** The amount that its container or machine allows. */
  limit: number;
}

export interface Verification {
  /**
   * `damaged` means that a node has a damaged table file. `incomplete` means that no mismatch or damage is known,
   * but that some data could not be checked.
   */
  status: VerificationStatus;
  /** When the comparison started. */
  started_at: string;
  /** When it finished. */
  finished_at: string | null;
  /** The metadata group and the partitions. */
  groups: VerifiedGroup[];
  /** The table files of each node. */
  disks: VerifiedDisk[];
}

/**
 * `damaged` means that a node has a damaged table file. `incomplete` means that no mismatch or damage is known,
 * but that some data could not be checked.
 */
export type VerificationStatus = 'running' | 'ok' | 'mismatch' | 'damaged' | 'incomplete';

export interface VerifiedDisk {
  /** The node's `id`. */
  node: string;
  /**
   * `damaged` means that a node has a damaged table file. `incomplete` means that no mismatch or damage is known,
   * but that some data could not be checked.
   */
  status: VerificationStatus;
  /** The size of the files that were read. */
  bytes: number;
}

export interface VerifiedGroup {
  /** The partition's `id`, or 0 for the metadata group. */
  partition: number;
  /**
   * `damaged` means that a node has a damaged table file. `incomplete` means that no mismatch or damage is known,
   * but that some data could not be checked.
   */
  status: VerificationStatus;
  /** The nodes, in sets that have the same data. The largest set is the first. */
  replicas: string[][];
  /** The nodes whose replicas could not be compared. */
  unchecked: string[];
  /** The size of the data that was compared. */
  bytes: number;
}

export interface VerifyClusterRequest {
  /** Continue the latest comparison, or return its result if it has finished. */
  resume?: boolean;
}

/** Why a delivery isn't finished. */
export interface Waiting {
  /**
   * `queued`: it is next in line, or being sent. `retry`: an attempt failed, and the next one has a time. `in_order`:
   * an earlier event with the same ordering key, or a running resend, comes first. `on_hold`: the receiver fails
   * constantly and is only tried from time to time, or the webhook needs a new login. `retry_after`: the receiver has
   * asked to wait. `paused`, `inactive`: the webhook is paused or switched off. `plugin_stopped`: a plugin kept
   * failing. `all_paused`: an administrator has paused all deliveries.
   */
  reason: 'queued' | 'retry' | 'in_order' | 'on_hold' | 'retry_after' | 'paused' | 'inactive' | 'plugin_stopped' |
  'all_paused';
  /** The reason in words. */
  message: string;
  /** Null if it is not known. */
  since: string | null;
}

export interface Warning {
  /** For programs; never changes. */
  code: 'destination_refused' | 'insecure_url' | 'format_refused' | 'ip_unreachable' | 'number_not_exact' |
  'retry_exceeds_retention' | 'rate_unreachable' | 'ordering_key_missing' | 'out_of_order' | 'resend_running' |
  'notices_with_events' | 'type_in_use' | 'type_visible' | 'pattern_not_checked' | 'sample_removed' |
  'schema_refuses_events' | 'schema_not_previewed' | 'type_unknown' | 'type_removed' | 'api_closed' | 'webhook_held' |
  'delivery_waits' | 'past_retention' | 'before_webhook' | 'webhook_changed' | 'failed_at_sender' | 'large_body' |
  'plugin_unpinned' | 'plugin_trial_failed' | 'plugin_trial_incomplete' | 'plugin_config_removed' | 'plugin_removed' |
  'filter_fails' | 'secret_replaced' | 'secret_kept' | 'refresh_token_kept' | 'refresh_token_in_use' | 'tls_unused' |
  'certificate_expires' | 'partition_unavailable' | 'channels_hidden' | 'rules_not_previewed' | 'batch_not_previewed' |
  'nested_array' | 'same_for_all_items' | 'latest_only_with_plugins' | 'latest_only_not_subscribed' |
  'latest_only_not_previewed' | 'not_pruned' | 'url_in_use' | 'references_missing' | 'reference_not_in_sample' |
  'erasure_incomplete' | 'secret_missing' | 'event_id_missing' | 'no_recent_event_matches';
  message: string;
  field?: string;
}

export interface Webhook {
  id: string;
  /** A name for people. At most 200 bytes. */
  name: string;
  /**
   * The http or https URL that receives the events, without user name, password or fragment, or e-mail addresses as
   * `mailto:ops@example.com`, optionally with the fields `to`, `cc`, `bcc` and `subject`, or a message broker, as
   * `kafka+ssl://HOSTS/TOPIC` or `amqps://HOSTS/VHOST/EXCHANGE`. The exchange `amq.default` is the default one, and
   * `/ROUTING_KEY` may follow. Path and query are sent as given; only characters that a URL can't contain are
   * percent-encoded. Deliveries to private addresses fail unless the flag `--allow-destinations` allows them, or
   * `--allow-customer-destinations` if a customer has entered the address. A public address needs TLS, unless the node
   * has `--allow-unencrypted`. With another host, the request must have the credentials again, or remove them.
   */
  url: string;
  /** The HTTP method of requests, unless a plugin sets another. Empty or null means POST. */
  method: 'POST' | 'PUT' | 'PATCH' | 'DELETE';
  /**
   * If true, a plugin may set a path with `%2F`, for an id that contains a slash. The receiver must not treat `%2F` as
   * a separator. The key of a portal link can't set this, and doesn't see it.
   */
  allow_encoded_slashes: boolean;
  /**
   * Your customer who owns the webhook. It receives only events that name this customer. Null if it is your own; it
   * then receives the events for all customers. It can't change.
   */
  customer: string | null;
  /**
   * Event types: a single one (`order.created`), all that start with a prefix that ends in a dot, slash or colon
   * (`order.*`), or all (`*`). `*` doesn't include system events, such as `webhook.failing`; subscribe to them by name,
   * or with `webhook.*` and `delivery.*`.
   */
  events: string[];
  /** Free text. */
  description: string;
  /** If false, new events are skipped, and earlier ones wait. */
  is_active: boolean;
  /** If true, new events wait until you resume the webhook. */
  paused: boolean;
  /**
   * Headers to send with every request, at most 50. API keys with the role `read` see `***` instead of the values.
   * Sending `***` keeps the stored value.
   */
  headers: Record<string, string>;
  /**
   * The only IP addresses and networks to which edgerelay may deliver. This can restrict what the server allows, but
   * not extend it.
   */
  ip_whitelist: string[];
  /**
   * CA and client certificate. A change replaces the whole object. Null to trust the system's CA certificates and send
   * no client certificate.
   */
  tls: Tls | null;
  /**
   * How requests authenticate themselves in the header `Authorization` or `token_header`, which `headers` must not
   * contain then, or how to log in at a broker. A change replaces the whole object. Null for not at all.
   */
  auth: Auth | null;
  /**
   * If set, the webhook only receives events that have at least one of these channels. The key of a portal link can set
   * this only in a new webhook, and doesn't see it.
   */
  channels: string[];
  /**
   * Only events for which this expression is true are delivered; null delivers all events. The key of a portal link
   * can't set this, and doesn't see it.
   */
  filter: string | null;
  /** `v1` signs with HMAC-SHA256. `v1a` adds an Ed25519 signature, which the receiver verifies with `public_key`. */
  signing: ('v1' | 'v1a')[];
  /**
   * Which HMAC signatures a request has: `standard` is `webhook-signature`, and `omnisales` is `X-Webhook-Signature`.
   * Sending only the one that the receiver verifies saves CPU.
   */
  signature_headers: 'both' | 'standard' | 'omnisales';
  /**
   * The form of the request's body: the event as `json`, or a message for people as `slack` (incoming webhook), `teams`
   * (workflow with an Adaptive Card) or plain `text`.
   */
  format: 'json' | 'slack' | 'teams' | 'text';
  /**
   * An additional signature in the form of another system. A change replaces the whole object. Null for the one in the
   * tenant's settings.
   */
  signature: Signature | null;
  /**
   * Time limit of an attempt, from the DNS lookup to the response's status line. Headers and body may take up to one
   * more second, and can't make the attempt fail.
   */
  timeout_seconds: number;
  /** Maximum number of attempts, **including the first** (3 means 2 retries). */
  max_retries: number;
  retry: Retry;
  /**
   * A rule that decides which responses are a success; null accepts every 2xx status for which `back_off` and `give_up`
   * are not true. The key of a portal link can't set this, and doesn't see it.
   */
  success: string | null;
  /**
   * A rule that is evaluated for every response that `success` has not accepted. If it is true, the delivery fails
   * without further attempts. Without `success` and `batch.item_success`, that includes 2xx responses, unless the rule
   * reads only `status` and is true for all of them. The key of a portal link can't set this, and doesn't see it.
   */
  give_up: string | null;
  /**
   * A rule that is evaluated before `give_up`, for the same responses. If it is true, the attempt counts like the
   * status 503: the receiver is in trouble, and no event is at fault. If `batch.item_success` judges the response, that
   * applies to the events that would be retried. The key of a portal link can't set this, and doesn't see it.
   */
  back_off: string | null;
  /** Maximum rate of attempts; null for no limit. The default is 0.5 per second for mail, and 1 for Slack and Teams. */
  rate_limit: RateLimitWithBurst | null;
  /**
   * If set, each request has several events, by default as a JSON array. It needs the format `json` and an HTTP URL. A
   * change replaces the whole object, and `{}` takes the defaults. Null for one event per request.
   */
  batch: BatchLimits | null;
  /** Maximum number of attempts in progress at the same time. The default is 3 for mail, and 1 for Slack and Teams. */
  max_in_flight: number;
  /**
   * If true, events with the same `ordering_key` are delivered one at a time, in the order in which they were
   * published. The next one follows when the previous delivery succeeded, was skipped, or has failed and will not be
   * resent automatically. Events without a key are not ordered. Resent events keep their order among themselves.
   */
  ordered: boolean;
  /**
   * If set, a waiting event of a listed type is skipped when a newer one with the same type, `ordering_key` and
   * customer waits too or was sent. It needs `ordered`. A change replaces the whole object, but keeps `by` if it is
   * left out. Null to send every event.
   */
  latest_only: LatestOnly | null;
  /**
   * If true, failed deliveries are resent when the receiver works again, unless it has blamed their event, as with 400
   * or 422, or `give_up` has ended them. They have `will_resend` until then. With `ordered`, later events with the same
   * `ordering_key` wait for them.
   */
  auto_replay: boolean;
  /**
   * The plugins that transform the webhook's deliveries, in this order. Each one receives the output of the one before.
   * A plugin may appear more than once. The key of a portal link can't set this, and doesn't see it.
   */
  plugins: PluginUse[];
  /**
   * `whsec_` and the Base64 of 24 to 64 bytes. Only in the responses to creation and rotation. `X-Webhook-Signature` is
   * signed with the whole string, `webhook-signature` with the decoded Base64 part.
   */
  secret?: string;
  /** Only in the response to a creation with `since`: the job that sends the earlier events. */
  job_id?: string;
  /** Only with `v1a`. */
  public_key?: string;
  /**
   * Plugins that crashed on five new events in a row for this webhook. Its deliveries wait until you change `plugins`
   * or release the plugin.
   */
  quarantined: WebhookQuarantined[];
  state: WebhookState;
  /** Knows fewer cases than `state`: a webhook can be `active` while nothing arrives. */
  status: 'active' | 'paused' | 'disabled' | 'failing' | 'breaker_open';
  /** Why the webhook is not `active`. */
  status_reason: string | null;
  /** With `breaker_open`: when the next waiting delivery is tried. */
  next_attempt_at: string | null;
  /** The number of deliveries that wait or are retried. */
  pending?: number;
  /** Deliveries that have used up their attempts and were not resent. */
  failed_deliveries?: number;
  /** Only during a secret rotation: the end of its grace period. */
  secret_rotation_ends_at?: string;
  /**
   * Only if you have switched off or paused a customer's webhook: the fields that the key of a portal link can't
   * change.
   */
  locked?: ('is_active' | 'paused')[];
  /**
   * Only if the webhook has been switched off: when it was last switched on again. A resend with `while_switched_off`
   * sends the events that were skipped.
   */
  switched_on_at?: string;
  created_at: string;
  updated_at: string;
}

/** Only the given fields are changed. Read-only fields, such as `id` and `secret`, are ignored. */
export interface WebhookChange {
  /** A name for people. At most 200 bytes. */
  name?: string;
  /**
   * The http or https URL that receives the events, without user name, password or fragment, or e-mail addresses as
   * `mailto:ops@example.com`, optionally with the fields `to`, `cc`, `bcc` and `subject`, or a message broker, as
   * `kafka+ssl://HOSTS/TOPIC` or `amqps://HOSTS/VHOST/EXCHANGE`. The exchange `amq.default` is the default one, and
   * `/ROUTING_KEY` may follow. Path and query are sent as given; only characters that a URL can't contain are
   * percent-encoded. Deliveries to private addresses fail unless the flag `--allow-destinations` allows them, or
   * `--allow-customer-destinations` if a customer has entered the address. A public address needs TLS, unless the node
   * has `--allow-unencrypted`. With another host, the request must have the credentials again, or remove them.
   */
  url?: string;
  /** The HTTP method of requests, unless a plugin sets another. Empty or null means POST. */
  method?: 'POST' | 'PUT' | 'PATCH' | 'DELETE' | '' | null;
  /**
   * If true, a plugin may set a path with `%2F`, for an id that contains a slash. The receiver must not treat `%2F` as
   * a separator. The key of a portal link can't set this, and doesn't see it.
   */
  allow_encoded_slashes?: boolean;
  /**
   * Your customer who owns the webhook. It receives only events that name this customer. Null if it is your own; it
   * then receives the events for all customers. It can't change.
   */
  customer?: string | null;
  /**
   * Event types: a single one (`order.created`), all that start with a prefix that ends in a dot, slash or colon
   * (`order.*`), or all (`*`). `*` doesn't include system events, such as `webhook.failing`; subscribe to them by name,
   * or with `webhook.*` and `delivery.*`.
   */
  events?: string[];
  /** Free text. */
  description?: string | null;
  /** If false, new events are skipped, and earlier ones wait. */
  is_active?: boolean;
  /** If true, new events wait until you resume the webhook. */
  paused?: boolean;
  /**
   * Headers to send with every request, at most 50. API keys with the role `read` see `***` instead of the values.
   * Sending `***` keeps the stored value.
   */
  headers?: Record<string, string> | null;
  /**
   * The only IP addresses and networks to which edgerelay may deliver. This can restrict what the server allows, but
   * not extend it.
   */
  ip_whitelist?: string[] | null;
  /**
   * CA and client certificate. A change replaces the whole object. Null to trust the system's CA certificates and send
   * no client certificate.
   */
  tls?: TlsInput | null;
  /**
   * How requests authenticate themselves in the header `Authorization` or `token_header`, which `headers` must not
   * contain then, or how to log in at a broker. A change replaces the whole object. Null for not at all.
   */
  auth?: BasicAuth | OAuth2 | AwsAuth | SaslAuth | null;
  /**
   * If set, the webhook only receives events that have at least one of these channels. The key of a portal link can set
   * this only in a new webhook, and doesn't see it.
   */
  channels?: string[] | null;
  /**
   * Only events for which this expression is true are delivered; null delivers all events. The key of a portal link
   * can't set this, and doesn't see it.
   */
  filter?: string | null | '';
  /** `v1` signs with HMAC-SHA256. `v1a` adds an Ed25519 signature, which the receiver verifies with `public_key`. */
  signing?: ('v1' | 'v1a')[];
  /**
   * Which HMAC signatures a request has: `standard` is `webhook-signature`, and `omnisales` is `X-Webhook-Signature`.
   * Sending only the one that the receiver verifies saves CPU.
   */
  signature_headers?: 'both' | 'standard' | 'omnisales' | null;
  /**
   * The form of the request's body: the event as `json`, or a message for people as `slack` (incoming webhook), `teams`
   * (workflow with an Adaptive Card) or plain `text`.
   */
  format?: 'json' | 'slack' | 'teams' | 'text' | null;
  /**
   * An additional signature in the form of another system. A change replaces the whole object. Null for the one in the
   * tenant's settings.
   */
  signature?: Signature | null;
  /**
   * Time limit of an attempt, from the DNS lookup to the response's status line. Headers and body may take up to one
   * more second, and can't make the attempt fail.
   */
  timeout_seconds?: number;
  /** Maximum number of attempts, **including the first** (3 means 2 retries). */
  max_retries?: number;
  retry?: RetryInput;
  /**
   * A rule that decides which responses are a success; null accepts every 2xx status for which `back_off` and `give_up`
   * are not true. The key of a portal link can't set this, and doesn't see it.
   */
  success?: string | null | '';
  /**
   * A rule that is evaluated for every response that `success` has not accepted. If it is true, the delivery fails
   * without further attempts. Without `success` and `batch.item_success`, that includes 2xx responses, unless the rule
   * reads only `status` and is true for all of them. The key of a portal link can't set this, and doesn't see it.
   */
  give_up?: string | null | '';
  /**
   * A rule that is evaluated before `give_up`, for the same responses. If it is true, the attempt counts like the
   * status 503: the receiver is in trouble, and no event is at fault. If `batch.item_success` judges the response, that
   * applies to the events that would be retried. The key of a portal link can't set this, and doesn't see it.
   */
  back_off?: string | null | '';
  /** Maximum rate of attempts; null for no limit. The default is 0.5 per second for mail, and 1 for Slack and Teams. */
  rate_limit?: RateLimit | null;
  /**
   * If set, each request has several events, by default as a JSON array. It needs the format `json` and an HTTP URL. A
   * change replaces the whole object, and `{}` takes the defaults. Null for one event per request.
   */
  batch?: BatchLimitsInput | null;
  /** Maximum number of attempts in progress at the same time. The default is 3 for mail, and 1 for Slack and Teams. */
  max_in_flight?: number;
  /**
   * If true, events with the same `ordering_key` are delivered one at a time, in the order in which they were
   * published. The next one follows when the previous delivery succeeded, was skipped, or has failed and will not be
   * resent automatically. Events without a key are not ordered. Resent events keep their order among themselves.
   */
  ordered?: boolean | null;
  /**
   * If set, a waiting event of a listed type is skipped when a newer one with the same type, `ordering_key` and
   * customer waits too or was sent. It needs `ordered`. A change replaces the whole object, but keeps `by` if it is
   * left out. Null to send every event.
   */
  latest_only?: LatestOnlyInput | null;
  /**
   * If true, failed deliveries are resent when the receiver works again, unless it has blamed their event, as with 400
   * or 422, or `give_up` has ended them. They have `will_resend` until then. With `ordered`, later events with the same
   * `ordering_key` wait for them.
   */
  auto_replay?: boolean;
  /**
   * The plugins that transform the webhook's deliveries, in this order. Each one receives the output of the one before.
   * A plugin may appear more than once. The key of a portal link can't set this, and doesn't see it.
   */
  plugins?: PluginUseInput[] | null;
}

export interface WebhookQuarantined {
  plugin: string;
  reason: string;
  since: string;
}

/** Whether the events of a webhook arrive, and if not, why. */
export interface WebhookState {
  /**
   * The exact cause of a state, for programs. Customers see `at_sender` for those whose cause is internal to the
   * platform. Later releases may add names.
   */
  name: StateName;
  /**
   * The state to show to people, together with `reason`. `delayed`: events arrive later than usual. `failing`:
   * something needs repair. `paused`: events wait. `off`: new events are skipped.
   */
  summary: StateSummary;
  /** Show `summary` and `reason` instead. */
  label: string;
  /**
   * `notice`: deliveries wait, but that is intended or may pass by itself. `problem`: `GET /api/problems` lists the
   * webhook.
   */
  severity: 'ok' | 'notice' | 'problem';
  /** A sentence for people. Null if there is nothing to say. */
  reason: string | null;
  /** What happens next, or what helps. */
  advice: string | null;
  /** When the state began. Null if that is not known. */
  since: string | null;
  /** When the next attempt is made. Null if that is not known. */
  until: string | null;
  /** With a problem: the path of the admin UI's page that shows its cause. */
  link?: string;
  /** With `key_blocked` and `filter_failing`: an event that shows the cause. */
  event_id?: string;
  /** The ordering key of that event, if it is blocked. */
  ordering_key?: string;
}

export interface WebhookWithSecret {
  id: string;
  /** A name for people. At most 200 bytes. */
  name: string;
  /**
   * The http or https URL that receives the events, without user name, password or fragment, or e-mail addresses as
   * `mailto:ops@example.com`, optionally with the fields `to`, `cc`, `bcc` and `subject`, or a message broker, as
   * `kafka+ssl://HOSTS/TOPIC` or `amqps://HOSTS/VHOST/EXCHANGE`. The exchange `amq.default` is the default one, and
   * `/ROUTING_KEY` may follow. Path and query are sent as given; only characters that a URL can't contain are
   * percent-encoded. Deliveries to private addresses fail unless the flag `--allow-destinations` allows them, or
   * `--allow-customer-destinations` if a customer has entered the address. A public address needs TLS, unless the node
   * has `--allow-unencrypted`. With another host, the request must have the credentials again, or remove them.
   */
  url: string;
  /** The HTTP method of requests, unless a plugin sets another. Empty or null means POST. */
  method: 'POST' | 'PUT' | 'PATCH' | 'DELETE';
  /**
   * If true, a plugin may set a path with `%2F`, for an id that contains a slash. The receiver must not treat `%2F` as
   * a separator. The key of a portal link can't set this, and doesn't see it.
   */
  allow_encoded_slashes: boolean;
  /**
   * Your customer who owns the webhook. It receives only events that name this customer. Null if it is your own; it
   * then receives the events for all customers. It can't change.
   */
  customer: string | null;
  /**
   * Event types: a single one (`order.created`), all that start with a prefix that ends in a dot, slash or colon
   * (`order.*`), or all (`*`). `*` doesn't include system events, such as `webhook.failing`; subscribe to them by name,
   * or with `webhook.*` and `delivery.*`.
   */
  events: string[];
  /** Free text. */
  description: string;
  /** If false, new events are skipped, and earlier ones wait. */
  is_active: boolean;
  /** If true, new events wait until you resume the webhook. */
  paused: boolean;
  /**
   * Headers to send with every request, at most 50. API keys with the role `read` see `***` instead of the values.
   * Sending `***` keeps the stored value.
   */
  headers: Record<string, string>;
  /**
   * The only IP addresses and networks to which edgerelay may deliver. This can restrict what the server allows, but
   * not extend it.
   */
  ip_whitelist: string[];
  /**
   * CA and client certificate. A change replaces the whole object. Null to trust the system's CA certificates and send
   * no client certificate.
   */
  tls: Tls | null;
  /**
   * How requests authenticate themselves in the header `Authorization` or `token_header`, which `headers` must not
   * contain then, or how to log in at a broker. A change replaces the whole object. Null for not at all.
   */
  auth: Auth | null;
  /**
   * If set, the webhook only receives events that have at least one of these channels. The key of a portal link can set
   * this only in a new webhook, and doesn't see it.
   */
  channels: string[];
  /**
   * Only events for which this expression is true are delivered; null delivers all events. The key of a portal link
   * can't set this, and doesn't see it.
   */
  filter: string | null;
  /** `v1` signs with HMAC-SHA256. `v1a` adds an Ed25519 signature, which the receiver verifies with `public_key`. */
  signing: ('v1' | 'v1a')[];
  /**
   * Which HMAC signatures a request has: `standard` is `webhook-signature`, and `omnisales` is `X-Webhook-Signature`.
   * Sending only the one that the receiver verifies saves CPU.
   */
  signature_headers: 'both' | 'standard' | 'omnisales';
  /**
   * The form of the request's body: the event as `json`, or a message for people as `slack` (incoming webhook), `teams`
   * (workflow with an Adaptive Card) or plain `text`.
   */
  format: 'json' | 'slack' | 'teams' | 'text';
  /**
   * An additional signature in the form of another system. A change replaces the whole object. Null for the one in the
   * tenant's settings.
   */
  signature: Signature | null;
  /**
   * Time limit of an attempt, from the DNS lookup to the response's status line. Headers and body may take up to one
   * more second, and can't make the attempt fail.
   */
  timeout_seconds: number;
  /** Maximum number of attempts, **including the first** (3 means 2 retries). */
  max_retries: number;
  retry: Retry;
  /**
   * A rule that decides which responses are a success; null accepts every 2xx status for which `back_off` and `give_up`
   * are not true. The key of a portal link can't set this, and doesn't see it.
   */
  success: string | null;
  /**
   * A rule that is evaluated for every response that `success` has not accepted. If it is true, the delivery fails
   * without further attempts. Without `success` and `batch.item_success`, that includes 2xx responses, unless the rule
   * reads only `status` and is true for all of them. The key of a portal link can't set this, and doesn't see it.
   */
  give_up: string | null;
  /**
   * A rule that is evaluated before `give_up`, for the same responses. If it is true, the attempt counts like the
   * status 503: the receiver is in trouble, and no event is at fault. If `batch.item_success` judges the response, that
   * applies to the events that would be retried. The key of a portal link can't set this, and doesn't see it.
   */
  back_off: string | null;
  /** Maximum rate of attempts; null for no limit. The default is 0.5 per second for mail, and 1 for Slack and Teams. */
  rate_limit: RateLimitWithBurst | null;
  /**
   * If set, each request has several events, by default as a JSON array. It needs the format `json` and an HTTP URL. A
   * change replaces the whole object, and `{}` takes the defaults. Null for one event per request.
   */
  batch: BatchLimits | null;
  /** Maximum number of attempts in progress at the same time. The default is 3 for mail, and 1 for Slack and Teams. */
  max_in_flight: number;
  /**
   * If true, events with the same `ordering_key` are delivered one at a time, in the order in which they were
   * published. The next one follows when the previous delivery succeeded, was skipped, or has failed and will not be
   * resent automatically. Events without a key are not ordered. Resent events keep their order among themselves.
   */
  ordered: boolean;
  /**
   * If set, a waiting event of a listed type is skipped when a newer one with the same type, `ordering_key` and
   * customer waits too or was sent. It needs `ordered`. A change replaces the whole object, but keeps `by` if it is
   * left out. Null to send every event.
   */
  latest_only: LatestOnly | null;
  /**
   * If true, failed deliveries are resent when the receiver works again, unless it has blamed their event, as with 400
   * or 422, or `give_up` has ended them. They have `will_resend` until then. With `ordered`, later events with the same
   * `ordering_key` wait for them.
   */
  auto_replay: boolean;
  /**
   * The plugins that transform the webhook's deliveries, in this order. Each one receives the output of the one before.
   * A plugin may appear more than once. The key of a portal link can't set this, and doesn't see it.
   */
  plugins: PluginUse[];
  /**
   * `whsec_` and the Base64 of 24 to 64 bytes. Only in the responses to creation and rotation. `X-Webhook-Signature` is
   * signed with the whole string, `webhook-signature` with the decoded Base64 part.
   */
  secret: string;
  /** Only in the response to a creation with `since`: the job that sends the earlier events. */
  job_id?: string;
  /** Only with `v1a`. */
  public_key?: string;
  /**
   * Plugins that crashed on five new events in a row for this webhook. Its deliveries wait until you change `plugins`
   * or release the plugin.
   */
  quarantined: WebhookQuarantined[];
  state: WebhookState;
  /** Knows fewer cases than `state`: a webhook can be `active` while nothing arrives. */
  status: 'active' | 'paused' | 'disabled' | 'failing' | 'breaker_open';
  /** Why the webhook is not `active`. */
  status_reason: string | null;
  /** With `breaker_open`: when the next waiting delivery is tried. */
  next_attempt_at: string | null;
  /** The number of deliveries that wait or are retried. */
  pending?: number;
  /** Deliveries that have used up their attempts and were not resent. */
  failed_deliveries?: number;
  /** Only during a secret rotation: the end of its grace period. */
  secret_rotation_ends_at?: string;
  /**
   * Only if you have switched off or paused a customer's webhook: the fields that the key of a portal link can't
   * change.
   */
  locked?: ('is_active' | 'paused')[];
  /**
   * Only if the webhook has been switched off: when it was last switched on again. A resend with `while_switched_off`
   * sends the events that were skipped.
   */
  switched_on_at?: string;
  created_at: string;
  updated_at: string;
}

/** The API's routes. Each method has the name of its operation in the API's documentation. */
export class Routes extends Caller {
  /**
   * List tenants.
   *
   * Lists all tenants by name.
   */
  listTenants(query?: ListTenantsQuery, options?: CallOptions): AsyncGenerator<Store> {
    return this.list('/api/tenants', query, options);
  }

  /**
   * Create a tenant.
   *
   * A tenant has its own webhooks, events, event types, plugins and API keys, and can't see those of other tenants.
   */
  createTenant(body: CreateTenantRequest, options?: CallOptions): Promise<Store> {
    return this.one('POST', '/api/tenants', {body}, options);
  }

  /**
   * Delete a tenant.
   *
   * Deletes the tenant with its webhooks, event types, plugins and API keys, and cancels its waiting deliveries. Its
   * events can no longer be read, and are deleted at the end of their retention. If the request fails, repeat it. The
   * tenant `default` can't be deleted.
   */
  deleteTenant(id: string, options?: CallOptions): Promise<void> {
    return this.delete(path`/api/tenants/${id}`, {}, options);
  }

  /**
   * Get the tenant's settings.
   *
   * The settings that apply to the whole tenant.
   */
  getSettings(options?: CallOptions): Promise<StoreSettings> {
    return this.one('GET', '/api/settings', {}, options);
  }

  /**
   * Change the tenant's settings.
   *
   * Works like `PATCH`: settings that you leave out keep their value.
   */
  putSettings(body: StoreSettings, options?: CallOptions): Promise<StoreSettings> {
    return this.one('PUT', '/api/settings', {body}, options);
  }

  /**
   * Change the tenant's settings.
   *
   * Settings that you leave out keep their value.
   */
  changeSettings(body: StoreSettings, options?: CallOptions): Promise<StoreSettings> {
    return this.one('PATCH', '/api/settings', {body}, options);
  }

  /**
   * List customers.
   *
   * Lists the customers that have a webhook or a valid portal link, by id. Customers are not created or deleted: they
   * exist as long as one of these names them.
   */
  listCustomers(query?: ListCustomersQuery, options?: CallOptions): AsyncGenerator<CustomerSummary> {
    return this.list('/api/customers', query, options);
  }

  /**
   * List portal links.
   *
   * Lists the links that are valid, newest first. The links themselves are not shown, because only hashes are stored.
   */
  listPortalLinks(query?: ListPortalLinksQuery, options?: CallOptions): AsyncGenerator<PortalLink> {
    return this.list('/api/portal-links', query, options);
  }

  /**
   * Create a portal link.
   *
   * With the link, a customer of yours manages its own webhooks in a browser: it creates, tests and repairs them, and
   * replays failed deliveries. It sees nothing of other customers. Create a link whenever a customer opens the portal
   * in your application.
   */
  createPortalLink(body: CreatePortalLinkRequest, options?: CallOptions): Promise<PortalLinkWithUrl> {
    return this.one('POST', '/api/portal-links', {body}, options);
  }

  /**
   * Revoke a portal link.
   *
   * The link stops working immediately, on all nodes.
   */
  deletePortalLink(id: string, options?: CallOptions): Promise<void> {
    return this.delete(path`/api/portal-links/${id}`, {}, options);
  }

  /**
   * List API keys.
   *
   * Lists API keys, newest first. The keys themselves are not shown, because only their hashes are stored.
   */
  listKeys(query?: ListQuery, options?: CallOptions): AsyncGenerator<Key> {
    return this.list('/api/keys', query, options);
  }

  /**
   * Create an API key.
   *
   * Save the `key` from the response: it is shown only once. The first key must have the role `admin`. After it is
   * created, every request needs a key.
   */
  createKey(body: CreateKeyRequest, options?: CallOptions): Promise<KeyWithKey> {
    return this.one('POST', '/api/keys', {body}, options);
  }

  /**
   * Revoke an API key.
   *
   * The key stops working immediately, on all nodes. An admin key can't revoke itself if it is the last one.
   */
  deleteKey(id: string, options?: CallOptions): Promise<void> {
    return this.delete(path`/api/keys/${id}`, {}, options);
  }

  /**
   * List the audit log.
   *
   * Lists who changed what, newest first: in all tenants, or in the one that the request names. A filtered page may be
   * short or empty, so continue until `next_cursor` is null.
   */
  listAudit(query?: ListAuditQuery, options?: CallOptions): AsyncGenerator<Audit> {
    return this.list('/api/audit', query, options);
  }

  /**
   * Get the cluster's state.
   *
   * Returns the nodes and partitions as they are now. A node that doesn't respond within a second is `unreachable`.
   * This also works when the majority of the nodes is down.
   */
  getCluster(options?: CallOptions): Promise<Cluster> {
    return this.one('GET', '/api/cluster', {}, options);
  }

  /**
   * Confirm that a backup is stored.
   *
   * Sets `last_backup_at`, which the metrics and `edgerelay doctor` report. `edgerelay cluster backup` sends this
   * request after it has verified a file and written it to disk. Returns 503 if a node runs a version that doesn't
   * record backups.
   */
  confirmBackup(body: ConfirmBackupRequest, options?: CallOptions): Promise<Cluster> {
    return this.one('POST', '/api/cluster/confirm-backup', {body}, options);
  }

  /**
   * Rebalance the partition leaders.
   *
   * Spreads the leaders of the partitions over the nodes: by the load of the last minute, or by number if there is no
   * load or no difference. A leader moves only if that makes a clear difference, so the request is safe to repeat.
   * The leaders move one after another, each after its attempts in progress have ended. The response doesn't wait for
   * that; the first node in `replicas` is the one that will lead.
   */
  rebalanceCluster(options?: CallOptions): Promise<Cluster> {
    return this.one('POST', '/api/cluster/rebalance', {}, options);
  }

  /**
   * Pause all deliveries.
   *
   * Events are still accepted. Nothing is delivered or retried until `POST /api/cluster/resume`; replay jobs wait too.
   * Attempts in progress end. Test deliveries are still sent.
   * Waiting deliveries don't expire during the pause: it doesn't count towards the retention. Each webhook keeps its
   * own `paused`.
   * A restored cluster (`edgerelay cluster restore`) starts paused. Returns 503 if a node runs a version that doesn't
   * support the pause.
   */
  pauseDeliveries(options?: CallOptions): Promise<Cluster> {
    return this.one('POST', '/api/cluster/pause', {}, options);
  }

  /**
   * Resume all deliveries.
   *
   * Waiting deliveries are made now.
   */
  resumeDeliveries(options?: CallOptions): Promise<Cluster> {
    return this.one('POST', '/api/cluster/resume', {}, options);
  }

  /**
   * Replace the key that encrypts secrets.
   *
   * Creates a new key on all nodes and encrypts the secrets and header values of all webhooks with it. The secrets
   * themselves stay the same, and the cluster keeps working. Responds when everything is encrypted again. If the
   * request is interrupted, repeat it.
   * The nodes keep the old key to decrypt sessions, cursors and responses to requests with an `Idempotency-Key`. The
   * next rotation removes it, or this request with `finish`.
   * Returns 409 if a node is down, if another rotation is running, or if the old key is still needed.
   */
  rotateSecretKey(body?: RotateSecretKeyRequest, options?: CallOptions): Promise<SecretKeys> {
    return this.one('POST', '/api/cluster/rotate-secret-key', {body}, options);
  }

  /**
   * Remove a node.
   *
   * Moves the node's data and leaderships to the other nodes, then removes the node from the cluster and stops its
   * process. The response doesn't wait for that: the node is `leaving` until it is removed, and then no longer listed.
   * Safe to repeat.
   * You can also remove a node that is down. Returns 409 if fewer ready nodes would remain than a partition has
   * `replicas`, unless `force` is true, and always if one of its partitions has lost its majority.
   */
  removeNode(id: string, query?: RemoveNodeQuery, options?: CallOptions): Promise<void> {
    return this.delete(path`/api/cluster/nodes/${id}`, {query}, options);
  }

  /**
   * Drain a node.
   *
   * Moves the node's leaderships to other nodes. The node keeps its data, votes and answers requests. It stays
   * `drained` after a restart. The response doesn't wait for the leaders: they have moved when the node's `leaders` is
   * 0. Safe to repeat.
   * Returns 409 if half of the nodes or more would be drained, and 503 if a node runs a version that doesn't support
   * draining.
   */
  drainNode(id: string, options?: CallOptions): Promise<Cluster> {
    return this.one('POST', path`/api/cluster/nodes/${id}/drain`, {}, options);
  }

  /**
   * Let a drained node lead again.
   *
   * The node gets its partitions back, unless it can't lead for another reason. The response doesn't wait for that.
   * Safe to repeat.
   */
  undrainNode(id: string, options?: CallOptions): Promise<Cluster> {
    return this.one('POST', path`/api/cluster/nodes/${id}/undrain`, {}, options);
  }

  /**
   * Change the number of partitions.
   *
   * Creates new partitions for all events that are published from then on, and responds when they are in use.
   * Publishing continues in the meantime. The old partitions become `closed`: they finish their deliveries and retries,
   * and are deleted after the retention.
   * Creates none if the cluster already has this number, so it is safe to repeat. By itself, a cluster keeps one
   * partition for each node. After this request, it never goes below the given number.
   */
  repartitionCluster(body: RepartitionClusterRequest, options?: CallOptions): Promise<Cluster> {
    return this.one('POST', '/api/cluster/partitions', {body}, options);
  }

  /**
   * Change the number of replicas.
   *
   * Sets how many nodes hold each partition. With five replicas, any two nodes may fail. Replicas are added or removed
   * one at a time, while the cluster keeps working. The response doesn't wait for that: partitions are `moving` until
   * they have their replicas. Safe to repeat.
   * Returns 409 if the cluster has fewer than five nodes for five replicas.
   */
  setReplicas(body: SetReplicasRequest, options?: CallOptions): Promise<Cluster> {
    return this.one('POST', '/api/cluster/replicas', {body}, options);
  }

  /**
   * Choose the zones whose nodes lead.
   *
   * Keeps the leaders in some zones, such as those near your shop. Other nodes lead only while no node of these zones
   * can. Replicas may be copied to these zones too. With an empty list, all nodes lead. The response doesn't wait until
   * the leaders have moved. Safe to repeat.
   */
  setLeaderZones(body: SetLeaderZonesRequest, options?: CallOptions): Promise<Cluster> {
    return this.one('POST', '/api/cluster/leader-zones', {body}, options);
  }

  /**
   * Rebuild partitions that have lost their majority.
   *
   * Rebuilds each partition that has lost its majority from its most advanced surviving replica. Events that only the
   * missing nodes had are lost, even if these nodes return later. So start every node that still has its disk first.
   * The other partitions keep working. The response doesn't wait until the rebuilt partitions are copied to other
   * nodes: they are `moving` until then. Safe to repeat.
   */
  repairCluster(body?: RepairClusterRequest, options?: CallOptions): Promise<Repair> {
    return this.one('POST', '/api/cluster/repair', {body}, options);
  }

  /**
   * Confirm the time after a clock jump.
   *
   * Makes all nodes trust their current time immediately. Expired data is deleted by this time, and data that was
   * stored with a later time gets the current time. Without this request, that takes a day or longer.
   */
  confirmClock(options?: CallOptions): Promise<Cluster> {
    return this.one('POST', '/api/cluster/confirm-clock', {}, options);
  }

  /**
   * Move a partition's leadership.
   *
   * Makes a node the leader of the partition, now and in the future. Responds when the node leads.
   */
  transferPartition(id: string, body: TransferPartitionRequest, options?: CallOptions): Promise<Cluster> {
    return this.one('POST', path`/api/cluster/partitions/${id}/transfer`, {body}, options);
  }

  /**
   * Compare the replicas.
   *
   * Starts to compare the replicas of the metadata group and of all partitions, and to read the table files of all
   * nodes. Responds after a few seconds. While `status` is `running`, repeat the request with `resume`. Without
   * further requests, the comparison continues slowly in the background. A mismatch deletes nothing.
   */
  verifyCluster(body?: VerifyClusterRequest, options?: CallOptions): Promise<Verification> {
    return this.one('POST', '/api/cluster/verify', {body}, options);
  }

  /**
   * List a webhook's attempts.
   *
   * Lists every HTTP request to the webhook, newest first. The log of a deleted webhook can be read until its events
   * expire. Filtered pages may be short or even empty; continue until `next_cursor` is null.
   */
  listAttempts(id: string, query?: ListAttemptsQuery, options?: CallOptions): AsyncGenerator<Attempt> {
    return this.list(path`/api/webhooks/${id}/logs`, query, options);
  }

  /**
   * Show a webhook's statistics.
   *
   * Test events are not counted. Use either `window`, or `since` and `until`. Without any of them the response has the
   * last 24 hours.
   */
  getStats(id: string, query?: GetStatsQuery, options?: CallOptions): Promise<Stats> {
    return this.one('GET', path`/api/webhooks/${id}/stats`, {query}, options);
  }

  /**
   * Show the statistics of all webhooks.
   *
   * Has the figures of the admin UI's overview, for one tenant or for all. Deleted webhooks stay counted, and so do
   * deleted tenants with `all_tenants`. Test events and duplicates are not counted. If a partition can't be read, its
   * figures are missing and `warnings` says so.
   */
  getTotals(query?: GetTotalsQuery, options?: CallOptions): Promise<Totals> {
    return this.one('GET', '/api/stats', {query}, options);
  }

  /**
   * Send a test event.
   *
   * Sends a sample event immediately, also to webhooks that are switched off. The request has the header
   * `X-Webhook-Test: true` and an event id that starts with `evt_test_`. There is one attempt and no retry. The
   * response is 200 with the attempt, whether it succeeded or failed.
   */
  testWebhook(id: string, body?: TestWebhookRequest, options?: CallOptions): Promise<Attempt> {
    return this.one('POST', path`/api/webhooks/${id}/test`, {body, timeoutMs: Math.max(this.timeoutMs, 150_000)}, options);
  }

  /**
   * List failed deliveries.
   *
   * Lists the webhook's deliveries that have used up their attempts, newest first. They are kept until they expire,
   * also after a replay. Filtered pages may be short or even empty; continue until `next_cursor` is null.
   */
  listFailures(id: string, query?: ListFailuresQuery, options?: CallOptions): AsyncGenerator<Failure> {
    return this.list(path`/api/webhooks/${id}/replay`, query, options);
  }

  /**
   * Replay failed deliveries.
   *
   * Delivers failed deliveries again, with the full retry schedule and the webhook's current settings. A delivery that
   * fails again is listed under the same id. One that is named by its id is sent even if an automatic resend has
   * already delivered it.
   *
   * Use exactly one of `failure_id`, `failure_ids`, `since`/`until` and `all`. With the last two, `event`,
   * `response_code` and `error` select some of the deliveries.
   */
  replayFailures(id: string, body: ReplayFailuresRequest, options?: CallOptions): Promise<Replayed> {
    return this.one('POST', path`/api/webhooks/${id}/replay`, {body}, options);
  }

  /**
   * Group failed deliveries by cause.
   *
   * Groups the webhook's failed deliveries by response status and error, the largest group first. Errors that differ
   * only in a number, an address or a duration are in the same group.
   * To list or replay the deliveries of a group, send its `response_code` and `error` with the same filters. Leave out
   * what is null.
   */
  listFailureCauses(id: string, query?: ListFailureCausesQuery, options?: CallOptions): Promise<FailureCause[]> {
    return this.one('GET', path`/api/webhooks/${id}/replay/causes`, {query}, options, Array.isArray);
  }

  /**
   * List failed deliveries of all webhooks.
   *
   * Lists the tenant's deliveries that have used up their attempts, newest first. Filtered pages may be short or even
   * empty; continue until `next_cursor` is null.
   */
  listAllFailures(query?: ListAllFailuresQuery, options?: CallOptions): AsyncGenerator<Failure> {
    return this.list('/api/failures', query, options);
  }

  /**
   * Group failed deliveries of all webhooks by cause.
   *
   * Groups the tenant's failed deliveries like `GET /api/webhooks/{id}/replay/causes` does for one webhook.
   */
  listAllFailureCauses(query?: ListAllFailureCausesQuery, options?: CallOptions): Promise<FailureCause[]> {
    return this.one('GET', '/api/failures/causes', {query}, options, Array.isArray);
  }

  /**
   * Replay failed deliveries of all webhooks.
   *
   * Starts one job that delivers the tenant's failed deliveries again. It leaves out webhooks that are switched off or
   * paused, and those with a running job of their own; `left_out` names them. Safe to repeat: a delivery that is being
   * resent or has arrived is not queued again.
   *
   * Use either `since`/`until` or `all`. `event`, `response_code` and `error` select some of the deliveries.
   */
  replayAllFailures(body: ReplayAllFailuresRequest, options?: CallOptions): Promise<Replayed> {
    return this.one('POST', '/api/failures/replay', {body}, options);
  }

  /**
   * List outages of receivers.
   *
   * Lists webhooks with deliveries that failed because the receiver or its identity provider was unavailable: it
   * refused or reset the connection, timed out, or returned 502, 503 or 504. Resent deliveries are not counted. To
   * resend only them, send `{"since": …}` to `POST /api/webhooks/{id}/replay`. To survive the next outage, give the
   * webhook a longer retry schedule.
   */
  listOutages(query?: ListOutagesQuery, options?: CallOptions): AsyncGenerator<Outage> {
    return this.list('/api/outages', query, options);
  }

  /**
   * List webhooks that need attention.
   *
   * Lists webhooks whose `state` has the severity `problem`, or that have events that failed, were skipped while the
   * webhook was off, or have waited too long. The worst come first. The request is cheap however many healthy webhooks
   * there are, so you can repeat it every few seconds; with `limit=1` it returns the number of problems in `total`.
   */
  listProblems(query?: ListProblemsQuery, options?: CallOptions): AsyncGenerator<Problem> {
    return this.list('/api/problems', query, options);
  }

  /**
   * List a webhook's jobs.
   *
   * Lists the webhook's jobs that resend or skip deliveries in the background, newest first. The newest 100 are kept
   * until the webhook is deleted.
   */
  listJobs(id: string, query?: ListQuery, options?: CallOptions): AsyncGenerator<Job> {
    return this.list(path`/api/webhooks/${id}/jobs`, query, options);
  }

  /**
   * List the jobs for all webhooks.
   *
   * Lists the jobs that `POST /api/failures/replay` has started, newest first. The newest 100 are kept.
   */
  listJobsForAllWebhooks(query?: ListQuery, options?: CallOptions): AsyncGenerator<Job> {
    return this.list('/api/jobs', query, options);
  }

  /**
   * Get a job.
   *
   * Shows the job's progress. Repeat the request while `status` is `running`. After that, `results` changes until no
   * delivery is `waiting`.
   */
  getJob(id: string, options?: CallOptions): Promise<Job> {
    return this.one('GET', path`/api/jobs/${id}`, {}, options);
  }

  /**
   * Cancel a job.
   *
   * Stops the job, and takes back its deliveries that still wait. They are failed, skipped or delivered as before, and
   * count in `results.dropped`. This also works on a finished job. Returns 409 if the job has finished and none of its
   * deliveries wait. A delivery that awaited an automatic resend keeps waiting. If a key of an ordered webhook may end
   * with an old event, a job with `restores_order` starts, and the warning `out_of_order` names it.
   */
  cancelJob(id: string, options?: CallOptions): Promise<Job> {
    return this.one('DELETE', path`/api/jobs/${id}`, {}, options);
  }

  /**
   * Resend events.
   *
   * Delivers events again, with the full retry schedule and the webhook's current settings. Choose either one event
   * (`event_id`), whatever its state and even if it never matched this webhook, or all events of a time range (`since`)
   * that match the webhook, including those that it already got. `missing` leaves those out. A time range skips
   * dismissed deliveries, and has the warning `past_retention` if it begins too long ago, or `before_webhook` if it
   * includes events from before the webhook was created.
   * In an ordered webhook, the events of an ordering key go in their original order. If the receiver already has later
   * events of a key, a time range sends them again after the old ones, so that the key ends with its newest event. A
   * resend with `event_id` doesn't. Both cases have the warning `out_of_order`.
   * The key of a portal link gets no events of hidden types, from before the webhook was created, or that a filter or a
   * plugin kept from it. With `event_id`, it gets 404 unless the event has a delivery to the webhook. It gets 409 for a
   * delivered event that no longer matches the webhook, or if one of its plugins was removed or changed since. A time
   * range leaves out the deliveries from before such a change, with the warning `webhook_changed`.
   * With `event_id`, a delivery that waits for its retry, a `Retry-After` or the circuit breaker is attempted now,
   * without using up an attempt. If it waits for something else, the warning `delivery_waits` says for what. Other
   * waiting deliveries are left alone and not counted. Events that are past their retention or erased can't be resent:
   * with `event_id` this returns 409. If the webhook is paused or switched off, the events wait until it is active, and
   * the response has the warning `webhook_held`.
   *
   * Use either `event_id`, `since`, or `missing` with `while_switched_off`.
   */
  resendEvents(id: string, body: ResendEventsRequest, options?: CallOptions): Promise<Replayed> {
    return this.one('POST', path`/api/webhooks/${id}/resend`, {body}, options);
  }

  /**
   * Skip waiting deliveries.
   *
   * Ends waiting deliveries without sending them, including failed ones that await an automatic resend. They get the
   * status `cancelled` and `skipped_by`, and raise no alarm. A resend with `missing` or `event_id` sends them after
   * all.
   * A request that is in progress can't be stopped. If it succeeds, the delivery is shown as delivered.
   *
   * Use either `event_id`, or at least one of `since`, `until` and `event`.
   */
  skipDeliveries(id: string, body: SkipDeliveriesRequest, options?: CallOptions): Promise<Skipped> {
    return this.one('POST', path`/api/webhooks/${id}/skip`, {body}, options);
  }

  /**
   * Attempt waiting deliveries now.
   *
   * Ends the webhook's retry delays and a `Retry-After` of its receiver, and lets an open circuit breaker test the
   * receiver at once. An early retry doesn't use up an attempt. Limits and ordering keys still apply. If the webhook is
   * paused or switched off, the response has the warning `webhook_held`.
   */
  tryNow(id: string, options?: CallOptions): Promise<Tried> {
    return this.one('POST', path`/api/webhooks/${id}/try-now`, {}, options);
  }

  /**
   * Dismiss failed deliveries.
   *
   * Dismissed deliveries no longer count as `failed_deliveries`, and bulk replays and automatic resends skip them. They
   * stay in the list with the status `dismissed`, and can still be resent. Safe to repeat. A customer can't dismiss the
   * failures of plugins: it gets the warning `failed_at_sender`, or 409 if it selects no others.
   *
   * Selects the deliveries in the same way as a replay.
   */
  dismissFailures(id: string, body: DismissFailuresRequest, options?: CallOptions): Promise<Dismissed> {
    return this.one('POST', path`/api/webhooks/${id}/dismiss`, {body}, options);
  }

  /**
   * Dismiss failed deliveries of all webhooks.
   *
   * Dismissed deliveries no longer count as `failed_deliveries`, and bulk replays and automatic resends skip them. They
   * stay in the list with the status `dismissed`, and can still be resent. Safe to repeat.
   *
   * Selects the deliveries in the same way as a replay.
   */
  dismissAllFailures(body: DismissAllFailuresRequest, options?: CallOptions): Promise<Dismissed> {
    return this.one('POST', '/api/failures/dismiss', {body}, options);
  }

  /**
   * Stop the retries of a delivery.
   *
   * Turns a delivery that waits into a failed delivery with the error `given_up`. The next event of its ordering key is
   * sent, and you can replay the delivery later. No `delivery.dead` is published. Safe to repeat.
   * Returns 409 if the delivery has ended in another way, or if its first attempt is in progress.
   */
  giveUpDelivery(id: string, body: GiveUpDeliveryRequest, options?: CallOptions): Promise<Delivery> {
    return this.one('POST', path`/api/webhooks/${id}/give-up`, {body}, options);
  }

  /**
   * List events.
   *
   * Lists the tenant's events, newest first. Filtered pages may be short or even empty; continue until `next_cursor` is
   * null. With `text`, each request searches a limited amount of data, and `searched_since` says how far back the
   * search has come. The key of a portal link gets the events that went to its customer's webhooks, with only these
   * deliveries. It gets `data` only if one of them passed no plugins, and can't use `text`. With `ref`, each of its
   * requests searches all fields in the `data` of the next `limit` events in its list.
   */
  listEvents(query?: ListEventsQuery, options?: CallOptions): AsyncGenerator<Event> {
    return this.list('/api/events', query, options);
  }

  /**
   * Get an event.
   *
   * Returns the event with its deliveries to all webhooks, and why other webhooks did not get it.
   */
  getEvent(id: string, query?: GetEventQuery, options?: CallOptions): Promise<Event> {
    return this.one('GET', path`/api/events/${id}`, {query}, options);
  }

  /**
   * Erase an event's data.
   *
   * Deletes the event's data and the stored requests and responses of its attempts. After a 200 response the data is
   * gone from the disks of all nodes that hold the event, and from future backups. A node that held the event earlier
   * may keep a copy until its next compaction. The event's id is kept, so that duplicates are still recognized. So are
   * its type, ordering key, customer and channels.
   * With an admin key, the request also erases the event in deleted tenants of the same name.
   * Waiting and failed deliveries of the event are cancelled; an attempt in progress is completed. 503 means that the
   * data is erased but may still be on a disk, or that not all nodes could be searched for events with this id. Repeat
   * the request until it succeeds.
   */
  eraseEventData(id: string, query?: EraseEventDataQuery, options?: CallOptions): Promise<void> {
    return this.delete(path`/api/events/${id}/data`, {query}, options);
  }

  /**
   * Erase all events with a reference.
   *
   * Erases the data of every event that has the value in one of its type's `references`, as `DELETE
   * /api/events/{id}/data` does for one. That includes events from before the type had these references. An e-mail
   * address is looked for in all fields, unless `field` is set. With `dry_run`, the events are only counted. Before you
   * erase another value, count with `anywhere` too, to see how many events have it elsewhere.
   * A request works for about 10 seconds, which is usually enough. Until `next_cursor` is null, send the request again
   * with that `cursor`, and add up the counts. After a 503 or a lost response, repeat the request until it succeeds,
   * even if no events are left, because their data may still be on a disk.
   * The value is not logged or stored, so an `Idempotency-Key` has no effect. With an admin key, the request also
   * erases in deleted tenants of the same name.
   */
  eraseEvents(body: EraseEventsRequest, options?: CallOptions): Promise<Erasure> {
    return this.one('POST', '/api/events/erase', {body}, options);
  }

  /**
   * Show how far back the stored events reach.
   *
   * A tenant's key gets the times of that tenant's events. An admin key gets those of all tenants. Older events may
   * still be stored for their waiting or failed deliveries. If the disk won't hold the retention, `GET /api/cluster`
   * has the problem `short_retention`.
   */
  getRetention(options?: CallOptions): Promise<Retention> {
    return this.one('GET', '/api/retention', {}, options);
  }

  /**
   * List keys and certificates that expire.
   *
   * Lists the API keys in use and the certificates of active webhooks that expire soon or have expired, the earliest
   * first. An admin also gets the keys that belong to no tenant. `GET /api/cluster` has the certificates of the nodes.
   */
  listExpiries(query?: ListExpiriesQuery, options?: CallOptions): AsyncGenerator<Expiry> {
    return this.list('/api/expiries', query, options);
  }

  /**
   * List what needs attention.
   *
   * Lists all concerns of the tenant with their remedies, the most severe first. The overview, `edgerelay doctor` and
   * the alerts show this judgement.
   */
  listConcerns(query?: ListConcernsQuery, options?: CallOptions): Promise<Concern[]> {
    return this.one('GET', '/api/attention', {query}, options, Array.isArray);
  }

  /**
   * Dismiss a silence.
   *
   * Says that a flow has stopped, or reaches no webhook, on purpose. It is reported again if it returns and stops once
   * more.
   */
  dismissConcern(id: string, options?: CallOptions): Promise<DismissedEvents> {
    return this.one('DELETE', path`/api/attention/${id}`, {}, options);
  }

  /**
   * Count refused events.
   *
   * Counts the tenant's events that any node has refused, by reason. A batch that was refused as a whole counts as one.
   * A count ends 24 hours after its last refusal, or 15 minutes for `unknown_key`, `unknown_endpoint`, `overloaded` and
   * `unavailable`.
   */
  getRefusedEvents(options?: CallOptions): Promise<RefusedEvents> {
    return this.one('GET', '/api/refused-events', {}, options);
  }

  /**
   * Dismiss refused events.
   *
   * The events that were refused until now no longer need attention.
   */
  dismissRefusedEvents(options?: CallOptions): Promise<DismissedEvents> {
    return this.one('DELETE', '/api/refused-events', {}, options);
  }

  /**
   * Count the events that were skipped while the webhook was off.
   *
   * Counts the events that the webhook did not get because it was switched off, once it is on again. Events that its
   * current settings don't select are left out. The count follows changes within seconds.
   */
  getUnsentEvents(id: string, options?: CallOptions): Promise<UnsentEvents> {
    return this.one('GET', path`/api/webhooks/${id}/unsent`, {}, options);
  }

  /**
   * Dismiss the events that were skipped while the webhook was off.
   *
   * The events that were published until now no longer need attention. They can still be resent by id or time.
   */
  dismissUnsentEvents(id: string, options?: CallOptions): Promise<DismissedEvents> {
    return this.one('DELETE', path`/api/webhooks/${id}/unsent`, {}, options);
  }

  /**
   * Resend the events that were skipped while the webhook was off.
   *
   * Starts a job that sends these events with the current filter and plugins. It also sends the failed deliveries whose
   * error is from the filter or a plugin. Safe to repeat.
   */
  resendUnsentEvents(id: string, body?: ResendUnsentEventsRequest, options?: CallOptions): Promise<Replayed> {
    return this.one('POST', path`/api/webhooks/${id}/unsent/resend`, {body}, options);
  }

  /**
   * List inbound endpoints.
   *
   * Lists the tenant's inbound endpoints by name.
   */
  listInbound(query?: ListQuery, options?: CallOptions): AsyncGenerator<Inbound> {
    return this.list('/api/inbound', query, options);
  }

  /**
   * Create an inbound endpoint.
   *
   * Needs `name`, `provider` and `secret`. Enter the `url` of the response at the provider. A signed request to it
   * becomes an event, and gets 200 when the event is on the disks of a majority. A tenant can have 100 endpoints.
   */
  createInbound(body: InboundInput, options?: CallOptions): Promise<Inbound> {
    return this.one('POST', '/api/inbound', {body}, options);
  }

  /** Get an inbound endpoint. */
  getInbound(id: string, options?: CallOptions): Promise<Inbound> {
    return this.one('GET', path`/api/inbound/${id}`, {}, options);
  }

  /**
   * Change an inbound endpoint.
   *
   * Changes the given fields. The `url` stays the same. After a change of `secret`, the previous one is valid for 24
   * more hours.
   */
  updateInbound(id: string, body: InboundInput, options?: CallOptions): Promise<Inbound> {
    return this.one('PUT', path`/api/inbound/${id}`, {body}, options);
  }

  /** Change an inbound endpoint (same as PUT). */
  changeInbound(id: string, body: InboundInput, options?: CallOptions): Promise<Inbound> {
    return this.one('PATCH', path`/api/inbound/${id}`, {body}, options);
  }

  /**
   * Delete an inbound endpoint.
   *
   * Its URL stops working permanently. Its events and event types stay. An endpoint with kept requests can't be
   * deleted.
   */
  deleteInbound(id: string, options?: CallOptions): Promise<void> {
    return this.delete(path`/api/inbound/${id}`, {}, options);
  }

  /**
   * List the last requests to an inbound endpoint.
   *
   * Lists the last 10 requests of each result, and 10 more with warnings, newest first. Each node keeps its requests in
   * memory, so those of a node that has restarted or can't be reached are missing.
   */
  listInboundRequests(id: string, options?: CallOptions): Promise<InboundRequest[]> {
    return this.one('GET', path`/api/inbound/${id}/requests`, {}, options, Array.isArray);
  }

  /**
   * Retry the kept requests of an inbound endpoint.
   *
   * Runs them through the endpoint's current plugin, oldest first, and stores their events. It needs a plugin. A
   * request that fails again or is rejected stays, and so do later ones with its ordering key. Repeat the call with
   * `cursor` until `next_cursor` is null. Repeating a call stores no event twice.
   */
  retryInbound(id: string, body?: RetryInboundRequest, options?: CallOptions): Promise<InboundRetry> {
    return this.one('POST', path`/api/inbound/${id}/retry`, {body}, options);
  }

  /**
   * Test an inbound endpoint with a sample request.
   *
   * Shows the events and the response that a request would cause. It needs no signature, and nothing is stored. One of
   * `plugin`, `source` and `module` can take the place of the endpoint's plugin.
   */
  testInbound(id: string, body?: InboundTest, options?: CallOptions): Promise<InboundTestResult> {
    return this.one('POST', path`/api/inbound/${id}/test`, {body}, options);
  }

  /**
   * Plan a configuration.
   *
   * Compares a whole configuration with the tenant, and lists the requests that make the tenant match it. Nothing is
   * sent or stored. `edgerelay apply` uses this route, and the manual's page *Configuration in Git* has the rules.
   * The response is 400 if a part is invalid, the name of a webhook is ambiguous, or a changed plugin fails its test.
   * Plan again after uploading the plugins, because the numbers of their versions are known only then.
   * The warnings `secret_kept` and `refresh_token_kept` name differences that no step can remove.
   *
   * At most 64 MiB.
   */
  planConfiguration(body: PlanConfigurationRequest, options?: CallOptions): Promise<Plan> {
    return this.one('POST', '/api/plan', {body}, options);
  }

  /**
   * List plugins.
   *
   * Lists the newest version of each plugin by name.
   */
  listPlugins(query?: ListQuery, options?: CallOptions): AsyncGenerator<Plugin> {
    return this.list('/api/plugins', query, options);
  }

  /**
   * Upload a plugin.
   *
   * Creates the next version of a plugin. Versions never change: `redact@3` is always the same module, and `redact` is
   * the newest version. Uploading the newest version again returns that version.
   * The module is first checked, compiled and started. If that fails, nothing is created, and the response is 400 with
   * the field `module` and the reason. Then the plugin is tried on a sample event with the configs of the webhooks that
   * will use the new version, or else of those that name a version, or else without a config. If the sample doesn't fit
   * a webhook, because there is none or the webhook's current version fails on it too, a stored event that the new
   * version delivers replaces it. At most ten combinations of config and event type are tried. `trial` has the result:
   * the first failure, or else the last run. A failure is only a warning, unless you set `on_failed_trial`.
   * Webhooks that use the plugin without a version switch to the new one for every event that is published after this
   * response.
   *
   * The .wasm file, by default at most 8 MiB (flag `--plugin-module-bytes`), or a script in JavaScript of at most 1
   * MiB.
   */
  pushPlugin(file: Uint8Array | string, query: PushPluginQuery, options?: CallOptions): Promise<PluginWithCompileMs> {
    return this.one('POST', '/api/plugins', {file, query}, options);
  }

  /**
   * Get a plugin.
   *
   * Returns the newest version, or the one in the path.
   */
  getPlugin(name: string, options?: CallOptions): Promise<Plugin> {
    return this.one('GET', path`/api/plugins/${name}`, {}, options);
  }

  /**
   * Delete a plugin.
   *
   * Deletes one version, or all versions if the path has none. Returns 409 if a webhook uses it. Events that were
   * already published with this version are still delivered through it. Version numbers are not reused.
   */
  deletePlugin(name: string, options?: CallOptions): Promise<void> {
    return this.delete(path`/api/plugins/${name}`, {}, options);
  }

  /**
   * List a plugin's versions.
   *
   * Lists the plugin's versions, newest first, without deleted ones.
   */
  listPluginVersions(name: string, query?: ListQuery, options?: CallOptions): AsyncGenerator<Plugin> {
    return this.list(path`/api/plugins/${name}/versions`, query, options);
  }

  /**
   * Download a plugin.
   *
   * Returns the newest version, or the one in the path, exactly as it was uploaded: a script or a module.
   */
  pullPlugin(name: string, options?: CallOptions): Promise<Uint8Array> {
    return this.bytes(path`/api/plugins/${name}/module`, options);
  }

  /**
   * Test code before its upload.
   *
   * Runs a script or module on an event without creating a version, and without sending or storing anything. The code
   * is checked as in an upload: if it can't be used, the response is 400 with the field `source` or `module` and the
   * reason.
   *
   * The code, and either a published event (`event_id`) or one that you make up (`event` and `data`).
   */
  testCode(body: TestCodeRequest, options?: CallOptions): Promise<DryRun> {
    return this.one('POST', '/api/plugins/test', {body}, options);
  }

  /**
   * Test a plugin.
   *
   * Runs a plugin on an event without sending or storing anything. Without a body, uses the sample of the first event
   * type that has one.
   *
   * Either a published event (`event_id`) or one that you make up (`event` and `data`). At most 64 KiB plus four times
   * the flag `--max-event-bytes`.
   */
  testPlugin(name: string, body?: TestPluginRequest, options?: CallOptions): Promise<DryRun> {
    return this.one('POST', path`/api/plugins/${name}/test`, {body}, options);
  }

  /**
   * Try a stopped plugin again.
   *
   * The webhook's waiting deliveries are processed again. Returns 404 if the plugin is not stopped for this webhook.
   */
  releasePlugin(id: string, name: string, options?: CallOptions): Promise<Webhook> {
    return this.one('POST', path`/api/webhooks/${id}/plugins/${name}/release`, {}, options);
  }

  /**
   * Preview a change of a webhook.
   *
   * Runs the newest 1,000 events that the webhook subscribes to, now or after the change, through its current and its
   * changed settings, and compares the results. Nothing is sent or stored. The response takes at most about 10 s.
   * Method, URL, body, the webhook's own headers and those of plugins are compared. Signatures and authentication are
   * not, and both versions count as active. Rules for responses are not previewed.
   *
   * The body of a change, such as `filter`, `plugins` or `events`.
   */
  previewWebhook(id: string, body: WebhookChange, options?: CallOptions): Promise<Preview> {
    return this.one('POST', path`/api/webhooks/${id}/preview`, {body}, options);
  }

  /**
   * Preview an upload.
   *
   * Checks and tries a script or module as an upload does, but creates no version. Then it makes a preview for each
   * webhook that would use the new version at once, because it names none. These previews share 10 s. Nothing is sent
   * or stored. If the module can't be used, the response is 400 with the field `module` and the reason.
   *
   * The same as in an upload.
   */
  previewPlugin(name: string, file: Uint8Array | string, query: PreviewPluginQuery, options?: CallOptions):
  Promise<PluginPreview> {
    return this.one('POST', path`/api/plugins/${name}/preview`, {file, query}, options);
  }

  /**
   * List event types.
   *
   * Lists the built-in event types, then the tenant's own by name. A customer's key gets no hidden types.
   */
  listEventTypes(query?: ListEventTypesQuery, options?: CallOptions): AsyncGenerator<EventType> {
    return this.list('/api/event-types', query, options);
  }

  /**
   * Preview a schema.
   *
   * Checks the newest 1,000 stored events of a type against the schema that it would have after a `PUT` with these
   * fields. It stops after 5 seconds, and stores nothing.
   *
   * At most 4 MiB.
   */
  previewEventType(body: PreviewEventTypeRequest, options?: CallOptions): Promise<SchemaPreview> {
    return this.one('POST', '/api/event-types/preview', {body}, options);
  }

  /**
   * Get an event type.
   *
   * A type of an inbound endpoint without a sample gets its provider's. If the provider has one, the type can be read,
   * changed and published before its first event.
   */
  getEventType(id: string, options?: CallOptions): Promise<EventType> {
    return this.one('GET', path`/api/event-types/${id}`, {}, options);
  }

  /**
   * Create or change an event type.
   *
   * Creates the event type, or changes the given fields of an existing one, which may be built in; null removes a
   * field. The name has 1 to 128 characters: words of `A-Za-z0-9_:-` joined by dots or slashes, such as `invoice.paid`
   * or `orders/create`. Case matters. It must not start with `webhook.` or `delivery.`. Events that are published after
   * this response must match the schema. The warning `pattern_not_checked` names each pattern that checks leave out.
   * The warning `schema_refuses_events` says that a new schema does not fit recent events.
   *
   * At most 4 MiB.
   */
  putEventType(id: string, body: PutEventTypeRequest, options?: CallOptions): Promise<EventType> {
    return this.one('PUT', path`/api/event-types/${id}`, {body}, options);
  }

  /**
   * Delete a custom event type.
   *
   * The event type can no longer be published. Webhooks keep it in their `events`, but receive nothing of it until it
   * is created again. If it replaced a built-in type, that one applies again, and is not hidden.
   */
  deleteEventType(id: string, options?: CallOptions): Promise<void> {
    return this.delete(path`/api/event-types/${id}`, {}, options);
  }

  /**
   * List webhooks.
   *
   * Lists the tenant's webhooks, newest first. Filtered pages may be short or even empty; continue until `next_cursor`
   * is null.
   */
  listWebhooks(query?: ListWebhooksQuery, options?: CallOptions): AsyncGenerator<Webhook> {
    return this.list('/api/webhooks', query, options);
  }

  /**
   * Create a webhook.
   *
   * The webhook receives every matching event that is published after this response, and with `since` the earlier ones
   * too. Save the `secret`: the receiver needs it to verify signatures, and it is shown only here and after a rotation.
   */
  createWebhook(body: NewWebhook, options?: CallOptions): Promise<WebhookWithSecret> {
    return this.one('POST', '/api/webhooks', {body}, options);
  }

  /**
   * List retry presets.
   *
   * Lists the values of `retry.preset`. The first one, `default`, applies to webhooks that are created without retry
   * settings. The tenant's settings or the flag `--default-retry` set it.
   */
  listRetryPresets(options?: CallOptions): Promise<RetryPreset[]> {
    return this.one('GET', '/api/retry-presets', {}, options, Array.isArray);
  }

  /** Get a webhook. */
  getWebhook(id: string, options?: CallOptions): Promise<Webhook> {
    return this.one('GET', path`/api/webhooks/${id}`, {}, options);
  }

  /**
   * Change a webhook.
   *
   * Changes the given fields, like PATCH. You can send back the response of GET: read-only fields are ignored.
   */
  putWebhook(id: string, body: WebhookChange, options?: CallOptions): Promise<Webhook> {
    return this.one('PUT', path`/api/webhooks/${id}`, {body}, options);
  }

  /**
   * Change a webhook.
   *
   * Changes the given fields.
   */
  changeWebhook(id: string, body: WebhookChange, options?: CallOptions): Promise<Webhook> {
    return this.one('PATCH', path`/api/webhooks/${id}`, {body}, options);
  }

  /**
   * Delete a webhook.
   *
   * Cancels its waiting deliveries. Its failed deliveries are deleted a day later. Its name, masked URL and log stay
   * until its events expire. The key of a portal link gets 409 if the tenant has given the webhook plugins or a filter.
   */
  deleteWebhook(id: string, options?: CallOptions): Promise<void> {
    return this.delete(path`/api/webhooks/${id}`, {}, options);
  }

  /**
   * List deleted webhooks.
   *
   * Lists the deleted webhooks whose attempts `GET /api/webhooks/{id}/logs` still lists, the last created first. They
   * are kept until their events expire: up to 1,000 of the tenant's own, and 100 of each customer. Beyond that, the one
   * that existed for the shortest time is removed. Filtered pages may be short or even empty; continue until
   * `next_cursor` is null.
   */
  listDeletedWebhooks(query?: ListDeletedWebhooksQuery, options?: CallOptions): AsyncGenerator<DeletedWebhook> {
    return this.list('/api/deleted-webhooks', query, options);
  }

  /**
   * Rotate the secret.
   *
   * Creates a new secret. During the grace period both secrets are valid: `webhook-signature` contains a signature with
   * each, `X-Webhook-Signature` uses the old secret and `X-Webhook-Signature-Next` the new one. Configure the receiver
   * with the new secret, then send `{"finish":true}` or wait until the grace period ends.
   * If you rotate again during the grace period, the second new secret replaces the first, and the response has a
   * warning.
   */
  rotateSecret(id: string, body?: RotateSecretRequest, options?: CallOptions): Promise<WebhookWithSecret> {
    return this.one('POST', path`/api/webhooks/${id}/secret/rotate`, {body}, options);
  }

  /**
   * Test a filter.
   *
   * Evaluates a filter on an event without sending or storing anything. Without a body, tests the webhook's own filter
   * with the sample of its first event type that has one.
   *
   * Either a published event (`event_id`) or one that you make up (`event` and `data`). At most 64 KiB plus four times
   * the flag `--max-event-bytes`.
   */
  testFilter(id: string, body?: TestFilterRequest, options?: CallOptions): Promise<FilterTrial> {
    return this.one('POST', path`/api/webhooks/${id}/filter/test`, {body}, options);
  }

  /**
   * List tenants.
   *
   * The former name of `/api/tenants`.
   */
  listStores(query?: ListStoresQuery, options?: CallOptions): AsyncGenerator<Store> {
    return this.list('/api/stores', query, options);
  }

  /**
   * Create a tenant.
   *
   * The former name of `/api/tenants`.
   */
  createStore(body: CreateStoreRequest, options?: CallOptions): Promise<Store> {
    return this.one('POST', '/api/stores', {body}, options);
  }

  /**
   * Delete a tenant.
   *
   * The former name of `/api/tenants/{id}`.
   */
  deleteStore(id: string, options?: CallOptions): Promise<void> {
    return this.delete(path`/api/stores/${id}`, {}, options);
  }
}
