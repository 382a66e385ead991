# Generated from the OpenAPI document by `make reference`.
"""The API's types."""

from __future__ import annotations

from datetime import datetime
from typing import Any, Literal, NotRequired, TypedDict

__all__ = ["Attempt", "AttemptBatch", "AttemptPhases", "Audit", "AuditChange", "Auth", "AwsAuth", "BasicAuth",
"BatchLimits", "BatchLimitsInput", "Certificate", "Cluster", "ClusterFinding", "Concern", "ConfirmBackupRequest",
"CreateKeyRequest", "CreatePortalLinkRequest", "CreateTenantRequest", "CustomerSummary", "DeletedFailures",
"DeletedWebhook", "Delivery", "Difference", "DismissAllFailuresRequest", "DismissFailuresRequest", "Dismissed",
"DismissedEvents", "DryRun", "EraseEventDataQuery", "EraseEventsRequest", "Erasure", "ErasureDeliverie", "Event",
"EventFilterError", "EventType", "ExceededShare", "Expiry", "Failure", "FailureCause", "FilterTrial", "GetEventQuery",
"GetStatsQuery", "GetTotalsQuery", "GiveUpDeliveryRequest", "Inbound", "InboundInput", "InboundPlugin",
"InboundRequest", "InboundRetry", "InboundRetryFailure", "InboundSample", "InboundTest", "InboundTestResult",
"InboundTestResultEvent", "InboundTestResultResponse", "Job", "JobResults", "Jwt", "KeptRequest", "Key", "KeyWithKey",
"LatestOnly", "LatestOnlyInput", "LeftOut", "LeftOutWebhook", "ListAllFailureCausesQuery", "ListAllFailuresQuery",
"ListAttemptsQuery", "ListAuditQuery", "ListConcernsQuery", "ListCustomersQuery", "ListDeletedWebhooksQuery",
"ListEventTypesQuery", "ListEventsQuery", "ListExpiriesQuery", "ListFailureCausesQuery", "ListFailuresQuery",
"ListOutagesQuery", "ListPortalLinksQuery", "ListProblemsQuery", "ListQuery", "ListTenantsQuery", "ListWebhooksQuery",
"LostPartition", "Message", "NewEvent", "NewWebhook", "Node", "NodeProblem", "NodeUsage", "NotSent", "OAuth2", "Outage",
"Partition", "Payload", "Plan", "PlanConfigurationRequest", "PlanStep", "PlanStepChange", "PlannedEventType",
"PlannedInbound", "PlannedPlugin", "Plugin", "PluginDecision", "PluginLog", "PluginPreview", "PluginQuarantined",
"PluginRun", "PluginStats", "PluginStatsDuration", "PluginTrial", "PluginUsage", "PluginUse", "PluginUseInput",
"PluginWithCompileMs", "PortalLink", "PortalLinkWithUrl", "Preview", "PreviewEventTypeRequest", "PreviewOutcome",
"PreviewPluginQuery", "Problem", "PushPluginQuery", "PutEventTypeRequest", "RateLimit", "RateLimitWithBurst", "Receipt",
"Reference", "RefusedEvents", "RefusedEventsReason", "RemoveNodeQuery", "Repair", "RepairClusterRequest",
"RepartitionClusterRequest", "ReplayAllFailuresRequest", "ReplayFailuresRequest", "Replayed", "ReplayedByStatus",
"ResendEventsRequest", "ResendUnsentEventsRequest", "Retention", "Retry", "RetryInboundRequest", "RetryInput",
"RetryPreset", "Role", "RotateSecretKeyRequest", "RotateSecretRequest", "SaslAuth", "SchemaPreview",
"SchemaPreviewReason", "SecretKeys", "SetLeaderZonesRequest", "SetReplicasRequest", "Signature",
"SkipDeliveriesRequest", "Skipped", "StateName", "StateSummary", "Stats", "StatsBacklog", "StatsByEvent", "StatsGroup",
"StatsSeries", "Store", "StoreSettings", "StoreSettingsCustomers", "StoreSettingsPortal", "TestCodeRequest",
"TestFilterRequest", "TestPluginRequest", "TestWebhookRequest", "Tls", "TlsInput", "Totals", "TotalsAttention",
"TotalsAttentionStore", "TotalsBacklog", "TotalsByEvent", "TotalsSeries", "TransferPartitionRequest", "Tried",
"UnsentEvents", "Utilization", "Verification", "VerificationStatus", "VerifiedDisk", "VerifiedGroup",
"VerifyClusterRequest", "Waiting", "Warning", "Webhook", "WebhookChange", "WebhookQuarantined", "WebhookState",
"WebhookWithSecret"]

PluginDecision = Literal["unchanged", "output", "drop", "error", "skipped"]
"""`unchanged`: the body is delivered as it was. `output`: the plugin returned another body. `drop`: the event is not
delivered. `error`: the plugin failed. `skipped`, only in a test: no sample request fits the plugin of an inbound
endpoint.
"""

Role = Literal["admin", "manage", "support", "publish", "read", "monitor", "send"]
"""What the key may do; see Authorization. In a request, `publish` is another name of `send`."""

StateName = Literal["active", "switched_off", "plugin_stopped", "login_needed", "paused", "all_paused", "on_hold",
"retry_after", "plugin_failing", "failing", "key_blocked", "filter_failing", "no_leader", "retrying", "limited",
"slow_receiver", "slow_plugins", "at_sender"]
"""The exact cause of a state, for programs. Customers see `at_sender` for those whose cause is internal to the
platform. Later releases may add names.
"""

StateSummary = Literal["active", "delayed", "failing", "paused", "off"]
"""The state to show to people, together with `reason`. `delayed`: events arrive later than usual. `failing`: something
needs repair. `paused`: events wait. `off`: new events are skipped.
"""

VerificationStatus = Literal["running", "ok", "mismatch", "damaged", "incomplete"]
"""`damaged` means that a node has a damaged table file. `incomplete` means that no mismatch or damage is known,
but that some data could not be checked.
"""


class Attempt(TypedDict):
    """One HTTP request of a delivery."""

    id: str
    delivery_id: str
    """Sent as the header `X-Webhook-Delivery`."""
    event_id: str
    """Sent as the header `webhook-id`."""
    ordering_key: NotRequired[str]
    """The event's ordering key, if it has one."""
    references: NotRequired[list[Reference]]
    """Up to three of the event's references, with an order number first. Left out if there are none, or if the event's
    data is gone or hidden from the key.
    """
    event: str
    webhook_id: str
    attempt: int
    """The number of the attempt, from 1. Sent as the header `X-Webhook-Attempt`."""
    status: Literal["succeeded", "failed", "filtered"]
    response_code: int | None
    """The response's status code; null if there was no response."""
    error: str | None
    """Starts with a code for programs: timeout, connection_refused, tls, dns, destination_refused, proxy, token,
    status_500, rule_success, rule_give_up, plugin, …
    """
    rule: Literal["success", "give_up", "back_off", "item_success", "item_give_up", None]
    """The webhook's rule that decided the attempt; null if none did."""
    batch: AttemptBatch | None
    """The request that the event was part of; null if it was not sent in an array. `request.body` has only this event.
    `response` is the start of the response to the whole request.
    """
    duration_ms: float
    """From the DNS lookup to the last response header. It includes the body only if a rule reads more than the status.
    """
    phases: AttemptPhases | None
    """Null if `evidence` is `reduced`."""
    request: Message | None
    """The HTTP request; null if a plugin prevented it. Signatures, the values of your own headers and those of headers
    set by plugins are shown as `***`.
    The body is recreated from the event with the plugins of that attempt, and is shown only if it is the one that was
    sent. Otherwise it is null, and `body_missing` says why. What plugins may have changed is then left out too: `url`,
    and also `method` and `Content-Type` if `evidence` is `reduced`.
    """
    response: Message | None
    """The HTTP response; null if there was none, or if it was erased or deleted. If `evidence` is `reduced`, it has the
    first 256 bytes of the body and no headers.
    """
    plugins: list[PluginRun]
    """The result of each plugin in this attempt. Empty if the webhook has no plugins, or if `evidence` is `reduced` and
    the request has no `plugin_bodies`.
    """
    plugin_bodies_missing: NotRequired[str]
    """Why bodies that plugins made are missing: the request's `body` and, with `plugin_bodies`, the `input` and
    `output` of a plugin.
    """
    evidence: Literal["full", "reduced"]
    """How much is stored of the attempt. `full`: request and response details. `reduced`: status code, time, size and
    the start of the response, as for most successful attempts.
    """
    node: str
    """The node that made the request."""
    address: NotRequired[str]
    """The receiver's IP address, or its host name if an egress proxy resolves it."""
    test: bool
    replay: bool
    response_bytes: int
    """Size of the response body, as far as it was read."""
    created_at: str | None
    next_attempt_at: str | None
    will_resend: NotRequired[Literal[True]]
    """Present if the delivery has failed and an automatic resend was scheduled after this attempt."""
    erased: NotRequired[Literal[True]]
    """Present if the event was erased, so it can't be resent."""


class AttemptBatch(TypedDict):
    id: str
    """The request's header `webhook-id`."""
    size: int
    """The number of events in the request."""


class AttemptPhases(TypedDict):
    dns_ms: float
    connect_ms: float
    tls_ms: float
    first_byte_ms: float


class Audit(TypedDict):
    id: str
    at: str
    actor: str
    """The id of the API key, portal link or person, `admin-key-file` for the key from that file, `anonymous` for a
    refused sign-in, or `open` if no key was needed.
    """
    actor_name: NotRequired[str | None]
    """The name that the key or person had at that time, or `portal of CUSTOMER`. Null for actors without an id, and in
    entries of older versions whose key was revoked.
    """
    action: str
    store: str
    """The tenant in which something was changed. Empty for admin keys and the cluster, which belong to no tenant."""
    target: str | None
    """The id or name of what was changed."""
    target_name: str | None
    """The name that the webhook or key had at that time. For a portal link it is the customer."""
    changes: list[AuditChange]
    """The changed fields. An action such as a resend has its parameters here, for example `event_id` or `since`, with
    their values in `new`. Long values are shortened. `***` replaces secrets: header values, plugin configs, the URL's
    query, a token in its path, signing secrets and private keys. If such a secret was replaced, `new` ends with `
    (hidden part replaced)`. For a secret that nobody can read, that includes entering the same value again.
    """
    address: str
    """The client's IP address. Behind a proxy, it is the proxy's unless `--trusted-proxies` has that address."""
    request_id: str | None
    """The request's `X-Request-Id`."""


class AuditChange(TypedDict):
    field: str
    old: str | None
    """Null if the field had no value."""
    new: str | None
    """Null if the field was removed."""


class Auth(TypedDict):
    """Basic authentication, an OAuth 2.0 access token that edgerelay gets, a signature for AWS, or a SASL login. `***`
    stands for a stored secret.
    """

    type: Literal["basic", "oauth2", "aws", "sasl"]
    mechanism: NotRequired[Literal["plain", "scram-sha-256", "scram-sha-512"]]
    """With `sasl`."""
    username: NotRequired[str]
    """With `basic` or `sasl`."""
    password: NotRequired[Literal["***"]]
    """With `basic` or `sasl`."""
    token_url: NotRequired[str]
    """With `oauth2`: the identity provider's token endpoint. API keys with the role `read` see `***` instead of tokens
    in it.
    """
    client_id: NotRequired[str]
    """With `oauth2`."""
    client_secret: NotRequired[Literal["***"]]
    """With `oauth2`."""
    scopes: NotRequired[list[str]]
    """With `oauth2`."""
    parameters: NotRequired[dict[str, str]]
    """With `oauth2`: more parameters of the token request."""
    credentials_in: NotRequired[Literal["header", "body", "assertion"]]
    """With `oauth2`: where the token request has the client's id and secret."""
    grant: NotRequired[Literal["jwt_bearer", "refresh_token"]]
    """With `oauth2`, unless the grant is client credentials."""
    refresh_token: NotRequired[Literal["***"]]
    """With the grant `refresh_token`."""
    jwt: NotRequired[Jwt]
    token_header: NotRequired[str]
    """With `oauth2`, unless it is `Authorization`."""
    token_prefix: NotRequired[str]
    """With `oauth2`, if it was set."""
    region: NotRequired[str]
    """With `aws`."""
    service: NotRequired[str]
    """With `aws`."""
    access_key_id: NotRequired[str]
    """With `aws`."""
    secret_access_key: NotRequired[Literal["***"]]
    """With `aws`."""
    role_arn: NotRequired[str]
    """With `aws`."""
    external_id: NotRequired[str]
    """With `aws`."""


class AwsAuth(TypedDict):
    """AWS Signature Version 4. It needs an access key, a role, or both. The role of the machine is never used."""

    type: Literal["aws"]
    region: str
    service: str
    """The signing name of the service."""
    access_key_id: NotRequired[str]
    secret_access_key: NotRequired[str]
    """Stored encrypted and never shown. The value `***` keeps the stored one."""
    role_arn: NotRequired[str]
    """A role whose temporary credentials sign the requests. It is assumed with the access key. Without one, the nodes
    must allow it for the tenant with `--aws-roles`, and the webhook can't be a customer's.
    """
    external_id: NotRequired[str]
    """Sent when the role is assumed with an access key. It is not secret."""


class BasicAuth(TypedDict):
    type: Literal["basic"]
    username: str
    """The user name. With `basic`, it has no colon."""
    password: NotRequired[str]
    """Stored encrypted and never shown. The value `***` keeps the stored one."""


class BatchLimits(TypedDict):
    max_events: int
    """Maximum number of events in a request."""
    max_bytes: int
    """Maximum size of a request's body. A larger event is sent alone."""
    max_wait_ms: int
    """How long an event waits for others. With 0, a batch has only the events that are ready."""
    format: NotRequired[Literal["array", "lines"]]
    """How the events are joined. With `lines`, each ends with a line feed (NDJSON), and raw bodies of plugins are
    joined too.
    """
    body: NotRequired[str | None]
    """The request's body, in which `{items}` stands for the array or the lines. It is not secret."""
    path: NotRequired[str | None]
    """Appended to the URL, after a plugin's path. It must contain `{id}`, which is the same only for batches of the
    same events. `{date}` and `{time}` are those of the attempt in UTC, as in `2027-01-04` and `20270104T213005.123Z`.
    It is not secret.
    """
    item_success: NotRequired[str | None]
    """A rule like `success` for each event of a request that has succeeded. `index` is the event's place in the
    request, from 0, and `item` is what was sent for it. Only events for which it is not true are retried.
    """
    item_give_up: NotRequired[str | None]
    """A rule like `give_up` for each event of a request that has succeeded, unless `item_success` has accepted the
    event.
    """


class BatchLimitsInput(TypedDict):
    """A batch is sent as soon as it reaches one of the three limits. Responses leave out the other fields while they
    have their defaults. Customers see and change only the limits.
    """

    max_events: NotRequired[int]
    """Maximum number of events in a request."""
    max_bytes: NotRequired[int]
    """Maximum size of a request's body. A larger event is sent alone."""
    max_wait_ms: NotRequired[int]
    """How long an event waits for others. With 0, a batch has only the events that are ready."""
    format: NotRequired[Literal["array", "lines"]]
    """How the events are joined. With `lines`, each ends with a line feed (NDJSON), and raw bodies of plugins are
    joined too.
    """
    body: NotRequired[str | None]
    """The request's body, in which `{items}` stands for the array or the lines. It is not secret."""
    path: NotRequired[str | None]
    """Appended to the URL, after a plugin's path. It must contain `{id}`, which is the same only for batches of the
    same events. `{date}` and `{time}` are those of the attempt in UTC, as in `2027-01-04` and `20270104T213005.123Z`.
    It is not secret.
    """
    item_success: NotRequired[str | None]
    """A rule like `success` for each event of a request that has succeeded. `index` is the event's place in the
    request, from 0, and `item` is what was sent for it. Only events for which it is not true are retried.
    """
    item_give_up: NotRequired[str | None]
    """A rule like `give_up` for each event of a request that has succeeded, unless `item_success` has accepted the
    event.
    """


class Certificate(TypedDict):
    name: Literal["api", "cluster", "cluster-ca"]
    """`api`: for clients. `cluster`: for other nodes. `cluster-ca`: the CA that has signed the latter."""
    expires_at: str
    renew_by: str
    """From then on the node warns. This is 30 days before the certificate expires. If it is valid for less than 120
    days, it is when a quarter of that time is left.
    """
    error: str | None
    """Why the node can't use the present files. It still uses what they contained before, but only until it restarts.
    Null if it uses them.
    """


class Cluster(TypedDict):
    meta_leader: str | None
    """The leader of the metadata group, which stores webhooks, API keys, event types and plugins."""
    nodes: list[Node]
    partitions: list[Partition]
    findings: NotRequired[list[ClusterFinding]]
    """The results of the checks that `edgerelay doctor` and the admin UI show."""
    availability: NotRequired[str]
    """A sentence that says whether events are accepted, and whether another node may fail."""
    replicas: Literal[3, 5]
    """How many replicas each partition has if there are enough nodes."""
    leader_zones: NotRequired[list[str]]
    """The zones whose nodes lead; empty if all nodes do."""
    deliveries_paused_since: str | None
    """When all deliveries were paused; null if they are not paused. `POST /api/cluster/resume` resumes them. In a
    restored cluster this is the time of the backup.
    """
    deleted_failures: list[DeletedFailures]
    """Failed or skipped deliveries that were deleted although nobody had resent them, for each reason that occurred in
    the last day.
    """
    exceeded_shares: list[ExceededShare]
    """The tenants and customers that wanted more than their share of a resource in the last ten minutes. At most 500,
    with tenants first.
    """
    secret_key_id: NotRequired[str]
    """The id of the key in secret.key that encrypts secrets. It is not secret."""
    last_backup_at: str | None
    """When the last confirmed backup began; null if there is none."""


class ClusterFinding(TypedDict):
    check: str
    """The subject of the message, such as `backup`, `node-1` or `partition 3`."""
    severity: Literal["ok", "notice", "problem", "critical"]
    """A `notice` is advice. A `problem` needs attention. A `critical` finding also makes `edgerelay doctor` fail."""
    message: str
    """The result of the check. Its wording may change."""
    remedy: str
    """What the operator should do. It may be empty."""
    node: NotRequired[str]
    """The node that the finding is about, if any."""
    tenant: NotRequired[str]
    """The tenant that the finding is about, if any."""


class Concern(TypedDict):
    kind: Literal["receiver_down", "state", "failed_deliveries", "unsent_events", "late", "refused_events",
    "inbound_refused", "kept_requests", "silence", "no_webhook", "switched_off", "customers", "limit", "advice"]
    severity: Literal["problem", "warning", "notice"]
    """Only a `problem` needs attention and raises an alarm. A `warning` is probably not intended."""
    message: str
    detail: NotRequired[str]
    """Further sentences about it."""
    link: NotRequired[str]
    """The path of the admin UI's page with the events, the plugin or the setting concerned."""
    remedy: str
    """What helps. It may be empty."""
    command: NotRequired[str]
    """A sentence that ends with a command line."""
    webhook_id: NotRequired[str]
    dismiss_id: NotRequired[str]
    """For `DELETE /api/attention/{id}`."""


