# Generated from the OpenAPI document by `make reference`.
"""The API's routes."""

from collections.abc import AsyncGenerator, Iterator
from typing import Unpack, cast

from ._call import path
from ._run import AsyncRunner, Runner
from ._types import (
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
)


class Routes(Runner):
    """The API's routes. Each method has the name of its operation in the API's documentation."""

    def list_tenants(self, **query: Unpack[ListTenantsQuery]) -> Iterator[Store]:
        """List tenants.

        Lists all tenants by name.
        """
        return self._each(self._pages("/api/tenants", query=query))

    def create_tenant(self, **body: Unpack[CreateTenantRequest]) -> Store:
        """Create a tenant.

        A tenant has its own webhooks, events, event types, plugins and API keys, and can't see those of other tenants.
        """
        return cast("Store", self._run(self._one("POST", "/api/tenants", body=body)))

    def delete_tenant(self, id: str, /) -> None:
        """Delete a tenant.

        Deletes the tenant with its webhooks, event types, plugins and API keys, and cancels its waiting deliveries. Its
        events can no longer be read, and are deleted at the end of their retention. If the request fails, repeat it.
        The tenant `default` can't be deleted.
        """
        self._run(self._delete(path("/api/tenants/{id}", id)))

    def get_settings(self) -> StoreSettings:
        """Get the tenant's settings.

        The settings that apply to the whole tenant.
        """
        return cast("StoreSettings", self._run(self._one("GET", "/api/settings")))

    def put_settings(self, **body: Unpack[StoreSettings]) -> StoreSettings:
        """Change the tenant's settings.

        Works like `PATCH`: settings that you leave out keep their value.
        """
        return cast("StoreSettings", self._run(self._one("PUT", "/api/settings", body=body)))

    def change_settings(self, **body: Unpack[StoreSettings]) -> StoreSettings:
        """Change the tenant's settings.

        Settings that you leave out keep their value.
        """
        return cast("StoreSettings", self._run(self._one("PATCH", "/api/settings", body=body)))

    def list_customers(self, **query: Unpack[ListCustomersQuery]) -> Iterator[CustomerSummary]:
        """List customers.

        Lists the customers that have a webhook or a valid portal link, by id. Customers are not created or deleted:
        they exist as long as one of these names them.
        """
        return self._each(self._pages("/api/customers", query=query))

    def list_portal_links(self, **query: Unpack[ListPortalLinksQuery]) -> Iterator[PortalLink]:
        """List portal links.

        Lists the links that are valid, newest first. The links themselves are not shown, because only hashes are
        stored.
        """
        return self._each(self._pages("/api/portal-links", query=query))

    def create_portal_link(self, **body: Unpack[CreatePortalLinkRequest]) -> PortalLinkWithUrl:
        """Create a portal link.

        With the link, a customer of yours manages its own webhooks in a browser: it creates, tests and repairs them,
        and replays failed deliveries. It sees nothing of other customers. Create a link whenever a customer opens the
        portal in your application.
        """
        return cast("PortalLinkWithUrl", self._run(self._one("POST", "/api/portal-links", body=body)))

    def delete_portal_link(self, id: str, /) -> None:
        """Revoke a portal link.

        The link stops working immediately, on all nodes.
        """
        self._run(self._delete(path("/api/portal-links/{id}", id)))

    def list_keys(self, **query: Unpack[ListQuery]) -> Iterator[Key]:
        """List API keys.

        Lists API keys, newest first. The keys themselves are not shown, because only their hashes are stored.
        """
        return self._each(self._pages("/api/keys", query=query))

    def create_key(self, **body: Unpack[CreateKeyRequest]) -> KeyWithKey:
        """Create an API key.

        Save the `key` from the response: it is shown only once. The first key must have the role `admin`. After it is
        created, every request needs a key.
        """
        return cast("KeyWithKey", self._run(self._one("POST", "/api/keys", body=body)))

    def delete_key(self, id: str, /) -> None:
        """Revoke an API key.

        The key stops working immediately, on all nodes. An admin key can't revoke itself if it is the last one.
        """
        self._run(self._delete(path("/api/keys/{id}", id)))

    def list_audit(self, **query: Unpack[ListAuditQuery]) -> Iterator[Audit]:
        """List the audit log.

        Lists who changed what, newest first: in all tenants, or in the one that the request names. A filtered page may
        be short or empty, so continue until `next_cursor` is null.
        """
        return self._each(self._pages("/api/audit", query=query))

    def get_cluster(self) -> Cluster:
        """Get the cluster's state.

        Returns the nodes and partitions as they are now. A node that doesn't respond within a second is `unreachable`.
        This also works when the majority of the nodes is down.
        """
        return cast("Cluster", self._run(self._one("GET", "/api/cluster")))

    def confirm_backup(self, **body: Unpack[ConfirmBackupRequest]) -> Cluster:
        """Confirm that a backup is stored.

        Sets `last_backup_at`, which the metrics and `edgerelay doctor` report. `edgerelay cluster backup` sends this
        request after it has verified a file and written it to disk. Returns 503 if a node runs a version that doesn't
        record backups.
        """
        return cast("Cluster", self._run(self._one("POST", "/api/cluster/confirm-backup", body=body)))

    def rebalance_cluster(self) -> Cluster:
        """Rebalance the partition leaders.

        Spreads the leaders of the partitions over the nodes: by the load of the last minute, or by number if there is
        no load or no difference. A leader moves only if that makes a clear difference, so the request is safe to
        repeat.
        The leaders move one after another, each after its attempts in progress have ended. The response doesn't wait
        for that; the first node in `replicas` is the one that will lead.
        """
        return cast("Cluster", self._run(self._one("POST", "/api/cluster/rebalance")))

    def pause_deliveries(self) -> Cluster:
        """Pause all deliveries.

        Events are still accepted. Nothing is delivered or retried until `POST /api/cluster/resume`; replay jobs wait
        too. Attempts in progress end. Test deliveries are still sent.
        Waiting deliveries don't expire during the pause: it doesn't count towards the retention. Each webhook keeps its
        own `paused`.
        A restored cluster (`edgerelay cluster restore`) starts paused. Returns 503 if a node runs a version that
        doesn't support the pause.
        """
        return cast("Cluster", self._run(self._one("POST", "/api/cluster/pause")))

    def resume_deliveries(self) -> Cluster:
        """Resume all deliveries.

        Waiting deliveries are made now.
        """
        return cast("Cluster", self._run(self._one("POST", "/api/cluster/resume")))

    def rotate_secret_key(self, **body: Unpack[RotateSecretKeyRequest]) -> SecretKeys:
        """Replace the key that encrypts secrets.

        Creates a new key on all nodes and encrypts the secrets and header values of all webhooks with it. The secrets
        themselves stay the same, and the cluster keeps working. Responds when everything is encrypted again. If the
        request is interrupted, repeat it.
        The nodes keep the old key to decrypt sessions, cursors and responses to requests with an `Idempotency-Key`. The
        next rotation removes it, or this request with `finish`.
        Returns 409 if a node is down, if another rotation is running, or if the old key is still needed.
        """
        return cast("SecretKeys", self._run(self._one("POST", "/api/cluster/rotate-secret-key", body=body)))

    def remove_node(self, id: str, /, **query: Unpack[RemoveNodeQuery]) -> None:
        """Remove a node.

        Moves the node's data and leaderships to the other nodes, then removes the node from the cluster and stops its
        process. The response doesn't wait for that: the node is `leaving` until it is removed, and then no longer
        listed. Safe to repeat.
        You can also remove a node that is down. Returns 409 if fewer ready nodes would remain than a partition has
        `replicas`, unless `force` is true, and always if one of its partitions has lost its majority.
        """
        self._run(self._delete(path("/api/cluster/nodes/{id}", id), query=query))

    def drain_node(self, id: str, /) -> Cluster:
        """Drain a node.

        Moves the node's leaderships to other nodes. The node keeps its data, votes and answers requests. It stays
        `drained` after a restart. The response doesn't wait for the leaders: they have moved when the node's `leaders`
        is 0. Safe to repeat.
        Returns 409 if half of the nodes or more would be drained, and 503 if a node runs a version that doesn't support
        draining.
        """
        return cast("Cluster", self._run(self._one("POST", path("/api/cluster/nodes/{id}/drain", id))))

    def undrain_node(self, id: str, /) -> Cluster:
        """Let a drained node lead again.

        The node gets its partitions back, unless it can't lead for another reason. The response doesn't wait for that.
        Safe to repeat.
        """
        return cast("Cluster", self._run(self._one("POST", path("/api/cluster/nodes/{id}/undrain", id))))

    def repartition_cluster(self, **body: Unpack[RepartitionClusterRequest]) -> Cluster:
        """Change the number of partitions.

        Creates new partitions for all events that are published from then on, and responds when they are in use.
        Publishing continues in the meantime. The old partitions become `closed`: they finish their deliveries and
        retries, and are deleted after the retention.
        Creates none if the cluster already has this number, so it is safe to repeat. By itself, a cluster keeps one
        partition for each node. After this request, it never goes below the given number.
        """
        return cast("Cluster", self._run(self._one("POST", "/api/cluster/partitions", body=body)))

    def set_replicas(self, **body: Unpack[SetReplicasRequest]) -> Cluster:
        """Change the number of replicas.

        Sets how many nodes hold each partition. With five replicas, any two nodes may fail. Replicas are added or
        removed one at a time, while the cluster keeps working. The response doesn't wait for that: partitions are
        `moving` until they have their replicas. Safe to repeat.
        Returns 409 if the cluster has fewer than five nodes for five replicas.
        """
        return cast("Cluster", self._run(self._one("POST", "/api/cluster/replicas", body=body)))

    def set_leader_zones(self, **body: Unpack[SetLeaderZonesRequest]) -> Cluster:
        """Choose the zones whose nodes lead.

        Keeps the leaders in some zones, such as those near your shop. Other nodes lead only while no node of these
        zones can. Replicas may be copied to these zones too. With an empty list, all nodes lead. The response doesn't
        wait until the leaders have moved. Safe to repeat.
        """
        return cast("Cluster", self._run(self._one("POST", "/api/cluster/leader-zones", body=body)))

    def repair_cluster(self, **body: Unpack[RepairClusterRequest]) -> Repair:
        """Rebuild partitions that have lost their majority.

        Rebuilds each partition that has lost its majority from its most advanced surviving replica. Events that only
        the missing nodes had are lost, even if these nodes return later. So start every node that still has its disk
        first.
        The other partitions keep working. The response doesn't wait until the rebuilt partitions are copied to other
        nodes: they are `moving` until then. Safe to repeat.
        """
        return cast("Repair", self._run(self._one("POST", "/api/cluster/repair", body=body)))

    def confirm_clock(self) -> Cluster:
        """Confirm the time after a clock jump.

        Makes all nodes trust their current time immediately. Expired data is deleted by this time, and data that was
        stored with a later time gets the current time. Without this request, that takes a day or longer.
        """
        return cast("Cluster", self._run(self._one("POST", "/api/cluster/confirm-clock")))

    def transfer_partition(self, id: str, /, **body: Unpack[TransferPartitionRequest]) -> Cluster:
        """Move a partition's leadership.

        Makes a node the leader of the partition, now and in the future. Responds when the node leads.
        """
        return cast("Cluster", self._run(self._one("POST", path("/api/cluster/partitions/{id}/transfer", id), body=body)))

    def verify_cluster(self, **body: Unpack[VerifyClusterRequest]) -> Verification:
        """Compare the replicas.

        Starts to compare the replicas of the metadata group and of all partitions, and to read the table files of all
        nodes. Responds after a few seconds. While `status` is `running`, repeat the request with `resume`. Without
        further requests, the comparison continues slowly in the background. A mismatch deletes nothing.
        """
        return cast("Verification", self._run(self._one("POST", "/api/cluster/verify", body=body)))

    def list_attempts(self, id: str, /, **query: Unpack[ListAttemptsQuery]) -> Iterator[Attempt]:
        """List a webhook's attempts.

        Lists every HTTP request to the webhook, newest first. The log of a deleted webhook can be read until its events
        expire. Filtered pages may be short or even empty; continue until `next_cursor` is null.
        """
        return self._each(self._pages(path("/api/webhooks/{id}/logs", id), query=query))

    def get_stats(self, id: str, /, **query: Unpack[GetStatsQuery]) -> Stats:
        """Show a webhook's statistics.

        Test events are not counted. Use either `window`, or `since` and `until`. Without any of them the response has
        the last 24 hours.
        """
        return cast("Stats", self._run(self._one("GET", path("/api/webhooks/{id}/stats", id), query=query)))

    def get_totals(self, **query: Unpack[GetTotalsQuery]) -> Totals:
        """Show the statistics of all webhooks.

        Has the figures of the admin UI's overview, for one tenant or for all. Deleted webhooks stay counted, and so do
        deleted tenants with `all_tenants`. Test events and duplicates are not counted. If a partition can't be read,
        its figures are missing and `warnings` says so.
        """
        return cast("Totals", self._run(self._one("GET", "/api/stats", query=query)))

    def test_webhook(self, id: str, /, **body: Unpack[TestWebhookRequest]) -> Attempt:
        """Send a test event.

        Sends a sample event immediately, also to webhooks that are switched off. The request has the header
        `X-Webhook-Test: true` and an event id that starts with `evt_test_`. There is one attempt and no retry. The
        response is 200 with the attempt, whether it succeeded or failed.
        """
        return cast("Attempt", self._run(self._one("POST", path("/api/webhooks/{id}/test", id), body=body, timeout=150)))

    def list_failures(self, id: str, /, **query: Unpack[ListFailuresQuery]) -> Iterator[Failure]:
        """List failed deliveries.

        Lists the webhook's deliveries that have used up their attempts, newest first. They are kept until they expire,
        also after a replay. Filtered pages may be short or even empty; continue until `next_cursor` is null.
        """
        return self._each(self._pages(path("/api/webhooks/{id}/replay", id), query=query))

    def replay_failures(self, id: str, /, **body: Unpack[ReplayFailuresRequest]) -> Replayed:
        """Replay failed deliveries.

        Delivers failed deliveries again, with the full retry schedule and the webhook's current settings. A delivery
        that fails again is listed under the same id. One that is named by its id is sent even if an automatic resend
        has already delivered it.

        Use exactly one of `failure_id`, `failure_ids`, `since`/`until` and `all`. With the last two, `event`,
        `response_code` and `error` select some of the deliveries.
        """
        return cast("Replayed", self._run(self._one("POST", path("/api/webhooks/{id}/replay", id), body=body)))

    def list_failure_causes(self, id: str, /, **query: Unpack[ListFailureCausesQuery]) -> list[FailureCause]:
        """Group failed deliveries by cause.

        Groups the webhook's failed deliveries by response status and error, the largest group first. Errors that differ
        only in a number, an address or a duration are in the same group.
        To list or replay the deliveries of a group, send its `response_code` and `error` with the same filters. Leave
        out what is null.
        """
        return cast("list[FailureCause]", self._run(self._one("GET", path("/api/webhooks/{id}/replay/causes", id), query=query, shape=list)))

    def list_all_failures(self, **query: Unpack[ListAllFailuresQuery]) -> Iterator[Failure]:
        """List failed deliveries of all webhooks.

        Lists the tenant's deliveries that have used up their attempts, newest first. Filtered pages may be short or
        even empty; continue until `next_cursor` is null.
        """
        return self._each(self._pages("/api/failures", query=query))

    def list_all_failure_causes(self, **query: Unpack[ListAllFailureCausesQuery]) -> list[FailureCause]:
        """Group failed deliveries of all webhooks by cause.

        Groups the tenant's failed deliveries like `GET /api/webhooks/{id}/replay/causes` does for one webhook.
        """
        return cast("list[FailureCause]", self._run(self._one("GET", "/api/failures/causes", query=query, shape=list)))

    def replay_all_failures(self, **body: Unpack[ReplayAllFailuresRequest]) -> Replayed:
        """Replay failed deliveries of all webhooks.

        Starts one job that delivers the tenant's failed deliveries again. It leaves out webhooks that are switched off
        or paused, and those with a running job of their own; `left_out` names them. Safe to repeat: a delivery that is
        being resent or has arrived is not queued again.

        Use either `since`/`until` or `all`. `event`, `response_code` and `error` select some of the deliveries.
        """
        return cast("Replayed", self._run(self._one("POST", "/api/failures/replay", body=body)))

    def list_outages(self, **query: Unpack[ListOutagesQuery]) -> Iterator[Outage]:
        """List outages of receivers.

        Lists webhooks with deliveries that failed because the receiver or its identity provider was unavailable: it
        refused or reset the connection, timed out, or returned 502, 503 or 504. Resent deliveries are not counted. To
        resend only them, send `{"since": …}` to `POST /api/webhooks/{id}/replay`. To survive the next outage, give
        the webhook a longer retry schedule.
        """
        return self._each(self._pages("/api/outages", query=query))

    def list_problems(self, **query: Unpack[ListProblemsQuery]) -> Iterator[Problem]:
        """List webhooks that need attention.

        Lists webhooks whose `state` has the severity `problem`, or that have events that failed, were skipped while the
        webhook was off, or have waited too long. The worst come first. The request is cheap however many healthy
        webhooks there are, so you can repeat it every few seconds; with `limit=1` it returns the number of problems in
        `total`.
        """
        return self._each(self._pages("/api/problems", query=query))

    def list_jobs(self, id: str, /, **query: Unpack[ListQuery]) -> Iterator[Job]:
        """List a webhook's jobs.

        Lists the webhook's jobs that resend or skip deliveries in the background, newest first. The newest 100 are kept
        until the webhook is deleted.
        """
        return self._each(self._pages(path("/api/webhooks/{id}/jobs", id), query=query))

    def list_jobs_for_all_webhooks(self, **query: Unpack[ListQuery]) -> Iterator[Job]:
        """List the jobs for all webhooks.

        Lists the jobs that `POST /api/failures/replay` has started, newest first. The newest 100 are kept.
        """
        return self._each(self._pages("/api/jobs", query=query))

    def get_job(self, id: str, /) -> Job:
        """Get a job.

        Shows the job's progress. Repeat the request while `status` is `running`. After that, `results` changes until no
        delivery is `waiting`.
        """
        return cast("Job", self._run(self._one("GET", path("/api/jobs/{id}", id))))

    def cancel_job(self, id: str, /) -> Job:
        """Cancel a job.

        Stops the job, and takes back its deliveries that still wait. They are failed, skipped or delivered as before,
        and count in `results.dropped`. This also works on a finished job. Returns 409 if the job has finished and none
        of its deliveries wait. A delivery that awaited an automatic resend keeps waiting. If a key of an ordered
        webhook may end with an old event, a job with `restores_order` starts, and the warning `out_of_order` names it.
        """
        return cast("Job", self._run(self._one("DELETE", path("/api/jobs/{id}", id))))

    def resend_events(self, id: str, /, **body: Unpack[ResendEventsRequest]) -> Replayed:
        """Resend events.

        Delivers events again, with the full retry schedule and the webhook's current settings. Choose either one event
        (`event_id`), whatever its state and even if it never matched this webhook, or all events of a time range
        (`since`) that match the webhook, including those that it already got. `missing` leaves those out. A time range
        skips dismissed deliveries, and has the warning `past_retention` if it begins too long ago, or `before_webhook`
        if it includes events from before the webhook was created.
        In an ordered webhook, the events of an ordering key go in their original order. If the receiver already has
        later events of a key, a time range sends them again after the old ones, so that the key ends with its newest
        event. A resend with `event_id` doesn't. Both cases have the warning `out_of_order`.
        The key of a portal link gets no events of hidden types, from before the webhook was created, or that a filter
        or a plugin kept from it. With `event_id`, it gets 404 unless the event has a delivery to the webhook. It gets
        409 for a delivered event that no longer matches the webhook, or if one of its plugins was removed or changed
        since. A time range leaves out the deliveries from before such a change, with the warning `webhook_changed`.
        With `event_id`, a delivery that waits for its retry, a `Retry-After` or the circuit breaker is attempted now,
        without using up an attempt. If it waits for something else, the warning `delivery_waits` says for what. Other
        waiting deliveries are left alone and not counted. Events that are past their retention or erased can't be
        resent: with `event_id` this returns 409. If the webhook is paused or switched off, the events wait until it is
        active, and the response has the warning `webhook_held`.

        Use either `event_id`, `since`, or `missing` with `while_switched_off`.
        """
        return cast("Replayed", self._run(self._one("POST", path("/api/webhooks/{id}/resend", id), body=body)))

    def skip_deliveries(self, id: str, /, **body: Unpack[SkipDeliveriesRequest]) -> Skipped:
        """Skip waiting deliveries.

        Ends waiting deliveries without sending them, including failed ones that await an automatic resend. They get the
        status `cancelled` and `skipped_by`, and raise no alarm. A resend with `missing` or `event_id` sends them after
        all.
        A request that is in progress can't be stopped. If it succeeds, the delivery is shown as delivered.

        Use either `event_id`, or at least one of `since`, `until` and `event`.
        """
        return cast("Skipped", self._run(self._one("POST", path("/api/webhooks/{id}/skip", id), body=body)))

    def try_now(self, id: str, /) -> Tried:
        """Attempt waiting deliveries now.

        Ends the webhook's retry delays and a `Retry-After` of its receiver, and lets an open circuit breaker test the
        receiver at once. An early retry doesn't use up an attempt. Limits, ordering keys and `delay_ms` still apply. If
        the webhook is paused or switched off, the response has the warning `webhook_held`, and with a delay
        `delivery_waits`.
        """
        return cast("Tried", self._run(self._one("POST", path("/api/webhooks/{id}/try-now", id))))

    def dismiss_failures(self, id: str, /, **body: Unpack[DismissFailuresRequest]) -> Dismissed:
        """Dismiss failed deliveries.

        Dismissed deliveries no longer count as `failed_deliveries`, and bulk replays and automatic resends skip them.
        They stay in the list with the status `dismissed`, and can still be resent. Safe to repeat. A customer can't
        dismiss the failures of plugins: it gets the warning `failed_at_sender`, or 409 if it selects no others.

        Selects the deliveries in the same way as a replay.
        """
        return cast("Dismissed", self._run(self._one("POST", path("/api/webhooks/{id}/dismiss", id), body=body)))

    def dismiss_all_failures(self, **body: Unpack[DismissAllFailuresRequest]) -> Dismissed:
        """Dismiss failed deliveries of all webhooks.

        Dismissed deliveries no longer count as `failed_deliveries`, and bulk replays and automatic resends skip them.
        They stay in the list with the status `dismissed`, and can still be resent. Safe to repeat.

        Selects the deliveries in the same way as a replay.
        """
        return cast("Dismissed", self._run(self._one("POST", "/api/failures/dismiss", body=body)))

    def give_up_delivery(self, id: str, /, **body: Unpack[GiveUpDeliveryRequest]) -> Delivery:
        """Stop the retries of a delivery.

        Turns a delivery that waits into a failed delivery with the error `given_up`. The next event of its ordering key
        is sent, and you can replay the delivery later. No `delivery.dead` is published. Safe to repeat.
        Returns 409 if the delivery has ended in another way, or if its first attempt is in progress.
        """
        return cast("Delivery", self._run(self._one("POST", path("/api/webhooks/{id}/give-up", id), body=body)))

    def list_events(self, **query: Unpack[ListEventsQuery]) -> Iterator[Event]:
        """List events.

        Lists the tenant's events, newest first. Filtered pages may be short or even empty; continue until `next_cursor`
        is null. With `text`, each request searches a limited amount of data, and `searched_since` says how far back the
        search has come. The key of a portal link gets the events that went to its customer's webhooks, with only these
        deliveries. It gets `data` only if one of them passed no plugins, and can't use `text`. With `ref`, each of its
        requests searches up to `limit` events of its list: all fields in their `data`, and the bodies that plugins made
        in their last attempts. It gets 429 if it has used up its time for plugins.
        """
        return self._each(self._pages("/api/events", query=query))

    def get_event(self, id: str, /, **query: Unpack[GetEventQuery]) -> Event:
        """Get an event.

        Returns the event with its deliveries to all webhooks, and why other webhooks did not get it.
        """
        return cast("Event", self._run(self._one("GET", path("/api/events/{id}", id), query=query)))

    def erase_event_data(self, id: str, /, **query: Unpack[EraseEventDataQuery]) -> None:
        """Erase an event's data.

        Deletes the event's data and the stored requests and responses of its attempts. After a 200 response the data is
        gone from the disks of all nodes that hold the event, and from future backups. A node that held the event
        earlier may keep a copy until its next compaction. The event's id is kept, so that duplicates are still
        recognized. So are its type, ordering key, customer and channels.
        With an admin key, the request also erases the event in deleted tenants of the same name.
        Waiting and failed deliveries of the event are cancelled; an attempt in progress is completed. 503 means that
        the data is erased but may still be on a disk, or that not all nodes could be searched for events with this id.
        Repeat the request until it succeeds.
        """
        self._run(self._delete(path("/api/events/{id}/data", id), query=query))

    def erase_events(self, **body: Unpack[EraseEventsRequest]) -> Erasure:
        """Erase all events with a reference.

        Erases the data of every event that has the value in one of its type's `references`, as `DELETE
        /api/events/{id}/data` does for one. That includes events from before the type had these references. An e-mail
        address is looked for in all fields, unless `field` is set. With `dry_run`, the events are only counted. Before
        you erase another value, count with `anywhere` too, to see how many events have it elsewhere.
        A request works for about 10 seconds, which is usually enough. Until `next_cursor` is null, send the request
        again with that `cursor`, and add up the counts. After a 503 or a lost response, repeat the request until it
        succeeds, even if no events are left, because their data may still be on a disk.
        The value is not logged or stored, so an `Idempotency-Key` has no effect. With an admin key, the request also
        erases in deleted tenants of the same name.
        """
        return cast("Erasure", self._run(self._one("POST", "/api/events/erase", body=body)))

    def get_retention(self) -> Retention:
        """Show how far back the stored events reach.

        A tenant's key gets the times of that tenant's events. An admin key gets those of all tenants. Older events may
        still be stored for their waiting or failed deliveries. If the disk won't hold the retention, `GET /api/cluster`
        has the problem `short_retention`.
        """
        return cast("Retention", self._run(self._one("GET", "/api/retention")))

    def list_expiries(self, **query: Unpack[ListExpiriesQuery]) -> Iterator[Expiry]:
        """List keys and certificates that expire.

        Lists the API keys in use and the certificates of active webhooks that expire soon or have expired, the earliest
        first. An admin also gets the keys that belong to no tenant. `GET /api/cluster` has the certificates of the
        nodes.
        """
        return self._each(self._pages("/api/expiries", query=query))

    def list_concerns(self, **query: Unpack[ListConcernsQuery]) -> list[Concern]:
        """List what needs attention.

        Lists all concerns of the tenant with their remedies, the most severe first. The overview, `edgerelay doctor`
        and the alerts show this judgement.
        """
        return cast("list[Concern]", self._run(self._one("GET", "/api/attention", query=query, shape=list)))

    def dismiss_concern(self, id: str, /) -> DismissedEvents:
        """Dismiss a silence.

        Says that a flow has stopped, or reaches no webhook, on purpose. It is reported again if it returns and stops
        once more.
        """
        return cast("DismissedEvents", self._run(self._one("DELETE", path("/api/attention/{id}", id))))

    def get_refused_events(self) -> RefusedEvents:
        """Count refused events.

        Counts the tenant's events that any node has refused, by reason. A batch that was refused as a whole counts as
        one. A count ends 24 hours after its last refusal, or 15 minutes for `unknown_key`, `unknown_endpoint`,
        `overloaded` and `unavailable`.
        """
        return cast("RefusedEvents", self._run(self._one("GET", "/api/refused-events")))

    def dismiss_refused_events(self) -> DismissedEvents:
        """Dismiss refused events.

        The events that were refused until now no longer need attention.
        """
        return cast("DismissedEvents", self._run(self._one("DELETE", "/api/refused-events")))

    def get_unsent_events(self, id: str, /) -> UnsentEvents:
        """Count the events that were skipped while the webhook was off.

        Counts the events that the webhook did not get because it was switched off, once it is on again. Events that its
        current settings don't select are left out. The count follows changes within seconds.
        """
        return cast("UnsentEvents", self._run(self._one("GET", path("/api/webhooks/{id}/unsent", id))))

    def dismiss_unsent_events(self, id: str, /) -> DismissedEvents:
        """Dismiss the events that were skipped while the webhook was off.

        The events that were published until now no longer need attention. They can still be resent by id or time.
        """
        return cast("DismissedEvents", self._run(self._one("DELETE", path("/api/webhooks/{id}/unsent", id))))

    def resend_unsent_events(self, id: str, /, **body: Unpack[ResendUnsentEventsRequest]) -> Replayed:
        """Resend the events that were skipped while the webhook was off.

        Starts a job that sends these events with the current filter and plugins. It also sends the failed deliveries
        whose error is from the filter or a plugin. Safe to repeat.
        """
        return cast("Replayed", self._run(self._one("POST", path("/api/webhooks/{id}/unsent/resend", id), body=body)))

    def list_inbound(self, **query: Unpack[ListQuery]) -> Iterator[Inbound]:
        """List inbound endpoints.

        Lists the tenant's inbound endpoints by name.
        """
        return self._each(self._pages("/api/inbound", query=query))

    def create_inbound(self, **body: Unpack[InboundInput]) -> Inbound:
        """Create an inbound endpoint.

        Needs `name`, `provider` and `secret`. Enter the `url` of the response at the provider. A signed request to it
        becomes an event, and gets 200 when the event is on the disks of a majority. A tenant can have 100 endpoints.
        """
        return cast("Inbound", self._run(self._one("POST", "/api/inbound", body=body)))

    def get_inbound(self, id: str, /) -> Inbound:
        """Get an inbound endpoint."""
        return cast("Inbound", self._run(self._one("GET", path("/api/inbound/{id}", id))))

    def update_inbound(self, id: str, /, **body: Unpack[InboundInput]) -> Inbound:
        """Change an inbound endpoint.

        Changes the given fields. The `url` stays the same. After a change of `secret`, the previous one is valid for 24
        more hours.
        """
        return cast("Inbound", self._run(self._one("PUT", path("/api/inbound/{id}", id), body=body)))

    def change_inbound(self, id: str, /, **body: Unpack[InboundInput]) -> Inbound:
        """Change an inbound endpoint (same as PUT)."""
        return cast("Inbound", self._run(self._one("PATCH", path("/api/inbound/{id}", id), body=body)))

    def delete_inbound(self, id: str, /) -> None:
        """Delete an inbound endpoint.

        Its URL stops working permanently. Its events and event types stay. An endpoint with kept requests can't be
        deleted.
        """
        self._run(self._delete(path("/api/inbound/{id}", id)))

    def list_inbound_requests(self, id: str, /) -> list[InboundRequest]:
        """List the last requests to an inbound endpoint.

        Lists the last 10 requests of each result, and 10 more with warnings, newest first. Each node keeps its requests
        in memory, so those of a node that has restarted or can't be reached are missing.
        """
        return cast("list[InboundRequest]", self._run(self._one("GET", path("/api/inbound/{id}/requests", id), shape=list)))

    def list_kept_requests(self, id: str, /, **query: Unpack[ListQuery]) -> Iterator[KeptRequest]:
        """List the kept requests of an inbound endpoint.

        Lists the requests that `kept_requests` counts, oldest first, without their contents. A page of large requests
        can have fewer rows than `limit`.
        """
        return self._each(self._pages(path("/api/inbound/{id}/kept", id), query=query))

    def retry_inbound(self, id: str, /, **body: Unpack[RetryInboundRequest]) -> InboundRetry:
        """Retry the kept requests of an inbound endpoint.

        Runs them through the endpoint's current plugin, oldest first, and stores their events. It needs a plugin. A
        request that fails again or is rejected stays, and so do later ones with its ordering key. Repeat the call with
        `cursor` until `next_cursor` is null. Repeating a call stores no event twice.
        """
        return cast("InboundRetry", self._run(self._one("POST", path("/api/inbound/{id}/retry", id), body=body)))

    def test_inbound(self, id: str, /, **body: Unpack[InboundTest]) -> InboundTestResult:
        """Test an inbound endpoint with a sample request.

        Shows the events and the response that a request would cause. It needs no signature, and nothing is stored. One
        of `plugin`, `source` and `module` can take the place of the endpoint's plugin.
        """
        return cast("InboundTestResult", self._run(self._one("POST", path("/api/inbound/{id}/test", id), body=body)))

    def plan_configuration(self, **body: Unpack[PlanConfigurationRequest]) -> Plan:
        """Plan a configuration.

        Compares a whole configuration with the tenant, and lists the requests that make the tenant match it. Nothing is
        sent or stored. `edgerelay apply` uses this route, and the manual's page *Configuration in Git* has the rules.
        The response is 400 if a part is invalid, the name of a webhook is ambiguous, or a changed plugin fails its
        test. Plan again after uploading the plugins, because the numbers of their versions are known only then.
        The warnings `secret_kept` and `refresh_token_kept` name differences that no step can remove.

        At most 64 MiB.
        """
        return cast("Plan", self._run(self._one("POST", "/api/plan", body=body)))

    def list_plugins(self, **query: Unpack[ListQuery]) -> Iterator[Plugin]:
        """List plugins.

        Lists the newest version of each plugin by name.
        """
        return self._each(self._pages("/api/plugins", query=query))

    def push_plugin(self, file: bytes | str, /, **query: Unpack[PushPluginQuery]) -> PluginWithCompileMs:
        """Upload a plugin.

        Creates the next version of a plugin. Versions never change: `redact@3` is always the same module, and `redact`
        is the newest version. Uploading the newest version again returns that version.
        The module is first checked, compiled and started. If that fails, nothing is created, and the response is 400
        with the field `module` and the reason. Then the plugin is tried on a sample event with the configs of the
        webhooks that will use the new version, or else of those that name a version, or else without a config. If it
        fails on the sample, a stored event that the new version delivers replaces the sample. At most ten combinations
        of config and event type are tried. `trial` has the result: the first failure, or else the last run. A failure
        is only a warning, unless you set `on_failed_trial`.
        Webhooks that use the plugin without a version switch to the new one for every event that is published after
        this response.

        The .wasm file or a script without imports, by default at most 8 MiB (flag `--plugin-module-bytes`). TypeScript
        is stored as JavaScript, without its types and comments.
        """
        return cast("PluginWithCompileMs", self._run(self._one("POST", "/api/plugins", file=file, query=query)))

    def get_plugin(self, name: str, /) -> Plugin:
        """Get a plugin.

        Returns the newest version, or the one in the path.
        """
        return cast("Plugin", self._run(self._one("GET", path("/api/plugins/{name}", name))))

    def delete_plugin(self, name: str, /) -> None:
        """Delete a plugin.

        Deletes one version, or all versions if the path has none. Returns 409 if a webhook uses it. Events that were
        already published with this version are still delivered through it. Version numbers are not reused.
        """
        self._run(self._delete(path("/api/plugins/{name}", name)))

    def list_plugin_versions(self, name: str, /, **query: Unpack[ListQuery]) -> Iterator[Plugin]:
        """List a plugin's versions.

        Lists the plugin's versions, newest first, without deleted ones.
        """
        return self._each(self._pages(path("/api/plugins/{name}/versions", name), query=query))

    def pull_plugin(self, name: str, /) -> bytes:
        """Download a plugin.

        Returns the newest version, or the one in the path, exactly as it was uploaded: a script or a module. TypeScript
        is returned as JavaScript.
        """
        return self._run(self._plugin(path("/api/plugins/{name}/module", name)))

    def test_code(self, **body: Unpack[TestCodeRequest]) -> DryRun:
        """Test code before its upload.

        Runs a script or module on an event without creating a version, and without sending or storing anything. The
        code is checked as in an upload: if it can't be used, the response is 400 with the field `source` or `module`
        and the reason.

        The code, and either a published event (`event_id`) or one that you make up (`event` and `data`).
        """
        return cast("DryRun", self._run(self._one("POST", "/api/plugins/test", body=body)))

    def test_plugin(self, name: str, /, **body: Unpack[TestPluginRequest]) -> DryRun:
        """Test a plugin.

        Runs a plugin on an event without sending or storing anything. Without a body, uses the sample of the first
        event type that has one.

        Either a published event (`event_id`) or one that you make up (`event` and `data`). At most 64 KiB plus four
        times the flag `--max-event-bytes`.
        """
        return cast("DryRun", self._run(self._one("POST", path("/api/plugins/{name}/test", name), body=body)))

    def release_plugin(self, id: str, name: str, /) -> Webhook:
        """Try a stopped plugin again.

        The webhook's waiting deliveries are processed again. Returns 404 if the plugin is not stopped for this webhook.
        """
        return cast("Webhook", self._run(self._one("POST", path("/api/webhooks/{id}/plugins/{name}/release", id, name))))

    def preview_webhook(self, id: str, /, **body: Unpack[WebhookChange]) -> Preview:
        """Preview a change of a webhook.

        Runs the newest 1,000 events that the webhook subscribes to, now or after the change, through its current and
        its changed settings, and compares the results. Nothing is sent or stored. The response takes at most about 10
        s.
        Method, URL, body, the webhook's own headers and those of plugins are compared. Signatures and authentication
        are not, and both versions count as active. Rules for responses are not previewed.

        The body of a change, such as `filter`, `plugins` or `events`.
        """
        return cast("Preview", self._run(self._one("POST", path("/api/webhooks/{id}/preview", id), body=body)))

    def preview_plugin(self, name: str, file: bytes | str, /, **query: Unpack[PreviewPluginQuery]) -> PluginPreview:
        """Preview an upload.

        Checks and tries a script or module as an upload does, but creates no version. Then it makes a preview for each
        webhook that would use the new version at once, because it names none. These previews share 10 s. Nothing is
        sent or stored. If the module can't be used, the response is 400 with the field `module` and the reason.

        The same as in an upload.
        """
        return cast("PluginPreview", self._run(self._one("POST", path("/api/plugins/{name}/preview", name), file=file, query=query)))

    def list_event_types(self, **query: Unpack[ListEventTypesQuery]) -> Iterator[EventType]:
        """List event types.

        Lists the built-in event types, then the tenant's own by name. A customer's key gets no hidden types.
        """
        return self._each(self._pages("/api/event-types", query=query))

    def preview_event_type(self, **body: Unpack[PreviewEventTypeRequest]) -> SchemaPreview:
        """Preview a schema.

        Checks the newest 1,000 stored events of a type against the schema that it would have after a `PUT` with these
        fields. It stops after 5 seconds, and stores nothing.

        At most 4 MiB.
        """
        return cast("SchemaPreview", self._run(self._one("POST", "/api/event-types/preview", body=body)))

    def get_event_type(self, id: str, /) -> EventType:
        """Get an event type.

        A type of an inbound endpoint without a sample gets its provider's. If the provider has one, the type can be
        read, changed and published before its first event.
        """
        return cast("EventType", self._run(self._one("GET", path("/api/event-types/{id}", id))))

    def put_event_type(self, id: str, /, **body: Unpack[PutEventTypeRequest]) -> EventType:
        """Create or change an event type.

        Creates the event type, or changes the given fields of an existing one, which may be built in; null removes a
        field. The name has 1 to 128 characters: words of `A-Za-z0-9_:-` joined by dots or slashes, such as
        `invoice.paid` or `orders/create`. Case matters. It must not start with `webhook.` or `delivery.`. Events that
        are published after this response must match the schema. The warning `pattern_not_checked` names each pattern
        that checks leave out. The warning `schema_refuses_events` says that a new schema does not fit recent events.

        At most 4 MiB.
        """
        return cast("EventType", self._run(self._one("PUT", path("/api/event-types/{id}", id), body=body)))

    def delete_event_type(self, id: str, /) -> None:
        """Delete a custom event type.

        The event type can no longer be published. Webhooks keep it in their `events`, but receive nothing of it until
        it is created again. If it replaced a built-in type, that one applies again, and is not hidden.
        """
        self._run(self._delete(path("/api/event-types/{id}", id)))

    def list_webhooks(self, **query: Unpack[ListWebhooksQuery]) -> Iterator[Webhook]:
        """List webhooks.

        Lists the tenant's webhooks, newest first. Filtered pages may be short or even empty; continue until
        `next_cursor` is null.
        """
        return self._each(self._pages("/api/webhooks", query=query))

    def create_webhook(self, **body: Unpack[NewWebhook]) -> WebhookWithSecret:
        """Create a webhook.

        The webhook receives every matching event that is published after this response, and with `since` the earlier
        ones too. Save the `secret`: the receiver needs it to verify signatures, and it is shown only here and after a
        rotation.
        """
        return cast("WebhookWithSecret", self._run(self._one("POST", "/api/webhooks", body=body)))

    def list_retry_presets(self) -> list[RetryPreset]:
        """List retry presets.

        Lists the values of `retry.preset`. The first one, `default`, applies to webhooks that are created without retry
        settings. The tenant's settings or the flag `--default-retry` set it.
        """
        return cast("list[RetryPreset]", self._run(self._one("GET", "/api/retry-presets", shape=list)))

    def get_webhook(self, id: str, /) -> Webhook:
        """Get a webhook."""
        return cast("Webhook", self._run(self._one("GET", path("/api/webhooks/{id}", id))))

    def put_webhook(self, id: str, /, **body: Unpack[WebhookChange]) -> Webhook:
        """Change a webhook.

        Changes the given fields, like PATCH. You can send back the response of GET: read-only fields are ignored.
        """
        return cast("Webhook", self._run(self._one("PUT", path("/api/webhooks/{id}", id), body=body)))

    def change_webhook(self, id: str, /, **body: Unpack[WebhookChange]) -> Webhook:
        """Change a webhook.

        Changes the given fields.
        """
        return cast("Webhook", self._run(self._one("PATCH", path("/api/webhooks/{id}", id), body=body)))

    def delete_webhook(self, id: str, /) -> None:
        """Delete a webhook.

        Cancels its waiting deliveries. Its failed deliveries are deleted a day later. Its name, masked URL and log stay
        until its events expire. The key of a portal link gets 409 if the tenant has given the webhook plugins or a
        filter.
        """
        self._run(self._delete(path("/api/webhooks/{id}", id)))

    def list_deleted_webhooks(self, **query: Unpack[ListDeletedWebhooksQuery]) -> Iterator[DeletedWebhook]:
        """List deleted webhooks.

        Lists the deleted webhooks whose attempts `GET /api/webhooks/{id}/logs` still lists, the last created first.
        They are kept until their events expire: up to 1,000 of the tenant's own, and 100 of each customer. Beyond that,
        the one that existed for the shortest time is removed. Filtered pages may be short or even empty; continue until
        `next_cursor` is null.
        """
        return self._each(self._pages("/api/deleted-webhooks", query=query))

    def rotate_secret(self, id: str, /, **body: Unpack[RotateSecretRequest]) -> WebhookWithSecret:
        """Rotate the secret.

        Creates a new secret. During the grace period both secrets are valid: `webhook-signature` contains a signature
        with each, `X-Webhook-Signature` uses the old secret and `X-Webhook-Signature-Next` the new one. Configure the
        receiver with the new secret, then send `{"finish":true}` or wait until the grace period ends.
        If you rotate again during the grace period, the second new secret replaces the first, and the response has a
        warning.
        """
        return cast("WebhookWithSecret", self._run(self._one("POST", path("/api/webhooks/{id}/secret/rotate", id), body=body)))

    def test_filter(self, id: str, /, **body: Unpack[TestFilterRequest]) -> FilterTrial:
        """Test a filter.

        Evaluates a filter on an event without sending or storing anything. Without a body, tests the webhook's own
        filter with the sample of its first event type that has one.

        Either a published event (`event_id`) or one that you make up (`event` and `data`). At most 64 KiB plus four
        times the flag `--max-event-bytes`.
        """
        return cast("FilterTrial", self._run(self._one("POST", path("/api/webhooks/{id}/filter/test", id), body=body)))


