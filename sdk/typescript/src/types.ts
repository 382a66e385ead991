// Generated from the OpenAPI document by `make reference`.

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
  /** Present if the event was erased, so it can't be resent. */
  erased?: true;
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
   * query, a token in its path, signing secrets and private keys. If such a secret was replaced, `new` ends with `
   * (hidden part replaced)`. For a secret that nobody can read, that includes entering the same value again.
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
  /** The user name. With `basic`, it has no colon. */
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
  /** The results of the checks that `edgerelay doctor` and the admin UI show. */
  findings?: ClusterFinding[];
  /** A sentence that says whether events are accepted, and whether another node may fail. */
  availability?: string;
  /** How many replicas each partition has if there are enough nodes. */
  replicas: 3 | 5;
  /** The zones whose nodes lead; empty if all nodes do. */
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
  /** When the key expires; null for never. */
  expires_at?: string | Date | number | null;
}

export interface CreatePortalLinkRequest {
  customer: string;
  /** When the link expires, at most 30 days from now; by default in a day. */
  expires_at?: string | Date | number | null;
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
   * The ids of the events that the receiver's responses have become, oldest first. Each resend makes another. Only if
   * there are any, and not in lists.
   */
  response_event_ids?: string[];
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
  /**
   * The id of the event whose delivery had this event as its response (`response_event` of a webhook). Both have the
   * same `ordering_key`. Only if there is one.
   */
  response_to?: string;
  /** The request body in which `ref` was found. Only for the key of a portal link, if plugins made the body. */
  sent_body?: string;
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
  /**
   * With the status `replayed`: how the delivery has ended, if that is still stored. `skipped` replaces `superseded`
   * for the key of a portal link if the webhook has plugins.
   */
  delivery_status?: 'succeeded' | 'filtered' | 'superseded' | 'cancelled' | 'skipped';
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

/** While a node of version 0.6.0 holds the request, only `event_id` may be set. */
export interface KeptRequest {
  /** The request's event `delivery.inbound_failed`. Erasing it deletes the request. */
  event_id: string;
  /** When the request arrived. */
  at: string | null;
  /** The event type of the request's topic. */
  event: string | null;
  /** Why the request was kept. A retry doesn't change it. */
  reason: string | null;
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
  /**
   * Search in the events' data, ignoring case. At most 200 bytes. If plugins may have changed an event, the key of a
   * portal link searches the request's body instead.
   */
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
  method?: 'POST' | 'PUT' | 'PATCH' | 'DELETE' | 'GET';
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
  /**
   * The HTTP method of requests, unless a plugin sets another. Empty or null means POST. GET sends no body, so it can't
   * be used with `batch` or another `format`.
   */
  method?: 'POST' | 'PUT' | 'PATCH' | 'DELETE' | 'GET' | '' | null;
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
  /**
   * An event type. Each successful response becomes an event of this type, with the data `{status, body, request: {id,
   * event, data}}`, the same `ordering_key` and `channels`, and no customer. It needs an HTTP URL, and can't be used
   * with `batch` or system events. Null for none. The key of a portal link can't set this, and doesn't see it.
   */
  response_event?: string | null;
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
   * How long after its acceptance the webhook gets each event, at most half of the retention. A change also applies to
   * the events that wait. Resends and test events are not delayed. The key of a portal link can't set this, and doesn't
   * see it.
   */
  delay_ms?: number;
  /**
   * A CEL expression that names an event's group. Groups of waiting events take turns, one request each. It is written
   * like a filter, and can use `event`, `customer` and `data`. Empty or null means `event`, the event's type. Events
   * for which it fails or is empty form one more group. A change also applies to the events that wait. The key of a
   * portal link can't set this, and doesn't see it.
   */
  fair_by?: string | null;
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
  /** The partitions that the node leads accept no events. */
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
   * The state of the node's clock; null if it is unknown. `agreed`: the majority of the nodes has the same time. `off`:
   * this node differs by more than a minute; it uses the time of the others and gives up its leaderships. `disputed`:
   * no majority has the same time, and no expired data is deleted until one has. `alone`: there is no other node to
   * compare with.
   * `unconfirmed`: the clock has jumped, and it is unknown whether the old or the new time is right. Data is kept
   * longer: a single node deletes nothing by the new time for a day. If the time is right now, confirm it with `POST
   * /api/cluster/confirm-clock`.
   */
  clock: 'starting' | 'alone' | 'agreed' | 'off' | 'disputed' | 'unconfirmed' | null;
  /** Why the node that answered has no connection to this one; null if it has one. */
  connection_error: string | null;
  /** The certificates that the node uses; empty if it uses none. */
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
  /** What is wrong with the node; empty if it is unreachable. */
  problems: NodeProblem[];
  /** The settings that must be the same on all nodes, by the name of the flag; empty if the node is unreachable. */
  settings: Record<string, string>;
  /** Null if the node is unreachable or has just started. */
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
  /** Always null. Clients that were generated for 0.6.0 require the field. */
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
  /**
   * When the event of the oldest waiting delivery was published, plus `delay_ms`; null if none is due or it is unknown.
   */
  backlog_since: string | null;
  /** The number of log entries that the slowest replica has not applied yet. */
  lag: number;
  /** True while replicas are being moved, added or removed, or are catching up. */
  moving: boolean;
  /** The running nodes whose replicas can't stand in for another one yet. */
  behind?: string[];
  /** The running nodes to which the partition is being copied. */
  receiving?: string[];
  /** How many replicas vote; 0 if unknown. A new replica votes once it is copied. */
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
  /**
   * The version fails on every call, or was stopped, for one of its webhooks. Their `state` has the details. Also true
   * if it has failed on the last request to one of its inbound endpoints.
   */
  failing: boolean;
  usage?: PluginUsage;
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

/** How all versions of a plugin are used. Only in the list of plugins, and when you get one. */
export interface PluginUsage {
  /** The worst state of the versions in use. */
  status: 'unused' | 'active' | 'failing' | 'stopped';
  /** The versions in use, ascending. */
  versions: number[];
  /** The number of webhooks and inbound endpoints that use any version. */
  users: number;
  /** The sum of `stats.calls` of the versions in use. */
  calls: number;
  /** The sum of their `stats.errors`. */
  errors: number;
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
  /**
   * The version fails on every call, or was stopped, for one of its webhooks. Their `state` has the details. Also true
   * if it has failed on the last request to one of its inbound endpoints.
   */
  failing: boolean;
  usage?: PluginUsage;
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
  /** When the oldest waiting event was published, plus `delay_ms`. Null if none is due. */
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
  /**
   * The system whose form the signature has. `none` means no additional signature, although the tenant's settings have
   * one.
   */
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
  /**
   * The groups of `fair_by` with the most deliveries that are due and wait for their first attempt, the longest first.
   * The time range doesn't apply. The numbers can lag, and leave out nodes that don't answer. A customer gets only
   * event types that are in `by_event`, and only if `fair_by` is the default.
   */
  groups: StatsGroup[];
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
  /** When the oldest waiting event was published, plus `delay_ms`. Null if none is due. */
  since: string | null;
}

export interface StatsByEvent {
  deliveries: number;
  succeeded: number;
  failed: number;
  filtered: number;
  superseded: number;
}

export interface StatsGroup {
  /**
   * The value of `fair_by`, cut at 256 bytes. It is empty for events without a value, for groups beyond the limit, and
   * for events that were queued before the backlog began.
   */
  name: string;
  waiting: number;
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
   * `queued`: it is next in line, or being sent. `delayed`: the webhook has `delay_ms`, and the event is due at
   * `next_attempt_at`. `retry`: an attempt failed, and the next one has a time. `in_order`: an earlier event with the
   * same ordering key, or a running resend, comes first. `on_hold`: the receiver fails constantly and is only tried
   * from time to time, or the webhook needs a new login. `retry_after`: the receiver has asked to wait. `paused`,
   * `inactive`: the webhook is paused or switched off. `plugin_stopped`: a plugin kept failing. `all_paused`: an
   * administrator has paused all deliveries.
   */
  reason: 'queued' | 'delayed' | 'retry' | 'in_order' | 'on_hold' | 'retry_after' | 'paused' | 'inactive' |
  'plugin_stopped' | 'all_paused';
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
  /**
   * The HTTP method of requests, unless a plugin sets another. Empty or null means POST. GET sends no body, so it can't
   * be used with `batch` or another `format`.
   */
  method: 'POST' | 'PUT' | 'PATCH' | 'DELETE' | 'GET';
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
  /**
   * An event type. Each successful response becomes an event of this type, with the data `{status, body, request: {id,
   * event, data}}`, the same `ordering_key` and `channels`, and no customer. It needs an HTTP URL, and can't be used
   * with `batch` or system events. Null for none. The key of a portal link can't set this, and doesn't see it.
   */
  response_event: string | null;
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
   * How long after its acceptance the webhook gets each event, at most half of the retention. A change also applies to
   * the events that wait. Resends and test events are not delayed. The key of a portal link can't set this, and doesn't
   * see it.
   */
  delay_ms: number;
  /**
   * A CEL expression that names an event's group. Groups of waiting events take turns, one request each. It is written
   * like a filter, and can use `event`, `customer` and `data`. Empty or null means `event`, the event's type. Events
   * for which it fails or is empty form one more group. A change also applies to the events that wait. The key of a
   * portal link can't set this, and doesn't see it.
   */
  fair_by: string;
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
  /**
   * The HTTP method of requests, unless a plugin sets another. Empty or null means POST. GET sends no body, so it can't
   * be used with `batch` or another `format`.
   */
  method?: 'POST' | 'PUT' | 'PATCH' | 'DELETE' | 'GET' | '' | null;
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
  /**
   * An event type. Each successful response becomes an event of this type, with the data `{status, body, request: {id,
   * event, data}}`, the same `ordering_key` and `channels`, and no customer. It needs an HTTP URL, and can't be used
   * with `batch` or system events. Null for none. The key of a portal link can't set this, and doesn't see it.
   */
  response_event?: string | null;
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
   * How long after its acceptance the webhook gets each event, at most half of the retention. A change also applies to
   * the events that wait. Resends and test events are not delayed. The key of a portal link can't set this, and doesn't
   * see it.
   */
  delay_ms?: number;
  /**
   * A CEL expression that names an event's group. Groups of waiting events take turns, one request each. It is written
   * like a filter, and can use `event`, `customer` and `data`. Empty or null means `event`, the event's type. Events
   * for which it fails or is empty form one more group. A change also applies to the events that wait. The key of a
   * portal link can't set this, and doesn't see it.
   */
  fair_by?: string | null;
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
  /** Show `summary` and `reason` instead. Clients that were generated for 0.6.0 require the field. */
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
  /**
   * The HTTP method of requests, unless a plugin sets another. Empty or null means POST. GET sends no body, so it can't
   * be used with `batch` or another `format`.
   */
  method: 'POST' | 'PUT' | 'PATCH' | 'DELETE' | 'GET';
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
  /**
   * An event type. Each successful response becomes an event of this type, with the data `{status, body, request: {id,
   * event, data}}`, the same `ordering_key` and `channels`, and no customer. It needs an HTTP URL, and can't be used
   * with `batch` or system events. Null for none. The key of a portal link can't set this, and doesn't see it.
   */
  response_event: string | null;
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
   * How long after its acceptance the webhook gets each event, at most half of the retention. A change also applies to
   * the events that wait. Resends and test events are not delayed. The key of a portal link can't set this, and doesn't
   * see it.
   */
  delay_ms: number;
  /**
   * A CEL expression that names an event's group. Groups of waiting events take turns, one request each. It is written
   * like a filter, and can use `event`, `customer` and `data`. Empty or null means `event`, the event's type. Events
   * for which it fails or is empty form one more group. A change also applies to the events that wait. The key of a
   * portal link can't set this, and doesn't see it.
   */
  fair_by: string;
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