class ConfirmBackupRequest(TypedDict):
    time: int
    """When the backup began, in Unix seconds. A future time counts as now."""


class CreateKeyRequest(TypedDict):
    name: str
    """Who or what uses the key."""
    role: Role
    """What the key may do; see Authorization. In a request, `publish` is another name of `send`."""
    tenant: NotRequired[str | None]
    """The key's tenant. By default the tenant of this request. Leave it out for an admin key, which is valid for every
    tenant.
    """
    expires_at: NotRequired[str | datetime | int | None]
    """When the key expires; null for never."""


class CreatePortalLinkRequest(TypedDict):
    customer: str
    expires_at: NotRequired[str | datetime | int | None]
    """When the link expires, at most 30 days from now; by default in a day."""


class CreateTenantRequest(TypedDict):
    name: str
    built_in_event_types: NotRequired[bool | None]
    """False creates the tenant without the built-in event types. It is one of the tenant's settings."""


class CustomerSummary(TypedDict):
    id: str
    webhooks: int
    """The number of its webhooks."""
    problems: int
    """The number of its webhooks that need attention."""
    portal_links: int
    """The number of its valid portal links."""


class DeletedFailures(TypedDict):
    reason: Literal["disk_space", "retention", "webhook_deleted"]
    count: int
    since: str
    """The first deletion after a day without any."""
    until: str
    """The last deletion."""


class DeletedWebhook(TypedDict):
    """What remains of a deleted webhook until its events expire."""

    id: str
    name: str
    url: str
    """The last URL. Its query and any token in its path are masked for all keys."""
    customer: str | None
    deleted_at: str


class Delivery(TypedDict):
    """One event on its way to one webhook."""

    id: str
    """Sent as the header `X-Webhook-Delivery`."""
    webhook_id: str
    deleted_webhook: NotRequired[DeletedWebhook]
    """Present if the webhook was deleted, as long as `GET /api/deleted-webhooks` lists it."""
    status: Literal["pending", "retrying", "succeeded", "dead", "filtered", "cancelled", "superseded"]
    """`superseded`: it was skipped for a newer event, because of the webhook's `latest_only`."""
    response_event_ids: NotRequired[list[str]]
    """The ids of the events that the receiver's responses have become, oldest first. Each resend makes another. Only if
    there are any, and not in lists.
    """
    superseded_by: NotRequired[str]
    """The id of the event that has replaced this one, which has the same `ordering_key`. Present if the status is
    `superseded`.
    """
    skipped_by: NotRequired[str]
    """The name of the key or user that skipped the delivery, whose status is then `cancelled`. Absent for the key of a
    portal link.
    """
    dismissed: NotRequired[Literal[True]]
    """Present if the delivery has failed and was dismissed."""
    will_resend: NotRequired[Literal[True]]
    """Present if the delivery has failed and edgerelay will resend it by itself. Later events with its ordering key
    wait for that.
    """
    plugin_failed: NotRequired[Literal[True]]
    """Present if the delivery has failed because a plugin had an error. Not in lists."""
    attempts: int
    next_attempt_at: str | None
    response_code: int | None
    """The HTTP status of the last attempt; null if there was no response."""
    last_attempt_at: NotRequired[str | None]
    """This field and the following ones are not in lists. The results of attempts are only looked up for the first 100
    deliveries.
    """
    error: NotRequired[str | None]
    """The error of the last attempt, as in the list of attempts."""
    response_excerpt: NotRequired[str | None]
    """The start of the last response, if it is text and was stored."""
    waiting: NotRequired[Waiting | None]
    """Why the delivery isn't finished; null if it is."""
    plugins: NotRequired[list[PluginRun]]
    """The result of each plugin in the last attempt that is stored with full details. Only for the first 100
    deliveries, and not in lists.
    """


class Difference(TypedDict):
    """An event that a webhook treats differently after a change."""

    kind: Literal["changed", "newly_dropped", "newly_delivered", "newly_failing"]
    event_id: str
    event: str
    """The event type."""
    before: PreviewOutcome
    after: PreviewOutcome


class DismissAllFailuresRequest(TypedDict):
    since: NotRequired[str | datetime | int]
    """Deliveries that failed from this time on. You can leave out `since` or `until`."""
    until: NotRequired[str | datetime | int]
    all: NotRequired[bool]
    """True for all failed deliveries."""
    event: NotRequired[str]
    """Only events of this type, or of all types that match a pattern such as `order.*`."""
    response_code: NotRequired[int]
    """Only deliveries whose last attempt got this response status."""
    error: NotRequired[str]
    """Only deliveries whose last attempt had this error, such as `timeout`."""
    dry_run: NotRequired[bool]
    """If true, only counts the deliveries."""


class DismissFailuresRequest(TypedDict):
    failure_id: NotRequired[str]
    """The id of one failed delivery."""
    failure_ids: NotRequired[list[str]]
    """The ids of several failed deliveries. Unknown ids are ignored."""
    since: NotRequired[str | datetime | int]
    """Deliveries that failed from this time on. You can leave out `since` or `until`."""
    until: NotRequired[str | datetime | int]
    all: NotRequired[bool]
    """True for all failed deliveries."""
    event: NotRequired[str]
    """Only events of this type, or of all types that match a pattern such as `order.*`."""
    response_code: NotRequired[int]
    """Only deliveries whose last attempt got this response status."""
    error: NotRequired[str]
    """Only deliveries whose last attempt had this error, such as `timeout`."""
    dry_run: NotRequired[bool]
    """If true, only counts the deliveries."""


class Dismissed(TypedDict):
    count: int
    """The number of deliveries that were dismissed, or with `dry_run` would be."""


class DismissedEvents(TypedDict):
    dismissed: int


class DryRun(TypedDict):
    name: str
    version: int
    """0 if the code isn't a version of a plugin."""
    decision: PluginDecision
    """`unchanged`: the body is delivered as it was. `output`: the plugin returned another body. `drop`: the event is
    not delivered. `error`: the plugin failed. `skipped`, only in a test: no sample request fits the plugin of an
    inbound endpoint.
    """
    reason: str
    """The reason for a drop or an error; otherwise empty."""
    logs: list[PluginLog]
    """The plugin's log lines."""
    duration_us: int
    fuel: int
    """How much of its CPU budget the call used."""
    memory_bytes: int
    headers: dict[str, str]
    """The headers that the plugin set."""
    input: Payload
    """The plugin's input."""
    output: Any
    """The body to deliver instead, any JSON value; null unless `decision` is `output`."""
    output_type: NotRequired[str]
    """The Content-Type of a raw output. `output` is then its text, or null if it is not UTF-8."""
    output_base64: NotRequired[str]
    """A raw output that is not UTF-8."""
    request: NotRequired[Message | None]
    """The request as it would be sent if this were the webhook's only plugin; null after a drop or an error. Signatures
    and the values of the webhook's own headers are `***`.
    """


class EraseEventDataQuery(TypedDict):
    ordering_key: NotRequired[str]
    """Erases only the event with this ordering key; if empty, only the event without a key. Without this parameter, all
    events with this id are erased, whatever their ordering key.
    """


class EraseEventsRequest(TypedDict):
    ref: str
    """The whole value, such as an e-mail address or a customer's id. At most 256 bytes."""
    field: NotRequired[str]
    """Looks only at this reference, such as `customer_id`. That name also selects `customer.id`, and `id` in a
    customer's own events. By default, all references count.
    """
    anywhere: NotRequired[bool]
    """Also covers events that have the whole value in any other field. An e-mail address needs no `anywhere`, and is
    found inside texts too. It reads all stored events of the tenant. Not with `field`.
    """
    dry_run: NotRequired[bool]
    """Only counts the events."""
    cursor: NotRequired[str | None]
    """The `next_cursor` of the previous response. The other fields must stay the same."""


class Erasure(TypedDict):
    dry_run: bool
    events: int
    """The number of events that this request has erased, or found in a dry run."""
    by_event: dict[str, int]
    """The events by type."""
    by_field: dict[str, int]
    """The events by the first reference that has the value."""
    other_fields: NotRequired[dict[str, int]]
    """The events that `field` has left out, by the reference that has the value. Absent if there are none."""
    deliveries: NotRequired[list[ErasureDeliverie]]
    """The deliveries that the erasure cancels, by webhook and event type. Absent if there are none."""
    types_without_references: list[str]
    """The types whose stored events were not searched. Give them `references`, or set `anywhere`."""
    next_cursor: str | None
    """Null if the work is complete. Otherwise send it as `cursor`."""


class ErasureDeliverie(TypedDict):
    webhook_id: str
    webhook_name: str
    event: str
    waiting: int
    failed: int


class Event(TypedDict):
    id: str
    event: str
    created_at: str
    accepted_at: str
    data: dict[str, Any] | None
    """Null if the data was erased, or deleted early to free disk space."""
    erased_at: NotRequired[str]
    """Only if the data was erased."""
    data_deleted: NotRequired[Literal["erased", "disk_space"]]
    """Why `data` is null; not in lists. `disk_space`: the data was larger than `--retention-bytes`. Failed deliveries
    of the event were deleted with it.
    """
    matched: int
    """The number of webhooks that the event matched. Lists return the first 100 deliveries of an event; a request for
    the event returns all.
    """
    failed_filters: NotRequired[int]
    """The number of webhooks that lack the event because their filter failed. Only if there are any."""
    response_to: NotRequired[str]
    """The id of the event whose delivery had this event as its response (`response_event` of a webhook). Both have the
    same `ordering_key`. Only if there is one.
    """
    sent_body: NotRequired[str]
    """The request body in which `ref` was found. Only for the key of a portal link, if plugins made the body."""
    traceparent: NotRequired[str]
    """The trace that the event belongs to (W3C Trace Context); its id is the second part. Only if there is one."""
    ordering_key: str | None
    references: NotRequired[list[Reference]]
    """Up to three of the event's references, with an order number first. Left out if there are none, or if the event's
    data is gone or hidden from the key.
    """
    channels: list[str]
    customer: str | None
    deliveries: list[Delivery]
    filter_errors: NotRequired[list[EventFilterError]]
    """Webhooks that didn't receive the event because their filter failed on it. Not in lists."""
    not_sent: NotRequired[list[NotSent]]
    """Webhooks without a delivery that are subscribed to the event's type, or were when it arrived. At most 20 for each
    reason. Deleted webhooks are left out. Not in lists.
    """
    not_sent_more: NotRequired[dict[str, int]]
    """By reason, the number of webhooks that `not_sent` leaves out. In a tenant with more than 200 webhooks, `customer`
    counts all webhooks of other customers, whatever they are subscribed to.
    """


class EventFilterError(TypedDict):
    webhook_id: str
    error: str | None
    """The error of the webhook's current filter; null if it no longer fails."""


class EventType(TypedDict):
    name: str
    description: str
    sample: dict[str, Any] | None
    """Sample data; null if there is none."""
    schema: NotRequired[dict[str, Any]]
    """A JSON Schema that the data of published events must match. Absent if there is none."""
    references: NotRequired[list[str]]
    """Fields of the data by which events are found and erased."""
    custom: bool
    """True for the tenant's own event types, and for built-in ones that it has changed."""
    built_in: NotRequired[bool]
    """True for built-in types, changed or not. Absent for others."""
    hidden: NotRequired[bool]
    """True if the type is hidden from customers. Absent otherwise."""
    automatic: NotRequired[bool]
    """True if an inbound endpoint added the type, and it is unchanged. Absent otherwise."""
    expected: NotRequired[bool]
    """True if the type of an inbound endpoint is not stored yet. Absent otherwise."""
    provider_sample: NotRequired[bool]
    """True if the sample is that of an inbound endpoint's provider. Absent otherwise."""
    unused: NotRequired[bool]
    """With `expected`, for a customer's key: true if the type is built in and unchanged, and the tenant has no stored
    event of it. Absent otherwise.
    """
    inbound: NotRequired[str]
    """With `expected`: the name of the inbound endpoint that publishes the type. Absent for other types."""


class ExceededShare(TypedDict):
    store: str
    customer: str | None
    """Null if the share of the whole tenant was exceeded."""
    resource: Literal["slots", "backlog", "publish_queue", "streams", "plugin_time", "details", "requests", "links"]
    at: str
    """The last time."""


class Expiry(TypedDict):
    kind: Literal["api_key", "client_certificate", "ca_certificate"]
    tenant: str | None
    """Null for a key that belongs to no tenant."""
    id: str
    """The id of the key or the webhook."""
    name: str
    """The name of the key or the webhook."""
    expires_at: str
    expired: bool
    label: str
    """Names the key or the certificate, for people."""
    advice: str
    """What to do, for people."""


class Failure(TypedDict):
    """A failed delivery. It has used up its attempts."""

    id: str
    event_id: str
    ordering_key: NotRequired[str]
    """The event's ordering key, if it has one."""
    references: NotRequired[list[Reference]]
    """Up to three of the event's references, with an order number first. Left out if there are none, or if the event's
    data is gone or hidden from the key.
    """
    event: str
    webhook_id: str
    webhook_name: str
    attempts: int
    last_response_code: int | None
    last_error: str | None
    status: Literal["dead", "replaying", "replayed", "dismissed"]
    delivery_status: NotRequired[Literal["succeeded", "filtered", "superseded", "cancelled", "skipped"]]
    """With the status `replayed`: how the delivery has ended, if that is still stored. `skipped` replaces `superseded`
    for the key of a portal link if the webhook has plugins.
    """
    will_resend: NotRequired[Literal[True]]
    """Present if edgerelay will resend the delivery by itself, because the webhook has `auto_replay`."""
    payload: Payload | None
    """The body before plugins change it. Null if it was erased, and for customers if the webhook has plugins."""
    created_at: str
    failed_at: str | None


class FailureCause(TypedDict):
    response_code: int | None
    """The response status of the last attempts; null if there was no response."""
    error: str | None
    """The error of the newest delivery in the group."""
    response_excerpt: str | None
    """The start of the response to the newest delivery in the group; null if it is not text or no longer stored."""
    count: int
    will_resend_count: int
    """How many of these deliveries edgerelay will resend by itself."""
    webhook_count: int
    """The number of webhooks that have such deliveries."""
    webhook_name: NotRequired[str]
    """Present if only one webhook has such deliveries."""
    first_failed_at: str
    last_failed_at: str


class FilterTrial(TypedDict):
    filter: str
    """The filter that was tested. An empty filter matches every event."""
    matches: bool
    error: str | None
    """The error, if the filter failed. The event doesn't match then."""
    event: str
    data: dict[str, Any]


class GetEventQuery(TypedDict):
    webhook_id: NotRequired[str]
    """`not_sent` then has only this webhook, whatever it is subscribed to. It is empty if the webhook has a delivery.
    """
    ordering_key: NotRequired[str]
    """Only needed if several events have the same id with different ordering keys: the key of the event that you mean.
    Empty for the event without a key.
    """


class GetStatsQuery(TypedDict):
    window: NotRequired[Literal["1h", "24h", "7d"]]
    """The time range."""
    since: NotRequired[str | datetime | int]
    """Start of the time range, as RFC 3339 or Unix seconds. It is rounded down to 5 minutes, and is at most as old as
    the retention. By default 24 hours before `until`.
    """
    until: NotRequired[str | datetime | int]
    """End of the time range, in the same forms. By default the current time."""


class GetTotalsQuery(TypedDict):
    window: NotRequired[Literal["1h", "24h", "7d"]]
    """The time range."""
    since: NotRequired[str | datetime | int]
    """Start of the time range, as RFC 3339 or Unix seconds. It is rounded down to 5 minutes, and is at most as old as
    the retention. By default 24 hours before `until`.
    """
    until: NotRequired[str | datetime | int]
    """End of the time range, in the same forms. By default the current time."""
    all_tenants: NotRequired[bool]
    """Adds up all tenants. It needs the role `admin`."""


class GiveUpDeliveryRequest(TypedDict):
    event_id: str
    """The id of the event."""
    ordering_key: NotRequired[str]
    """Only needed if several events have the same id with different ordering keys."""


class Inbound(TypedDict):
    id: str
    url: str
    """Where the provider sends its requests."""
    name: str
    provider: Literal["shopify", "woocommerce", "stripe", "github", "standard-webhooks", "custom"]
    """The system that sends the requests."""
    secret: str | None
    """`***`, or null if no secret is set yet."""
    signature: Signature | None
    """With `custom`: how the sender signs. Without it, the sender sends the secret as a token."""
    token_header: str | None
    """With `custom`: the header that has the token. By default it is in `Authorization`, or in the parameter `token`.
    """
    topic: str | None
    """A CEL expression with `headers` and `body` for the part of the event type after the name. By default it is the
    provider's topic.
    """
    event_id: str | None
    """A CEL expression for the id by which a repeated request of the same topic is recognized. By default it is the
    provider's id.
    """
    ordering_key: str | None
    """A CEL expression for the event's ordering key. By default it is the id of the order, product or other object for
    Shopify, WooCommerce, Stripe and GitHub.
    """
    event_time: str | None
    """A CEL expression for the event's `created_at`: a timestamp, a date with a time (UTC if it has no zone), or Unix
    seconds or milliseconds. The default is `X-Shopify-Triggered-At` for Shopify, `date_modified_gmt` for WooCommerce
    and `created` for Stripe. The event gets the node's time if the value is missing, null, invalid, before 1990 or over
    five minutes ahead.
    """
    plugin: InboundPlugin | None
    """Turns each verified request into events and a response."""
    previous_secret_expires_at: str | None
    """Null if only one secret is valid."""
    last_request: InboundRequest | None
    """Null if no node has had a request since it started."""
    kept_requests: int
    """How many requests wait for a retry."""
    created_at: str
    updated_at: str


