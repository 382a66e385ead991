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
        - {name: status, in: query, description: "Only webhooks with this status; `problem` selects those that `GET /api/problems` lists. `switched_off` means `disabled`, and `on_hold` means `breaker_open`.", schema: {enum: [active, paused, disabled, failing, breaker_open, problem, switched_off, on_hold]}}
        - {name: state, in: query, description: "Only webhooks whose `state` has this name.", schema: {$ref: '#/components/schemas/StateName'}}
        - {name: customer, in: query, description: Only webhooks of this customer., schema: {$ref: '#/components/schemas/Customer'}}
        - {name: summary, in: query, description: "Only webhooks whose `state` has this summary.", schema: {$ref: '#/components/schemas/StateSummary'}}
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
      description: "The webhook receives every matching event that is published after this response, and with `since` the earlier ones too. Save the `secret`: the receiver needs it to verify signatures, and it is shown only here and after a rotation."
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
                  back_off: null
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
                  ordered: true
                  latest_only: null
                  auto_replay: true
                  plugins: []
                  quarantined: []
                  state: {name: active, summary: active, label: Active, severity: ok, reason: null, advice: null, since: null, until: null}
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
      description: "Changes the given fields."
      requestBody: *change
      responses:
        "200": {$ref: '#/components/responses/Webhook'}
    delete:
      operationId: deleteWebhook
      tags: [Webhooks]
      summary: Delete a webhook
      description: Cancels its waiting deliveries. Its failed deliveries are deleted a day later. Its name, masked URL and log stay until its events expire. The key of a portal link gets 409 if the tenant has given the webhook plugins or a filter.
      responses:
        "200":
          description: Deleted.
          content: {application/json: {schema: {$ref: '#/components/schemas/Gone'}, example: {success: true, data: {id: 550e8400-e29b-41d4-a716-446655440000}}}}
        "409": {$ref: '#/components/responses/Conflict'}
  /api/deleted-webhooks:
    get:
      operationId: listDeletedWebhooks
      tags: [Webhooks]
      summary: List deleted webhooks
      description: "Lists the deleted webhooks whose attempts `GET /api/webhooks/{id}/logs` still lists, the last created first. They are kept until their events expire: up to 1,000 of the tenant's own, and 100 of each customer. Beyond that, the one that existed for the shortest time is removed. Filtered pages may be short or even empty; continue until `next_cursor` is null."
      parameters:
        - {$ref: '#/components/parameters/Limit'}
        - {$ref: '#/components/parameters/Cursor'}
        - {name: text, in: query, description: "Search in name, URL and customer (ignoring case), or an exact id. At most 200 bytes.", schema: {type: string, maxLength: 200}, example: orders}
      responses:
        "200":
          description: One page of the list.
          content:
            application/json:
              schema: {type: object, required: [success, data, next_cursor], additionalProperties: false, properties: {success: {const: true}, data: {type: array, maxItems: 200, items: {$ref: '#/components/schemas/DeletedWebhook'}}, next_cursor: {$ref: '#/components/schemas/NextCursor'}}}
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
        description: "Either a published event (`event_id`) or one that you make up (`event` and `data`). At most 64 KiB plus four times the flag `--max-event-bytes`."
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
                data: {type: object, description: "The event's data. By default the sample of the event type. For a type without a sample, its newest event is used."}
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
    DeletedWebhook:
      type: object
      description: What remains of a deleted webhook until its events expire.
      required: [id, name, url, customer, deleted_at]
      additionalProperties: false
      properties:
        id: {type: string, format: uuid}
        name: {type: string}
        url: {type: string, description: "The last URL. Its query and any token in its path are masked for all keys."}
        customer: {anyOf: [{$ref: '#/components/schemas/Customer'}, {type: 'null'}]}
        deleted_at: {$ref: '#/components/schemas/Milliseconds'}
    RetryPreset:
      type: object
      required: [name, description, max_retries, retry]
      additionalProperties: false
      properties:
        name: {type: string, examples: [1d]}
        description: {type: string, examples: [10 attempts over about 1 day]}
        max_retries: {type: integer, minimum: 1, maximum: 50, description: "Maximum number of attempts, **including the first** (3 means 2 retries)."}
        retry: {$ref: '#/components/schemas/Retry'}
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
    # The settings are added from webhook_settings.yaml.
    Webhook:
      type: object
      required: [id, quarantined, state, status, status_reason, next_attempt_at, created_at, updated_at]
      unevaluatedProperties: false
      properties:
        id: {type: string, format: uuid}
        secret: {type: string, pattern: '^whsec_[A-Za-z0-9+/]+=*$', description: "`whsec_` and the Base64 of 24 to 64 bytes. Only in the responses to creation and rotation. `X-Webhook-Signature` is signed with the whole string, `webhook-signature` with the decoded Base64 part."}
        job_id: {type: string, pattern: '^job_[0-9a-f]{32}$', description: "Only in the response to a creation with `since`: the job that sends the earlier events."}
        public_key: {type: string, pattern: '^whpk_', description: "Only with `v1a`."}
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
        next_attempt_at: {type: [string, 'null'], format: date-time, description: "With `breaker_open`: when the next waiting delivery is tried."}
        pending: {type: integer, minimum: 0, description: "The number of deliveries that wait or are retried."}
        failed_deliveries: {type: integer, minimum: 0, description: "Deliveries that have used up their attempts and were not resent."}
        secret_rotation_ends_at: {$ref: '#/components/schemas/Seconds', description: "Only during a secret rotation: the end of its grace period."}
        locked: {type: array, items: {enum: [is_active, paused]}, description: "Only if you have switched off or paused a customer's webhook: the fields that the key of a portal link can't change."}
        switched_on_at: {$ref: '#/components/schemas/Milliseconds', description: "Only if the webhook has been switched off: when it was last switched on again. A resend with `while_switched_off` sends the events that were skipped."}
        created_at: {$ref: '#/components/schemas/Seconds'}
        updated_at: {$ref: '#/components/schemas/Seconds'}
    StateName:
      description: "The exact cause of a state, for programs. Customers see `at_sender` for those whose cause is internal to the platform. Later releases may add names."
      enum: [active, switched_off, plugin_stopped, login_needed, paused, all_paused, on_hold, retry_after, plugin_failing, failing, key_blocked, filter_failing, no_leader, retrying, limited, slow_receiver, slow_plugins, at_sender]
    StateSummary:
      description: "The state to show to people, together with `reason`. `delayed`: events arrive later than usual. `failing`: something needs repair. `paused`: events wait. `off`: new events are skipped."
      enum: [active, delayed, failing, paused, 'off']
    WebhookState:
      type: object
      description: Whether the events of a webhook arrive, and if not, why.
      required: [name, summary, label, severity, reason, advice, since, until]
      additionalProperties: false
      properties:
        name: {$ref: '#/components/schemas/StateName'}
        summary: {$ref: '#/components/schemas/StateSummary'}
        label: {type: string, deprecated: true, description: "Show `summary` and `reason` instead. Clients that were generated for 0.6.0 require the field.", examples: [Waiting]}
        severity: {enum: [ok, notice, problem], description: "`notice`: deliveries wait, but that is intended or may pass by itself. `problem`: `GET /api/problems` lists the webhook."}
        reason: {type: [string, 'null'], description: A sentence for people. Null if there is nothing to say., examples: ['Deliveries wait until 2025-01-16T05:10:00Z, as the receiver asked.']}
        advice: {type: [string, 'null'], description: "What happens next, or what helps."}
        since: {anyOf: [{$ref: '#/components/schemas/Milliseconds'}, {type: 'null'}], description: When the state began. Null if that is not known.}
        until: {anyOf: [{$ref: '#/components/schemas/Milliseconds'}, {type: 'null'}], description: When the next attempt is made. Null if that is not known.}
        link: {type: string, description: "With a problem: the path of the admin UI's page that shows its cause."}
        event_id: {type: string, description: "With `key_blocked` and `filter_failing`: an event that shows the cause."}
        ordering_key: {type: string, description: "The ordering key of that event, if it is blocked."}
    NewWebhook:
      allOf: [{$ref: '#/components/schemas/Settings'}]
      type: object
      required: [name, url, events]
      unevaluatedProperties: false
      properties:
        secret: {type: string, pattern: '^whsec_[A-Za-z0-9+/]+=*$', maxLength: 200, description: "Your own secret: `whsec_` and the Base64 of 24 to 64 bytes. Leave it out to have one generated."}
        since: {$ref: '#/components/schemas/TimeOrSeconds', description: "Also send the stored events that were published from this time on. New events of an ordering key wait for its earlier ones. It is not a setting, and the key of a portal link can't use it."}
    WebhookChange:
      allOf: [{$ref: '#/components/schemas/Settings'}]
      type: object
      unevaluatedProperties: false
      properties: {id: true, secret: true, public_key: true, state: true, status: true, status_reason: true, next_attempt_at: true, quarantined: true, pending: true, failed_deliveries: true, secret_rotation_ends_at: true, switched_on_at: true, locked: true, created_at: true, updated_at: true}
      description: "Only the given fields are changed. Read-only fields, such as `id` and `secret`, are ignored."
