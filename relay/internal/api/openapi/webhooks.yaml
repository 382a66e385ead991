paths:
  /api/webhooks:
    get:
      operationId: listWebhooks
      tags: [Webhooks]
      summary: List webhooks
      description: "Lists the tenant's webhooks, newest first. Filtered pages may be short or even empty; continue until `next_cursor` is null."
      parameters:
        - {$ref: '#/components/parameters/Limit'}
        - {$ref: '#/components/parameters/Cursor'}
        - {name: text, in: query, description: "Search in name, URL, description, customer and event types (ignoring case), or an exact id. At most 200 bytes.", schema: {type: string, maxLength: 200}, example: orders}
        - {name: status, in: query, description: "Only webhooks with this status; `problem` selects those that `GET /api/problems` lists.", schema: {enum: [active, paused, disabled, failing, breaker_open, problem]}}
        - {name: state, in: query, description: "Only webhooks whose `state` has this name.", schema: {$ref: '#/components/schemas/StateName'}}
        - {name: customer, in: query, description: Only webhooks of this customer., schema: {$ref: '#/components/schemas/Customer'}}
      responses:
        "200":
          description: One page of the list.
          content:
            application/json:
              schema: {type: object, required: [success, data, next_cursor], additionalProperties: false, properties: {success: {const: true}, data: {type: array, maxItems: 200, items: {$ref: '#/components/schemas/Webhook'}}, next_cursor: {$ref: '#/components/schemas/NextCursor'}}}
    post:
      operationId: createWebhook
      tags: [Webhooks]
      summary: Create a webhook
      description: "The webhook receives every matching event that is published after this response. Save the `secret`: the receiver needs it to verify signatures, and it is shown only here and after a rotation."
      requestBody:
        required: true
        description: At most 256 KiB.
        content:
          application/json:
            schema: {$ref: '#/components/schemas/NewWebhook'}
            examples:
              orders:
                summary: Orders
                value:
                  name: Warehouse
                  url: https://warehouse.example/hooks
                  events: [order.created, order.cancelled]
                  description: Prints packing slips
              whitelist:
                summary: With allowed IP addresses
                value:
                  name: Accounting
                  url: https://accounting.example/hooks
                  events: [order.created]
                  ip_whitelist: [192.0.2.20, 198.51.100.0/24]
      responses:
        "201":
          description: The webhook with its secret.
          content:
            application/json:
              schema: {type: object, required: [success, data], additionalProperties: false, properties: {success: {const: true}, data: {allOf: [{$ref: '#/components/schemas/Webhook'}, {required: [secret]}]}, warnings: {$ref: '#/components/schemas/Warnings'}}}
              example:
                success: true
                data:
                  id: 550e8400-e29b-41d4-a716-446655440000
                  name: Warehouse
                  url: https://warehouse.example/hooks
                  customer: null
                  format: json
                  method: POST
                  success: null
                  give_up: null
                  secret: whsec_MfKQ9r8GKYqrTwjUPD8ILPZIo2LaLaSw
                  events: [order.created, order.cancelled]
                  description: Prints packing slips
                  is_active: true
                  paused: false
                  headers: {}
                  ip_whitelist: []
                  tls: null
                  auth: null
                  channels: []
                  filter: null
                  signing: [v1]
                  signature: null
                  timeout_seconds: 30
                  max_retries: 3
                  retry: {initial_delay_ms: 1000, max_delay_ms: 60000, multiplier: 2, jitter: 0}
                  rate_limit: null
                  batch: null
                  max_in_flight: 64
                  ordered: false
                  auto_replay: false
                  plugins: []
                  quarantined: []
                  state: {name: active, label: Active, severity: ok, reason: null, advice: null, since: null, until: null}
                  status: active
                  status_reason: null
                  next_attempt_at: null
                  created_at: 2025-01-16T10:30:00Z
                  updated_at: 2025-01-16T10:30:00Z
  /api/retry-presets:
    get:
      operationId: listRetryPresets
      tags: [Webhooks]
      summary: List retry presets
      description: "Lists the values of `retry.preset`. The first one, `default`, applies to webhooks that are created without retry settings. The tenant's settings or the flag `--default-retry` set it."
      responses:
        "200":
          description: All presets.
          content:
            application/json:
              schema: {type: object, required: [success, data], additionalProperties: false, properties: {success: {const: true}, data: {type: array, items: {$ref: '#/components/schemas/RetryPreset'}}}}
  /api/webhooks/{id}:
    parameters: [{$ref: '#/components/parameters/WebhookId'}]
    get:
      operationId: getWebhook
      tags: [Webhooks]
      summary: Get a webhook
      responses:
        "200": {$ref: '#/components/responses/Webhook'}
    put:
      operationId: putWebhook
      tags: [Webhooks]
      summary: Change a webhook
      description: "Changes the given fields, like PATCH. You can send back the response of GET: read-only fields are ignored."
      requestBody: &change
        required: true
        description: At most 256 KiB.
        content:
          application/json:
            schema: {$ref: '#/components/schemas/WebhookChange'}
            example: {timeout_seconds: 10, max_retries: 8}
      responses:
        "200": {$ref: '#/components/responses/Webhook'}
    patch:
      operationId: changeWebhook
      tags: [Webhooks]
      summary: Change a webhook
      description: "Changes the given fields. Setting `is_active` to true also switches on a webhook that edgerelay switched off."
      requestBody: *change
      responses:
        "200": {$ref: '#/components/responses/Webhook'}
    delete:
      operationId: deleteWebhook
      tags: [Webhooks]
      summary: Delete a webhook
      description: Cancels its pending deliveries. Its failed deliveries are deleted a day later.
      responses:
        "200":
          description: Deleted.
          content: {application/json: {schema: {$ref: '#/components/schemas/Gone'}, example: {success: true, data: {id: 550e8400-e29b-41d4-a716-446655440000}}}}
  /api/webhooks/{id}/secret/rotate:
    parameters: [{$ref: '#/components/parameters/WebhookId'}]
    post:
      operationId: rotateSecret
      tags: [Webhooks]
      summary: Rotate the secret
      description: |
        Creates a new secret. During the grace period both secrets are valid: `webhook-signature` contains a signature with each, `X-Webhook-Signature` uses the old secret and `X-Webhook-Signature-Next` the new one. Configure the receiver with the new secret, then send `{"finish":true}` or wait until the grace period ends.
        If you rotate again during the grace period, the second new secret replaces the first, and the response has a warning.
      requestBody:
        required: false
        description: At most 64 KiB.
        content:
          application/json:
            schema:
              type: object
              additionalProperties: false
              description: "Either of the two fields, or none."
              not: {required: [grace_seconds, finish], properties: {finish: {const: true}}}
              properties:
                grace_seconds: {type: integer, minimum: 0, maximum: 2592000, default: 86400, description: "Length of the grace period, in which both secrets are valid."}
                finish: {type: boolean, default: false, description: Ends the grace period now.}
            example: {grace_seconds: 3600}
      responses:
        "200":
          description: The webhook with its newest secret.
          content:
            application/json:
              schema: {type: object, required: [success, data], additionalProperties: false, properties: {success: {const: true}, data: {allOf: [{$ref: '#/components/schemas/Webhook'}, {required: [secret]}]}, warnings: {$ref: '#/components/schemas/Warnings'}}}
  /api/webhooks/{id}/filter/test:
    parameters: [{$ref: '#/components/parameters/WebhookId'}]
    post:
      operationId: testFilter
      tags: [Webhooks]
      summary: Test a filter
      description: "Evaluates a filter on an event without sending or storing anything. Without a body, tests the webhook's own filter with the sample of its first event type that has one."
      requestBody:
        required: false
        description: "Either a published event (`event_id`) or one that you make up (`event` and `data`). At most 64 KiB plus twice the flag `--max-event-bytes`."
        content:
          application/json:
            schema:
              type: object
              additionalProperties: false
              properties:
                filter: {anyOf: [{$ref: '#/components/schemas/Filter'}, {const: ''}], description: "The filter to test. By default the webhook's own."}
                event_id: {type: string, maxLength: 128, description: The id of a published event.}
                ordering_key: {type: string, maxLength: 128, description: "Only needed if several events have the same id with different ordering keys: the key of the event that you mean. Empty for the event without a key."}
                event: {type: string, maxLength: 128, description: The event type.}
                data: {type: object, description: "The event's data. By default the sample of the event type."}
              dependentRequired: {data: [event], ordering_key: [event_id]}
              not: {required: [event, event_id]}
            examples:
              made: {summary: A made-up event, value: {filter: data.total > 100, event: order.created, data: {order_id: ord_789, total: 99.99}}}
              past: {summary: A published event, value: {event_id: evt_550e8400e29b41d4a716446655440000}}
      responses:
        "200":
          description: The result.
          content:
            application/json:
              schema: {type: object, required: [success, data], additionalProperties: false, properties: {success: {const: true}, data: {$ref: '#/components/schemas/FilterTrial'}}}
              example: {success: true, data: {filter: data.total > 100, matches: false, error: null, event: order.created, data: {order_id: ord_789, total: 99.99}}}
        "409": {$ref: '#/components/responses/Conflict'}