class InboundInput(TypedDict):
    name: NotRequired[str]
    """The first word of the endpoint's event types, as in `shopify.orders.create`. It can't be changed."""
    provider: NotRequired[Literal["shopify", "woocommerce", "stripe", "github", "standard-webhooks", "custom"]]
    """The system that sends the requests."""
    secret: NotRequired[str | None]
    """The provider's signing secret, or a token. `***` and null keep the stored one. A new endpoint with null refuses
    all events until it has a secret.
    """
    previous_secret_expires_at: NotRequired[str | datetime | int | None]
    """When the replaced secret stops being valid. A time in the past ends it now. Null changes nothing."""
    signature: NotRequired[Signature | None]
    """With `custom`: how the sender signs. Without it, the sender sends the secret as a token."""
    token_header: NotRequired[str | None]
    """With `custom`: the header that has the token. By default it is in `Authorization`, or in the parameter `token`.
    """
    topic: NotRequired[str | None]
    """A CEL expression with `headers` and `body` for the part of the event type after the name. By default it is the
    provider's topic.
    """
    event_id: NotRequired[str | None]
    """A CEL expression for the id by which a repeated request of the same topic is recognized. By default it is the
    provider's id.
    """
    ordering_key: NotRequired[str | None]
    """A CEL expression for the event's ordering key. By default it is the id of the order, product or other object for
    Shopify, WooCommerce, Stripe and GitHub.
    """
    event_time: NotRequired[str | None]
    """A CEL expression for the event's `created_at`: a timestamp, a date with a time (UTC if it has no zone), or Unix
    seconds or milliseconds. The default is `X-Shopify-Triggered-At` for Shopify, `date_modified_gmt` for WooCommerce
    and `created` for Stripe. The event gets the node's time if the value is missing, null, invalid, before 1990 or over
    five minutes ahead.
    """
    plugin: NotRequired[InboundPlugin | None]
    """Turns each verified request into events and a response."""
    on_failed_trial: NotRequired[Literal["save", "reject", None]]
    """A new plugin or config is tried on each topic that the endpoint has received. If it fails on a request that the
    endpoint accepts now, `save`, the default, gives a warning. `reject` saves nothing, and the response is 409 with the
    code `trial_failed`.
    """
    kept_requests: NotRequired[Any]
    """Ignored."""
    id: NotRequired[Any]
    """Ignored."""
    url: NotRequired[Any]
    """Ignored."""
    last_request: NotRequired[Any]
    """Ignored."""
    created_at: NotRequired[Any]
    """Ignored."""
    updated_at: NotRequired[Any]
    """Ignored."""


class InboundPlugin(TypedDict):
    name: str
    """`split` for the newest version, `split@3` for version 3."""
    config: NotRequired[dict[str, Any] | None]
    """At most 16 KiB, stored encrypted. Keys that can only read get `{"***": "***"}`. Sending that keeps the stored
    config.
    """
    on_error: NotRequired[Literal["refuse", "keep", None]]
    """What happens to a request on which the plugin fails. `keep`, the default, answers 200, and stores the request
    encrypted until it is retried or erased. `refuse` answers 503 and stores nothing, for data that must reach no disk.
    An update that leaves it out keeps the stored value.
    """


class InboundRequest(TypedDict):
    at: str
    result: Literal["accepted", "duplicate", "ping", "no_event", "kept", "no_secret", "no_signature", "wrong_signature",
    "wrong_time", "wrong_method", "too_large", "incomplete", "not_stored", "rejected", "plugin_failed"]
    """All but the first five are refusals. `no_event` and `rejected` are decisions of the plugin."""
    status: int
    """The status of the response."""
    message: str | None
    """Why the request was refused or kept, and what to do."""
    warnings: list[str]
    """Problems that are no reason to refuse, such as an expression that failed."""
    event: str | None
    """The event's type. Null unless the request was verified."""
    event_id: str | None
    """Null unless the event is stored. For a kept request, that of its `delivery.inbound_failed`."""
    events: int
    """How many events the request has, if all are stored. `event` and `event_id` are those of the first."""
    bytes: int
    """The size of the body."""
    address: str
    """The IP address of the sender."""


class InboundRetry(TypedDict):
    retried: int
    """Requests that have passed and are no longer kept."""
    events: int
    """New events of these requests."""
    failed: int
    """Requests that have failed again."""
    waiting: int
    """Requests that stay behind a failed one with their ordering key."""
    failures: list[InboundRetryFailure]
    """The first 10 of the failed requests."""
    next_cursor: str | None
    """Null if every request has had its turn."""


class InboundRetryFailure(TypedDict):
    event_id: str
    """The request's event `delivery.inbound_failed`. Erasing it deletes the request."""
    reason: str


class InboundSample(TypedDict):
    """A request to an inbound endpoint."""

    method: NotRequired[str]
    headers: NotRequired[dict[str, str]]
    query: NotRequired[dict[str, str]]
    body: NotRequired[Any]
    """Any JSON. A string is the text of the body."""


class InboundTest(TypedDict):
    """Without `request`, a sample of the endpoint's provider is used."""

    request: NotRequired[InboundSample]
    kept: NotRequired[bool]
    """Uses the oldest kept request in place of `request`."""
    event_id: NotRequired[str]
    """Uses the data of one of the endpoint's events as the body, in place of `request`. The headers are those of a
    sample.
    """
    ordering_key: NotRequired[str]
    """With `event_id`: selects one of several events with this id."""
    plugin: NotRequired[str]
    """An uploaded plugin, such as `split` or `split@3`."""
    source: NotRequired[str]
    """A script in JavaScript."""
    module: NotRequired[str]
    """A WebAssembly module."""
    config: NotRequired[dict[str, Any] | None]
    """By default, that of the endpoint's plugin."""


class InboundTestResult(TypedDict):
    result: Literal["accepted", "ping", "no_event", "rejected", "wrong_method", "too_large", "plugin_failed"]
    error: str | None
    """Why the plugin failed."""
    input: InboundSample
    events: list[InboundTestResultEvent]
    response: InboundTestResultResponse | None
    """Null if the sender gets the usual response."""
    response_headers: dict[str, str]
    """Those that the plugin has set."""
    warnings: list[str]
    logs: list[PluginLog]
    """The plugin's log lines."""
    duration_us: int
    fuel: int
    memory_bytes: int


class InboundTestResultEvent(TypedDict):
    event: str
    id: str | None
    """Null if a repeated request would make a second event."""
    ordering_key: str | None
    created_at: str | None
    """Null if the event would get the node's time. If the request has a time that can't be used, `warnings` says why.
    """
    data: dict[str, Any]


class InboundTestResultResponse(TypedDict):
    status: int
    content_type: str
    body: str


class Job(TypedDict):
    """Resends or skips deliveries in the background. If a node stops, the job continues where it left off and queues
    nothing twice. Events with the same ordering key keep their order.
    """

    id: str
    webhook_id: str | None
    """Null if the job is for all webhooks."""
    kind: Literal["replay", "resend", "skip"]
    """`replay` sends failed deliveries, and `resend` the events of a time range. `skip` ends waiting deliveries."""
    status: Literal["running", "finished", "cancelled"]
    """`finished`: all deliveries are queued or skipped. The job can be cancelled until `results.waiting` is 0."""
    started_by: NotRequired[str]
    """The name of the key or user. Absent if it is not known, or hidden from a customer."""
    restores_order: NotRequired[bool]
    """True if the job was started by cancelling another one. It only repeats newer events of the ordering keys that
    would otherwise end with an old event.
    """
    count: int | None
    """The number of deliveries when the job started; null until they are counted."""
    done: int
    """The number processed so far."""
    replayed: int
    """The number queued for delivery. The others were already waiting, or have expired."""
    skipped: NotRequired[int]
    """Only with the kind `skip`: the number skipped so far."""
    waiting: NotRequired[Literal[True]]
    """Present if a resend includes waiting deliveries. They count in `done`, but not in `replayed` and `results`."""
    results: JobResults | None
    """What became of the queued deliveries. Null if that is not known: the job is past the retention or ran while a
    node had an older release, or a partition is unavailable.
    """
    left_out: NotRequired[list[LeftOut]]
    """Present if a replay for all webhooks leaves some out."""
    since: str | None
    until: str | None
    event: NotRequired[str]
    """The event type or pattern, if the request had one."""
    response_code: NotRequired[int]
    """The response status, if the request had one."""
    error: NotRequired[str]
    """The error, if the request had one."""
    as_accepted: bool
    delivered: NotRequired[Literal[True]]
    """Present if a resend includes the events that the webhook already got."""
    dismissed: NotRequired[Literal[True]]
    """Present if a replay selects dismissed deliveries."""
    automatic: bool
    """If true, edgerelay started the job for failures of an outage from before version 0.7.0. Later failures are resent
    without a job.
    """
    per_second: int | None
    created_at: str
    ended_at: str | None


class JobResults(TypedDict):
    succeeded: int
    """They arrived."""
    failed: int
    """They used up their attempts."""
    dropped: int
    """A plugin or the filter skipped them, their event was replaced or erased, their webhook was deleted, or the job
    was cancelled.
    """
    waiting: int
    """They wait for an attempt or are being sent."""


class Jwt(TypedDict):
    """The signed assertion of a token request (RFC 7523), for the grant `jwt_bearer` or for `credentials_in:
    assertion`.
    """

    private_key: str
    """An RSA or ECDSA key in PEM, without a passphrase. Stored encrypted and never shown. The value `***` keeps the
    stored one.
    """
    algorithm: NotRequired[Literal["RS256", "RS384", "RS512", "PS256", "PS384", "PS512", "ES256", "ES384", "ES512"]]
    """By default RS256 for an RSA key, and the one for the curve of an ECDSA key."""
    key_id: NotRequired[str]
    """The header `kid`."""
    claims: NotRequired[dict[str, Any]]
    """Claims that add to the defaults or replace them, at most 4,096 bytes. Null removes a default. They are not
    secret.
    """


class KeptRequest(TypedDict):
    """While a node of version 0.6.0 holds the request, only `event_id` may be set."""

    event_id: str
    """The request's event `delivery.inbound_failed`. Erasing it deletes the request."""
    at: str | None
    """When the request arrived."""
    event: str | None
    """The event type of the request's topic."""
    reason: str | None
    """Why the request was kept. A retry doesn't change it."""


class Key(TypedDict):
    id: str
    name: str
    role: Role
    """What the key may do; see Authorization. In a request, `publish` is another name of `send`."""
    store: str | None
    """Null for an admin key."""
    prefix: str
    """The first characters of the key, to tell keys apart."""
    key: NotRequired[str]
    """The key itself. Only in the response to its creation."""
    created_at: str
    last_used_at: str | None
    expires_at: str | None


class KeyWithKey(TypedDict):
    id: str
    name: str
    role: Role
    """What the key may do; see Authorization. In a request, `publish` is another name of `send`."""
    store: str | None
    """Null for an admin key."""
    prefix: str
    """The first characters of the key, to tell keys apart."""
    key: str
    """The key itself. Only in the response to its creation."""
    created_at: str
    last_used_at: str | None
    expires_at: str | None


class LatestOnly(TypedDict):
    events: list[str]
    """Event types and patterns, as in the webhook's `events`. List only types whose events carry the whole state. An
    event of another type is never skipped or passed.
    """
    wait_ms: int
    """How long an event waits for newer ones, counted from the oldest waiting event of its key. With 0, events are
    skipped only while the receiver is behind.
    """
    by: Literal["arrival", "created_at"]
    """Which event is the newest: the one that was accepted last, or the one with the latest `created_at`. Among equal
    times, the one that was accepted last wins.
    """


class LatestOnlyInput(TypedDict):
    """The events of which the receiver needs only the newest. The deliveries of the others end as `superseded`."""

    events: list[str]
    """Event types and patterns, as in the webhook's `events`. List only types whose events carry the whole state. An
    event of another type is never skipped or passed.
    """
    wait_ms: NotRequired[int]
    """How long an event waits for newer ones, counted from the oldest waiting event of its key. With 0, events are
    skipped only while the receiver is behind.
    """
    by: NotRequired[Literal["arrival", "created_at"]]
    """Which event is the newest: the one that was accepted last, or the one with the latest `created_at`. Among equal
    times, the one that was accepted last wins.
    """


class LeftOut(TypedDict):
    """Webhooks whose failed deliveries a replay for all webhooks leaves out."""

    reason: Literal["switched_off", "paused", "job_running"]
    """`paused` includes webhooks whose plugin is stopped. `job_running`: the webhook has a running replay or resend of
    its own.
    """
    deliveries: int
    """Their failed deliveries that the request selects."""
    webhook_count: int
    webhooks: list[LeftOutWebhook]
    """The first 20 of them."""


class LeftOutWebhook(TypedDict):
    id: str
    name: str


class ListAllFailureCausesQuery(TypedDict):
    status: NotRequired[Literal["failed", "replaying", "replayed", "dismissed", "dead"]]
    """Only failed deliveries with this status. By default those that are neither resent nor dismissed. Responses have
    `dead` for `failed`.
    """
    event: NotRequired[str]
    """Only this event type, or all types that match a pattern such as `order.*`."""
    response_code: NotRequired[int]
    """Only deliveries whose last attempt got this response status."""
    error: NotRequired[str]
    """Only deliveries whose last attempt had this error: a code such as `timeout`, or a whole error, whose numbers may
    differ.
    """
    since: NotRequired[str | datetime | int]
    """Only rows from this time on, as RFC 3339 or Unix seconds."""
    until: NotRequired[str | datetime | int]
    """Only rows up to this time, as RFC 3339 or Unix seconds. It must not be before `since`."""


class ListAllFailuresQuery(TypedDict):
    limit: NotRequired[int]
    """Maximum number of results. By default all."""
    status: NotRequired[Literal["failed", "replaying", "replayed", "dismissed", "dead"]]
    """Only failed deliveries with this status. Responses have `dead` for `failed`."""
    event: NotRequired[str]
    """Only this event type, or all types that match a pattern such as `order.*`."""
    response_code: NotRequired[int]
    """Only deliveries whose last attempt got this response status."""
    error: NotRequired[str]
    """Only deliveries whose last attempt had this error: a code such as `timeout`, or a whole error, whose numbers may
    differ.
    """
    since: NotRequired[str | datetime | int]
    """Only rows from this time on, as RFC 3339 or Unix seconds."""
    until: NotRequired[str | datetime | int]
    """Only rows up to this time, as RFC 3339 or Unix seconds. It must not be before `since`."""


class ListAttemptsQuery(TypedDict):
    limit: NotRequired[int]
    """Maximum number of results. By default all."""
    status: NotRequired[Literal["succeeded", "failed", "filtered"]]
    """Only attempts with this result."""
    event: NotRequired[str]
    """Only this event type."""
    event_id: NotRequired[str]
    """Only attempts of this event."""
    response_code: NotRequired[int]
    """Only attempts with this response status."""
    text: NotRequired[str]
    """Search in the events' data, ignoring case. At most 200 bytes. If plugins may have changed an event, the key of a
    portal link searches the request's body instead.
    """
    since: NotRequired[str | datetime | int]
    """Only rows from this time on, as RFC 3339 or Unix seconds."""
    until: NotRequired[str | datetime | int]
    """Only rows up to this time, as RFC 3339 or Unix seconds. It must not be before `since`."""
    plugin_bodies: NotRequired[bool]
    """Also return the `input` and `output` of each plugin. For this the plugins run again, for at most 1 s per
    response, so request only a few attempts.
    """


class ListAuditQuery(TypedDict):
    limit: NotRequired[int]
    """Maximum number of results. By default all."""
    actor: NotRequired[str]
    """Only entries with this `actor`, or with this text in `actor_name`, ignoring case."""
    since: NotRequired[str | datetime | int]
    """Only rows from this time on, as RFC 3339 or Unix seconds."""
    until: NotRequired[str | datetime | int]
    """Only rows up to this time, as RFC 3339 or Unix seconds. It must not be before `since`."""


class ListConcernsQuery(TypedDict):
    webhooks: NotRequired[bool]
    """`false` leaves out the states, limits and deliveries of single webhooks, which is faster."""


class ListCustomersQuery(TypedDict):
    limit: NotRequired[int]
    """Maximum number of results. By default all."""
    text: NotRequired[str]
    """Only customers whose id contains this text, ignoring case. At most 200 bytes."""
    status: NotRequired[Literal["problem"]]
    """With `problem`, only customers with a webhook that `GET /api/problems` lists."""


class ListDeletedWebhooksQuery(TypedDict):
    limit: NotRequired[int]
    """Maximum number of results. By default all."""
    text: NotRequired[str]
    """Search in name, URL and customer (ignoring case), or an exact id. At most 200 bytes."""


class ListEventTypesQuery(TypedDict):
    limit: NotRequired[int]
    """Maximum number of results. By default all."""
    expected: NotRequired[bool]
    """Ends the list with the usual types of each inbound endpoint, also before their first event. Types without a
    sample get their provider's.
    """


class ListEventsQuery(TypedDict):
    limit: NotRequired[int]
    """Maximum number of results. By default all."""
    event: NotRequired[str]
    """Only this event type, or the types of a pattern such as `order.*`."""
    event_id: NotRequired[str]
    """Only the event with this id."""
    since: NotRequired[str | datetime | int]
    """Only rows from this time on, as RFC 3339 or Unix seconds."""
    until: NotRequired[str | datetime | int]
    """Only rows up to this time, as RFC 3339 or Unix seconds. It must not be before `since`."""
    status: NotRequired[Literal["pending", "retrying", "succeeded", "failed", "filtered", "cancelled", "superseded",
    "dead"]]
    """Only events with a delivery in this state; with `webhook_id`, the delivery to that webhook. `failed` means that
    the delivery has used up its attempts. Responses have `dead` for `failed`.
    """
    webhook_id: NotRequired[str]
    """Only events that matched this webhook, which may have been deleted."""
    customer: NotRequired[str]
    """Only events that name this customer."""
    ref: NotRequired[str]
    """Only events that have this whole value in one of their type's `references`. They are found without reading the
    others. Case matters, except in a value with `@`. At most 256 bytes. The warning `references_missing` says that
    older events can only be found with `text`.
    """
    text: NotRequired[str]
    """Only events whose data contains this text, or whose `id` or `ordering_key` it is, ignoring case. At most 200
    bytes.
    """
    summary: NotRequired[Literal["delivered", "waiting", "failed", "skipped"]]
    """What became of the event at any webhook, or at `webhook_id`; `status` is then ignored. `failed` includes errors
    of filters and plugins after a few seconds; without `webhook_id`, it may lack events that a corrected filter
    rejects. `skipped` includes events that went to no webhook, or with `webhook_id` those of its types that it left
    out.
    """


class ListExpiriesQuery(TypedDict):
    limit: NotRequired[int]
    """Maximum number of results. By default all."""
    all_tenants: NotRequired[bool]
    """Lists those of all tenants. Only for admin keys."""


class ListFailureCausesQuery(TypedDict):
    status: NotRequired[Literal["failed", "replaying", "replayed", "dismissed", "dead"]]
    """Only failed deliveries with this status. By default those that are neither resent nor dismissed. Responses have
    `dead` for `failed`.
    """
    event: NotRequired[str]
    """Only this event type, or all types that match a pattern such as `order.*`."""
    response_code: NotRequired[int]
    """Only deliveries whose last attempt got this response status."""
    error: NotRequired[str]
    """Only deliveries whose last attempt had this error: a code such as `timeout`, or a whole error, whose numbers may
    differ.
    """
    since: NotRequired[str | datetime | int]
    """Only rows from this time on, as RFC 3339 or Unix seconds."""
    until: NotRequired[str | datetime | int]
    """Only rows up to this time, as RFC 3339 or Unix seconds. It must not be before `since`."""


