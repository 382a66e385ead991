// Generated from the OpenAPI document by `make reference`.

import {Caller, path, type CallOptions} from './call.js';
import type {
  Attempt, Audit, Cluster, Concern, ConfirmBackupRequest, CreateKeyRequest, CreatePortalLinkRequest,
  CreateTenantRequest, CustomerSummary, DeletedWebhook, Delivery, DismissAllFailuresRequest, DismissFailuresRequest,
  Dismissed, DismissedEvents, DryRun, EraseEventDataQuery, EraseEventsRequest, Erasure, Event, EventType, Expiry,
  Failure, FailureCause, FilterTrial, GetEventQuery, GetStatsQuery, GetTotalsQuery, GiveUpDeliveryRequest, Inbound,
  InboundInput, InboundRequest, InboundRetry, InboundTest, InboundTestResult, Job, KeptRequest, Key, KeyWithKey,
  ListAllFailureCausesQuery, ListAllFailuresQuery, ListAttemptsQuery, ListAuditQuery, ListConcernsQuery,
  ListCustomersQuery, ListDeletedWebhooksQuery, ListEventTypesQuery, ListEventsQuery, ListExpiriesQuery,
  ListFailureCausesQuery, ListFailuresQuery, ListOutagesQuery, ListPortalLinksQuery, ListProblemsQuery, ListQuery,
  ListTenantsQuery, ListWebhooksQuery, NewWebhook, Outage, Plan, PlanConfigurationRequest, Plugin, PluginPreview,
  PluginWithCompileMs, PortalLink, PortalLinkWithUrl, Preview, PreviewEventTypeRequest, PreviewPluginQuery, Problem,
  PushPluginQuery, PutEventTypeRequest, RefusedEvents, RemoveNodeQuery, Repair, RepairClusterRequest,
  RepartitionClusterRequest, ReplayAllFailuresRequest, ReplayFailuresRequest, Replayed, ResendEventsRequest,
  ResendUnsentEventsRequest, Retention, RetryInboundRequest, RetryPreset, RotateSecretKeyRequest, RotateSecretRequest,
  SchemaPreview, SecretKeys, SetLeaderZonesRequest, SetReplicasRequest, SkipDeliveriesRequest, Skipped, Stats, Store,
  StoreSettings, TestCodeRequest, TestFilterRequest, TestPluginRequest, TestWebhookRequest, Totals,
  TransferPartitionRequest, Tried, UnsentEvents, Verification, VerifyClusterRequest, Webhook, WebhookChange,
  WebhookWithSecret
} from './types.js';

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
   * receiver at once. An early retry doesn't use up an attempt. Limits, ordering keys and `delay_ms` still apply. If
   * the webhook is paused or switched off, the response has the warning `webhook_held`, and with a delay
   * `delivery_waits`.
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
   * requests searches up to `limit` events of its list: all fields in their `data`, and the bodies that plugins made in
   * their last attempts. It gets 429 if it has used up its time for plugins.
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
   * List the kept requests of an inbound endpoint.
   *
   * Lists the requests that `kept_requests` counts, oldest first, without their contents. A page of large requests can
   * have fewer rows than `limit`.
   */
  listKeptRequests(id: string, query?: ListQuery, options?: CallOptions): AsyncGenerator<KeptRequest> {
    return this.list(path`/api/inbound/${id}/kept`, query, options);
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
   * will use the new version, or else of those that name a version, or else without a config. If it fails on the
   * sample, a stored event that the new version delivers replaces the sample. At most ten combinations of config and
   * event type are tried. `trial` has the result: the first failure, or else the last run. A failure is only a warning,
   * unless you set `on_failed_trial`.
   * Webhooks that use the plugin without a version switch to the new one for every event that is published after this
   * response.
   *
   * The .wasm file or a script without imports, by default at most 8 MiB (flag `--plugin-module-bytes`). TypeScript is
   * stored as JavaScript, without its types and comments.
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
   * Returns the newest version, or the one in the path, exactly as it was uploaded: a script or a module. TypeScript is
   * returned as JavaScript.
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
}