components:
  responses:
    Webhook:
      description: The webhook.
      content:
        application/json:
          schema: {type: object, required: [success, data], additionalProperties: false, properties: {success: {const: true}, data: {allOf: [{$ref: '#/components/schemas/Webhook'}, {properties: {secret: false}}]}, warnings: {$ref: '#/components/schemas/Warnings'}}}
  schemas:
    WebhookName: {type: string, minLength: 1, maxLength: 200, pattern: '\S', description: A name for people. At most 200 bytes.}
    WebhookUrl: {type: string, maxLength: 2048, pattern: '^([Hh][Tt][Tt][Pp][Ss]?://|[Mm][Aa][Ii][Ll][Tt][Oo]:)', description: "The http or https URL that receives the events, without user name, password or fragment, or e-mail addresses as `mailto:ops@example.com`, optionally with the fields `to`, `cc`, `bcc` and `subject`. Path and query are sent as given; only characters that a URL can't contain are percent-encoded. Deliveries to private addresses fail unless the flag `--allow-destinations` allows them.", examples: ['https://your-app.com/webhooks/orders']}
    Subscriptions:
      type: array
      minItems: 1
      maxItems: 100
      description: "Event types: a single one (`order.created`), all that start with a prefix (`order.*`), or all (`*`). `*` doesn't include system events, such as `webhook.failing`; subscribe to them by name, or with `webhook.*` and `delivery.*`."
      items: {type: string, examples: [order.created]}
    Retry:
      type: object
      required: [initial_delay_ms, max_delay_ms, multiplier, jitter]
      additionalProperties: false
      description: "The delay before attempt n+1 is initial_delay_ms × multiplierⁿ⁻¹, at most max_delay_ms, randomly varied by ±jitter."
      properties:
        initial_delay_ms: {type: integer, minimum: 0, maximum: 86400000}
        max_delay_ms: {type: integer, minimum: 0, maximum: 86400000}
        multiplier: {type: number, minimum: 1, maximum: 10}
        jitter: {type: number, minimum: 0, maximum: 1, description: "Random variation of the delay: 0.1 means between 90 % and 110 %."}
    RetryInput:
      type: object
      additionalProperties: false
      description: "The retry schedule of failed deliveries. A webhook that is created without `retry` and `max_retries` gets the default schedule of the tenant (`GET /api/settings`), or else of the node (flag `--default-retry`). If neither has set one, mail gets the preset `3d`, and Slack and Teams get `1h`. If you set only some of the fields, the others get the defaults shown here."
      properties:
        preset: {enum: [default, guide, 1h, 1d, 3d], description: "A predefined schedule (`GET /api/retry-presets`) that sets the fields below and `max_retries`. Fields that you set as well take precedence. The webhook shows the resulting fields, not the preset's name."}
        initial_delay_ms: {type: integer, minimum: 0, maximum: 86400000, default: 1000}
        max_delay_ms: {type: integer, minimum: 0, maximum: 86400000, default: 60000, description: "At least `initial_delay_ms`."}
        multiplier: {type: number, minimum: 1, maximum: 10, default: 2}
        jitter: {type: number, minimum: 0, maximum: 1, default: 0, description: "Random variation of the delay: 0.1 means between 90 % and 110 %."}
    RetryPreset:
      type: object
      required: [name, description, max_retries, retry]
      additionalProperties: false
      properties:
        name: {type: string, examples: [1d]}
        description: {type: string, examples: [10 attempts over about 1 day]}
        max_retries: {type: integer, minimum: 1, maximum: 50, description: "Maximum number of attempts, **including the first** (3 means 2 retries)."}
        retry: {$ref: '#/components/schemas/Retry'}
    Filter:
      type: string
      maxLength: 4096
      description: "A [CEL](https://cel.dev) expression that returns true for the events to deliver. It can use `event` (the event type) and `data`. Numbers in `data` are doubles in calculations. Comparisons use all their digits and work across number types. In addition to CEL's own functions, strings have lowerAscii(), upperAscii() and trim(); the available macros are has, all, exists, exists_one and filter. The filter is evaluated once, when the event is published. If it fails, for example because a field is missing, the event doesn't match, and `filter_errors` in the statistics counts it."
      examples: ['data.total > 100 && data.currency == "USD"', 'event.startsWith("order.") && has(data.coupon)']
    Rule:
      type: string
      maxLength: 4096
      description: "A [CEL](https://cel.dev) expression over a receiver's response that returns true or false. It can use `status`, `headers` (names in lower case), `body` (parsed JSON, or null) and `text`, with the functions and limits of a filter. A rule that fails, for example because a field is missing, is not true. Rules don't run if there is no response."
      examples: [status == 200 && body.ok, status < 300 || status == 409]
    FilterTrial:
      type: object
      required: [filter, matches, error, event, data]
      additionalProperties: false
      properties:
        filter: {type: string, description: The filter that was tested. An empty filter matches every event.}
        matches: {type: boolean}
        error: {type: [string, 'null'], description: "The error, if the filter failed. The event doesn't match then."}
        event: {type: string}
        data: {type: object}
    Webhook:
      type: object
      required: [id, name, url, customer, events, description, is_active, paused, headers, ip_whitelist, tls, auth, channels, filter, signing, signature, format, method, success, give_up, timeout_seconds, max_retries, retry, rate_limit, batch, max_in_flight, ordered, auto_replay, plugins, quarantined, state, status, status_reason, next_attempt_at, created_at, updated_at]
      unevaluatedProperties: false
      properties:
        id: {type: string, format: uuid}
        name: {$ref: '#/components/schemas/WebhookName'}
        url: {$ref: '#/components/schemas/WebhookUrl'}
        customer: {anyOf: [{$ref: '#/components/schemas/Customer'}, {type: 'null'}], description: "Your customer who owns the webhook. It receives only events that name this customer. Null if it is your own; it then receives the events for all customers."}
        secret: {type: string, pattern: '^whsec_[A-Za-z0-9+/]+=*$', description: "`whsec_` and the Base64 of 24 to 64 bytes. Only in the responses to creation and rotation. `X-Webhook-Signature` is signed with the whole string, `webhook-signature` with the decoded Base64 part."}
        events: {$ref: '#/components/schemas/Subscriptions'}
        description: {type: string}
        is_active: {type: boolean, description: "If false, new events are skipped, and pending deliveries wait."}
        paused: {type: boolean, description: "If true, new events are queued until you unpause the webhook."}
        headers: {type: object, maxProperties: 50, additionalProperties: {type: string}, description: "Headers that are sent with every request. API keys with the role `read` see `***` instead of the values."}
        ip_whitelist: {type: array, maxItems: 100, items: {type: string}, description: "The only IP addresses and networks to which edgerelay may deliver. This can restrict what the server allows, but not extend it."}
        tls:
          anyOf:
            - {$ref: '#/components/schemas/Tls'}
            - {type: 'null'}
          description: "Null to trust the system's CA certificates and send no client certificate."
        auth: {anyOf: [{$ref: '#/components/schemas/Auth'}, {type: 'null'}], description: "How requests authenticate themselves in the header `Authorization`; null for not at all."}
        channels: {type: array, maxItems: 10, items: {$ref: '#/components/schemas/Channel'}, description: "If set, the webhook only receives events that have at least one of these channels. Always empty for the key of a portal link."}
        filter: {anyOf: [{$ref: '#/components/schemas/Filter'}, {type: 'null'}], description: "Only events for which this expression is true are delivered; null delivers all events. Always null for the key of a portal link."}
        signing: {type: array, minItems: 1, maxItems: 2, items: {enum: [v1, v1a]}, description: "`v1` signs with HMAC-SHA256. `v1a` adds an Ed25519 signature, which the receiver verifies with `public_key`."}
        signature: {anyOf: [{$ref: '#/components/schemas/Signature'}, {type: 'null'}], description: "An additional signature in the form of another system. Null if the one in the tenant's settings applies."}
        public_key: {type: string, pattern: '^whpk_', description: "Only with `v1a`."}
        method: {enum: [POST, PUT, PATCH, DELETE], description: "The HTTP method of requests, unless a plugin sets another."}
        success: {anyOf: [{$ref: '#/components/schemas/Rule'}, {type: 'null'}], description: "A rule that decides which responses are a success; null accepts every 2xx status. Always null for the key of a portal link."}
        give_up: {anyOf: [{$ref: '#/components/schemas/Rule'}, {type: 'null'}], description: "A rule that is evaluated for a response that is not a success. If it is true, the delivery fails without further attempts. Always null for the key of a portal link."}
        format: {enum: [json, slack, teams, text], description: "The form of the request's body: the event as `json`, or a message for people as `slack` (incoming webhook), `teams` (workflow with an Adaptive Card) or plain `text`."}
        timeout_seconds: {type: integer, minimum: 1, maximum: 120, description: "Time limit of an attempt, from the DNS lookup to the response's status line. Headers and body may take up to one more second, and can't make the attempt fail."}
        max_retries: {type: integer, minimum: 1, maximum: 50, description: "Maximum number of attempts, **including the first** (3 means 2 retries)."}
        retry: {$ref: '#/components/schemas/Retry'}
        rate_limit: {anyOf: [{allOf: [{$ref: '#/components/schemas/RateLimit'}, {required: [burst]}]}, {type: 'null'}], description: "Maximum rate of attempts; null for no limit."}
        batch: {anyOf: [{$ref: '#/components/schemas/BatchLimits'}, {type: 'null'}], description: "If set, each request has a JSON array of events; null for one event per request."}
        max_in_flight: {type: integer, minimum: 1, maximum: 1000, description: Maximum number of attempts in progress at the same time.}
        ordered: {type: boolean, description: "If true, events with the same `ordering_key` are delivered one at a time, in the order in which they were published. The next one follows when the previous delivery succeeded, was filtered or finally failed. Events without a key are not ordered. Replayed events keep their order among themselves."}
        auto_replay: {type: boolean, description: "If true, deliveries that failed while the receiver was down are sent again when it works, by a replay job with `automatic`. With `ordered`, events with an `ordering_key` keep their order: the next ones wait until the receiver works."}
        plugins: {type: array, maxItems: 10, items: {$ref: '#/components/schemas/PluginUse'}, description: "The plugins that transform the webhook's deliveries, in this order. Each one receives the output of the one before."}
        quarantined:
          type: array
          description: "Plugins that crashed on five new events in a row for this webhook. Its deliveries wait until you change `plugins` or release the plugin."
          items:
            type: object
            required: [plugin, reason, since]
            additionalProperties: false
            properties: {plugin: {$ref: '#/components/schemas/PluginRef'}, reason: {type: string}, since: {$ref: '#/components/schemas/Seconds'}}
        state: {$ref: '#/components/schemas/WebhookState'}
        status: {enum: [active, paused, disabled, failing, breaker_open], description: "Knows fewer cases than `state`: a webhook can be `active` while nothing arrives."}
        status_reason: {type: [string, 'null'], description: "Why the webhook is not `active`."}
        next_attempt_at: {type: [string, 'null'], format: date-time, description: "With `breaker_open`: when the next attempt is made."}
        pending: {type: integer, minimum: 0, description: "The number of deliveries that wait or are retried."}
        failed_deliveries: {type: integer, minimum: 0, description: "Deliveries that have used up their attempts and were not replayed."}
        secret_rotation_ends_at: {$ref: '#/components/schemas/Seconds', description: "Only during a secret rotation: the end of its grace period."}
        switched_on_at: {$ref: '#/components/schemas/Milliseconds', description: "Only if the webhook has been switched off: when it was last switched on again. A resend with `while_switched_off` sends the events that it missed."}
        created_at: {$ref: '#/components/schemas/Seconds'}
        updated_at: {$ref: '#/components/schemas/Seconds'}
    StateName:
      description: "The manual's page on webhooks explains each state. Customers see `at_sender` for those whose cause is internal to the platform. Later releases may add names."
      enum: [active, switched_off, plugin_stopped, paused, all_paused, on_hold, retry_after, plugin_failing, failing, key_blocked, filter_failing, no_leader, retrying, limited, slow_receiver, slow_plugins, at_sender]
    WebhookState:
      type: object
      description: Whether the events of a webhook arrive, and if not, why.
      required: [name, label, severity, reason, advice, since, until]
      additionalProperties: false
      properties:
        name: {$ref: '#/components/schemas/StateName'}
        label: {type: string, description: The state in a word or two., examples: [Waiting]}
        severity: {enum: [ok, notice, problem], description: "`notice`: deliveries wait, but that is intended or may pass by itself. `problem`: `GET /api/problems` lists the webhook."}
        reason: {type: [string, 'null'], description: A sentence for people. Null if there is nothing to say., examples: ['Waiting until 2025-01-16T05:10:00Z, as the receiver asked.']}
        advice: {type: [string, 'null'], description: "What happens next, or what helps."}
        since: {anyOf: [{$ref: '#/components/schemas/Milliseconds'}, {type: 'null'}], description: When the state began. Null if that is not known.}
        until: {anyOf: [{$ref: '#/components/schemas/Milliseconds'}, {type: 'null'}], description: When the next attempt is made. Null if that is not known.}
        event_id: {type: string, description: "With `key_blocked` and `filter_failing`: an event that shows the cause."}
        ordering_key: {type: string, description: "The ordering key of that event, if it is blocked."}
    Settings:
      type: object
      properties:
        name: {$ref: '#/components/schemas/WebhookName'}
        url: {$ref: '#/components/schemas/WebhookUrl'}
        customer: {anyOf: [{$ref: '#/components/schemas/Customer'}, {type: 'null'}], default: null, description: "Your customer who owns the webhook. It receives only events that name this customer. It can't change."}
        events: {$ref: '#/components/schemas/Subscriptions'}
        description: {type: [string, 'null'], maxLength: 1000}
        is_active: {type: boolean, default: true, description: "If false, new events are skipped, and pending deliveries wait."}
        paused: {type: boolean, default: false, description: "If true, new events are queued until you unpause the webhook."}
        headers:
          type: [object, 'null']
          maxProperties: 50
          propertyNames: {pattern: "^[A-Za-z0-9!#$%&'*+.^_`|~-]{1,100}$", description: "Headers set by edgerelay (X-Webhook-…, webhook-…, Content-Type, User-Agent) and connection headers are not allowed."}
          additionalProperties: {type: string, maxLength: 4096}
          description: "Headers to send with every request, at most 50. The value `***` keeps the stored value."
          examples: [{Authorization: Bearer 6f1c…}]
        ip_whitelist: {type: [array, 'null'], maxItems: 100, items: {type: string, examples: [203.0.113.0/24]}, description: "The only IP addresses and networks to which edgerelay may deliver. This can restrict what the server allows, but not extend it."}
        tls: {anyOf: [{$ref: '#/components/schemas/TlsInput'}, {type: 'null'}], default: null, description: "CA and client certificate. A change replaces the whole object. Null to trust the system's CA certificates and send no client certificate."}
        auth: {anyOf: [{$ref: '#/components/schemas/BasicAuth'}, {$ref: '#/components/schemas/OAuth2'}, {type: 'null'}], default: null, description: "How requests authenticate themselves in the header `Authorization`, which `headers` must not contain then. A change replaces the whole object. Null for not at all."}
        channels: {type: [array, 'null'], maxItems: 10, items: {$ref: '#/components/schemas/Channel'}, description: "If set, the webhook only receives events that have at least one of these channels. The key of a portal link can't change them."}
        filter: {anyOf: [{$ref: '#/components/schemas/Filter'}, {type: 'null'}, {const: ''}], default: null, description: "Only events for which this expression is true are delivered; null delivers all events. The key of a portal link can't change it."}
        signing: {enum: [[v1], [v1, v1a]], default: [v1], description: "`v1` signs with HMAC-SHA256. `v1a` adds an Ed25519 signature, which the receiver verifies with `public_key`."}
        method: {enum: [POST, PUT, PATCH, DELETE, '', null], default: POST, description: "The HTTP method of requests, unless a plugin sets another. Empty or null means POST."}
        success: {anyOf: [{$ref: '#/components/schemas/Rule'}, {type: 'null'}, {const: ''}], default: null, description: "A rule that decides which responses are a success; null accepts every 2xx status. The key of a portal link can't change it."}
        give_up: {anyOf: [{$ref: '#/components/schemas/Rule'}, {type: 'null'}, {const: ''}], default: null, description: "A rule that is evaluated for a response that is not a success. If it is true, the delivery fails without further attempts. The key of a portal link can't change it."}
        format: {enum: [json, slack, teams, text, null], default: json, description: "The form of the request's body: the event as `json`, or a message for people as `slack` (incoming webhook), `teams` (workflow with an Adaptive Card) or plain `text`."}
        signature: {anyOf: [{$ref: '#/components/schemas/Signature'}, {type: 'null'}], default: null, description: "An additional signature in the form of another system. A change replaces the whole object. Null for the one in the tenant's settings."}
        timeout_seconds: {type: integer, minimum: 1, maximum: 120, default: 30, description: "Time limit of an attempt, from the DNS lookup to the response's status line. Headers and body may take up to one more second, and can't make the attempt fail."}
        max_retries: {type: integer, minimum: 1, maximum: 50, default: 3, description: "Maximum number of attempts, **including the first** (3 means 2 retries)."}
        retry: {$ref: '#/components/schemas/RetryInput'}
        rate_limit: {anyOf: [{$ref: '#/components/schemas/RateLimit'}, {type: 'null'}], default: null, description: "Maximum rate of attempts; null for no limit. The default is 0.5 per second for mail, and 1 for Slack and Teams."}
        batch: {anyOf: [{$ref: '#/components/schemas/BatchLimitsInput'}, {type: 'null'}], default: null, description: "If set, each request has a JSON array of events. It needs the format `json` and an HTTP URL. A change replaces the whole object, and `{}` takes the defaults. Null for one event per request."}
        max_in_flight: {type: integer, minimum: 1, maximum: 1000, default: 64, description: "Maximum number of attempts in progress at the same time. The default is 3 for mail, and 1 for Slack and Teams."}
        ordered: {type: [boolean, 'null'], default: false, description: "If true, events with the same `ordering_key` are delivered one at a time, in the order in which they were published. The next one follows when the previous delivery succeeded, was filtered or finally failed. Events without a key are not ordered. Replayed events keep their order among themselves."}
        auto_replay: {type: boolean, default: false, description: "If true, deliveries that failed while the receiver was down are sent again when it works, by a replay job with `automatic`. With `ordered`, events with an `ordering_key` keep their order: the next ones wait until the receiver works."}
        plugins: {type: [array, 'null'], maxItems: 10, items: {$ref: '#/components/schemas/PluginUseInput'}, description: "The plugins that transform the webhook's deliveries, in this order. Each one receives the output of the one before. A plugin may appear more than once."}
    Signature:
      type: object
      additionalProperties: false
      description: "A signature in the form of another system: either a `preset` or the other fields. Both may have a `secret`. The manual explains the templates in *Keeping existing signatures*."
      properties:
        preset: {enum: [none, convoy, github, outpost, shopify, stripe, svix], description: "The system. `none` means no additional signature, although the tenant's settings have one."}
        headers:
          type: object
          maxProperties: 10
          propertyNames: {pattern: "^[A-Za-z0-9!#$%&'*+.^_`|~-]{1,100}$"}
          additionalProperties: {type: string, maxLength: 500}
          description: "The headers to send, each with a template. One of them must contain `{signature}` or `{signatures:SEPARATOR}`. Further placeholders are `{id}`, `{event}`, `{timestamp}` and `{time}`."
          examples: [{X-Shop-Signature: 'sha256={signature}'}]
        content: {type: string, maxLength: 500, default: '{body}', description: "Template of what is signed, with `{body}`, `{id}`, `{event}`, `{timestamp}` and `{time}`.", examples: ['{timestamp}.{body}']}
        algorithm: {enum: [hmac-sha256, hmac-sha1, hmac-sha512], default: hmac-sha256}
        encoding: {enum: [hex, base64], default: hex, description: "How the signature is written."}
        secret_encoding: {enum: [text, base64, hex], default: text, description: "How the key is made from the secret. `text` takes it as it is, the others decode it, without `whsec_` at its start."}
        secret: {type: string, maxLength: 500, description: "The secret to sign with, if it is not the webhook's own. Responses have `***`, which keeps the stored secret. Only for webhooks."}
    Tls:
      type: object
      required: [ca, certificate]
      additionalProperties: false
      description: "Certificates for https, in PEM. Text around the certificates is left out, and the private key is never shown."
      properties:
        ca: {type: [string, 'null'], description: "The CA certificates that are trusted for this receiver; null for the system's."}
        certificate: {type: [string, 'null'], description: The client certificate and its intermediate certificates.}
    TlsInput:
      type: object
      additionalProperties: false
      description: "Certificates for https, in PEM. Each field may have 65,536 bytes, with at most 12,288 bytes of decoded certificates. Text around the PEM blocks is ignored. The key must belong to the certificate; you can leave it out as long as the certificate doesn't change."
      properties:
        ca: {type: [string, 'null'], maxLength: 65536, description: "The CA certificates to trust for this receiver, or the receiver's own certificate. By default the system's CA certificates."}
        certificate: {type: [string, 'null'], maxLength: 65536, description: "The client certificate and its intermediate certificates. It may include the private key, instead of `key`. It is also sent to receivers that ask for it after the request (TLS 1.2 renegotiation)."}
        key: {type: [string, 'null'], maxLength: 65536, writeOnly: true, description: "The certificate's private key without a passphrase, in PKCS #8, PKCS #1 or SEC 1 format. It is stored encrypted and never shown."}
    Auth:
      type: object
      required: [type]
      additionalProperties: false
      description: "Basic authentication, or an OAuth 2.0 access token that edgerelay gets with client credentials. `***` stands for the stored secret."
      properties:
        type: {enum: [basic, oauth2]}
        username: {type: string, description: With `basic`.}
        password: {const: '***', description: With `basic`.}
        token_url: {type: string, description: "With `oauth2`: the identity provider's token endpoint. API keys with the role `read` see `***` instead of tokens in it."}
        client_id: {type: string, description: With `oauth2`.}
        client_secret: {const: '***', description: With `oauth2`.}
        scopes: {type: array, maxItems: 50, items: {type: string}, description: With `oauth2`.}
        parameters: {type: object, maxProperties: 20, additionalProperties: {type: string}, description: "With `oauth2`: more parameters of the token request."}
        credentials_in: {enum: [header, body], description: "With `oauth2`: where the token request has the client's id and secret."}
    BasicAuth:
      type: object
      required: [type, username]
      additionalProperties: false
      properties:
        type: {const: basic}
        username: {type: string, maxLength: 1024, pattern: '^[^:\x00-\x1f\x7f]+$', description: "Without a colon."}
        password: {type: string, maxLength: 4096, pattern: '^[^\x00-\x1f\x7f]*$', description: "Stored encrypted and never shown. The value `***` keeps the stored one."}
    OAuth2:
      type: object
      required: [type, token_url, client_id, client_secret]
      additionalProperties: false
      properties:
        type: {const: oauth2}
        token_url: {$ref: '#/components/schemas/WebhookUrl', description: "The identity provider's token endpoint. The rules for addresses are those of `url`."}
        client_id: {type: string, minLength: 1, maxLength: 1024}
        client_secret: {type: string, minLength: 1, maxLength: 4096, description: "Stored encrypted and never shown. The value `***` keeps the stored one."}
        scopes: {type: [array, 'null'], maxItems: 50, items: {type: string, maxLength: 1024, pattern: '^[^ \t\r\n]+$'}}
        parameters:
          type: [object, 'null']
          maxProperties: 20
          propertyNames: {minLength: 1, maxLength: 1024, not: {enum: [grant_type, client_id, client_secret, scope]}}
          additionalProperties: {type: string, maxLength: 1024}
          description: "More parameters of the token request, such as `audience` or `resource`. They are not secret."
          examples: [{audience: 'https://api.example.com/'}]
        credentials_in: {enum: [header, body], default: header, description: "Where the token request has the client's id and secret: in an `Authorization` header, or in the body."}
    NewWebhook:
      allOf: [{$ref: '#/components/schemas/Settings'}]
      type: object
      required: [name, url, events]
      unevaluatedProperties: false
      properties:
        secret: {type: string, pattern: '^whsec_[A-Za-z0-9+/]+=*$', maxLength: 200, description: "Your own secret: `whsec_` and the Base64 of 24 to 64 bytes. Leave it out to have one generated."}
    WebhookChange:
      allOf: [{$ref: '#/components/schemas/Settings'}]
      type: object
      unevaluatedProperties: false
      properties: {id: true, secret: true, public_key: true, state: true, status: true, status_reason: true, next_attempt_at: true, quarantined: true, pending: true, failed_deliveries: true, secret_rotation_ends_at: true, switched_on_at: true, created_at: true, updated_at: true}
      description: "Only the given fields are changed. Read-only fields, such as `id` and `secret`, are ignored."
    RateLimit:
      type: object
      required: [per_second]
      additionalProperties: false
      description: "Attempts are spread evenly at `per_second`; after a pause, up to `burst` may start at once."
      properties:
        per_second: {type: number, minimum: 0.001, maximum: 10000}
        burst: {type: integer, minimum: 1, maximum: 10000, description: "By default, the number of attempts that `per_second` allows in 10 ms, but at least 1."}
      examples: [{per_second: 50, burst: 10}]
    BatchLimits: {allOf: [{$ref: '#/components/schemas/BatchLimitsInput'}, {required: [max_events, max_bytes, max_wait_ms]}]}
    BatchLimitsInput:
      type: object
      additionalProperties: false
      description: "A batch is sent as soon as it reaches one of these limits."
      properties:
        max_events: {type: integer, minimum: 1, maximum: 1000, default: 100, description: "Maximum number of events in a request."}
        max_bytes: {type: integer, minimum: 1024, maximum: 1048576, default: 102400, description: "Maximum size of a request's body. A larger event is sent alone."}
        max_wait_ms: {type: integer, minimum: 0, maximum: 30000, default: 1000, description: "How long an event waits for others. With 0, a batch has only the events that are ready."}
      examples: [{max_events: 100, max_bytes: 102400, max_wait_ms: 1000}]
    Customer: {type: string, pattern: '^[A-Za-z0-9_.:@-]{1,128}$', examples: [cus_456]}
    Channel: {type: string, pattern: '^[A-Za-z0-9_.:-]{1,64}$', examples: [eu]}