class ListFailuresQuery(TypedDict):
    limit: NotRequired[int]
    """Maximum number of results. By default all."""
    status: NotRequired[Literal["failed", "replaying", "replayed", "dismissed", "dead"]]
    """Only failed deliveries with this status. Responses have `dead` for `failed`."""
    event: NotRequired[str]
    """Only this event type, or all types that match a pattern such as `order.*`."""
    response_code: NotRequired[int]
    """Only deliveries whose last attempt got this response status."""
    error: NotRequired[str]
    """Only deliveries whose last attempt had this error: a code such as `timeout`, or a whole error, whose numbers may
    differ.
    """
    since: NotRequired[str | datetime | int]
    """Only rows from this time on, as RFC 3339 or Unix seconds."""
    until: NotRequired[str | datetime | int]
    """Only rows up to this time, as RFC 3339 or Unix seconds. It must not be before `since`."""


class ListOutagesQuery(TypedDict):
    limit: NotRequired[int]
    """Maximum number of results. By default all."""
    webhook_id: NotRequired[str]
    """Only this webhook."""


class ListPortalLinksQuery(TypedDict):
    limit: NotRequired[int]
    """Maximum number of results. By default all."""
    customer: NotRequired[str]
    """Only links of this customer."""


class ListProblemsQuery(TypedDict):
    limit: NotRequired[int]
    """Maximum number of results. By default all."""
    webhook_id: NotRequired[str]
    """Only this webhook."""
    limited: NotRequired[bool]
    """List the webhooks that wait for a limit instead."""
    own: NotRequired[bool]
    """Leave out the problems that customers have to solve."""


class ListQuery(TypedDict):
    limit: NotRequired[int]
    """Maximum number of results. By default all."""


class ListTenantsQuery(TypedDict):
    limit: NotRequired[int]
    """Maximum number of results. By default all."""
    text: NotRequired[str]
    """Only tenants whose name contains this text, ignoring case. At most 200 bytes."""


class ListWebhooksQuery(TypedDict):
    limit: NotRequired[int]
    """Maximum number of results. By default all."""
    text: NotRequired[str]
    """Search in name, URL, description, customer and event types (ignoring case), or an exact id. At most 200 bytes."""
    status: NotRequired[Literal["active", "paused", "disabled", "failing", "breaker_open", "problem", "switched_off",
    "on_hold"]]
    """Only webhooks with this status; `problem` selects those that `GET /api/problems` lists. `switched_off` means
    `disabled`, and `on_hold` means `breaker_open`.
    """
    state: NotRequired[StateName]
    """Only webhooks whose `state` has this name."""
    customer: NotRequired[str]
    """Only webhooks of this customer."""
    summary: NotRequired[StateSummary]
    """Only webhooks whose `state` has this summary."""


class LostPartition(TypedDict):
    partition: int
    missing: list[str]
    """The nodes that are down or have lost their disks."""
    survivor: str | None
    """The node with the most advanced replica; null if no node has one, so that a repair loses all events of the
    partition.
    """
    last_index: int
    """The last log entry that the survivor has."""


class Message(TypedDict):
    method: NotRequired[Literal["POST", "PUT", "PATCH", "DELETE", "GET"]]
    """Of a request. A mail has none."""
    url: NotRequired[str]
    """Of a request: the URL that was called, with the path and query that plugins added. Secrets in it are `***` for
    keys that can't read them, in the event stream, and once the webhook has another URL.
    """
    url_incomplete: NotRequired[Literal[True]]
    """Present if `url` is only the webhook's URL of that time. Plugins may have added a path or a query, which are not
    known.
    """
    url_missing: NotRequired[str]
    """Why the settings with which a request was made are not known. It then has no `url`."""
    body_missing: NotRequired[str]
    """Why a request has no `body`, for example because its event was erased, or because its plugins now make another
    one.
    """
    headers_missing: NotRequired[str]
    """Why some `headers` of a request are left out."""
    headers: dict[str, str]
    body: str | None
    body_base64: NotRequired[str]
    """The exact bytes of a request's body. Present if they are not UTF-8."""
    body_encoding: NotRequired[Literal["base64"]]
    """Present if the body is not text."""
    truncated: NotRequired[Literal[True]]
    """Present if the body was too long to store in full, or was cut off."""


class NewEvent(TypedDict):
    event: str
    """An event type from `GET /api/event-types`. `webhook.*` and `delivery.*` are reserved for system events."""
    data: dict[str, Any]
    """The event's data. It is delivered in the form that JavaScript's JSON.stringify(JSON.parse(…)) returns. Numbers
    that lose precision as a double cause a warning, or an error with the flag `--strict-numbers`. At most 511 levels
    deep.
    """
    id: NotRequired[str | None]
    """Your id for the event, unique within your tenant. By default one is generated: `evt_` and 32 hex digits. Within
    the retention, an id is accepted only once with the same ordering key.
    """
    created_at: NotRequired[str | datetime | None]
    """When the event happened; by default the current time. It doesn't affect order or retention."""
    ordering_key: NotRequired[str | None]
    """Webhooks with `ordered` receive events with the same key in order. 1 to 128 bytes, without NUL characters."""
    channels: NotRequired[list[str] | None]
    """Webhooks with channels receive the event only if they have one of these. Webhooks without channels receive all
    events.
    """
    customer: NotRequired[str | None]
    """The event also goes to the webhooks of this customer. Without a customer, it only goes to webhooks that have
    none.
    """


class NewWebhook(TypedDict):
    name: str
    """A name for people. At most 200 bytes."""
    url: str
    """The http or https URL that receives the events, without user name, password or fragment, or e-mail addresses as
    `mailto:ops@example.com`, optionally with the fields `to`, `cc`, `bcc` and `subject`, or a message broker, as
    `kafka+ssl://HOSTS/TOPIC` or `amqps://HOSTS/VHOST/EXCHANGE`. The exchange `amq.default` is the default one, and
    `/ROUTING_KEY` may follow. Path and query are sent as given; only characters that a URL can't contain are
    percent-encoded. Deliveries to private addresses fail unless the flag `--allow-destinations` allows them, or
    `--allow-customer-destinations` if a customer has entered the address. A public address needs TLS, unless the node
    has `--allow-unencrypted`. With another host, the request must have the credentials again, or remove them.
    """
    method: NotRequired[Literal["POST", "PUT", "PATCH", "DELETE", "GET", "", None]]
    """The HTTP method of requests, unless a plugin sets another. Empty or null means POST. GET sends no body, so it
    can't be used with `batch` or another `format`.
    """
    allow_encoded_slashes: NotRequired[bool]
    """If true, a plugin may set a path with `%2F`, for an id that contains a slash. The receiver must not treat `%2F`
    as a separator. The key of a portal link can't set this, and doesn't see it.
    """
    customer: NotRequired[str | None]
    """Your customer who owns the webhook. It receives only events that name this customer. Null if it is your own; it
    then receives the events for all customers. It can't change.
    """
    events: list[str]
    """Event types: a single one (`order.created`), all that start with a prefix that ends in a dot, slash or colon
    (`order.*`), or all (`*`). `*` doesn't include system events, such as `webhook.failing`; subscribe to them by name,
    or with `webhook.*` and `delivery.*`.
    """
    description: NotRequired[str | None]
    """Free text."""
    is_active: NotRequired[bool]
    """If false, new events are skipped, and earlier ones wait."""
    paused: NotRequired[bool]
    """If true, new events wait until you resume the webhook."""
    headers: NotRequired[dict[str, str] | None]
    """Headers to send with every request, at most 50. API keys with the role `read` see `***` instead of the values.
    Sending `***` keeps the stored value.
    """
    ip_whitelist: NotRequired[list[str] | None]
    """The only IP addresses and networks to which edgerelay may deliver. This can restrict what the server allows, but
    not extend it.
    """
    tls: NotRequired[TlsInput | None]
    """CA and client certificate. A change replaces the whole object. Null to trust the system's CA certificates and
    send no client certificate.
    """
    auth: NotRequired[BasicAuth | OAuth2 | AwsAuth | SaslAuth | None]
    """How requests authenticate themselves in the header `Authorization` or `token_header`, which `headers` must not
    contain then, or how to log in at a broker. A change replaces the whole object. Null for not at all.
    """
    channels: NotRequired[list[str] | None]
    """If set, the webhook only receives events that have at least one of these channels. The key of a portal link can
    set this only in a new webhook, and doesn't see it.
    """
    filter: NotRequired[str | None | Literal[""]]
    """Only events for which this expression is true are delivered; null delivers all events. The key of a portal link
    can't set this, and doesn't see it.
    """
    signing: NotRequired[list[Literal["v1", "v1a"]]]
    """`v1` signs with HMAC-SHA256. `v1a` adds an Ed25519 signature, which the receiver verifies with `public_key`."""
    signature_headers: NotRequired[Literal["both", "standard", "omnisales", None]]
    """Which HMAC signatures a request has: `standard` is `webhook-signature`, and `omnisales` is `X-Webhook-Signature`.
    Sending only the one that the receiver verifies saves CPU.
    """
    format: NotRequired[Literal["json", "slack", "teams", "text", None]]
    """The form of the request's body: the event as `json`, or a message for people as `slack` (incoming webhook),
    `teams` (workflow with an Adaptive Card) or plain `text`.
    """
    signature: NotRequired[Signature | None]
    """An additional signature in the form of another system. A change replaces the whole object. Null for the one in
    the tenant's settings.
    """
    timeout_seconds: NotRequired[int]
    """Time limit of an attempt, from the DNS lookup to the response's status line. Headers and body may take up to one
    more second, and can't make the attempt fail.
    """
    max_retries: NotRequired[int]
    """Maximum number of attempts, **including the first** (3 means 2 retries)."""
    retry: NotRequired[RetryInput]
    success: NotRequired[str | None | Literal[""]]
    """A rule that decides which responses are a success; null accepts every 2xx status for which `back_off` and
    `give_up` are not true. The key of a portal link can't set this, and doesn't see it.
    """
    give_up: NotRequired[str | None | Literal[""]]
    """A rule that is evaluated for every response that `success` has not accepted. If it is true, the delivery fails
    without further attempts. Without `success` and `batch.item_success`, that includes 2xx responses, unless the rule
    reads only `status` and is true for all of them. The key of a portal link can't set this, and doesn't see it.
    """
    back_off: NotRequired[str | None | Literal[""]]
    """A rule that is evaluated before `give_up`, for the same responses. If it is true, the attempt counts like the
    status 503: the receiver is in trouble, and no event is at fault. If `batch.item_success` judges the response, that
    applies to the events that would be retried. The key of a portal link can't set this, and doesn't see it.
    """
    response_event: NotRequired[str | None]
    """An event type. Each successful response becomes an event of this type, with the data `{status, body, request:
    {id, event, data}}`, the same `ordering_key` and `channels`, and no customer. It needs an HTTP URL, and can't be
    used with `batch` or system events. Null for none. The key of a portal link can't set this, and doesn't see it.
    """
    rate_limit: NotRequired[RateLimit | None]
    """Maximum rate of attempts; null for no limit. The default is 0.5 per second for mail, and 1 for Slack and Teams.
    """
    batch: NotRequired[BatchLimitsInput | None]
    """If set, each request has several events, by default as a JSON array. It needs the format `json` and an HTTP URL.
    A change replaces the whole object, and `{}` takes the defaults. Null for one event per request.
    """
    max_in_flight: NotRequired[int]
    """Maximum number of attempts in progress at the same time. The default is 3 for mail, and 1 for Slack and Teams."""
    ordered: NotRequired[bool | None]
    """If true, events with the same `ordering_key` are delivered one at a time, in the order in which they were
    published. The next one follows when the previous delivery succeeded, was skipped, or has failed and will not be
    resent automatically. Events without a key are not ordered. Resent events keep their order among themselves.
    """
    latest_only: NotRequired[LatestOnlyInput | None]
    """If set, a waiting event of a listed type is skipped when a newer one with the same type, `ordering_key` and
    customer waits too or was sent. It needs `ordered`. A change replaces the whole object, but keeps `by` if it is left
    out. Null to send every event.
    """
    delay_ms: NotRequired[int]
    """How long after its acceptance the webhook gets each event, at most half of the retention. A change also applies
    to the events that wait. Resends and test events are not delayed. The key of a portal link can't set this, and
    doesn't see it.
    """
    fair_by: NotRequired[str | None]
    """A CEL expression that names an event's group. Groups of waiting events take turns, one request each. It is
    written like a filter, and can use `event`, `customer` and `data`. Empty or null means `event`, the event's type.
    Events for which it fails or is empty form one more group. A change also applies to the events that wait. The key of
    a portal link can't set this, and doesn't see it.
    """
    auto_replay: NotRequired[bool]
    """If true, failed deliveries are resent when the receiver works again, unless it has blamed their event, as with
    400 or 422, or `give_up` has ended them. They have `will_resend` until then. With `ordered`, later events with the
    same `ordering_key` wait for them.
    """
    plugins: NotRequired[list[PluginUseInput] | None]
    """The plugins that transform the webhook's deliveries, in this order. Each one receives the output of the one
    before. A plugin may appear more than once. The key of a portal link can't set this, and doesn't see it.
    """
    secret: NotRequired[str]
    """Your own secret: `whsec_` and the Base64 of 24 to 64 bytes. Leave it out to have one generated."""
    since: NotRequired[str | datetime | int]
    """Also send the stored events that were published from this time on. New events of an ordering key wait for its
    earlier ones. It is not a setting, and the key of a portal link can't use it.
    """


class Node(TypedDict):
    id: str
    address: str
    """The address that the other nodes use."""
    api_address: str
    version: str
    status: Literal["ready", "starting", "unreachable"]
    """A node is also `starting` while it catches up with a partition."""
    zone: str
    leaders: int
    """The number of raft groups that the node leads: partitions and the metadata group."""
    voters: int
    """The number of raft groups in which the node votes."""
    disk_free_bytes: int | None
    disk_short: bool
    """Low disk space. Leadership moves to other nodes; when the disk is full, the node stops accepting events."""
    disk_full: NotRequired[bool]
    """The partitions that the node leads accept no events."""
    cannot_reach: list[str]
    """The nodes to which this node has no connection."""
    leaving: bool
    """True while the node is being removed."""
    clock_offset_ms: int | None
    """Difference between this node's clock and the majority of the nodes; negative if this node is behind, null if
    unknown. The node corrects differences of more than 2000 ms by itself, but you should still synchronize the clock
    with NTP.
    """
    clock: Literal["starting", "alone", "agreed", "off", "disputed", "unconfirmed", None]
    """The state of the node's clock; null if it is unknown. `agreed`: the majority of the nodes has the same time.
    `off`: this node differs by more than a minute; it uses the time of the others and gives up its leaderships.
    `disputed`: no majority has the same time, and no expired data is deleted until one has. `alone`: there is no other
    node to compare with.
    `unconfirmed`: the clock has jumped, and it is unknown whether the old or the new time is right. Data is kept
    longer: a single node deletes nothing by the new time for a day. If the time is right now, confirm it with `POST
    /api/cluster/confirm-clock`.
    """
    connection_error: str | None
    """Why the node that answered has no connection to this one; null if it has one."""
    certificates: list[Certificate]
    """The certificates that the node uses; empty if it uses none."""
    distrusts: list[str]
    """The nodes whose certificates this node would reject at the next connection, because their CA is not in its
    `--cluster-ca`.
    """
    without_join: bool
    """The node was started without `--join`. If it loses its disk while the other nodes are down, it can't find its
    cluster again.
    """
    drained: bool
    """An operator has asked that the node leads nothing."""
    problems: list[NodeProblem]
    """What is wrong with the node; empty if it is unreachable."""
    settings: dict[str, str]
    """The settings that must be the same on all nodes, by the name of the flag; empty if the node is unreachable."""
    usage: NotRequired[NodeUsage | None]
    """Null if the node is unreachable or has just started."""


class NodeProblem(TypedDict):
    kind: str
    """`low_disk`, `clock`, `slow_disk`, `secret_key`, `link`, `egress`, `detour`, `drained`, `mismatch`, `damage`,
    `conflict`, `clone`, `unreadable`, `unchecked`, `short_retention` or `over_limit`. Later versions may add kinds.
    """
    message: str
    """What is wrong."""
    advice: str
    """What the operator should do."""
    unfit: bool
    """Other nodes should lead while the problem lasts."""


class NodeUsage(TypedDict):
    """How busy a node was, measured over five seconds."""

    cpu_cores: Utilization | None
    """Null if unknown."""
    memory_bytes: Utilization | None
    """Resident memory; null if unknown."""
    events_per_second: float
    """New events of the partitions that the node leads."""
    deliveries_per_second: float
    """Successful deliveries."""


class NotSent(TypedDict):
    """Why an event was not sent to a webhook, by the settings that the webhook had when the event arrived."""

    webhook_id: str
    webhook_name: str
    reason: Literal["switched_off", "filter_failed", "filter", "customer_filter", "channel", "event_type",
    "hidden_type", "created_later", "customer", "unknown"]
    """`unknown`: the stored settings don't tell, for example because only those of the last 20 changes are kept."""
    message: str
    """The reason in a sentence."""


class OAuth2(TypedDict):
    type: Literal["oauth2"]
    grant: NotRequired[Literal["client_credentials", "jwt_bearer", "refresh_token"]]
    """What is exchanged for an access token: the client's credentials, `jwt` or `refresh_token`."""
    token_url: str
    """The identity provider's token endpoint. The rules for addresses are those of `url`."""
    client_id: NotRequired[str]
    """Required, unless `jwt.claims` has `iss`."""
    client_secret: NotRequired[str]
    """Required for the grant `client_credentials` without `jwt`. Stored encrypted and never shown. The value `***`
    keeps the stored one.
    """
    scopes: NotRequired[list[str] | None]
    parameters: NotRequired[dict[str, str] | None]
    """More parameters of the token request, such as `audience` or `resource`. They are not secret."""
    credentials_in: NotRequired[Literal["header", "body", "assertion"]]
    """Where the token request has the client's id and secret: in an `Authorization` header, or in the body. With
    `assertion`, `jwt` replaces the secret.
    """
    refresh_token: NotRequired[str]
    """The refresh token from your login at the provider. edgerelay stores those that replace it, and sending the first
    one again changes nothing. Stored encrypted and never shown. The value `***` keeps the stored one.
    """
    jwt: NotRequired[Jwt]
    token_header: NotRequired[str]
    """The header that has the access token."""
    token_prefix: NotRequired[str]
    """The text before the access token. A space follows if it ends with a letter or digit. By default `Bearer` in the
    header `Authorization`, and nothing in another one.
    """


class Outage(TypedDict):
    webhook_id: str
    webhook_name: str
    deliveries: int
    """The number of failed deliveries from the outage."""
    at_least: bool
    """If true, there are more than `deliveries`."""
    since: str
    """When the first of these deliveries finally failed."""
    until: str
    """When the last of these deliveries finally failed."""
    schedule: str
    """The webhook's retry schedule."""
    longer_retry: str | None
    """Always null. Clients that were generated for 0.6.0 require the field."""
    auto_replay: bool
    """The webhook's `auto_replay`. It applies to outages that begin after it was set."""
    automatic: int
    """How many of `deliveries` are sent again by themselves when the receiver works."""