class AsyncRoutes(AsyncRunner):
    """The methods of `Routes`, which describes them, for asyncio."""

    def list_tenants(self, **query: Unpack[ListTenantsQuery]) -> AsyncGenerator[Store, None]:
        return self._each(self._pages("/api/tenants", query=query))

    async def create_tenant(self, **body: Unpack[CreateTenantRequest]) -> Store:
        return cast("Store", await self._run(self._one("POST", "/api/tenants", body=body)))

    async def delete_tenant(self, id: str, /) -> None:
        await self._run(self._delete(path("/api/tenants/{id}", id)))

    async def get_settings(self) -> StoreSettings:
        return cast("StoreSettings", await self._run(self._one("GET", "/api/settings")))

    async def put_settings(self, **body: Unpack[StoreSettings]) -> StoreSettings:
        return cast("StoreSettings", await self._run(self._one("PUT", "/api/settings", body=body)))

    async def change_settings(self, **body: Unpack[StoreSettings]) -> StoreSettings:
        return cast("StoreSettings", await self._run(self._one("PATCH", "/api/settings", body=body)))

    def list_customers(self, **query: Unpack[ListCustomersQuery]) -> AsyncGenerator[CustomerSummary, None]:
        return self._each(self._pages("/api/customers", query=query))

    def list_portal_links(self, **query: Unpack[ListPortalLinksQuery]) -> AsyncGenerator[PortalLink, None]:
        return self._each(self._pages("/api/portal-links", query=query))

    async def create_portal_link(self, **body: Unpack[CreatePortalLinkRequest]) -> PortalLinkWithUrl:
        return cast("PortalLinkWithUrl", await self._run(self._one("POST", "/api/portal-links", body=body)))

    async def delete_portal_link(self, id: str, /) -> None:
        await self._run(self._delete(path("/api/portal-links/{id}", id)))

    def list_keys(self, **query: Unpack[ListQuery]) -> AsyncGenerator[Key, None]:
        return self._each(self._pages("/api/keys", query=query))

    async def create_key(self, **body: Unpack[CreateKeyRequest]) -> KeyWithKey:
        return cast("KeyWithKey", await self._run(self._one("POST", "/api/keys", body=body)))

    async def delete_key(self, id: str, /) -> None:
        await self._run(self._delete(path("/api/keys/{id}", id)))

    def list_audit(self, **query: Unpack[ListAuditQuery]) -> AsyncGenerator[Audit, None]:
        return self._each(self._pages("/api/audit", query=query))

    async def get_cluster(self) -> Cluster:
        return cast("Cluster", await self._run(self._one("GET", "/api/cluster")))

    async def confirm_backup(self, **body: Unpack[ConfirmBackupRequest]) -> Cluster:
        return cast("Cluster", await self._run(self._one("POST", "/api/cluster/confirm-backup", body=body)))

    async def rebalance_cluster(self) -> Cluster:
        return cast("Cluster", await self._run(self._one("POST", "/api/cluster/rebalance")))

    async def pause_deliveries(self) -> Cluster:
        return cast("Cluster", await self._run(self._one("POST", "/api/cluster/pause")))

    async def resume_deliveries(self) -> Cluster:
        return cast("Cluster", await self._run(self._one("POST", "/api/cluster/resume")))

    async def rotate_secret_key(self, **body: Unpack[RotateSecretKeyRequest]) -> SecretKeys:
        return cast("SecretKeys", await self._run(self._one("POST", "/api/cluster/rotate-secret-key", body=body)))

    async def remove_node(self, id: str, /, **query: Unpack[RemoveNodeQuery]) -> None:
        await self._run(self._delete(path("/api/cluster/nodes/{id}", id), query=query))

    async def drain_node(self, id: str, /) -> Cluster:
        return cast("Cluster", await self._run(self._one("POST", path("/api/cluster/nodes/{id}/drain", id))))

    async def undrain_node(self, id: str, /) -> Cluster:
        return cast("Cluster", await self._run(self._one("POST", path("/api/cluster/nodes/{id}/undrain", id))))

    async def repartition_cluster(self, **body: Unpack[RepartitionClusterRequest]) -> Cluster:
        return cast("Cluster", await self._run(self._one("POST", "/api/cluster/partitions", body=body)))

    async def set_replicas(self, **body: Unpack[SetReplicasRequest]) -> Cluster:
        return cast("Cluster", await self._run(self._one("POST", "/api/cluster/replicas", body=body)))

    async def set_leader_zones(self, **body: Unpack[SetLeaderZonesRequest]) -> Cluster:
        return cast("Cluster", await self._run(self._one("POST", "/api/cluster/leader-zones", body=body)))

    async def repair_cluster(self, **body: Unpack[RepairClusterRequest]) -> Repair:
        return cast("Repair", await self._run(self._one("POST", "/api/cluster/repair", body=body)))

    async def confirm_clock(self) -> Cluster:
        return cast("Cluster", await self._run(self._one("POST", "/api/cluster/confirm-clock")))

    async def transfer_partition(self, id: str, /, **body: Unpack[TransferPartitionRequest]) -> Cluster:
        return cast("Cluster", await self._run(self._one("POST", path("/api/cluster/partitions/{id}/transfer", id), body=body)))

    async def verify_cluster(self, **body: Unpack[VerifyClusterRequest]) -> Verification:
        return cast("Verification", await self._run(self._one("POST", "/api/cluster/verify", body=body)))

    def list_attempts(self, id: str, /, **query: Unpack[ListAttemptsQuery]) -> AsyncGenerator[Attempt, None]:
        return self._each(self._pages(path("/api/webhooks/{id}/logs", id), query=query))

    async def get_stats(self, id: str, /, **query: Unpack[GetStatsQuery]) -> Stats:
        return cast("Stats", await self._run(self._one("GET", path("/api/webhooks/{id}/stats", id), query=query)))

    async def get_totals(self, **query: Unpack[GetTotalsQuery]) -> Totals:
        return cast("Totals", await self._run(self._one("GET", "/api/stats", query=query)))

    async def test_webhook(self, id: str, /, **body: Unpack[TestWebhookRequest]) -> Attempt:
        return cast("Attempt", await self._run(self._one("POST", path("/api/webhooks/{id}/test", id), body=body, timeout=150)))

    def list_failures(self, id: str, /, **query: Unpack[ListFailuresQuery]) -> AsyncGenerator[Failure, None]:
        return self._each(self._pages(path("/api/webhooks/{id}/replay", id), query=query))

    async def replay_failures(self, id: str, /, **body: Unpack[ReplayFailuresRequest]) -> Replayed:
        return cast("Replayed", await self._run(self._one("POST", path("/api/webhooks/{id}/replay", id), body=body)))

    async def list_failure_causes(self, id: str, /, **query: Unpack[ListFailureCausesQuery]) -> list[FailureCause]:
        return cast("list[FailureCause]", await self._run(self._one("GET", path("/api/webhooks/{id}/replay/causes", id), query=query, shape=list)))

    def list_all_failures(self, **query: Unpack[ListAllFailuresQuery]) -> AsyncGenerator[Failure, None]:
        return self._each(self._pages("/api/failures", query=query))

    async def list_all_failure_causes(self, **query: Unpack[ListAllFailureCausesQuery]) -> list[FailureCause]:
        return cast("list[FailureCause]", await self._run(self._one("GET", "/api/failures/causes", query=query, shape=list)))

    async def replay_all_failures(self, **body: Unpack[ReplayAllFailuresRequest]) -> Replayed:
        return cast("Replayed", await self._run(self._one("POST", "/api/failures/replay", body=body)))

    def list_outages(self, **query: Unpack[ListOutagesQuery]) -> AsyncGenerator[Outage, None]:
        return self._each(self._pages("/api/outages", query=query))

    def list_problems(self, **query: Unpack[ListProblemsQuery]) -> AsyncGenerator[Problem, None]:
        return self._each(self._pages("/api/problems", query=query))

    def list_jobs(self, id: str, /, **query: Unpack[ListQuery]) -> AsyncGenerator[Job, None]:
        return self._each(self._pages(path("/api/webhooks/{id}/jobs", id), query=query))

    def list_jobs_for_all_webhooks(self, **query: Unpack[ListQuery]) -> AsyncGenerator[Job, None]:
        return self._each(self._pages("/api/jobs", query=query))

    async def get_job(self, id: str, /) -> Job:
        return cast("Job", await self._run(self._one("GET", path("/api/jobs/{id}", id))))

    async def cancel_job(self, id: str, /) -> Job:
        return cast("Job", await self._run(self._one("DELETE", path("/api/jobs/{id}", id))))

    async def resend_events(self, id: str, /, **body: Unpack[ResendEventsRequest]) -> Replayed:
        return cast("Replayed", await self._run(self._one("POST", path("/api/webhooks/{id}/resend", id), body=body)))

    async def skip_deliveries(self, id: str, /, **body: Unpack[SkipDeliveriesRequest]) -> Skipped:
        return cast("Skipped", await self._run(self._one("POST", path("/api/webhooks/{id}/skip", id), body=body)))

    async def try_now(self, id: str, /) -> Tried:
        return cast("Tried", await self._run(self._one("POST", path("/api/webhooks/{id}/try-now", id))))

    async def dismiss_failures(self, id: str, /, **body: Unpack[DismissFailuresRequest]) -> Dismissed:
        return cast("Dismissed", await self._run(self._one("POST", path("/api/webhooks/{id}/dismiss", id), body=body)))

    async def dismiss_all_failures(self, **body: Unpack[DismissAllFailuresRequest]) -> Dismissed:
        return cast("Dismissed", await self._run(self._one("POST", "/api/failures/dismiss", body=body)))

    async def give_up_delivery(self, id: str, /, **body: Unpack[GiveUpDeliveryRequest]) -> Delivery:
        return cast("Delivery", await self._run(self._one("POST", path("/api/webhooks/{id}/give-up", id), body=body)))

    def list_events(self, **query: Unpack[ListEventsQuery]) -> AsyncGenerator[Event, None]:
        return self._each(self._pages("/api/events", query=query))

    async def get_event(self, id: str, /, **query: Unpack[GetEventQuery]) -> Event:
        return cast("Event", await self._run(self._one("GET", path("/api/events/{id}", id), query=query)))

    async def erase_event_data(self, id: str, /, **query: Unpack[EraseEventDataQuery]) -> None:
        await self._run(self._delete(path("/api/events/{id}/data", id), query=query))

    async def erase_events(self, **body: Unpack[EraseEventsRequest]) -> Erasure:
        return cast("Erasure", await self._run(self._one("POST", "/api/events/erase", body=body)))

    async def get_retention(self) -> Retention:
        return cast("Retention", await self._run(self._one("GET", "/api/retention")))

    def list_expiries(self, **query: Unpack[ListExpiriesQuery]) -> AsyncGenerator[Expiry, None]:
        return self._each(self._pages("/api/expiries", query=query))

    async def list_concerns(self, **query: Unpack[ListConcernsQuery]) -> list[Concern]:
        return cast("list[Concern]", await self._run(self._one("GET", "/api/attention", query=query, shape=list)))

    async def dismiss_concern(self, id: str, /) -> DismissedEvents:
        return cast("DismissedEvents", await self._run(self._one("DELETE", path("/api/attention/{id}", id))))

    async def get_refused_events(self) -> RefusedEvents:
        return cast("RefusedEvents", await self._run(self._one("GET", "/api/refused-events")))

    async def dismiss_refused_events(self) -> DismissedEvents:
        return cast("DismissedEvents", await self._run(self._one("DELETE", "/api/refused-events")))

    async def get_unsent_events(self, id: str, /) -> UnsentEvents:
        return cast("UnsentEvents", await self._run(self._one("GET", path("/api/webhooks/{id}/unsent", id))))

    async def dismiss_unsent_events(self, id: str, /) -> DismissedEvents:
        return cast("DismissedEvents", await self._run(self._one("DELETE", path("/api/webhooks/{id}/unsent", id))))

    async def resend_unsent_events(self, id: str, /, **body: Unpack[ResendUnsentEventsRequest]) -> Replayed:
        return cast("Replayed", await self._run(self._one("POST", path("/api/webhooks/{id}/unsent/resend", id), body=body)))

    def list_inbound(self, **query: Unpack[ListQuery]) -> AsyncGenerator[Inbound, None]:
        return self._each(self._pages("/api/inbound", query=query))

    async def create_inbound(self, **body: Unpack[InboundInput]) -> Inbound:
        return cast("Inbound", await self._run(self._one("POST", "/api/inbound", body=body)))

    async def get_inbound(self, id: str, /) -> Inbound:
        return cast("Inbound", await self._run(self._one("GET", path("/api/inbound/{id}", id))))

    async def update_inbound(self, id: str, /, **body: Unpack[InboundInput]) -> Inbound:
        return cast("Inbound", await self._run(self._one("PUT", path("/api/inbound/{id}", id), body=body)))

    async def change_inbound(self, id: str, /, **body: Unpack[InboundInput]) -> Inbound:
        return cast("Inbound", await self._run(self._one("PATCH", path("/api/inbound/{id}", id), body=body)))

    async def delete_inbound(self, id: str, /) -> None:
        await self._run(self._delete(path("/api/inbound/{id}", id)))

    async def list_inbound_requests(self, id: str, /) -> list[InboundRequest]:
        return cast("list[InboundRequest]", await self._run(self._one("GET", path("/api/inbound/{id}/requests", id), shape=list)))

    def list_kept_requests(self, id: str, /, **query: Unpack[ListQuery]) -> AsyncGenerator[KeptRequest, None]:
        return self._each(self._pages(path("/api/inbound/{id}/kept", id), query=query))

    async def retry_inbound(self, id: str, /, **body: Unpack[RetryInboundRequest]) -> InboundRetry:
        return cast("InboundRetry", await self._run(self._one("POST", path("/api/inbound/{id}/retry", id), body=body)))

    async def test_inbound(self, id: str, /, **body: Unpack[InboundTest]) -> InboundTestResult:
        return cast("InboundTestResult", await self._run(self._one("POST", path("/api/inbound/{id}/test", id), body=body)))

    async def plan_configuration(self, **body: Unpack[PlanConfigurationRequest]) -> Plan:
        return cast("Plan", await self._run(self._one("POST", "/api/plan", body=body)))

    def list_plugins(self, **query: Unpack[ListQuery]) -> AsyncGenerator[Plugin, None]:
        return self._each(self._pages("/api/plugins", query=query))

    async def push_plugin(self, file: bytes | str, /, **query: Unpack[PushPluginQuery]) -> PluginWithCompileMs:
        return cast("PluginWithCompileMs", await self._run(self._one("POST", "/api/plugins", file=file, query=query)))

    async def get_plugin(self, name: str, /) -> Plugin:
        return cast("Plugin", await self._run(self._one("GET", path("/api/plugins/{name}", name))))

    async def delete_plugin(self, name: str, /) -> None:
        await self._run(self._delete(path("/api/plugins/{name}", name)))

    def list_plugin_versions(self, name: str, /, **query: Unpack[ListQuery]) -> AsyncGenerator[Plugin, None]:
        return self._each(self._pages(path("/api/plugins/{name}/versions", name), query=query))

    async def pull_plugin(self, name: str, /) -> bytes:
        return await self._run(self._plugin(path("/api/plugins/{name}/module", name)))

    async def test_code(self, **body: Unpack[TestCodeRequest]) -> DryRun:
        return cast("DryRun", await self._run(self._one("POST", "/api/plugins/test", body=body)))

    async def test_plugin(self, name: str, /, **body: Unpack[TestPluginRequest]) -> DryRun:
        return cast("DryRun", await self._run(self._one("POST", path("/api/plugins/{name}/test", name), body=body)))

    async def release_plugin(self, id: str, name: str, /) -> Webhook:
        return cast("Webhook", await self._run(self._one("POST", path("/api/webhooks/{id}/plugins/{name}/release", id, name))))

    async def preview_webhook(self, id: str, /, **body: Unpack[WebhookChange]) -> Preview:
        return cast("Preview", await self._run(self._one("POST", path("/api/webhooks/{id}/preview", id), body=body)))

    async def preview_plugin(self, name: str, file: bytes | str, /, **query: Unpack[PreviewPluginQuery]) -> PluginPreview:
        return cast("PluginPreview", await self._run(self._one("POST", path("/api/plugins/{name}/preview", name), file=file, query=query)))

    def list_event_types(self, **query: Unpack[ListEventTypesQuery]) -> AsyncGenerator[EventType, None]:
        return self._each(self._pages("/api/event-types", query=query))

    async def preview_event_type(self, **body: Unpack[PreviewEventTypeRequest]) -> SchemaPreview:
        return cast("SchemaPreview", await self._run(self._one("POST", "/api/event-types/preview", body=body)))

    async def get_event_type(self, id: str, /) -> EventType:
        return cast("EventType", await self._run(self._one("GET", path("/api/event-types/{id}", id))))

    async def put_event_type(self, id: str, /, **body: Unpack[PutEventTypeRequest]) -> EventType:
        return cast("EventType", await self._run(self._one("PUT", path("/api/event-types/{id}", id), body=body)))

    async def delete_event_type(self, id: str, /) -> None:
        await self._run(self._delete(path("/api/event-types/{id}", id)))

    def list_webhooks(self, **query: Unpack[ListWebhooksQuery]) -> AsyncGenerator[Webhook, None]:
        return self._each(self._pages("/api/webhooks", query=query))

    async def create_webhook(self, **body: Unpack[NewWebhook]) -> WebhookWithSecret:
        return cast("WebhookWithSecret", await self._run(self._one("POST", "/api/webhooks", body=body)))

    async def list_retry_presets(self) -> list[RetryPreset]:
        return cast("list[RetryPreset]", await self._run(self._one("GET", "/api/retry-presets", shape=list)))

    async def get_webhook(self, id: str, /) -> Webhook:
        return cast("Webhook", await self._run(self._one("GET", path("/api/webhooks/{id}", id))))

    async def put_webhook(self, id: str, /, **body: Unpack[WebhookChange]) -> Webhook:
        return cast("Webhook", await self._run(self._one("PUT", path("/api/webhooks/{id}", id), body=body)))

    async def change_webhook(self, id: str, /, **body: Unpack[WebhookChange]) -> Webhook:
        return cast("Webhook", await self._run(self._one("PATCH", path("/api/webhooks/{id}", id), body=body)))

    async def delete_webhook(self, id: str, /) -> None:
        await self._run(self._delete(path("/api/webhooks/{id}", id)))

    def list_deleted_webhooks(self, **query: Unpack[ListDeletedWebhooksQuery]) -> AsyncGenerator[DeletedWebhook, None]:
        return self._each(self._pages("/api/deleted-webhooks", query=query))

    async def rotate_secret(self, id: str, /, **body: Unpack[RotateSecretRequest]) -> WebhookWithSecret:
        return cast("WebhookWithSecret", await self._run(self._one("POST", path("/api/webhooks/{id}/secret/rotate", id), body=body)))

    async def test_filter(self, id: str, /, **body: Unpack[TestFilterRequest]) -> FilterTrial:
        return cast("FilterTrial", await self._run(self._one("POST", path("/api/webhooks/{id}/filter/test", id), body=body)))