class Partition(TypedDict):
    id: int
    leader: str | None
    replicas: list[str]
    """The nodes that hold a replica. The first one is the preferred leader."""
    term: int
    applied_index: int
    backlog: int
    """The number of waiting deliveries."""
    load: int
    """The approximate number of events and attempts in the last minute. Leaders are balanced by it."""
    backlog_since: str | None
    """When the event of the oldest waiting delivery was published, plus `delay_ms`; null if none is due or it is
    unknown.
    """
    lag: int
    """The number of log entries that the slowest replica has not applied yet."""
    moving: bool
    """True while replicas are being moved, added or removed, or are catching up."""
    behind: NotRequired[list[str]]
    """The running nodes whose replicas can't stand in for another one yet."""
    receiving: NotRequired[list[str]]
    """The running nodes to which the partition is being copied."""
    voters: NotRequired[int]
    """How many replicas vote; 0 if unknown. A new replica votes once it is copied."""
    arrived_percent: int | None
    """Progress of copying the replica's data."""
    state: Literal["open", "closed", "coming"]
    """`open`: accepts and delivers events. `closed`: replaced by newer partitions; finishes its deliveries. `coming`:
    not open yet.
    """
    majority_lost: LostPartition | None
    """Null unless too few replicas are available to elect a leader. Start the missing nodes, or use `POST
    /api/cluster/repair` if their disks are lost.
    """


class Payload(TypedDict):
    """The body that a receiver gets, with the fields in this order."""

    id: str
    event: str
    created_at: str
    data: dict[str, Any]


class Plan(TypedDict):
    store: str
    """The name of the tenant."""
    steps: list[PlanStep]
    """The requests to make, in this order."""
    previews: list[Preview]
    left_out: int
    """The number of missing previews. All share 10 s and ten changed plugins."""


class PlanConfigurationRequest(TypedDict):
    settings: NotRequired[StoreSettings]
    event_types: NotRequired[list[PlannedEventType]]
    inbound: NotRequired[list[PlannedInbound]]
    """Without this field, `prune` deletes no inbound endpoint."""
    plugins: NotRequired[list[PlannedPlugin]]
    webhooks: NotRequired[list[NewWebhook]]
    """`since` is not allowed here."""
    prune: NotRequired[bool]
    """Also plans to delete what the configuration doesn't have, except the webhooks of customers."""
    skip_trials: NotRequired[bool]
    """Accepts changed plugins and configs without a test."""
    preview: NotRequired[bool]
    """Also previews the webhooks that would get other events or bodies."""


class PlanStep(TypedDict):
    action: Literal["create", "update", "delete", "pin"]
    """`pin` is an update that keeps a webhook on its current plugin versions during the uploads."""
    kind: Literal["settings", "event_type", "inbound", "plugin", "webhook"]
    name: str
    id: NotRequired[str]
    """The id of a stored webhook."""
    field: NotRequired[str]
    """The part of the request that causes the step, such as `webhooks[2]`."""
    etag: NotRequired[str]
    """The ETag of the object that was compared, for `If-Match`."""
    body: NotRequired[dict[str, Any]]
    """The body of the request, which may contain secrets."""
    changes: NotRequired[list[PlanStepChange]]
    """The changed fields with their values in JSON. `***` replaces secrets."""


class PlanStepChange(TypedDict):
    field: str
    old: str | None
    new: str | None


class PlannedEventType(TypedDict):
    name: str
    """Words of `A-Za-z0-9_:-` joined by dots or slashes, such as `invoice.paid` or `orders/create`. Case matters."""
    description: NotRequired[str | None]
    sample: NotRequired[dict[str, Any] | None]
    """Sample data for tests. It must match the schema."""
    schema: NotRequired[dict[str, Any] | None]
    """A JSON Schema that the data of published events must match."""
    hidden: NotRequired[bool | None]
    """Customers don't see the type, and their webhooks get no events of it."""
    references: NotRequired[list[str] | None]
    """Fields of the data by which events are found and erased, such as `invoice_id` or `customer.email`. An empty list
    means none. Null means those of the built-in type with this name.
    """


class PlannedInbound(TypedDict):
    name: str
    """The first word of the endpoint's event types, as in `shopify.orders.create`. It can't be changed."""
    provider: Literal["shopify", "woocommerce", "stripe", "github", "standard-webhooks", "custom"]
    """The system that sends the requests."""
    secret: NotRequired[str | None]
    """The provider's signing secret, or a token. `***` and null keep the stored one. A new endpoint with null refuses
    all events until it has a secret.
    """
    signature: NotRequired[Signature | None]
    """With `custom`: how the sender signs. Without it, the sender sends the secret as a token."""
    token_header: NotRequired[str | None]
    """With `custom`: the header that has the token. By default it is in `Authorization`, or in the parameter `token`.
    """
    topic: NotRequired[str | None]
    """A CEL expression with `headers` and `body` for the part of the event type after the name. By default it is the
    provider's topic.
    """
    event_id: NotRequired[str | None]
    """A CEL expression for the id by which a repeated request of the same topic is recognized. By default it is the
    provider's id.
    """
    ordering_key: NotRequired[str | None]
    """A CEL expression for the event's ordering key. By default it is the id of the order, product or other object for
    Shopify, WooCommerce, Stripe and GitHub.
    """
    event_time: NotRequired[str | None]
    """A CEL expression for the event's `created_at`: a timestamp, a date with a time (UTC if it has no zone), or Unix
    seconds or milliseconds. The default is `X-Shopify-Triggered-At` for Shopify, `date_modified_gmt` for WooCommerce
    and `created` for Stripe. The event gets the node's time if the value is missing, null, invalid, before 1990 or over
    five minutes ahead.
    """
    plugin: NotRequired[InboundPlugin | None]
    """Turns each verified request into events and a response."""


class PlannedPlugin(TypedDict):
    """A plugin with one of `source`, `module` and `sha256`."""

    name: str
    source: NotRequired[str]
    """A script in JavaScript."""
    module: NotRequired[str]
    """A .wasm file in standard base64."""
    sha256: NotRequired[str]
    """The digest of a .wasm file that is a version of this plugin."""


class Plugin(TypedDict):
    """A version of a plugin."""

    name: str
    version: int
    sha256: str
    """The SHA-256 of the uploaded module."""
    size: int
    """The module's size in bytes."""
    language: NotRequired[Literal["javascript"]]
    """The language, if the plugin is a script."""
    old_engine: NotRequired[bool]
    """True if the script runs with the JavaScript engine of another release. Upload it again to get the current one."""
    exports: list[str]
    """The functions and memories that the module exports."""
    failing: bool
    """The version fails on every call, or was stopped, for one of its webhooks. Their `state` has the details. Also
    true if it has failed on the last request to one of its inbound endpoints.
    """
    usage: NotRequired[PluginUsage]
    used_by: list[str]
    """The webhooks that use this version."""
    used_by_inbound: list[str]
    """The names of the inbound endpoints that use this version."""
    quarantined: list[PluginQuarantined]
    """The webhooks for which this version is stopped."""
    trial: PluginTrial
    stats: PluginStats
    """The plugin's calls on all reachable nodes, since it was loaded there: for deliveries and test events, not for
    `POST /api/plugins/{name}/test`. The numbers may be a second old.
    """
    created_at: str
    compile_ms: NotRequired[float]
    """How long the module took to compile. Only in the response to an upload."""


class PluginLog(TypedDict):
    level: Literal["debug", "info", "warn", "error"]
    message: str


class PluginPreview(TypedDict):
    """What the upload of a plugin version would do."""

    trial: PluginTrial
    webhooks: list[Preview]
    left_out: int
    """The number of webhooks for which no time was left."""
    pinned: int
    """The number of webhooks that were not compared, because they name a version."""


class PluginQuarantined(TypedDict):
    webhook_id: str
    reason: str
    since: str


class PluginRun(TypedDict):
    name: str
    version: int
    """0 if the version didn't exist."""
    decision: PluginDecision
    """`unchanged`: the body is delivered as it was. `output`: the plugin returned another body. `drop`: the event is
    not delivered. `error`: the plugin failed. `skipped`, only in a test: no sample request fits the plugin of an
    inbound endpoint.
    """
    reason: str
    """The reason for a drop or an error; otherwise empty."""
    logs: list[PluginLog]
    """The plugin's log lines."""
    duration_us: int
    """How long the plugin ran. Several webhooks can share one run; each then shows the same duration."""
    input: NotRequired[Any]
    """With `plugin_bodies`: the plugin's input."""
    output: NotRequired[Any]
    """With `plugin_bodies`: the plugin's output; null unless `decision` is `output`."""
    output_type: NotRequired[str]
    """The Content-Type of a raw output. `output` is then its text, or null if it is not UTF-8."""
    output_base64: NotRequired[str]
    """A raw output that is not UTF-8."""


class PluginStats(TypedDict):
    calls: int
    errors: int
    """The number of calls that failed."""
    average_duration_us: float | None
    """Null if there were no calls yet."""
    durations: list[PluginStatsDuration]
    """A histogram of the calls' durations. Each entry counts the calls that took longer than the previous entry's
    `up_to_us` and at most its own. The last entry has no limit.
    """
    memory_bytes: int
    """The memory that the plugin uses on a node, including code and idle instances; the highest value of all nodes. 0
    if it is not loaded.
    """


class PluginStatsDuration(TypedDict):
    up_to_us: float | None
    calls: int


class PluginTrial(TypedDict):
    """The result of running the plugin on a sample event when it was uploaded."""

    event: str
    """The event type of the sample or of the stored event that replaced it, or `inbound request`."""
    webhook_id: NotRequired[str]
    """The webhook whose config was used. Missing if the plugin ran without a config."""
    decision: PluginDecision
    """`unchanged`: the body is delivered as it was. `output`: the plugin returned another body. `drop`: the event is
    not delivered. `error`: the plugin failed. `skipped`, only in a test: no sample request fits the plugin of an
    inbound endpoint.
    """
    reason: NotRequired[str]
    """The reason for a drop or an error."""
    duration_us: int
    fuel: int
    memory_bytes: int


class PluginUsage(TypedDict):
    """How all versions of a plugin are used. Only in the list of plugins, and when you get one."""

    status: Literal["unused", "active", "failing", "stopped"]
    """The worst state of the versions in use."""
    versions: list[int]
    """The versions in use, ascending."""
    users: int
    """The number of webhooks and inbound endpoints that use any version."""
    calls: int
    """The sum of `stats.calls` of the versions in use."""
    errors: int
    """The sum of their `stats.errors`."""


class PluginUse(TypedDict):
    name: str
    """The plugin's name. With a version (`redact@3`), always that version; without one, the newest version at the time
    an event is published.
    """
    config: dict[str, Any] | None
    on_error: Literal["retry", "deliver_original", "drop"]
    """What happens if the plugin fails. `retry`: the attempt fails and is retried on schedule. `deliver_original`: the
    plugin is skipped. `drop`: the delivery fails at once.
    """


class PluginUseInput(TypedDict):
    name: str
    config: NotRequired[dict[str, Any] | None]
    on_error: NotRequired[Literal["retry", "deliver_original", "drop"]]


class PluginWithCompileMs(TypedDict):
    name: str
    version: int
    sha256: str
    """The SHA-256 of the uploaded module."""
    size: int
    """The module's size in bytes."""
    language: NotRequired[Literal["javascript"]]
    """The language, if the plugin is a script."""
    old_engine: NotRequired[bool]
    """True if the script runs with the JavaScript engine of another release. Upload it again to get the current one."""
    exports: list[str]
    """The functions and memories that the module exports."""
    failing: bool
    """The version fails on every call, or was stopped, for one of its webhooks. Their `state` has the details. Also
    true if it has failed on the last request to one of its inbound endpoints.
    """
    usage: NotRequired[PluginUsage]
    used_by: list[str]
    """The webhooks that use this version."""
    used_by_inbound: list[str]
    """The names of the inbound endpoints that use this version."""
    quarantined: list[PluginQuarantined]
    """The webhooks for which this version is stopped."""
    trial: PluginTrial
    stats: PluginStats
    """The plugin's calls on all reachable nodes, since it was loaded there: for deliveries and test events, not for
    `POST /api/plugins/{name}/test`. The numbers may be a second old.
    """
    created_at: str
    compile_ms: float
    """How long the module took to compile. Only in the response to an upload."""


class PortalLink(TypedDict):
    id: str
    customer: str
    url: NotRequired[str]
    """The link. Whoever has it can change the customer's webhooks. Only in the response to its creation."""
    created_at: str
    last_used_at: str | None
    expires_at: str


class PortalLinkWithUrl(TypedDict):
    id: str
    customer: str
    url: str
    """The link. Whoever has it can change the customer's webhooks. Only in the response to its creation."""
    created_at: str
    last_used_at: str | None
    expires_at: str


class Preview(TypedDict):
    """What a change of a webhook would do with the newest events."""

    webhook_id: str
    webhook_name: str
    events: int
    """How many events were looked at: the sum of the six counts."""
    same: int
    """Both versions send the same request, both drop the event, or both fail."""
    changed: int
    """The requests differ."""
    newly_dropped: int
    """Only the changed version drops the event."""
    newly_delivered: int
    """Only the changed version delivers the event."""
    newly_failing: int
    """The filter or a plugin fails only in the changed version, whatever `on_error` does then."""
    skipped: int
    """The event's data was erased or is no longer stored."""
    timed_out: bool
    """Whether older events were left out because the time ran out."""
    differences: list[Difference]
    """Up to three examples of each kind, newest first. There are fewer if their bodies are large."""


class PreviewEventTypeRequest(TypedDict):
    name: str
    """The event type's name."""
    description: NotRequired[str | None]
    sample: NotRequired[dict[str, Any] | None]
    schema: NotRequired[dict[str, Any] | None]
    """Without this field, the stored schema is checked."""
    hidden: NotRequired[bool | None]
    references: NotRequired[list[str] | None]
    built_in: NotRequired[Any]
    """Ignored."""
    automatic: NotRequired[Any]
    """Ignored."""
    expected: NotRequired[Any]
    """Ignored."""
    provider_sample: NotRequired[Any]
    """Ignored."""
    custom: NotRequired[Any]
    """Ignored."""


class PreviewOutcome(TypedDict):
    """What a version of a webhook does with an event."""

    outcome: Literal["delivered", "dropped", "failed"]
    reason: str
    """Why the event is skipped, or what has failed; otherwise empty."""
    request: Message | None
    """The request, if the event is delivered. Signatures and the webhook's secrets in the URL and the headers are
    `***`.
    """


class PreviewPluginQuery(TypedDict):
    event: NotRequired[str]
    """The event type whose sample is used for the test, as in an upload."""


class Problem(TypedDict):
    """A webhook that needs attention."""

    webhook_id: str
    webhook_name: str
    url: str
    problem: Literal["on_hold", "plugin_stopped", "failing", "key_blocked", "limited", "failed_deliveries",
    "unsent_events", "late"]
    """A coarser kind than `state`. `on_hold`: the receiver fails constantly, has asked to wait or needs a new login,
    and its deliveries wait. `plugin_stopped`: a plugin kept failing, and deliveries wait. `failing`: many attempts in a
    row have failed, or a plugin or the filter keeps failing. `key_blocked`: events of an ordering key have waited for
    30 seconds or more behind one that fails. `limited`, only with `limited=true`: the receiver works, but deliveries
    have waited for a limit for 10 seconds or more. `failed_deliveries`, `unsent_events` and `late`: see the fields with
    these names.
    """
    state: WebhookState
    message: str
    """The cause."""
    since: str | None
    """When it began. For `failed_deliveries`: when the oldest of them failed. Null if it isn't known, as for webhooks
    that an older release switched off.
    """
    next_attempt_at: str | None
    """With `on_hold`: when the next waiting delivery is tried."""
    pending: int
    """The number of waiting deliveries."""
    oldest_pending_at: str | None
    """When the oldest waiting event was published, plus `delay_ms`. Null if none is due."""
    failed_deliveries: int
    """Deliveries that have used up their attempts and were not resent."""
    unsent_events: NotRequired[int]
    """The count of `GET /api/webhooks/{id}/unsent`."""
    late: NotRequired[bool]
    """A delivery has waited for 8 minutes, deliveries wait while the webhook is paused or switched off, or its rate
    limit needs over an hour for them.
    """
    event_id: NotRequired[str]
    """Only with `key_blocked`: the event that fails. Resend it or give it up."""
    ordering_key: NotRequired[str]
    """Only with `key_blocked`: the key that has been blocked longest."""
    limit: NotRequired[Literal["max_in_flight", "rate_limit", "host", "node", "share"]]
    """Only with `limited`: the webhook's own `max_in_flight` or `rate_limit`, or its share of the requests that a node
    makes to one `host` or as a whole (`node`). Only admin keys see the last two. Other keys get `share` for both.
    """


class PushPluginQuery(TypedDict):
    name: str
    """The plugin's name: up to 64 characters of `a-z`, `0-9`, `_` and `-`, starting with a letter or digit."""
    event: NotRequired[str]
    """The event type whose sample is used for the test. By default the first one with a sample that the webhook gets.
    """
    on_failed_trial: NotRequired[Literal["create", "reject"]]
    """With `reject`, no version is created if the test fails and webhooks would use the version at once, because they
    name none. The response is then 409 with the code `trial_failed`. Ask the user, and send the request again without
    this parameter.
    """


class PutEventTypeRequest(TypedDict):
    description: NotRequired[str | None]
    sample: NotRequired[dict[str, Any] | None]
    """Sample data for tests. At most 1 MiB. Those above 64 KiB may have 8 MiB together. It must match the schema."""
    schema: NotRequired[dict[str, Any] | None]
    """A JSON Schema that the data of published events must match. At most 64 KiB."""
    hidden: NotRequired[bool | None]
    """Customers don't see the type, and their webhooks get no events of it. Only false makes it visible again."""
    references: NotRequired[list[str] | None]
    """Fields of the data by which events are found and erased, such as `invoice_id` or `customer.email`. An empty list
    means none. Null means those of the built-in type with this name.
    """
    built_in: NotRequired[Any]
    """Ignored."""
    automatic: NotRequired[Any]
    """Ignored."""
    expected: NotRequired[Any]
    """Ignored."""
    provider_sample: NotRequired[Any]
    """Ignored."""
    name: NotRequired[Any]
    """Ignored. The name is in the path."""
    custom: NotRequired[Any]
    """Ignored."""


class RateLimit(TypedDict):
    """Attempts are spread evenly at `per_second`; after a pause, up to `burst` may start at once."""

    per_second: float
    burst: NotRequired[int]
    """By default, the number of attempts that `per_second` allows in 10 ms, but at least 1."""


class RateLimitWithBurst(TypedDict):
    per_second: float
    burst: int
    """By default, the number of attempts that `per_second` allows in 10 ms, but at least 1."""


class Receipt(TypedDict):
    id: str
    event: str
    created_at: str
    matched: int
    """The number of webhooks that receive the event."""
    duplicate: bool
    """True if the event was already accepted before. `matched` is then the number from the first time. So is
    `created_at`, except that a key with the role `send` gets the current time.
    """
    warnings: NotRequired[list[Warning]]
    """Likely mistakes in the request. `partition_unavailable` means that this response lacks data because too many
    nodes are down. Absent if there are no warnings.
    """


class Reference(TypedDict):
    field: str
    value: str


class RefusedEvents(TypedDict):
    count: int
    reasons: list[RefusedEventsReason]
    """The most frequent first."""


class RefusedEventsReason(TypedDict):
    reason: Literal["data", "event_type", "invalid", "too_large", "id_conflict", "key", "signature", "not_stored",
    "plugin", "unknown_key", "unknown_endpoint", "overloaded", "unavailable"]
    message: str
    """The reason in words, with the key or inbound endpoint of the last event."""
    count: int
    since: str
    last_at: str


class RemoveNodeQuery(TypedDict):
    force: NotRequired[bool]
    """Remove the node even if too few ready nodes remain."""


class Repair(TypedDict):
    dry_run: bool
    partitions: list[LostPartition]


class RepairClusterRequest(TypedDict):
    dry_run: NotRequired[bool]
    """Only list the partitions, and change nothing."""


class RepartitionClusterRequest(TypedDict):
    partitions: int
    """The new number of partitions. A multiple of the number of nodes gives each node the same work."""


class ReplayAllFailuresRequest(TypedDict):
    since: NotRequired[str | datetime | int]
    """Deliveries that failed from this time on. You can leave out `since` or `until`."""
    until: NotRequired[str | datetime | int]
    all: NotRequired[bool]
    """True for all failed deliveries."""
    event: NotRequired[str]
    """Only events of this type, or of all types that match a pattern such as `order.*`."""
    response_code: NotRequired[int]
    """Only deliveries whose last attempt got this response status."""
    error: NotRequired[str]
    """Only deliveries whose last attempt had this error: a code such as `timeout`, or a whole error, whose numbers may
    differ. `GET /api/failures/causes` lists the errors.
    """
    dismissed: NotRequired[bool]
    """Select the dismissed deliveries instead of the others. A delivery that is named by its id is resent in either
    case.
    """
    as_accepted: NotRequired[bool]
    """Use the plugins that the webhook had when the event was published, not its current ones. That does not hold if
    its host or the plugins for all customers have changed since.
    """
    per_second: NotRequired[int]
    """Maximum number of deliveries to queue per second. The webhook's `rate_limit` and `max_in_flight` apply as well.
    """
    dry_run: NotRequired[bool]
    """If true, only counts the deliveries and sends nothing."""


class ReplayFailuresRequest(TypedDict):
    failure_id: NotRequired[str]
    """The id of one failed delivery."""
    failure_ids: NotRequired[list[str]]
    """The ids of several failed deliveries. Ids that are not listed are ignored and not counted in `replayed`."""
    since: NotRequired[str | datetime | int]
    """Deliveries that failed from this time on. You can leave out `since` or `until`."""
    until: NotRequired[str | datetime | int]
    all: NotRequired[bool]
    """True for all failed deliveries."""
    event: NotRequired[str]
    """Only events of this type, or of all types that match a pattern such as `order.*`."""
    response_code: NotRequired[int]
    """Only deliveries whose last attempt got this response status."""
    error: NotRequired[str]
    """Only deliveries whose last attempt had this error: a code such as `timeout`, or a whole error, whose numbers may
    differ. `GET …/replay/causes` lists the errors.
    """
    dismissed: NotRequired[bool]
    """Select the dismissed deliveries instead of the others. A delivery that is named by its id is resent in either
    case.
    """
    as_accepted: NotRequired[bool]
    """Use the plugins that the webhook had when the event was published, not its current ones. That does not hold if
    its host or the plugins for all customers have changed since. A customer's replay always uses the current ones.
    """
    per_second: NotRequired[int]
    """Maximum number of deliveries to queue per second. The webhook's `rate_limit` and `max_in_flight` apply as well.
    """
    dry_run: NotRequired[bool]
    """If true, only counts the deliveries and sends nothing."""


class Replayed(TypedDict):
    replayed: int
    """The number of deliveries that were queued again; with `job_id`, the number so far."""
    job_id: NotRequired[str]
    """Present if the request takes longer than a second. The rest continues in the background, even if the node
    restarts. `GET /api/jobs/{id}` shows the progress.
    """
    job: NotRequired[Job]
    """The job, also if it has ended. Absent with `dry_run`, and if deliveries that were named by their ids were queued
    at once.
    """
    left_out: NotRequired[list[LeftOut]]
    """Present if a replay for all webhooks leaves some out."""
    count: NotRequired[int]
    """With `dry_run`: the number of deliveries that would be queued."""
    by_status: NotRequired[ReplayedByStatus]
    """With the `dry_run` of a resend: what has become of these events so far."""
    newest_states: NotRequired[int]
    """With `dry_run`: how many of the delivered events, without `repeated`, are the newest state of a key by
    `latest_only`. It does no harm if they arrive again.
    """
    repeated: NotRequired[int]
    """With `dry_run`: how many of `count` are later events that the receiver already has. They are sent again so that
    each ordering key ends with its newest event.
    """
    replaced: NotRequired[int]
    """With `dry_run`: how many of `count` are not sent, because `latest_only` has a newer event."""
    at_least: NotRequired[Literal[True]]
    """With `dry_run`: counting stopped after 10 s, and there are more than `count`."""


class ReplayedByStatus(TypedDict):
    failed: int
    waiting: int
    skipped: int
    delivered: int


class ResendEventsRequest(TypedDict):
    event_id: NotRequired[str]
    """The id of the event."""
    ordering_key: NotRequired[str]
    """Only needed if several events have the same id with different ordering keys: the key of the event that you mean.
    Empty for the event without a key.
    """
    since: NotRequired[str | datetime | int]
    """Resend events that were published from this time on. It must not be in the future."""
    until: NotRequired[str | datetime | int]
    """By default the current time."""
    missing: NotRequired[bool]
    """Only failed and skipped events, including those from before the webhook was created. Must be true with
    `while_switched_off`.
    """
    waiting: NotRequired[bool]
    """Also attempt the waiting deliveries of the time range now, without using up an attempt."""
    while_switched_off: NotRequired[bool]
    """Only the events that were skipped because the webhook was switched off. `since` is optional then."""
    event: NotRequired[str]
    """Only events of this type, or of all types that match a pattern such as `order.*`."""
    as_accepted: NotRequired[bool]
    """Use the plugins that the webhook had when the event was published. If the event didn't match the webhook then, or
    if its host or the plugins for all customers have changed since, its current plugins are used.
    """
    per_second: NotRequired[int]
    """Maximum number of deliveries to queue per second. The webhook's `rate_limit` and `max_in_flight` apply as well.
    """
    dry_run: NotRequired[bool]
    """If true, only counts the deliveries and sends nothing."""


class ResendUnsentEventsRequest(TypedDict):
    per_second: NotRequired[int]
    """The most deliveries that are queued in a second."""
    dry_run: NotRequired[bool]
    """Only count the events that would be sent."""


class Retention(TypedDict):
    retention_seconds: int
    """How long events are kept if there is enough space."""
    data_since: str | None
    """Events accepted since then have their data, unless it was erased. Null if there are none."""
    ids_since: str | None
    """Events accepted since then are listed, and their duplicates are recognized. Null if there are none."""
    shortened: bool
    """True if `--retention-bytes` has deleted data before its retention ended."""


class Retry(TypedDict):
    """The delay before attempt n+1 is initial_delay_ms × multiplierⁿ⁻¹, at most max_delay_ms, randomly varied by
    ±jitter.
    """

    initial_delay_ms: int
    max_delay_ms: int
    multiplier: float
    jitter: float
    """Random variation of the delay: 0.1 means between 90 % and 110 %."""


class RetryInboundRequest(TypedDict):
    cursor: NotRequired[str | None]
    """The `next_cursor` of the call before."""


class RetryInput(TypedDict):
    """The retry schedule of failed deliveries. A webhook that is created without `retry` and `max_retries` gets the
    default schedule of the tenant (`GET /api/settings`), or else of the node (flag `--default-retry`). If neither has
    set one, mail gets the preset `3d`, and Slack and Teams get `1h`. If you set only some of the fields, the others get
    the defaults shown here.
    """

    preset: NotRequired[Literal["default", "guide", "1h", "1d", "3d"]]
    """A predefined schedule (`GET /api/retry-presets`) that sets the fields below and `max_retries`. Fields that you
    set as well take precedence. The webhook shows the resulting fields, not the preset's name.
    """
    initial_delay_ms: NotRequired[int]
    max_delay_ms: NotRequired[int]
    """At least `initial_delay_ms`."""
    multiplier: NotRequired[float]
    jitter: NotRequired[float]
    """Random variation of the delay: 0.1 means between 90 % and 110 %."""


class RetryPreset(TypedDict):
    name: str
    description: str
    max_retries: int
    """Maximum number of attempts, **including the first** (3 means 2 retries)."""
    retry: Retry


class RotateSecretKeyRequest(TypedDict):
    finish: NotRequired[bool]
    """Only remove the old keys. This is possible a day after the rotation."""


class RotateSecretRequest(TypedDict):
    grace_seconds: NotRequired[int]
    """Length of the grace period, in which both secrets are valid."""
    finish: NotRequired[bool]
    """Ends the grace period now."""


class SaslAuth(TypedDict):
    """The login at a Kafka broker."""

    type: Literal["sasl"]
    mechanism: Literal["plain", "scram-sha-256", "scram-sha-512"]
    username: str
    password: str
    """Stored encrypted and never shown. The value `***` keeps the stored one."""


class SchemaPreview(TypedDict):
    checked: int
    """Events that were checked."""
    refused: int
    """Checked events that the schema would refuse."""
    skipped: int
    """Events whose data is not stored."""
    timed_out: bool
    """The time ran out, so older events were left out."""
    reasons: list[SchemaPreviewReason]
    """The most frequent reasons. Each event counts for its first fault."""


class SchemaPreviewReason(TypedDict):
    message: str
    events: int
    event_id: str
    """The newest of these events."""


class SecretKeys(TypedDict):
    key_id: str
    """The id of the key that encrypts. It reveals nothing about the key."""
    old_key_ids: list[str]
    """The keys that only decrypt."""
    webhooks: int
    """The number of webhooks whose secrets were encrypted again."""


class SetLeaderZonesRequest(TypedDict):
    zones: list[str]
    """Each zone must have a node."""


class SetReplicasRequest(TypedDict):
    replicas: Literal[3, 5]


class Signature(TypedDict):
    """A signature in the form of another system: either a `preset` or the other fields. Both may have a `secret`. The
    manual explains the templates in *Keeping existing signatures*.
    """

    preset: NotRequired[Literal["none", "convoy", "github", "outpost", "shopify", "stripe", "svix"]]
    """The system whose form the signature has. `none` means no additional signature, although the tenant's settings
    have one.
    """
    headers: NotRequired[dict[str, str]]
    """The headers to send, each with a template. One of them must contain `{signature}` or `{signatures:SEPARATOR}`.
    Further placeholders are `{id}`, `{event}`, `{timestamp}` and `{time}`.
    """
    content: NotRequired[str]
    """Template of what is signed, with `{body}`, `{id}`, `{event}`, `{timestamp}` and `{time}`."""
    algorithm: NotRequired[Literal["hmac-sha256", "hmac-sha1", "hmac-sha512"]]
    encoding: NotRequired[Literal["hex", "base64"]]
    """How the signature is written."""
    secret_encoding: NotRequired[Literal["text", "base64", "hex"]]
    """How the key is made from the secret. `text` takes it as it is, the others decode it, without `whsec_` at its
    start.
    """
    secret: NotRequired[str]
    """The secret to sign with, if it is not the webhook's own. Responses have `***`, which keeps the stored secret.
    Only for webhooks.
    """


class SkipDeliveriesRequest(TypedDict):
    event_id: NotRequired[str]
    """The id of one event."""
    ordering_key: NotRequired[str]
    """Only needed if several events have the same id with different ordering keys."""
    since: NotRequired[str | datetime | int]
    """Skip events that were published from this time on."""
    until: NotRequired[str | datetime | int]
    """By default the current time."""
    event: NotRequired[str]
    """Only events of this type, or of all types that match a pattern such as `order.*`."""
    per_second: NotRequired[int]
    """Maximum number of deliveries to skip per second."""
    dry_run: NotRequired[bool]
    """If true, only counts the deliveries."""


class Skipped(TypedDict):
    skipped: int
    """The number of deliveries that were skipped; with `job_id`, the number so far."""
    job_id: NotRequired[str]
    """Present if the job continues in the background. `GET /api/jobs/{id}` shows the progress."""
    job: NotRequired[Job]
    """The job, also if it has ended. Absent with `dry_run`."""
    count: NotRequired[int]
    """With `dry_run`: the number of deliveries that would be skipped."""
    at_least: NotRequired[Literal[True]]
    """With `dry_run`: counting stopped after 10 s, and there are more than `count`."""


class Stats(TypedDict):
    window: Literal["1h", "24h", "7d", None]
    """Null if the request has `since` or `until`."""
    status: Literal["active", "paused", "disabled", "failing", "breaker_open"]
    """The webhook's current status."""
    next_attempt_at: str | None
    """With `breaker_open`: when the next waiting delivery is tried."""
    since: str
    until: str
    step_seconds: int
    """The length of a step in `series`."""
    deliveries: int
    """Deliveries of the events that were published in this time range."""
    succeeded: int
    failed: int
    """Deliveries that have used up their attempts."""
    pending: int
    filtered: int
    cancelled: int
    superseded: int
    """Deliveries that were skipped for a newer event, because of `latest_only`."""
    filter_errors: int
    """Events on which the webhook's filter failed when they were published. Until they are resent, they count in
    `failed` too.
    """
    attempts: int
    """Attempts that ended in this time range."""
    failed_attempts: int
    """The attempts without a 2xx response, or that the webhook's rule `success` did not accept. They stay counted after
    a retry or replay has succeeded.
    """
    success_rate: float | None
    """succeeded / (succeeded + failed); null if there is neither yet."""
    average_response_time_ms: float | None
    p50: float | None
    """Half of the attempts took at most this many milliseconds."""
    p95: float | None
    p99: float | None
    backlog: StatsBacklog
    """All waiting deliveries, including those of events from before this time range."""
    groups: list[StatsGroup]
    """The groups of `fair_by` with the most deliveries that are due and wait for their first attempt, the longest
    first. The time range doesn't apply. The numbers can lag, and leave out nodes that don't answer. A customer gets
    only event types that are in `by_event`, and only if `fair_by` is the default.
    """
    by_event: dict[str, StatsByEvent]
    by_status_code: dict[str, int]
    """The number of attempts by response status code."""
    series: list[StatsSeries]
    """The values over time, in steps of 5 minutes (`1h`), 1 hour (`24h`) or 6 hours (`7d`). With `since` or `until` the
    step fits the time range, so that there are at most about 100.
    """


class StatsBacklog(TypedDict):
    pending: int
    since: str | None
    """When the oldest waiting event was published, plus `delay_ms`. Null if none is due."""


class StatsByEvent(TypedDict):
    deliveries: int
    succeeded: int
    failed: int
    filtered: int
    superseded: int


class StatsGroup(TypedDict):
    name: str
    """The value of `fair_by`, cut at 256 bytes. It is empty for events without a value, for groups beyond the limit,
    and for events that were queued before the backlog began.
    """
    waiting: int


class StatsSeries(TypedDict):
    at: str
    deliveries: int
    succeeded: int
    failed: int
    pending: int
    filtered: int
    superseded: int
    attempts: int
    failed_attempts: int
    average_response_time_ms: float | None
    p50: float | None
    p95: float | None
    p99: float | None


class Store(TypedDict):
    name: str
    created_at: str | None
    """Null for the tenant `default`, which always exists."""


class StoreSettings(TypedDict):
    customers: NotRequired[StoreSettingsCustomers]
    """What applies to each of your customers."""
    max_retries: NotRequired[int | None]
    """Maximum number of attempts of new webhooks that are created without a schedule. Null: see `retry`."""
    retry: NotRequired[RetryInput | None]
    """The retry schedule of new webhooks that are created without one. Null for the default of the node (flag
    `--default-retry`).
    """
    portal: NotRequired[StoreSettingsPortal]
    """What your customers see in the portal."""
    user_agent: NotRequired[str | None]
    """The header `User-Agent` of requests to receivers."""
    built_in_event_types: NotRequired[bool | None]
    """False leaves the tenant with its own event types and the system events. It is refused while a webhook subscribes
    to a name or prefix that only built-in types have.
    """
    header_prefix: NotRequired[str | None]
    """What the names of edgerelay's own headers start with. The headers `webhook-id`, `webhook-timestamp` and
    `webhook-signature` don't change.
    """
    signature: NotRequired[Signature | None]
    """An additional signature of all webhooks that have none of their own. It can't have a `secret`: each webhook signs
    with its own.
    """


class StoreSettingsCustomers(TypedDict):
    max_webhooks: NotRequired[int]
    """How many webhooks a customer can have."""
    rate_limit: NotRequired[RateLimit | None]
    """The highest `rate_limit` of a customer's webhook, and its default. It also limits the customer's test events."""
    plugins: NotRequired[list[PluginUseInput] | None]
    """Plugins that run for all webhooks of customers, before a webhook's own. Customers can't see or remove them."""
    filter: NotRequired[str | None | Literal[""]]
    """Customers' webhooks get only the events for which this expression is true, and that pass their own filter."""


class StoreSettingsPortal(TypedDict):
    name: NotRequired[str | None]
    """Your company's name."""
    logo: NotRequired[str | None]
    """The https URL of an image."""
    color: NotRequired[str | None]
    """The color of buttons and links."""
    origins: NotRequired[list[str] | None]
    """The sites that may show the portal in a frame. `https://*.example.com` allows all subdomains."""


class TestCodeRequest(TypedDict):
    source: NotRequired[str]
    """A script in JavaScript."""
    language: NotRequired[Literal["javascript"]]
    """The language of `source`."""
    module: NotRequired[str]
    """Instead of `source`: a .wasm file in base64."""
    event_id: NotRequired[str]
    """The id of a published event."""
    ordering_key: NotRequired[str]
    """The ordering key of a made-up event. With `event_id`, it selects one of several events with that id, and is empty
    for the event without a key.
    """
    customer: NotRequired[str | None]
    """The customer of a made-up event. Default: the webhook's."""
    channels: NotRequired[list[str] | None]
    """The channels of a made-up event."""
    event: NotRequired[str]
    """The event type."""
    data: NotRequired[dict[str, Any]]
    """The event's data. By default the sample of the event type. For a type without a sample, its newest event is used.
    """
    config: NotRequired[dict[str, Any] | None]
    """The plugin's config, as in a webhook."""
    webhook_id: NotRequired[str]
    """The webhook whose URL, method, format and headers `request` shows. The plugin can read its id and name. Default:
    a webhook with the URL `https://receiver.example/webhook`.
    """


class TestFilterRequest(TypedDict):
    filter: NotRequired[str | Literal[""]]
    """The filter to test. By default the webhook's own."""
    event_id: NotRequired[str]
    """The id of a published event."""
    ordering_key: NotRequired[str]
    """Only needed if several events have the same id with different ordering keys: the key of the event that you mean.
    Empty for the event without a key.
    """
    event: NotRequired[str]
    """The event type."""
    data: NotRequired[dict[str, Any]]
    """The event's data. By default the sample of the event type. For a type without a sample, its newest event is used.
    """


class TestPluginRequest(TypedDict):
    event_id: NotRequired[str]
    """The id of a published event."""
    ordering_key: NotRequired[str]
    """The ordering key of a made-up event. With `event_id`, it selects one of several events with that id, and is empty
    for the event without a key.
    """
    customer: NotRequired[str | None]
    """The customer of a made-up event. Default: the webhook's."""
    channels: NotRequired[list[str] | None]
    """The channels of a made-up event."""
    event: NotRequired[str]
    """The event type."""
    data: NotRequired[dict[str, Any]]
    """The event's data. By default the sample of the event type. For a type without a sample, its newest event is used.
    """
    config: NotRequired[dict[str, Any] | None]
    """The plugin's config, as in a webhook."""
    webhook_id: NotRequired[str]
    """The webhook whose URL, method, format and headers `request` shows. The plugin can read its id and name. Default:
    a webhook with the URL `https://receiver.example/webhook`.
    """


class TestWebhookRequest(TypedDict):
    event: NotRequired[str]
    """The event type whose sample is sent. By default the webhook's first event type that has a sample."""


class Tls(TypedDict):
    """Certificates for https, in PEM. Text around the certificates is left out, and the private key is never shown."""

    ca: str | None
    """The CA certificates that are trusted for this receiver; null for the system's."""
    certificate: str | None
    """The client certificate and its intermediate certificates."""


class TlsInput(TypedDict):
    """Certificates for https, in PEM. Each field may have 65,536 bytes, with at most 12,288 bytes of decoded
    certificates. Text around the PEM blocks is ignored. The key must belong to the certificate; you can leave it out as
    long as the certificate doesn't change.
    """

    ca: NotRequired[str | None]
    """The CA certificates to trust for this receiver, or the receiver's own certificate. By default the system's CA
    certificates.
    """
    certificate: NotRequired[str | None]
    """The client certificate and its intermediate certificates. It may include the private key, instead of `key`. It is
    also sent to receivers that ask for it after the request (TLS 1.2 renegotiation).
    """
    key: NotRequired[str | None]
    """The certificate's private key without a passphrase, in PKCS #8, PKCS #1 or SEC 1 format. It is stored encrypted
    and never shown.
    """


class Totals(TypedDict):
    window: Literal["1h", "24h", "7d", None]
    """Null if the request has `since` or `until`."""
    since: str
    until: str
    complete_since: str | None
    """Null if the figures cover the whole time range. Otherwise they start at this time, because earlier ones have
    expired, or because a node ran a release that keeps none.
    """
    step_seconds: int
    """The length of a step in `series`."""
    seconds: float
    """The part of the time that has passed and is counted. Rates are divided by it."""
    events: int
    """Accepted events, also system events and those that match no webhook."""
    events_per_second: float
    deliveries_per_second: float
    """Attempts that succeeded, per second."""
    deliveries: int
    """Deliveries of the events that were published in this time. The next five fields divide them by their current
    state.
    """
    succeeded: int
    failed: int
    pending: int
    filtered: int
    cancelled: int
    superseded: int
    """Deliveries that were skipped for a newer event, because of `latest_only`."""
    success_rate: float | None
    """succeeded / (succeeded + failed); null if there is neither yet."""
    attempts: int
    """Attempts that ended in this time."""
    failed_attempts: int
    average_response_time_ms: float | None
    p50: float | None
    """Half of the attempts took at most this many milliseconds."""
    p95: float | None
    p99: float | None
    backlog: TotalsBacklog
    """The deliveries that are waiting now, including those of events from before this time range."""
    by_event: dict[str, TotalsByEvent]
    """The number of events by type."""
    series: list[TotalsSeries]
    """The values over time, in the same steps as a webhook's statistics. There are no steps before `complete_since`."""
    attention: TotalsAttention
    """What is wrong now, whatever the time range is."""


class TotalsAttention(TypedDict):
    webhooks: int
    """The number of webhooks that `GET /api/problems?own=true` lists. The figures of deliveries and `unsent_events`
    cover only these.
    """
    customer_webhooks: NotRequired[int]
    """Customers' webhooks with a problem of their own. They need attention only if many fail together."""
    silent_flows: NotRequired[int]
    """Steady flows that have stopped, and shops whose events reach no webhook."""
    failed_deliveries: int
    """Failed deliveries that were not resent."""
    needed: NotRequired[bool]
    """Whether anything here needs attention."""
    refused_events: NotRequired[int]
    """The events of `GET /api/refused-events` that need attention."""
    unsent_events: NotRequired[int]
    """Events that were skipped while their webhook was off, if it is on again."""
    missed_while_off: NotRequired[int]
    """At least this many events were skipped by webhooks that are still off. They need no attention, and can be
    dismissed.
    """
    late_webhooks: NotRequired[int]
    """The webhooks that `GET /api/problems` lists with `late`."""
    late_since: NotRequired[str | None]
    """When the event of the oldest waiting delivery was published or resent, if that is over 8 minutes ago."""
    deliveries_paused_since: str | None
    """When all deliveries of the cluster were paused. Null if they are not."""
    stores: list[TotalsAttentionStore]
    """The tenants that need attention, the worst first."""


class TotalsAttentionStore(TypedDict):
    store: str
    webhooks: int
    failed_deliveries: int
    refused_events: NotRequired[int]
    customer_webhooks: NotRequired[int]
    silent_flows: NotRequired[int]
    unsent_events: NotRequired[int]
    missed_while_off: NotRequired[int]
    late_webhooks: NotRequired[int]
    late_since: NotRequired[str | None]


class TotalsBacklog(TypedDict):
    pending: int


class TotalsByEvent(TypedDict):
    events: int


class TotalsSeries(TypedDict):
    at: str
    backlog: int | None
    """The deliveries that were waiting at the end of the step. Null until all nodes are upgraded."""
    seconds: float
    events: int
    events_per_second: float
    deliveries_per_second: float
    deliveries: int
    succeeded: int
    failed: int
    pending: int
    filtered: int
    cancelled: int
    superseded: int
    success_rate: float | None
    attempts: int
    failed_attempts: int
    average_response_time_ms: float | None
    p50: float | None
    p95: float | None
    p99: float | None


class TransferPartitionRequest(TypedDict):
    to: str
    """The new leader: a node that holds a replica of the partition."""


class Tried(TypedDict):
    pending: int
    """The number of deliveries that were waiting."""


class UnsentEvents(TypedDict):
    count: int
    since: str | None
    """When the first was published."""
    message: str
    """The reasons in words."""


class Utilization(TypedDict):
    used: float
    """The amount that the node's process uses."""
    limit: float
    """The amount that its container or machine allows."""


class Verification(TypedDict):
    status: VerificationStatus
    """`damaged` means that a node has a damaged table file. `incomplete` means that no mismatch or damage is known,
    but that some data could not be checked.
    """
    started_at: str
    """When the comparison started."""
    finished_at: str | None
    """When it finished."""
    groups: list[VerifiedGroup]
    """The metadata group and the partitions."""
    disks: list[VerifiedDisk]
    """The table files of each node."""


class VerifiedDisk(TypedDict):
    node: str
    """The node's `id`."""
    status: VerificationStatus
    """`damaged` means that a node has a damaged table file. `incomplete` means that no mismatch or damage is known,
    but that some data could not be checked.
    """
    bytes: int
    """The size of the files that were read."""


class VerifiedGroup(TypedDict):
    partition: int
    """The partition's `id`, or 0 for the metadata group."""
    status: VerificationStatus
    """`damaged` means that a node has a damaged table file. `incomplete` means that no mismatch or damage is known,
    but that some data could not be checked.
    """
    replicas: list[list[str]]
    """The nodes, in sets that have the same data. The largest set is the first."""
    unchecked: list[str]
    """The nodes whose replicas could not be compared."""
    bytes: int
    """The size of the data that was compared."""


class VerifyClusterRequest(TypedDict):
    resume: NotRequired[bool]
    """Continue the latest comparison, or return its result if it has finished."""


class Waiting(TypedDict):
    """Why a delivery isn't finished."""

    reason: Literal["queued", "delayed", "retry", "in_order", "on_hold", "retry_after", "paused", "inactive",
    "plugin_stopped", "all_paused"]
    """`queued`: it is next in line, or being sent. `delayed`: the webhook has `delay_ms`, and the event is due at
    `next_attempt_at`. `retry`: an attempt failed, and the next one has a time. `in_order`: an earlier event with the
    same ordering key, or a running resend, comes first. `on_hold`: the receiver fails constantly and is only tried from
    time to time, or the webhook needs a new login. `retry_after`: the receiver has asked to wait. `paused`, `inactive`:
    the webhook is paused or switched off. `plugin_stopped`: a plugin kept failing. `all_paused`: an administrator has
    paused all deliveries.
    """
    message: str
    """The reason in words."""
    since: str | None
    """Null if it is not known."""


class Warning(TypedDict):
    code: Literal["destination_refused", "insecure_url", "format_refused", "ip_unreachable", "number_not_exact",
    "retry_exceeds_retention", "rate_unreachable", "ordering_key_missing", "out_of_order", "resend_running",
    "notices_with_events", "type_in_use", "type_visible", "pattern_not_checked", "sample_removed",
    "schema_refuses_events", "schema_not_previewed", "type_unknown", "type_removed", "api_closed", "webhook_held",
    "delivery_waits", "past_retention", "before_webhook", "webhook_changed", "failed_at_sender", "large_body",
    "plugin_unpinned", "plugin_trial_failed", "plugin_trial_incomplete", "plugin_config_removed", "plugin_removed",
    "filter_fails", "secret_replaced", "secret_kept", "refresh_token_kept", "refresh_token_in_use", "tls_unused",
    "certificate_expires", "partition_unavailable", "channels_hidden", "rules_not_previewed", "batch_not_previewed",
    "nested_array", "same_for_all_items", "latest_only_with_plugins", "latest_only_not_subscribed",
    "latest_only_not_previewed", "not_pruned", "url_in_use", "references_missing", "reference_not_in_sample",
    "erasure_incomplete", "secret_missing", "event_id_missing", "no_recent_event_matches"]
    """For programs; never changes."""
    message: str
    field: NotRequired[str]


class Webhook(TypedDict):
    id: str
    name: str
    """A name for people. At most 200 bytes."""
    url: str
    """The http or https URL that receives the events, without user name, password or fragment, or e-mail addresses as
    `mailto:ops@example.com`, optionally with the fields `to`, `cc`, `bcc` and `subject`, or a message broker, as
    `kafka+ssl://HOSTS/TOPIC` or `amqps://HOSTS/VHOST/EXCHANGE`. The exchange `amq.default` is the default one, and
    `/ROUTING_KEY` may follow. Path and query are sent as given; only characters that a URL can't contain are
    percent-encoded. Deliveries to private addresses fail unless the flag `--allow-destinations` allows them, or
    `--allow-customer-destinations` if a customer has entered the address. A public address needs TLS, unless the node
    has `--allow-unencrypted`. With another host, the request must have the credentials again, or remove them.
    """
    method: Literal["POST", "PUT", "PATCH", "DELETE", "GET"]
    """The HTTP method of requests, unless a plugin sets another. Empty or null means POST. GET sends no body, so it
    can't be used with `batch` or another `format`.
    """
    allow_encoded_slashes: bool
    """If true, a plugin may set a path with `%2F`, for an id that contains a slash. The receiver must not treat `%2F`
    as a separator. The key of a portal link can't set this, and doesn't see it.
    """
    customer: str | None
    """Your customer who owns the webhook. It receives only events that name this customer. Null if it is your own; it
    then receives the events for all customers. It can't change.
    """
    events: list[str]
    """Event types: a single one (`order.created`), all that start with a prefix that ends in a dot, slash or colon
    (`order.*`), or all (`*`). `*` doesn't include system events, such as `webhook.failing`; subscribe to them by name,
    or with `webhook.*` and `delivery.*`.
    """
    description: str
    """Free text."""
    is_active: bool
    """If false, new events are skipped, and earlier ones wait."""
    paused: bool
    """If true, new events wait until you resume the webhook."""
    headers: dict[str, str]
    """Headers to send with every request, at most 50. API keys with the role `read` see `***` instead of the values.
    Sending `***` keeps the stored value.
    """
    ip_whitelist: list[str]
    """The only IP addresses and networks to which edgerelay may deliver. This can restrict what the server allows, but
    not extend it.
    """
    tls: Tls | None
    """CA and client certificate. A change replaces the whole object. Null to trust the system's CA certificates and
    send no client certificate.
    """
    auth: Auth | None
    """How requests authenticate themselves in the header `Authorization` or `token_header`, which `headers` must not
    contain then, or how to log in at a broker. A change replaces the whole object. Null for not at all.
    """
    channels: list[str]
    """If set, the webhook only receives events that have at least one of these channels. The key of a portal link can
    set this only in a new webhook, and doesn't see it.
    """
    filter: str | None
    """Only events for which this expression is true are delivered; null delivers all events. The key of a portal link
    can't set this, and doesn't see it.
    """
    signing: list[Literal["v1", "v1a"]]
    """`v1` signs with HMAC-SHA256. `v1a` adds an Ed25519 signature, which the receiver verifies with `public_key`."""
    signature_headers: Literal["both", "standard", "omnisales"]
    """Which HMAC signatures a request has: `standard` is `webhook-signature`, and `omnisales` is `X-Webhook-Signature`.
    Sending only the one that the receiver verifies saves CPU.
    """
    format: Literal["json", "slack", "teams", "text"]
    """The form of the request's body: the event as `json`, or a message for people as `slack` (incoming webhook),
    `teams` (workflow with an Adaptive Card) or plain `text`.
    """
    signature: Signature | None
    """An additional signature in the form of another system. A change replaces the whole object. Null for the one in
    the tenant's settings.
    """
    timeout_seconds: int
    """Time limit of an attempt, from the DNS lookup to the response's status line. Headers and body may take up to one
    more second, and can't make the attempt fail.
    """
    max_retries: int
    """Maximum number of attempts, **including the first** (3 means 2 retries)."""
    retry: Retry
    success: str | None
    """A rule that decides which responses are a success; null accepts every 2xx status for which `back_off` and
    `give_up` are not true. The key of a portal link can't set this, and doesn't see it.
    """
    give_up: str | None
    """A rule that is evaluated for every response that `success` has not accepted. If it is true, the delivery fails
    without further attempts. Without `success` and `batch.item_success`, that includes 2xx responses, unless the rule
    reads only `status` and is true for all of them. The key of a portal link can't set this, and doesn't see it.
    """
    back_off: str | None
    """A rule that is evaluated before `give_up`, for the same responses. If it is true, the attempt counts like the
    status 503: the receiver is in trouble, and no event is at fault. If `batch.item_success` judges the response, that
    applies to the events that would be retried. The key of a portal link can't set this, and doesn't see it.
    """
    response_event: str | None
    """An event type. Each successful response becomes an event of this type, with the data `{status, body, request:
    {id, event, data}}`, the same `ordering_key` and `channels`, and no customer. It needs an HTTP URL, and can't be
    used with `batch` or system events. Null for none. The key of a portal link can't set this, and doesn't see it.
    """
    rate_limit: RateLimitWithBurst | None
    """Maximum rate of attempts; null for no limit. The default is 0.5 per second for mail, and 1 for Slack and Teams.
    """
    batch: BatchLimits | None
    """If set, each request has several events, by default as a JSON array. It needs the format `json` and an HTTP URL.
    A change replaces the whole object, and `{}` takes the defaults. Null for one event per request.
    """
    max_in_flight: int
    """Maximum number of attempts in progress at the same time. The default is 3 for mail, and 1 for Slack and Teams."""
    ordered: bool
    """If true, events with the same `ordering_key` are delivered one at a time, in the order in which they were
    published. The next one follows when the previous delivery succeeded, was skipped, or has failed and will not be
    resent automatically. Events without a key are not ordered. Resent events keep their order among themselves.
    """
    latest_only: LatestOnly | None
    """If set, a waiting event of a listed type is skipped when a newer one with the same type, `ordering_key` and
    customer waits too or was sent. It needs `ordered`. A change replaces the whole object, but keeps `by` if it is left
    out. Null to send every event.
    """
    delay_ms: int
    """How long after its acceptance the webhook gets each event, at most half of the retention. A change also applies
    to the events that wait. Resends and test events are not delayed. The key of a portal link can't set this, and
    doesn't see it.
    """
    fair_by: str
    """A CEL expression that names an event's group. Groups of waiting events take turns, one request each. It is
    written like a filter, and can use `event`, `customer` and `data`. Empty or null means `event`, the event's type.
    Events for which it fails or is empty form one more group. A change also applies to the events that wait. The key of
    a portal link can't set this, and doesn't see it.
    """
    auto_replay: bool
    """If true, failed deliveries are resent when the receiver works again, unless it has blamed their event, as with
    400 or 422, or `give_up` has ended them. They have `will_resend` until then. With `ordered`, later events with the
    same `ordering_key` wait for them.
    """
    plugins: list[PluginUse]
    """The plugins that transform the webhook's deliveries, in this order. Each one receives the output of the one
    before. A plugin may appear more than once. The key of a portal link can't set this, and doesn't see it.
    """
    secret: NotRequired[str]
    """`whsec_` and the Base64 of 24 to 64 bytes. Only in the responses to creation and rotation. `X-Webhook-Signature`
    is signed with the whole string, `webhook-signature` with the decoded Base64 part.
    """
    job_id: NotRequired[str]
    """Only in the response to a creation with `since`: the job that sends the earlier events."""
    public_key: NotRequired[str]
    """Only with `v1a`."""
    quarantined: list[WebhookQuarantined]
    """Plugins that crashed on five new events in a row for this webhook. Its deliveries wait until you change `plugins`
    or release the plugin.
    """
    state: WebhookState
    status: Literal["active", "paused", "disabled", "failing", "breaker_open"]
    """Knows fewer cases than `state`: a webhook can be `active` while nothing arrives."""
    status_reason: str | None
    """Why the webhook is not `active`."""
    next_attempt_at: str | None
    """With `breaker_open`: when the next waiting delivery is tried."""
    pending: NotRequired[int]
    """The number of deliveries that wait or are retried."""
    failed_deliveries: NotRequired[int]
    """Deliveries that have used up their attempts and were not resent."""
    secret_rotation_ends_at: NotRequired[str]
    """Only during a secret rotation: the end of its grace period."""
    locked: NotRequired[list[Literal["is_active", "paused"]]]
    """Only if you have switched off or paused a customer's webhook: the fields that the key of a portal link can't
    change.
    """
    switched_on_at: NotRequired[str]
    """Only if the webhook has been switched off: when it was last switched on again. A resend with `while_switched_off`
    sends the events that were skipped.
    """
    created_at: str
    updated_at: str


class WebhookChange(TypedDict):
    """Only the given fields are changed. Read-only fields, such as `id` and `secret`, are ignored."""

    name: NotRequired[str]
    """A name for people. At most 200 bytes."""
    url: NotRequired[str]
    """The http or https URL that receives the events, without user name, password or fragment, or e-mail addresses as
    `mailto:ops@example.com`, optionally with the fields `to`, `cc`, `bcc` and `subject`, or a message broker, as
    `kafka+ssl://HOSTS/TOPIC` or `amqps://HOSTS/VHOST/EXCHANGE`. The exchange `amq.default` is the default one, and
    `/ROUTING_KEY` may follow. Path and query are sent as given; only characters that a URL can't contain are
    percent-encoded. Deliveries to private addresses fail unless the flag `--allow-destinations` allows them, or
    `--allow-customer-destinations` if a customer has entered the address. A public address needs TLS, unless the node
    has `--allow-unencrypted`. With another host, the request must have the credentials again, or remove them.
    """
    method: NotRequired[Literal["POST", "PUT", "PATCH", "DELETE", "GET", "", None]]
    """The HTTP method of requests, unless a plugin sets another. Empty or null means POST. GET sends no body, so it
    can't be used with `batch` or another `format`.
    """
    allow_encoded_slashes: NotRequired[bool]
    """If true, a plugin may set a path with `%2F`, for an id that contains a slash. The receiver must not treat `%2F`
    as a separator. The key of a portal link can't set this, and doesn't see it.
    """
    customer: NotRequired[str | None]
    """Your customer who owns the webhook. It receives only events that name this customer. Null if it is your own; it
    then receives the events for all customers. It can't change.
    """
    events: NotRequired[list[str]]
    """Event types: a single one (`order.created`), all that start with a prefix that ends in a dot, slash or colon
    (`order.*`), or all (`*`). `*` doesn't include system events, such as `webhook.failing`; subscribe to them by name,
    or with `webhook.*` and `delivery.*`.
    """
    description: NotRequired[str | None]
    """Free text."""
    is_active: NotRequired[bool]
    """If false, new events are skipped, and earlier ones wait."""
    paused: NotRequired[bool]
    """If true, new events wait until you resume the webhook."""
    headers: NotRequired[dict[str, str] | None]
    """Headers to send with every request, at most 50. API keys with the role `read` see `***` instead of the values.
    Sending `***` keeps the stored value.
    """
    ip_whitelist: NotRequired[list[str] | None]
    """The only IP addresses and networks to which edgerelay may deliver. This can restrict what the server allows, but
    not extend it.
    """
    tls: NotRequired[TlsInput | None]
    """CA and client certificate. A change replaces the whole object. Null to trust the system's CA certificates and
    send no client certificate.
    """
    auth: NotRequired[BasicAuth | OAuth2 | AwsAuth | SaslAuth | None]
    """How requests authenticate themselves in the header `Authorization` or `token_header`, which `headers` must not
    contain then, or how to log in at a broker. A change replaces the whole object. Null for not at all.
    """
    channels: NotRequired[list[str] | None]
    """If set, the webhook only receives events that have at least one of these channels. The key of a portal link can
    set this only in a new webhook, and doesn't see it.
    """
    filter: NotRequired[str | None | Literal[""]]
    """Only events for which this expression is true are delivered; null delivers all events. The key of a portal link
    can't set this, and doesn't see it.
    """
    signing: NotRequired[list[Literal["v1", "v1a"]]]
    """`v1` signs with HMAC-SHA256. `v1a` adds an Ed25519 signature, which the receiver verifies with `public_key`."""
    signature_headers: NotRequired[Literal["both", "standard", "omnisales", None]]
    """Which HMAC signatures a request has: `standard` is `webhook-signature`, and `omnisales` is `X-Webhook-Signature`.
    Sending only the one that the receiver verifies saves CPU.
    """
    format: NotRequired[Literal["json", "slack", "teams", "text", None]]
    """The form of the request's body: the event as `json`, or a message for people as `slack` (incoming webhook),
    `teams` (workflow with an Adaptive Card) or plain `text`.
    """
    signature: NotRequired[Signature | None]
    """An additional signature in the form of another system. A change replaces the whole object. Null for the one in
    the tenant's settings.
    """
    timeout_seconds: NotRequired[int]
    """Time limit of an attempt, from the DNS lookup to the response's status line. Headers and body may take up to one
    more second, and can't make the attempt fail.
    """
    max_retries: NotRequired[int]
    """Maximum number of attempts, **including the first** (3 means 2 retries)."""
    retry: NotRequired[RetryInput]
    success: NotRequired[str | None | Literal[""]]
    """A rule that decides which responses are a success; null accepts every 2xx status for which `back_off` and
    `give_up` are not true. The key of a portal link can't set this, and doesn't see it.
    """
    give_up: NotRequired[str | None | Literal[""]]
    """A rule that is evaluated for every response that `success` has not accepted. If it is true, the delivery fails
    without further attempts. Without `success` and `batch.item_success`, that includes 2xx responses, unless the rule
    reads only `status` and is true for all of them. The key of a portal link can't set this, and doesn't see it.
    """
    back_off: NotRequired[str | None | Literal[""]]
    """A rule that is evaluated before `give_up`, for the same responses. If it is true, the attempt counts like the
    status 503: the receiver is in trouble, and no event is at fault. If `batch.item_success` judges the response, that
    applies to the events that would be retried. The key of a portal link can't set this, and doesn't see it.
    """
    response_event: NotRequired[str | None]
    """An event type. Each successful response becomes an event of this type, with the data `{status, body, request:
    {id, event, data}}`, the same `ordering_key` and `channels`, and no customer. It needs an HTTP URL, and can't be
    used with `batch` or system events. Null for none. The key of a portal link can't set this, and doesn't see it.
    """
    rate_limit: NotRequired[RateLimit | None]
    """Maximum rate of attempts; null for no limit. The default is 0.5 per second for mail, and 1 for Slack and Teams.
    """
    batch: NotRequired[BatchLimitsInput | None]
    """If set, each request has several events, by default as a JSON array. It needs the format `json` and an HTTP URL.
    A change replaces the whole object, and `{}` takes the defaults. Null for one event per request.
    """
    max_in_flight: NotRequired[int]
    """Maximum number of attempts in progress at the same time. The default is 3 for mail, and 1 for Slack and Teams."""
    ordered: NotRequired[bool | None]
    """If true, events with the same `ordering_key` are delivered one at a time, in the order in which they were
    published. The next one follows when the previous delivery succeeded, was skipped, or has failed and will not be
    resent automatically. Events without a key are not ordered. Resent events keep their order among themselves.
    """
    latest_only: NotRequired[LatestOnlyInput | None]
    """If set, a waiting event of a listed type is skipped when a newer one with the same type, `ordering_key` and
    customer waits too or was sent. It needs `ordered`. A change replaces the whole object, but keeps `by` if it is left
    out. Null to send every event.
    """
    delay_ms: NotRequired[int]
    """How long after its acceptance the webhook gets each event, at most half of the retention. A change also applies
    to the events that wait. Resends and test events are not delayed. The key of a portal link can't set this, and
    doesn't see it.
    """
    fair_by: NotRequired[str | None]
    """A CEL expression that names an event's group. Groups of waiting events take turns, one request each. It is
    written like a filter, and can use `event`, `customer` and `data`. Empty or null means `event`, the event's type.
    Events for which it fails or is empty form one more group. A change also applies to the events that wait. The key of
    a portal link can't set this, and doesn't see it.
    """
    auto_replay: NotRequired[bool]
    """If true, failed deliveries are resent when the receiver works again, unless it has blamed their event, as with
    400 or 422, or `give_up` has ended them. They have `will_resend` until then. With `ordered`, later events with the
    same `ordering_key` wait for them.
    """
    plugins: NotRequired[list[PluginUseInput] | None]
    """The plugins that transform the webhook's deliveries, in this order. Each one receives the output of the one
    before. A plugin may appear more than once. The key of a portal link can't set this, and doesn't see it.
    """


class WebhookQuarantined(TypedDict):
    plugin: str
    reason: str
    since: str


class WebhookState(TypedDict):
    """Whether the events of a webhook arrive, and if not, why."""

    name: StateName
    """The exact cause of a state, for programs. Customers see `at_sender` for those whose cause is internal to the
    platform. Later releases may add names.
    """
    summary: StateSummary
    """The state to show to people, together with `reason`. `delayed`: events arrive later than usual. `failing`:
    something needs repair. `paused`: events wait. `off`: new events are skipped.
    """
    label: str
    """Show `summary` and `reason` instead. Clients that were generated for 0.6.0 require the field."""
    severity: Literal["ok", "notice", "problem"]
    """`notice`: deliveries wait, but that is intended or may pass by itself. `problem`: `GET /api/problems` lists the
    webhook.
    """
    reason: str | None
    """A sentence for people. Null if there is nothing to say."""
    advice: str | None
    """What happens next, or what helps."""
    since: str | None
    """When the state began. Null if that is not known."""
    until: str | None
    """When the next attempt is made. Null if that is not known."""
    link: NotRequired[str]
    """With a problem: the path of the admin UI's page that shows its cause."""
    event_id: NotRequired[str]
    """With `key_blocked` and `filter_failing`: an event that shows the cause."""
    ordering_key: NotRequired[str]
    """The ordering key of that event, if it is blocked."""


class WebhookWithSecret(TypedDict):
    id: str
    name: str
    """A name for people. At most 200 bytes."""
    url: str
    """The http or https URL that receives the events, without user name, password or fragment, or e-mail addresses as
    `mailto:ops@example.com`, optionally with the fields `to`, `cc`, `bcc` and `subject`, or a message broker, as
    `kafka+ssl://HOSTS/TOPIC` or `amqps://HOSTS/VHOST/EXCHANGE`. The exchange `amq.default` is the default one, and
    `/ROUTING_KEY` may follow. Path and query are sent as given; only characters that a URL can't contain are
    percent-encoded. Deliveries to private addresses fail unless the flag `--allow-destinations` allows them, or
    `--allow-customer-destinations` if a customer has entered the address. A public address needs TLS, unless the node
    has `--allow-unencrypted`. With another host, the request must have the credentials again, or remove them.
    """
    method: Literal["POST", "PUT", "PATCH", "DELETE", "GET"]
    """The HTTP method of requests, unless a plugin sets another. Empty or null means POST. GET sends no body, so it
    can't be used with `batch` or another `format`.
    """
    allow_encoded_slashes: bool
    """If true, a plugin may set a path with `%2F`, for an id that contains a slash. The receiver must not treat `%2F`
    as a separator. The key of a portal link can't set this, and doesn't see it.
    """
    customer: str | None
    """Your customer who owns the webhook. It receives only events that name this customer. Null if it is your own; it
    then receives the events for all customers. It can't change.
    """
    events: list[str]
    """Event types: a single one (`order.created`), all that start with a prefix that ends in a dot, slash or colon
    (`order.*`), or all (`*`). `*` doesn't include system events, such as `webhook.failing`; subscribe to them by name,
    or with `webhook.*` and `delivery.*`.
    """
    description: str
    """Free text."""
    is_active: bool
    """If false, new events are skipped, and earlier ones wait."""
    paused: bool
    """If true, new events wait until you resume the webhook."""
    headers: dict[str, str]
    """Headers to send with every request, at most 50. API keys with the role `read` see `***` instead of the values.
    Sending `***` keeps the stored value.
    """
    ip_whitelist: list[str]
    """The only IP addresses and networks to which edgerelay may deliver. This can restrict what the server allows, but
    not extend it.
    """
    tls: Tls | None
    """CA and client certificate. A change replaces the whole object. Null to trust the system's CA certificates and
    send no client certificate.
    """
    auth: Auth | None
    """How requests authenticate themselves in the header `Authorization` or `token_header`, which `headers` must not
    contain then, or how to log in at a broker. A change replaces the whole object. Null for not at all.
    """
    channels: list[str]
    """If set, the webhook only receives events that have at least one of these channels. The key of a portal link can
    set this only in a new webhook, and doesn't see it.
    """
    filter: str | None
    """Only events for which this expression is true are delivered; null delivers all events. The key of a portal link
    can't set this, and doesn't see it.
    """
    signing: list[Literal["v1", "v1a"]]
    """`v1` signs with HMAC-SHA256. `v1a` adds an Ed25519 signature, which the receiver verifies with `public_key`."""
    signature_headers: Literal["both", "standard", "omnisales"]
    """Which HMAC signatures a request has: `standard` is `webhook-signature`, and `omnisales` is `X-Webhook-Signature`.
    Sending only the one that the receiver verifies saves CPU.
    """
    format: Literal["json", "slack", "teams", "text"]
    """The form of the request's body: the event as `json`, or a message for people as `slack` (incoming webhook),
    `teams` (workflow with an Adaptive Card) or plain `text`.
    """
    signature: Signature | None
    """An additional signature in the form of another system. A change replaces the whole object. Null for the one in
    the tenant's settings.
    """
    timeout_seconds: int
    """Time limit of an attempt, from the DNS lookup to the response's status line. Headers and body may take up to one
    more second, and can't make the attempt fail.
    """
    max_retries: int
    """Maximum number of attempts, **including the first** (3 means 2 retries)."""
    retry: Retry
    success: str | None
    """A rule that decides which responses are a success; null accepts every 2xx status for which `back_off` and
    `give_up` are not true. The key of a portal link can't set this, and doesn't see it.
    """
    give_up: str | None
    """A rule that is evaluated for every response that `success` has not accepted. If it is true, the delivery fails
    without further attempts. Without `success` and `batch.item_success`, that includes 2xx responses, unless the rule
    reads only `status` and is true for all of them. The key of a portal link can't set this, and doesn't see it.
    """
    back_off: str | None
    """A rule that is evaluated before `give_up`, for the same responses. If it is true, the attempt counts like the
    status 503: the receiver is in trouble, and no event is at fault. If `batch.item_success` judges the response, that
    applies to the events that would be retried. The key of a portal link can't set this, and doesn't see it.
    """
    response_event: str | None
    """An event type. Each successful response becomes an event of this type, with the data `{status, body, request:
    {id, event, data}}`, the same `ordering_key` and `channels`, and no customer. It needs an HTTP URL, and can't be
    used with `batch` or system events. Null for none. The key of a portal link can't set this, and doesn't see it.
    """
    rate_limit: RateLimitWithBurst | None
    """Maximum rate of attempts; null for no limit. The default is 0.5 per second for mail, and 1 for Slack and Teams.
    """
    batch: BatchLimits | None
    """If set, each request has several events, by default as a JSON array. It needs the format `json` and an HTTP URL.
    A change replaces the whole object, and `{}` takes the defaults. Null for one event per request.
    """
    max_in_flight: int
    """Maximum number of attempts in progress at the same time. The default is 3 for mail, and 1 for Slack and Teams."""
    ordered: bool
    """If true, events with the same `ordering_key` are delivered one at a time, in the order in which they were
    published. The next one follows when the previous delivery succeeded, was skipped, or has failed and will not be
    resent automatically. Events without a key are not ordered. Resent events keep their order among themselves.
    """
    latest_only: LatestOnly | None
    """If set, a waiting event of a listed type is skipped when a newer one with the same type, `ordering_key` and
    customer waits too or was sent. It needs `ordered`. A change replaces the whole object, but keeps `by` if it is left
    out. Null to send every event.
    """
    delay_ms: int
    """How long after its acceptance the webhook gets each event, at most half of the retention. A change also applies
    to the events that wait. Resends and test events are not delayed. The key of a portal link can't set this, and
    doesn't see it.
    """
    fair_by: str
    """A CEL expression that names an event's group. Groups of waiting events take turns, one request each. It is
    written like a filter, and can use `event`, `customer` and `data`. Empty or null means `event`, the event's type.
    Events for which it fails or is empty form one more group. A change also applies to the events that wait. The key of
    a portal link can't set this, and doesn't see it.
    """
    auto_replay: bool
    """If true, failed deliveries are resent when the receiver works again, unless it has blamed their event, as with
    400 or 422, or `give_up` has ended them. They have `will_resend` until then. With `ordered`, later events with the
    same `ordering_key` wait for them.
    """
    plugins: list[PluginUse]
    """The plugins that transform the webhook's deliveries, in this order. Each one receives the output of the one
    before. A plugin may appear more than once. The key of a portal link can't set this, and doesn't see it.
    """
    secret: str
    """`whsec_` and the Base64 of 24 to 64 bytes. Only in the responses to creation and rotation. `X-Webhook-Signature`
    is signed with the whole string, `webhook-signature` with the decoded Base64 part.
    """
    job_id: NotRequired[str]
    """Only in the response to a creation with `since`: the job that sends the earlier events."""
    public_key: NotRequired[str]
    """Only with `v1a`."""
    quarantined: list[WebhookQuarantined]
    """Plugins that crashed on five new events in a row for this webhook. Its deliveries wait until you change `plugins`
    or release the plugin.
    """
    state: WebhookState
    status: Literal["active", "paused", "disabled", "failing", "breaker_open"]
    """Knows fewer cases than `state`: a webhook can be `active` while nothing arrives."""
    status_reason: str | None
    """Why the webhook is not `active`."""
    next_attempt_at: str | None
    """With `breaker_open`: when the next waiting delivery is tried."""
    pending: NotRequired[int]
    """The number of deliveries that wait or are retried."""
    failed_deliveries: NotRequired[int]
    """Deliveries that have used up their attempts and were not resent."""
    secret_rotation_ends_at: NotRequired[str]
    """Only during a secret rotation: the end of its grace period."""
    locked: NotRequired[list[Literal["is_active", "paused"]]]
    """Only if you have switched off or paused a customer's webhook: the fields that the key of a portal link can't
    change.
    """
    switched_on_at: NotRequired[str]
    """Only if the webhook has been switched off: when it was last switched on again. A resend with `while_switched_off`
    sends the events that were skipped.
    """
    created_at: str
    updated_at: str
