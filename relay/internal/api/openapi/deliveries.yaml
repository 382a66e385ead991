paths:
  /api/webhooks/{id}/logs:
    parameters: [{$ref: '#/components/parameters/WebhookId'}]
    get:
      operationId: listAttempts
      tags: [Deliveries]
      summary: List a webhook's attempts
      description: "Lists every HTTP request to the webhook, newest first. The log of a deleted webhook can be read until its events expire. Filtered pages may be short or even empty; continue until `next_cursor` is null."
      parameters:
        - {$ref: '#/components/parameters/Limit'}
        - {$ref: '#/components/parameters/Cursor'}
        - {name: status, in: query, description: Only attempts with this result., schema: {enum: [succeeded, failed, filtered]}}
        - {name: event, in: query, description: Only this event type., schema: {type: string, minLength: 1}, example: order.created}
        - {name: event_id, in: query, description: Only attempts of this event., schema: {type: string, minLength: 1}, example: evt_550e8400e29b41d4a716446655440000}
        - {name: response_code, in: query, description: Only attempts with this response status., schema: {type: integer, minimum: 100, maximum: 999}, example: 500}
        - {name: text, in: query, description: "Search in the events' data, ignoring case. At most 200 bytes. If plugins may have changed an event, the key of a portal link searches the request's body instead.", schema: {type: string, maxLength: 200}, example: ord_789}
        - {$ref: '#/components/parameters/Since'}
        - {$ref: '#/components/parameters/Until'}
        - {name: plugin_bodies, in: query, description: "Also return the `input` and `output` of each plugin. For this the plugins run again, for at most 1 s per response, so request only a few attempts.", schema: {type: boolean, default: false}}
      responses:
        "200":
          description: One page of the list.
          content:
            application/json:
              schema: {type: object, required: [success, data, next_cursor], additionalProperties: false, properties: {success: {const: true}, data: {type: array, maxItems: 200, items: {$ref: '#/components/schemas/Attempt'}}, next_cursor: {$ref: '#/components/schemas/NextCursor'}, stored_since: {$ref: '#/components/schemas/StoredSince'}, warnings: {$ref: '#/components/schemas/Warnings'}}}
  /api/webhooks/{id}/stats:
    parameters: [{$ref: '#/components/parameters/WebhookId'}]
    get:
      operationId: getStats
      tags: [Deliveries]
      summary: Show a webhook's statistics
      description: "Test events are not counted. Use either `window`, or `since` and `until`. Without any of them the response has the last 24 hours."
      parameters:
        - {$ref: '#/components/parameters/StatsWindow'}
        - {$ref: '#/components/parameters/StatsSince'}
        - {$ref: '#/components/parameters/StatsUntil'}
      responses:
        "200":
          description: The statistics.
          content:
            application/json:
              schema: {type: object, required: [success, data], additionalProperties: false, properties: {success: {const: true}, data: {$ref: '#/components/schemas/Stats'}, warnings: {$ref: '#/components/schemas/Warnings'}}}
  /api/stats:
    get:
      operationId: getTotals
      tags: [Deliveries]
      summary: Show the statistics of all webhooks
      description: "Has the figures of the admin UI's overview, for one tenant or for all. Deleted webhooks stay counted, and so do deleted tenants with `all_tenants`. Test events and duplicates are not counted. If a partition can't be read, its figures are missing and `warnings` says so."
      parameters:
        - {$ref: '#/components/parameters/StatsWindow'}
        - {$ref: '#/components/parameters/StatsSince'}
        - {$ref: '#/components/parameters/StatsUntil'}
        - {name: all_tenants, in: query, description: "Adds up all tenants. It needs the role `admin`.", schema: {type: boolean, default: false}}
      responses:
        "200":
          description: The statistics.
          content:
            application/json:
              schema: {type: object, required: [success, data], additionalProperties: false, properties: {success: {const: true}, data: {$ref: '#/components/schemas/Totals'}, warnings: {$ref: '#/components/schemas/Warnings'}}}
  /api/webhooks/{id}/test:
    parameters: [{$ref: '#/components/parameters/WebhookId'}]
    post:
      operationId: testWebhook
      tags: [Deliveries]
      summary: Send a test event
      description: |
        Sends a sample event immediately, also to webhooks that are switched off. The request has the header `X-Webhook-Test: true` and an event id that starts with `evt_test_`. There is one attempt and no retry. The response is 200 with the attempt, whether it succeeded or failed.
      requestBody:
        required: false
        description: At most 64 KiB.
        content:
          application/json:
            schema:
              type: object
              additionalProperties: false
              properties:
                event: {type: string, maxLength: 128, description: "The event type whose sample is sent. By default the webhook's first event type that has a sample."}
            example: {event: order.created}
      responses:
        "200":
          description: The attempt.
          content:
            application/json:
              schema: {type: object, required: [success, data], additionalProperties: false, properties: {success: {const: true}, data: {$ref: '#/components/schemas/Attempt'}}}
  /api/webhooks/{id}/replay:
    parameters: [{$ref: '#/components/parameters/WebhookId'}]
    get:
      operationId: listFailures
      tags: [Deliveries]
      summary: List failed deliveries
      description: "Lists the webhook's deliveries that have used up their attempts, newest first. They are kept until they expire, also after a replay. Filtered pages may be short or even empty; continue until `next_cursor` is null."
      parameters:
        - {$ref: '#/components/parameters/Limit'}
        - {$ref: '#/components/parameters/Cursor'}
        - {name: status, in: query, description: "Only failed deliveries with this status. Responses have `dead` for `failed`.", schema: {enum: [failed, replaying, replayed, dismissed, dead]}}
        - {$ref: '#/components/parameters/FailureEvent'}
        - {$ref: '#/components/parameters/FailureCode'}
        - {$ref: '#/components/parameters/FailureError'}
        - {$ref: '#/components/parameters/Since'}
        - {$ref: '#/components/parameters/Until'}
      responses:
        "200":
          description: One page of the list.
          content:
            application/json:
              schema: {type: object, required: [success, data, next_cursor], additionalProperties: false, properties: {success: {const: true}, data: {type: array, maxItems: 200, items: {$ref: '#/components/schemas/Failure'}}, next_cursor: {$ref: '#/components/schemas/NextCursor'}, stored_since: {$ref: '#/components/schemas/StoredSince'}, warnings: {$ref: '#/components/schemas/Warnings'}}}
    post:
      operationId: replayFailures
      tags: [Deliveries]
      summary: Replay failed deliveries
      description: "Delivers failed deliveries again, with the full retry schedule and the webhook's current settings. A delivery that fails again is listed under the same id. One that is named by its id is sent even if an automatic resend has already delivered it."
      requestBody:
        required: true
        description: "Use exactly one of `failure_id`, `failure_ids`, `since`/`until` and `all`. With the last two, `event`, `response_code` and `error` select some of the deliveries. At most 256 KiB."
        content:
          application/json:
            schema:
              type: object
              additionalProperties: false
              properties:
                failure_id: {type: string, maxLength: 128, description: The id of one failed delivery.}
                failure_ids: {type: array, minItems: 1, maxItems: 1000, items: {type: string}, description: "The ids of several failed deliveries. Ids that are not listed are ignored and not counted in `replayed`."}
                since: {$ref: '#/components/schemas/TimeOrSeconds', description: "Deliveries that failed from this time on. You can leave out `since` or `until`."}
                until: {$ref: '#/components/schemas/TimeOrSeconds'}
                all: {type: boolean, description: True for all failed deliveries.}
                event: {$ref: '#/components/schemas/JobEvent'}
                response_code: {type: integer, minimum: 100, maximum: 999, description: "Only deliveries whose last attempt got this response status."}
                error: {type: string, minLength: 1, maxLength: 2000, description: "Only deliveries whose last attempt had this error: a code such as `timeout`, or a whole error, whose numbers may differ. `GET …/replay/causes` lists the errors."}
                dismissed: {type: boolean, description: "Select the dismissed deliveries instead of the others. A delivery that is named by its id is resent in either case."}
                as_accepted: {type: boolean, description: "Use the plugins that the webhook had when the event was published, not its current ones. That does not hold if its host or the plugins for all customers have changed since. A customer's replay always uses the current ones."}
                per_second: {$ref: '#/components/schemas/JobPerSecond'}
                dry_run: {$ref: '#/components/schemas/CountOnly'}
              oneOf:
                - {required: [failure_id], properties: {event: false, response_code: false, error: false, per_second: false, dry_run: {const: false}}}
                - {required: [failure_ids], properties: {event: false, response_code: false, error: false}}
                - {anyOf: [{required: [since]}, {required: [until]}]}
                - {required: [all], properties: {all: {const: true}}}
            examples:
              one: {summary: One, value: {failure_id: fail_7c41e9}}
              range: {summary: A time, value: {since: '2025-01-16T10:30:00Z', until: 1737023400}}
              all: {summary: Everything, value: {all: true}}
              kind: {summary: Some types, value: {all: true, event: order.*}}
              cause: {summary: One cause, value: {since: '2025-01-16T18:00:00Z', response_code: 500, error: status_500}}
              slowly: {summary: "Everything, slowly", value: {all: true, per_second: 50}}
              preview: {summary: How many there are, value: {all: true, dry_run: true}}
      responses:
        "200":
          description: The number of deliveries that were queued again.
          content:
            application/json:
              schema: {type: object, required: [success, data], additionalProperties: false, properties: {success: {const: true}, data: {$ref: '#/components/schemas/Replayed'}, warnings: {$ref: '#/components/schemas/Warnings'}}}
              example: {success: true, data: {replayed: 1}}
        "409": {$ref: '#/components/responses/Conflict'}
  /api/webhooks/{id}/replay/causes:
    parameters: [{$ref: '#/components/parameters/WebhookId'}]
    get:
      operationId: listFailureCauses
      tags: [Deliveries]
      summary: Group failed deliveries by cause
      description: |
        Groups the webhook's failed deliveries by response status and error, the largest group first. Errors that differ only in a number, an address or a duration are in the same group.
        To list or replay the deliveries of a group, send its `response_code` and `error` with the same filters. Leave out what is null.
      parameters:
        - {name: status, in: query, description: "Only failed deliveries with this status. By default those that are neither resent nor dismissed. Responses have `dead` for `failed`.", schema: {enum: [failed, replaying, replayed, dismissed, dead], default: failed}}
        - {$ref: '#/components/parameters/FailureEvent'}
        - {$ref: '#/components/parameters/FailureCode'}
        - {$ref: '#/components/parameters/FailureError'}
        - {$ref: '#/components/parameters/Since'}
        - {$ref: '#/components/parameters/Until'}
      responses:
        "200":
          description: "The groups, at most 100."
          content:
            application/json:
              schema:
                type: object
                required: [success, data]
                additionalProperties: false
                properties:
                  success: {const: true}
                  data: {type: array, maxItems: 100, items: {$ref: '#/components/schemas/FailureCause'}}
                  at_least: {const: true, description: "Present if there are more failed deliveries than the groups count. The newest ones are counted."}
                  warnings: {$ref: '#/components/schemas/Warnings'}
              example: {success: true, data: [{response_code: 500, error: status_500, response_excerpt: 'duplicate key "ord_4711"', count: 210, will_resend_count: 210, webhook_count: 1, first_failed_at: '2025-01-16T02:57:00.120Z', last_failed_at: '2025-01-16T02:58:31.007Z'}]}
  /api/failures:
    get:
      operationId: listAllFailures
      tags: [Deliveries]
      summary: List failed deliveries of all webhooks
      description: "Lists the tenant's deliveries that have used up their attempts, newest first. Filtered pages may be short or even empty; continue until `next_cursor` is null."
      parameters:
        - {$ref: '#/components/parameters/Limit'}
        - {$ref: '#/components/parameters/Cursor'}
        - {name: status, in: query, description: "Only failed deliveries with this status. Responses have `dead` for `failed`.", schema: {enum: [failed, replaying, replayed, dismissed, dead]}}
        - {$ref: '#/components/parameters/FailureEvent'}
        - {$ref: '#/components/parameters/FailureCode'}
        - {$ref: '#/components/parameters/FailureError'}
        - {$ref: '#/components/parameters/Since'}
        - {$ref: '#/components/parameters/Until'}
      responses:
        "200":
          description: One page of the list.
          content:
            application/json:
              schema: {type: object, required: [success, data, next_cursor], additionalProperties: false, properties: {success: {const: true}, data: {type: array, maxItems: 200, items: {$ref: '#/components/schemas/Failure'}}, next_cursor: {$ref: '#/components/schemas/NextCursor'}, stored_since: {$ref: '#/components/schemas/StoredSince'}, warnings: {$ref: '#/components/schemas/Warnings'}}}
  /api/failures/causes:
    get:
      operationId: listAllFailureCauses
      tags: [Deliveries]
      summary: Group failed deliveries of all webhooks by cause
      description: "Groups the tenant's failed deliveries like `GET /api/webhooks/{id}/replay/causes` does for one webhook."
      parameters:
        - {name: status, in: query, description: "Only failed deliveries with this status. By default those that are neither resent nor dismissed. Responses have `dead` for `failed`.", schema: {enum: [failed, replaying, replayed, dismissed, dead], default: failed}}
        - {$ref: '#/components/parameters/FailureEvent'}
        - {$ref: '#/components/parameters/FailureCode'}
        - {$ref: '#/components/parameters/FailureError'}
        - {$ref: '#/components/parameters/Since'}
        - {$ref: '#/components/parameters/Until'}
      responses:
        "200":
          description: "The groups, at most 100."
          content:
            application/json:
              schema:
                type: object
                required: [success, data]
                additionalProperties: false
                properties:
                  success: {const: true}
                  data: {type: array, maxItems: 100, items: {$ref: '#/components/schemas/FailureCause'}}
                  at_least: {const: true, description: "Present if there are more failed deliveries than the groups count. The newest ones are counted."}
                  warnings: {$ref: '#/components/schemas/Warnings'}
  /api/failures/replay:
    post:
      operationId: replayAllFailures
      tags: [Deliveries]
      summary: Replay failed deliveries of all webhooks
      description: "Starts one job that delivers the tenant's failed deliveries again. It leaves out webhooks that are switched off or paused, and those with a running job of their own; `left_out` names them. Safe to repeat: a delivery that is being resent or has arrived is not queued again."
      requestBody:
        required: true
        description: "Use either `since`/`until` or `all`. `event`, `response_code` and `error` select some of the deliveries. At most 64 KiB."
        content:
          application/json:
            schema:
              type: object
              additionalProperties: false
              properties:
                since: {$ref: '#/components/schemas/TimeOrSeconds', description: "Deliveries that failed from this time on. You can leave out `since` or `until`."}
                until: {$ref: '#/components/schemas/TimeOrSeconds'}
                all: {type: boolean, description: True for all failed deliveries.}
                event: {$ref: '#/components/schemas/JobEvent'}
                response_code: {type: integer, minimum: 100, maximum: 999, description: "Only deliveries whose last attempt got this response status."}
                error: {type: string, minLength: 1, maxLength: 2000, description: "Only deliveries whose last attempt had this error: a code such as `timeout`, or a whole error, whose numbers may differ. `GET /api/failures/causes` lists the errors."}
                dismissed: {type: boolean, description: "Select the dismissed deliveries instead of the others. A delivery that is named by its id is resent in either case."}
                as_accepted: {type: boolean, description: "Use the plugins that the webhook had when the event was published, not its current ones. That does not hold if its host or the plugins for all customers have changed since."}
                per_second: {$ref: '#/components/schemas/JobPerSecond'}
                dry_run: {$ref: '#/components/schemas/CountOnly'}
              oneOf:
                - {anyOf: [{required: [since]}, {required: [until]}]}
                - {required: [all], properties: {all: {const: true}}}
            example: {since: '2025-01-16T18:00:00Z'}
      responses:
        "200":
          description: The number of deliveries that were queued again.
          content:
            application/json:
              schema: {type: object, required: [success, data], additionalProperties: false, properties: {success: {const: true}, data: {$ref: '#/components/schemas/Replayed'}, warnings: {$ref: '#/components/schemas/Warnings'}}}
        "409": {$ref: '#/components/responses/Conflict'}
  /api/outages:
    get:
      operationId: listOutages
      tags: [Deliveries]
      summary: List outages of receivers
      description: "Lists webhooks with deliveries that failed because the receiver or its identity provider was unavailable: it refused or reset the connection, timed out, or returned 502, 503 or 504. Resent deliveries are not counted. To resend only them, send `{\"since\": …}` to `POST /api/webhooks/{id}/replay`. To survive the next outage, give the webhook a longer retry schedule."
      parameters:
        - {$ref: '#/components/parameters/Limit'}
        - {$ref: '#/components/parameters/Cursor'}
        - {name: webhook_id, in: query, description: Only this webhook., schema: {type: string}}
      responses:
        "200":
          description: "One page of the list. It may be short or even empty although `next_cursor` is not null."
          content:
            application/json:
              schema: {type: object, required: [success, data, next_cursor], additionalProperties: false, properties: {success: {const: true}, data: {type: array, maxItems: 200, items: {$ref: '#/components/schemas/Outage'}}, next_cursor: {$ref: '#/components/schemas/NextCursor'}, warnings: {$ref: '#/components/schemas/Warnings'}}}
  /api/problems:
    get:
      operationId: listProblems
      tags: [Deliveries]
      summary: List webhooks that need attention
      description: "Lists webhooks whose `state` has the severity `problem`, or that have events that failed, were skipped while the webhook was off, or have waited too long. The worst come first. The request is cheap however many healthy webhooks there are, so you can repeat it every few seconds; with `limit=1` it returns the number of problems in `total`."
      parameters:
        - {$ref: '#/components/parameters/Limit'}
        - {$ref: '#/components/parameters/Cursor'}
        - {name: webhook_id, in: query, description: Only this webhook., schema: {type: string}}
        - {name: limited, in: query, description: List the webhooks that wait for a limit instead., schema: {type: boolean}}
        - {name: own, in: query, description: Leave out the problems that customers have to solve., schema: {type: boolean}}
      responses:
        "200":
          description: One page of the list.
          content:
            application/json:
              schema: {type: object, required: [success, data, next_cursor, total], additionalProperties: false, properties: {success: {const: true}, data: {type: array, maxItems: 200, items: {$ref: '#/components/schemas/Problem'}}, next_cursor: {$ref: '#/components/schemas/NextCursor'}, total: {type: integer, minimum: 0, description: The number of webhooks on all pages.}, warnings: {$ref: '#/components/schemas/Warnings'}}}
  /api/webhooks/{id}/jobs:
    parameters: [{$ref: '#/components/parameters/WebhookId'}]
    get:
      operationId: listJobs
      tags: [Deliveries]
      summary: List a webhook's jobs
      description: "Lists the webhook's jobs that resend or skip deliveries in the background, newest first. The newest 100 are kept until the webhook is deleted."
      parameters: [{$ref: '#/components/parameters/Limit'}, {$ref: '#/components/parameters/Cursor'}]
      responses:
        "200":
          description: One page of the list.
          content:
            application/json:
              schema: {type: object, required: [success, data, next_cursor], additionalProperties: false, properties: {success: {const: true}, data: {type: array, maxItems: 200, items: {$ref: '#/components/schemas/Job'}}, next_cursor: {$ref: '#/components/schemas/NextCursor'}}}
  /api/jobs:
    get:
      operationId: listJobsForAllWebhooks
      tags: [Deliveries]
      summary: List the jobs for all webhooks
      description: "Lists the jobs that `POST /api/failures/replay` has started, newest first. The newest 100 are kept."
      parameters: [{$ref: '#/components/parameters/Limit'}, {$ref: '#/components/parameters/Cursor'}]
      responses:
        "200":
          description: One page of the list.
          content:
            application/json:
              schema: {type: object, required: [success, data, next_cursor], additionalProperties: false, properties: {success: {const: true}, data: {type: array, maxItems: 200, items: {$ref: '#/components/schemas/Job'}}, next_cursor: {$ref: '#/components/schemas/NextCursor'}}}
  /api/jobs/{id}:
    parameters:
      - {name: id, in: path, required: true, description: The job's `id`., schema: {type: string, minLength: 1}, example: job_550e8400e29b41d4a716446655440000}
    get:
      operationId: getJob
      tags: [Deliveries]
      summary: Get a job
      description: "Shows the job's progress. Repeat the request while `status` is `running`. After that, `results` changes until no delivery is `waiting`."
      responses:
        "200":
          description: The job.
          content: {application/json: {schema: {type: object, required: [success, data], additionalProperties: false, properties: {success: {const: true}, data: {$ref: '#/components/schemas/Job'}}}}}
    delete:
      operationId: cancelJob
      tags: [Deliveries]
      summary: Cancel a job
      description: >-
        Stops the job, and takes back its deliveries that still wait. They are failed, skipped or delivered as before,
        and count in `results.dropped`. This also works on a finished job. Returns 409 if the job has finished and none
        of its deliveries wait. A delivery that awaited an automatic resend keeps waiting. If a key of an ordered webhook
        may end with an old event, a job with `restores_order` starts, and the warning `out_of_order` names it.
      responses:
        "200":
          description: The job.
          content: {application/json: {schema: {type: object, required: [success, data], additionalProperties: false, properties: {success: {const: true}, data: {$ref: '#/components/schemas/Job'}, warnings: {$ref: '#/components/schemas/Warnings'}}}}}
        "409": {$ref: '#/components/responses/Conflict'}
  /api/webhooks/{id}/resend:
    parameters: [{$ref: '#/components/parameters/WebhookId'}]
    post:
      operationId: resendEvents
      tags: [Deliveries]
      summary: Resend events
      description: |
        Delivers events again, with the full retry schedule and the webhook's current settings. Choose either one event (`event_id`), whatever its state and even if it never matched this webhook, or all events of a time range (`since`) that match the webhook, including those that it already got. `missing` leaves those out. A time range skips dismissed deliveries, and has the warning `past_retention` if it begins too long ago, or `before_webhook` if it includes events from before the webhook was created.
        In an ordered webhook, the events of an ordering key go in their original order. If the receiver already has later events of a key, a time range sends them again after the old ones, so that the key ends with its newest event. A resend with `event_id` doesn't. Both cases have the warning `out_of_order`.
        The key of a portal link gets no events of hidden types, from before the webhook was created, or that a filter or a plugin kept from it. With `event_id`, it gets 404 unless the event has a delivery to the webhook. It gets 409 for a delivered event that no longer matches the webhook, or if one of its plugins was removed or changed since. A time range leaves out the deliveries from before such a change, with the warning `webhook_changed`.
        With `event_id`, a delivery that waits for its retry, a `Retry-After` or the circuit breaker is attempted now, without using up an attempt. If it waits for something else, the warning `delivery_waits` says for what. Other waiting deliveries are left alone and not counted. Events that are past their retention or erased can't be resent: with `event_id` this returns 409. If the webhook is paused or switched off, the events wait until it is active, and the response has the warning `webhook_held`.
      requestBody:
        required: true
        description: "Use either `event_id`, `since`, or `missing` with `while_switched_off`. At most 64 KiB."
        content:
          application/json:
            schema:
              type: object
              additionalProperties: false
              properties:
                event_id: {type: string, maxLength: 128, description: The id of the event.}
                ordering_key: {type: string, maxLength: 128, description: "Only needed if several events have the same id with different ordering keys: the key of the event that you mean. Empty for the event without a key."}
                since: {$ref: '#/components/schemas/TimeOrSeconds', description: Resend events that were published from this time on. It must not be in the future.}
                until: {$ref: '#/components/schemas/TimeOrSeconds', description: By default the current time.}
                missing: {type: boolean, description: "Only failed and skipped events, including those from before the webhook was created. Must be true with `while_switched_off`."}
                waiting: {type: boolean, description: "Also attempt the waiting deliveries of the time range now, without using up an attempt."}
                while_switched_off: {type: boolean, description: "Only the events that were skipped because the webhook was switched off. `since` is optional then."}
                event: {$ref: '#/components/schemas/JobEvent'}
                as_accepted: {type: boolean, description: "Use the plugins that the webhook had when the event was published. If the event didn't match the webhook then, or if its host or the plugins for all customers have changed since, its current plugins are used."}
                per_second: {$ref: '#/components/schemas/JobPerSecond'}
                dry_run: {$ref: '#/components/schemas/CountOnly'}
              oneOf:
                - {required: [event_id], properties: {missing: {const: false}, waiting: {const: false}, while_switched_off: {const: false}, since: false, until: false, event: false, per_second: false, dry_run: {const: false}}}
                - {required: [since], properties: {missing: {const: false}, while_switched_off: {const: false}, event_id: false, ordering_key: false, as_accepted: {const: false}}}
                - {required: [missing], anyOf: [{required: [since]}, {required: [while_switched_off], properties: {while_switched_off: {const: true}, waiting: {const: false}}}], properties: {missing: {const: true}, ordering_key: false, as_accepted: {const: false}}}
            examples:
              one: {summary: One, value: {event_id: evt_550e8400e29b41d4a716446655440000}}
              range: {summary: A time range, value: {since: '2025-01-16T10:30:00Z'}}
              missing: {summary: Events that have not arrived, value: {since: '2025-01-16T10:30:00Z', until: 1737023400, missing: true, waiting: true}}
      responses:
        "200":
          description: The number of deliveries that were queued.
          content:
            application/json:
              schema: {type: object, required: [success, data], additionalProperties: false, properties: {success: {const: true}, data: {$ref: '#/components/schemas/Replayed'}, warnings: {$ref: '#/components/schemas/Warnings'}}}
              example: {success: true, data: {replayed: 1}}
        "409": {$ref: '#/components/responses/Conflict'}
  /api/webhooks/{id}/skip:
    parameters: [{$ref: '#/components/parameters/WebhookId'}]
    post:
      operationId: skipDeliveries
      tags: [Deliveries]
      summary: Skip waiting deliveries
      description: |
        Ends waiting deliveries without sending them, including failed ones that await an automatic resend. They get the status `cancelled` and `skipped_by`, and raise no alarm. A resend with `missing` or `event_id` sends them after all.
        A request that is in progress can't be stopped. If it succeeds, the delivery is shown as delivered.
      requestBody:
        required: true
        description: "Use either `event_id`, or at least one of `since`, `until` and `event`. At most 64 KiB."
        content:
          application/json:
            schema:
              type: object
              additionalProperties: false
              properties:
                event_id: {type: string, maxLength: 128, description: The id of one event.}
                ordering_key: {type: string, maxLength: 128, description: Only needed if several events have the same id with different ordering keys.}
                since: {$ref: '#/components/schemas/TimeOrSeconds', description: Skip events that were published from this time on.}
                until: {$ref: '#/components/schemas/TimeOrSeconds', description: By default the current time.}
                event: {$ref: '#/components/schemas/JobEvent'}
                per_second: {type: integer, minimum: 1, maximum: 10000, description: Maximum number of deliveries to skip per second.}
                dry_run: {type: boolean, description: "If true, only counts the deliveries."}
              oneOf:
                - {required: [event_id], properties: {since: false, until: false, event: false}}
                - {anyOf: [{required: [since]}, {required: [until]}, {required: [event]}], properties: {event_id: false, ordering_key: false}}
            example: {since: '2025-01-16T10:30:00Z', event: product.*}
      responses:
        "200":
          description: The number of deliveries that were skipped.
          content:
            application/json:
              schema: {type: object, required: [success, data], additionalProperties: false, properties: {success: {const: true}, data: {$ref: '#/components/schemas/Skipped'}, warnings: {$ref: '#/components/schemas/Warnings'}}}
              example: {success: true, data: {skipped: 1}}
        "409": {$ref: '#/components/responses/Conflict'}
  /api/webhooks/{id}/try-now:
    parameters: [{$ref: '#/components/parameters/WebhookId'}]
    post:
      operationId: tryNow
      tags: [Deliveries]
      summary: Attempt waiting deliveries now
      description: "Ends the webhook's retry delays and a `Retry-After` of its receiver, and lets an open circuit breaker test the receiver at once. An early retry doesn't use up an attempt. Limits, ordering keys and `delay_ms` still apply. If the webhook is paused or switched off, the response has the warning `webhook_held`, and with a delay `delivery_waits`."
      responses:
        "200":
          description: The number of deliveries that were waiting.
          content: {application/json: {schema: {type: object, required: [success, data], additionalProperties: false, properties: {success: {const: true}, data: {$ref: '#/components/schemas/Tried'}, warnings: {$ref: '#/components/schemas/Warnings'}}}}}
  /api/webhooks/{id}/dismiss:
    parameters: [{$ref: '#/components/parameters/WebhookId'}]
    post:
      operationId: dismissFailures
      summary: Dismiss failed deliveries
      tags: [Deliveries]
      description: "Dismissed deliveries no longer count as `failed_deliveries`, and bulk replays and automatic resends skip them. They stay in the list with the status `dismissed`, and can still be resent. Safe to repeat. A customer can't dismiss the failures of plugins: it gets the warning `failed_at_sender`, or 409 if it selects no others."
      requestBody:
        required: true
        description: Selects the deliveries in the same way as a replay.
        content:
          application/json:
            schema:
              type: object
              additionalProperties: false
              properties:
                failure_id: {type: string, maxLength: 128, description: The id of one failed delivery.}
                failure_ids: {type: array, minItems: 1, maxItems: 1000, items: {type: string}, description: The ids of several failed deliveries. Unknown ids are ignored.}
                since: {$ref: '#/components/schemas/TimeOrSeconds', description: "Deliveries that failed from this time on. You can leave out `since` or `until`."}
                until: {$ref: '#/components/schemas/TimeOrSeconds'}
                all: {type: boolean, description: True for all failed deliveries.}
                event: {$ref: '#/components/schemas/JobEvent'}
                response_code: {type: integer, minimum: 100, maximum: 999, description: Only deliveries whose last attempt got this response status.}
                error: {type: string, minLength: 1, maxLength: 2000, description: "Only deliveries whose last attempt had this error, such as `timeout`."}
                dry_run: {type: boolean, description: "If true, only counts the deliveries."}
              oneOf:
                - {required: [failure_id], properties: {event: false, response_code: false, error: false, dry_run: {const: false}}}
                - {required: [failure_ids], properties: {event: false, response_code: false, error: false}}
                - {anyOf: [{required: [since]}, {required: [until]}]}
                - {required: [all], properties: {all: {const: true}}}
            example: {all: true, response_code: 422}
      responses:
        "200":
          description: The number of deliveries that were dismissed.
          content: {application/json: {schema: {type: object, required: [success, data], additionalProperties: false, properties: {success: {const: true}, data: {$ref: '#/components/schemas/Dismissed'}, warnings: {$ref: '#/components/schemas/Warnings'}}}}}
        "409": {$ref: '#/components/responses/Conflict'}
  /api/failures/dismiss:
    post:
      operationId: dismissAllFailures
      summary: Dismiss failed deliveries of all webhooks
      tags: [Deliveries]
      description: "Dismissed deliveries no longer count as `failed_deliveries`, and bulk replays and automatic resends skip them. They stay in the list with the status `dismissed`, and can still be resent. Safe to repeat."
      requestBody:
        required: true
        description: Selects the deliveries in the same way as a replay.
        content:
          application/json:
            schema:
              type: object
              additionalProperties: false
              properties:
                since: {$ref: '#/components/schemas/TimeOrSeconds', description: "Deliveries that failed from this time on. You can leave out `since` or `until`."}
                until: {$ref: '#/components/schemas/TimeOrSeconds'}
                all: {type: boolean, description: True for all failed deliveries.}
                event: {$ref: '#/components/schemas/JobEvent'}
                response_code: {type: integer, minimum: 100, maximum: 999, description: Only deliveries whose last attempt got this response status.}
                error: {type: string, minLength: 1, maxLength: 2000, description: "Only deliveries whose last attempt had this error, such as `timeout`."}
                dry_run: {type: boolean, description: "If true, only counts the deliveries."}
              oneOf:
                - {anyOf: [{required: [since]}, {required: [until]}]}
                - {required: [all], properties: {all: {const: true}}}
            example: {all: true, response_code: 422}
      responses:
        "200":
          description: The number of deliveries that were dismissed.
          content: {application/json: {schema: {type: object, required: [success, data], additionalProperties: false, properties: {success: {const: true}, data: {$ref: '#/components/schemas/Dismissed'}}}}}
  /api/webhooks/{id}/give-up:
    parameters: [{$ref: '#/components/parameters/WebhookId'}]
    post:
      operationId: giveUpDelivery
      tags: [Deliveries]
      summary: Stop the retries of a delivery
      description: |
        Turns a delivery that waits into a failed delivery with the error `given_up`. The next event of its ordering key is sent, and you can replay the delivery later. No `delivery.dead` is published. Safe to repeat.
        Returns 409 if the delivery has ended in another way, or if its first attempt is in progress.
      requestBody:
        required: true
        content:
          application/json:
            schema:
              type: object
              required: [event_id]
              additionalProperties: false
              properties:
                event_id: {type: string, maxLength: 128, description: The id of the event.}
                ordering_key: {type: string, maxLength: 128, description: Only needed if several events have the same id with different ordering keys.}
            example: {event_id: evt_550e8400e29b41d4a716446655440000}
      responses:
        "200":
          description: The delivery, which has failed.
          content: {application/json: {schema: {type: object, required: [success, data], additionalProperties: false, properties: {success: {const: true}, data: {$ref: '#/components/schemas/Delivery'}}}}}
        "409": {$ref: '#/components/responses/Conflict'}
components:
  parameters:
    StatsWindow: {name: window, in: query, description: The time range., schema: {enum: [1h, 24h, 7d], default: 24h}}
    StatsSince: {name: since, in: query, description: "Start of the time range, as RFC 3339 or Unix seconds. It is rounded down to 5 minutes, and is at most as old as the retention. By default 24 hours before `until`.", schema: {$ref: '#/components/schemas/TimeOrSeconds'}, example: '2025-01-16T10:30:00Z'}
    StatsUntil: {name: until, in: query, description: "End of the time range, in the same forms. By default the current time.", schema: {$ref: '#/components/schemas/TimeOrSeconds'}, example: '2025-01-17T10:30:00Z'}
    FailureEvent: {name: event, in: query, description: "Only this event type, or all types that match a pattern such as `order.*`.", schema: {type: string, minLength: 1}, example: order.*}
    FailureCode: {name: response_code, in: query, description: Only deliveries whose last attempt got this response status., schema: {type: integer, minimum: 100, maximum: 999}, example: 500}
    FailureError: {name: error, in: query, description: "Only deliveries whose last attempt had this error: a code such as `timeout`, or a whole error, whose numbers may differ.", schema: {type: string, minLength: 1, maxLength: 2000}, example: timeout}
  schemas:
    FailureCause:
      type: object
      required: [response_code, error, response_excerpt, count, will_resend_count, webhook_count, first_failed_at, last_failed_at]
      additionalProperties: false
      properties:
        response_code: {type: [integer, 'null'], description: The response status of the last attempts; null if there was no response.}
        error: {type: [string, 'null'], description: The error of the newest delivery in the group.}
        response_excerpt: {type: [string, 'null'], maxLength: 300, description: "The start of the response to the newest delivery in the group; null if it is not text or no longer stored."}
        count: {type: integer, minimum: 1}
        will_resend_count: {type: integer, minimum: 0, description: How many of these deliveries edgerelay will resend by itself.}
        webhook_count: {type: integer, minimum: 1, description: The number of webhooks that have such deliveries.}
        webhook_name: {type: string, description: Present if only one webhook has such deliveries.}
        first_failed_at: {$ref: '#/components/schemas/Milliseconds'}
        last_failed_at: {$ref: '#/components/schemas/Milliseconds'}
    Replayed:
      type: object
      required: [replayed]
      additionalProperties: false
      properties:
        replayed: {type: integer, minimum: 0, description: "The number of deliveries that were queued again; with `job_id`, the number so far."}
        job_id: {type: string, pattern: '^job_[0-9a-f]{32}$', description: "Present if the request takes longer than a second. The rest continues in the background, even if the node restarts. `GET /api/jobs/{id}` shows the progress."}
        job: {$ref: '#/components/schemas/Job', description: "The job, also if it has ended. Absent with `dry_run`, and if deliveries that were named by their ids were queued at once."}
        left_out: {type: array, items: {$ref: '#/components/schemas/LeftOut'}, description: Present if a replay for all webhooks leaves some out.}
        count: {type: integer, minimum: 0, description: "With `dry_run`: the number of deliveries that would be queued."}
        by_status:
          type: object
          description: "With the `dry_run` of a resend: what has become of these events so far."
          required: [failed, waiting, skipped, delivered]
          additionalProperties: false
          properties:
            failed: {type: integer, minimum: 0}
            waiting: {type: integer, minimum: 0}
            skipped: {type: integer, minimum: 0}
            delivered: {type: integer, minimum: 0}
        newest_states: {type: integer, minimum: 0, description: "With `dry_run`: how many of the delivered events, without `repeated`, are the newest state of a key by `latest_only`. It does no harm if they arrive again."}
        repeated: {type: integer, minimum: 0, description: "With `dry_run`: how many of `count` are later events that the receiver already has. They are sent again so that each ordering key ends with its newest event."}
        replaced: {type: integer, minimum: 0, description: "With `dry_run`: how many of `count` are not sent, because `latest_only` has a newer event."}
        at_least: {const: true, description: "With `dry_run`: counting stopped after 10 s, and there are more than `count`."}
    Skipped:
      type: object
      required: [skipped]
      additionalProperties: false
      properties:
        skipped: {type: integer, minimum: 0, description: "The number of deliveries that were skipped; with `job_id`, the number so far."}
        job_id: {type: string, pattern: '^job_[0-9a-f]{32}$', description: "Present if the job continues in the background. `GET /api/jobs/{id}` shows the progress."}
        job: {$ref: '#/components/schemas/Job', description: "The job, also if it has ended. Absent with `dry_run`."}
        count: {type: integer, minimum: 0, description: "With `dry_run`: the number of deliveries that would be skipped."}
        at_least: {const: true, description: "With `dry_run`: counting stopped after 10 s, and there are more than `count`."}
    Tried:
      type: object
      required: [pending]
      additionalProperties: false
      properties:
        pending: {type: integer, minimum: 0, description: The number of deliveries that were waiting.}
    Dismissed:
      type: object
      required: [count]
      additionalProperties: false
      properties:
        count: {type: integer, minimum: 0, description: "The number of deliveries that were dismissed, or with `dry_run` would be."}
    LeftOut:
      type: object
      description: Webhooks whose failed deliveries a replay for all webhooks leaves out.
      required: [reason, deliveries, webhook_count, webhooks]
      additionalProperties: false
      properties:
        reason: {enum: [switched_off, paused, job_running], description: "`paused` includes webhooks whose plugin is stopped. `job_running`: the webhook has a running replay or resend of its own."}
        deliveries: {type: integer, minimum: 1, description: Their failed deliveries that the request selects.}
        webhook_count: {type: integer, minimum: 1}
        webhooks:
          type: array
          maxItems: 20
          description: The first 20 of them.
          items: {type: object, required: [id, name], additionalProperties: false, properties: {id: {type: string, format: uuid}, name: {type: string}}}
    JobEvent: {type: string, minLength: 1, maxLength: 128, description: "Only events of this type, or of all types that match a pattern such as `order.*`."}
    JobPerSecond: {type: integer, minimum: 1, maximum: 10000, description: "Maximum number of deliveries to queue per second. The webhook's `rate_limit` and `max_in_flight` apply as well."}
    CountOnly: {type: boolean, description: "If true, only counts the deliveries and sends nothing."}
    Job:
      type: object
      description: "Resends or skips deliveries in the background. If a node stops, the job continues where it left off and queues nothing twice. Events with the same ordering key keep their order."
      required: [id, webhook_id, kind, status, count, done, replayed, results, since, until, as_accepted, automatic, per_second, created_at, ended_at]
      additionalProperties: false
      properties:
        id: {type: string, pattern: '^job_[0-9a-f]{32}$'}
        webhook_id: {type: [string, 'null'], format: uuid, description: Null if the job is for all webhooks.}
        kind: {enum: [replay, resend, skip], description: "`replay` sends failed deliveries, and `resend` the events of a time range. `skip` ends waiting deliveries."}
        status: {enum: [running, finished, cancelled], description: "`finished`: all deliveries are queued or skipped. The job can be cancelled until `results.waiting` is 0."}
        started_by: {type: string, description: "The name of the key or user. Absent if it is not known, or hidden from a customer."}
        restores_order: {type: boolean, description: "True if the job was started by cancelling another one. It only repeats newer events of the ordering keys that would otherwise end with an old event."}
        count: {type: [integer, 'null'], minimum: 0, description: "The number of deliveries when the job started; null until they are counted."}
        done: {type: integer, minimum: 0, description: The number processed so far.}
        replayed: {type: integer, minimum: 0, description: "The number queued for delivery. The others were already waiting, or have expired."}
        skipped: {type: integer, minimum: 0, description: "Only with the kind `skip`: the number skipped so far."}
        waiting: {const: true, description: "Present if a resend includes waiting deliveries. They count in `done`, but not in `replayed` and `results`."}
        results:
          type: [object, 'null']
          description: "What became of the queued deliveries. Null if that is not known: the job is past the retention or ran while a node had an older release, or a partition is unavailable."
          required: [succeeded, failed, dropped, waiting]
          additionalProperties: false
          properties:
            succeeded: {type: integer, minimum: 0, description: They arrived.}
            failed: {type: integer, minimum: 0, description: They used up their attempts.}
            dropped: {type: integer, minimum: 0, description: "A plugin or the filter skipped them, their event was replaced or erased, their webhook was deleted, or the job was cancelled."}
            waiting: {type: integer, minimum: 0, description: They wait for an attempt or are being sent.}
        left_out: {type: array, items: {$ref: '#/components/schemas/LeftOut'}, description: Present if a replay for all webhooks leaves some out.}
        since: {anyOf: [{$ref: '#/components/schemas/Milliseconds'}, {type: 'null'}]}
        until: {anyOf: [{$ref: '#/components/schemas/Milliseconds'}, {type: 'null'}]}
        event: {type: string, description: "The event type or pattern, if the request had one."}
        response_code: {type: integer, description: "The response status, if the request had one."}
        error: {type: string, description: "The error, if the request had one."}
        as_accepted: {type: boolean}
        delivered: {const: true, description: Present if a resend includes the events that the webhook already got.}
        dismissed: {const: true, description: Present if a replay selects dismissed deliveries.}
        automatic: {type: boolean, description: "If true, edgerelay started the job for failures of an outage from before version 0.7.0. Later failures are resent without a job."}
        per_second: {type: [integer, 'null'], minimum: 1}
        created_at: {$ref: '#/components/schemas/Milliseconds'}
        ended_at: {anyOf: [{$ref: '#/components/schemas/Milliseconds'}, {type: 'null'}]}
    Attempt:
      type: object
      description: One HTTP request of a delivery.
      required: [id, delivery_id, event_id, event, webhook_id, attempt, status, response_code, error, rule, batch, duration_ms, phases, request, response, plugins, evidence, node, test, replay, response_bytes, created_at, next_attempt_at]
      additionalProperties: false
      properties:
        id: {type: string, pattern: '^att_'}
        delivery_id: {type: string, description: "Sent as the header `X-Webhook-Delivery`."}
        event_id: {type: string, description: "Sent as the header `webhook-id`."}
        ordering_key: {type: string, description: "The event's ordering key, if it has one."}
        references: {$ref: '#/components/schemas/References'}
        event: {type: string, examples: [order.created]}
        webhook_id: {type: string, format: uuid}
        attempt: {type: integer, minimum: 0, description: "The number of the attempt, from 1. Sent as the header `X-Webhook-Attempt`."}
        status: {enum: [succeeded, failed, filtered]}
        response_code: {type: [integer, 'null'], description: "The response's status code; null if there was no response."}
        error: {type: [string, 'null'], description: "Starts with a code for programs: timeout, connection_refused, tls, dns, destination_refused, proxy, token, status_500, rule_success, rule_give_up, plugin, …"}
        rule: {enum: [success, give_up, back_off, item_success, item_give_up, null], description: "The webhook's rule that decided the attempt; null if none did."}
        batch:
          type: [object, 'null']
          description: "The request that the event was part of; null if it was not sent in an array. `request.body` has only this event. `response` is the start of the response to the whole request."
          required: [id, size]
          additionalProperties: false
          properties:
            id: {type: string, description: "The request's header `webhook-id`."}
            size: {type: integer, minimum: 1, description: "The number of events in the request."}
        duration_ms: {type: number, minimum: 0, description: "From the DNS lookup to the last response header. It includes the body only if a rule reads more than the status."}
        phases:
          type: [object, 'null']
          description: "Null if `evidence` is `reduced`."
          required: [dns_ms, connect_ms, tls_ms, first_byte_ms]
          additionalProperties: false
          properties: {dns_ms: {type: number}, connect_ms: {type: number}, tls_ms: {type: number}, first_byte_ms: {type: number}}
        request:
          anyOf: [{$ref: '#/components/schemas/Message'}, {type: 'null'}]
          description: |
            The HTTP request; null if a plugin prevented it. Signatures, the values of your own headers and those of headers set by plugins are shown as `***`.
            The body is recreated from the event with the plugins of that attempt, and is shown only if it is the one that was sent. Otherwise it is null, and `body_missing` says why. What plugins may have changed is then left out too: `url`, and also `method` and `Content-Type` if `evidence` is `reduced`.
        response: {anyOf: [{$ref: '#/components/schemas/Message'}, {type: 'null'}], description: "The HTTP response; null if there was none, or if it was erased or deleted. If `evidence` is `reduced`, it has the first 256 bytes of the body and no headers."}
        plugins: {type: array, maxItems: 20, items: {$ref: '#/components/schemas/PluginRun'}, description: "The result of each plugin in this attempt. Empty if the webhook has no plugins, or if `evidence` is `reduced` and the request has no `plugin_bodies`."}
        plugin_bodies_missing: {type: string, description: "Why bodies that plugins made are missing: the request's `body` and, with `plugin_bodies`, the `input` and `output` of a plugin."}
        evidence: {enum: [full, reduced], description: "How much is stored of the attempt. `full`: request and response details. `reduced`: status code, time, size and the start of the response, as for most successful attempts."}
        node: {type: string, description: The node that made the request.}
        address: {type: string, description: "The receiver's IP address, or its host name if an egress proxy resolves it."}
        test: {type: boolean}
        replay: {type: boolean}
        response_bytes: {type: integer, minimum: 0, description: "Size of the response body, as far as it was read."}
        created_at: {anyOf: [{$ref: '#/components/schemas/Milliseconds'}, {type: 'null'}]}
        next_attempt_at: {anyOf: [{$ref: '#/components/schemas/Milliseconds'}, {type: 'null'}]}
        will_resend: {const: true, description: Present if the delivery has failed and an automatic resend was scheduled after this attempt.}
        erased: {const: true, description: "Present if the event was erased, so it can't be resent."}
    Message:
      type: object
      required: [headers, body]
      additionalProperties: false
      properties:
        method: {enum: [POST, PUT, PATCH, DELETE, GET], description: "Of a request. A mail has none."}
        url: {type: string, description: "Of a request: the URL that was called, with the path and query that plugins added. Secrets in it are `***` for keys that can't read them, in the event stream, and once the webhook has another URL."}
        url_incomplete: {const: true, description: "Present if `url` is only the webhook's URL of that time. Plugins may have added a path or a query, which are not known."}
        url_missing: {type: string, description: "Why the settings with which a request was made are not known. It then has no `url`."}
        body_missing: {type: string, description: "Why a request has no `body`, for example because its event was erased, or because its plugins now make another one."}
        headers_missing: {type: string, description: "Why some `headers` of a request are left out."}
        headers: {type: object, additionalProperties: {type: string}}
        body: {type: [string, 'null']}
        body_base64: {type: string, contentEncoding: base64, description: "The exact bytes of a request's body. Present if they are not UTF-8."}
        body_encoding: {const: base64, description: Present if the body is not text.}
        truncated: {const: true, description: "Present if the body was too long to store in full, or was cut off."}
    Outage:
      type: object
      required: [webhook_id, webhook_name, deliveries, at_least, since, until, schedule, longer_retry, auto_replay, automatic]
      additionalProperties: false
      properties:
        webhook_id: {type: string, format: uuid}
        webhook_name: {type: string}
        deliveries: {type: integer, minimum: 1, description: The number of failed deliveries from the outage.}
        at_least: {type: boolean, description: "If true, there are more than `deliveries`."}
        since: {$ref: '#/components/schemas/Milliseconds', description: When the first of these deliveries finally failed.}
        until: {$ref: '#/components/schemas/Milliseconds', description: When the last of these deliveries finally failed.}
        schedule: {type: string, description: "The webhook's retry schedule.", examples: [3 attempts over about 3 seconds]}
        longer_retry: {type: [string, 'null'], deprecated: true, description: "Always null. Clients that were generated for 0.6.0 require the field."}
        auto_replay: {type: boolean, description: "The webhook's `auto_replay`. It applies to outages that begin after it was set."}
        automatic: {type: integer, minimum: 0, description: "How many of `deliveries` are sent again by themselves when the receiver works."}
    Problem:
      type: object
      description: A webhook that needs attention.
      required: [webhook_id, webhook_name, url, problem, state, message, since, next_attempt_at, pending, oldest_pending_at, failed_deliveries]
      additionalProperties: false
      properties:
        webhook_id: {type: string, format: uuid}
        webhook_name: {type: string}
        url: {type: string}
        problem: {enum: [on_hold, plugin_stopped, failing, key_blocked, limited, failed_deliveries, unsent_events, late], description: "A coarser kind than `state`. `on_hold`: the receiver fails constantly, has asked to wait or needs a new login, and its deliveries wait. `plugin_stopped`: a plugin kept failing, and deliveries wait. `failing`: many attempts in a row have failed, or a plugin or the filter keeps failing. `key_blocked`: events of an ordering key have waited for 30 seconds or more behind one that fails. `limited`, only with `limited=true`: the receiver works, but deliveries have waited for a limit for 10 seconds or more. `failed_deliveries`, `unsent_events` and `late`: see the fields with these names."}
        state: {$ref: '#/components/schemas/WebhookState'}
        message: {type: string, description: The cause., examples: ['HTTP 401: Invalid signature']}
        since: {anyOf: [{$ref: '#/components/schemas/Milliseconds'}, {type: 'null'}], description: "When it began. For `failed_deliveries`: when the oldest of them failed. Null if it isn't known, as for webhooks that an older release switched off."}
        next_attempt_at: {anyOf: [{$ref: '#/components/schemas/Milliseconds'}, {type: 'null'}], description: "With `on_hold`: when the next waiting delivery is tried."}
        pending: {type: integer, minimum: 0, description: The number of waiting deliveries.}
        oldest_pending_at: {anyOf: [{$ref: '#/components/schemas/Milliseconds'}, {type: 'null'}], description: "When the oldest waiting event was published, plus `delay_ms`. Null if none is due."}
        failed_deliveries: {type: integer, minimum: 0, description: Deliveries that have used up their attempts and were not resent.}
        unsent_events: {type: integer, minimum: 0, description: "The count of `GET /api/webhooks/{id}/unsent`."}
        late: {type: boolean, description: "A delivery has waited for 8 minutes, deliveries wait while the webhook is paused or switched off, or its rate limit needs over an hour for them."}
        event_id: {type: string, description: "Only with `key_blocked`: the event that fails. Resend it or give it up."}
        ordering_key: {type: string, description: "Only with `key_blocked`: the key that has been blocked longest."}
        limit: {enum: [max_in_flight, rate_limit, host, node, share], description: "Only with `limited`: the webhook's own `max_in_flight` or `rate_limit`, or its share of the requests that a node makes to one `host` or as a whole (`node`). Only admin keys see the last two. Other keys get `share` for both."}
    Failure:
      type: object
      description: A failed delivery. It has used up its attempts.
      required: [id, event_id, event, webhook_id, webhook_name, attempts, last_response_code, last_error, status, payload, created_at, failed_at]
      additionalProperties: false
      properties:
        id: {type: string, pattern: '^fail_', examples: [fail_7c41e9]}
        event_id: {type: string}
        ordering_key: {type: string, description: "The event's ordering key, if it has one."}
        references: {$ref: '#/components/schemas/References'}
        event: {type: string}
        webhook_id: {type: string, format: uuid}
        webhook_name: {type: string}
        attempts: {type: integer, minimum: 0}
        last_response_code: {type: [integer, 'null']}
        last_error: {type: [string, 'null']}
        status: {enum: [dead, replaying, replayed, dismissed]}
        delivery_status: {enum: [succeeded, filtered, superseded, cancelled, skipped], description: "With the status `replayed`: how the delivery has ended, if that is still stored. `skipped` replaces `superseded` for the key of a portal link if the webhook has plugins."}
        will_resend: {const: true, description: "Present if edgerelay will resend the delivery by itself, because the webhook has `auto_replay`."}
        payload: {anyOf: [{$ref: '#/components/schemas/Payload'}, {type: 'null'}], description: "The body before plugins change it. Null if it was erased, and for customers if the webhook has plugins."}
        created_at: {$ref: '#/components/schemas/Seconds'}
        failed_at: {anyOf: [{$ref: '#/components/schemas/Milliseconds'}, {type: 'null'}]}
    Payload:
      type: object
      description: "The body that a receiver gets, with the fields in this order."
      required: [id, event, created_at, data]
      additionalProperties: false
      properties:
        id: {type: string}
        event: {type: string}
        created_at: {$ref: '#/components/schemas/Seconds'}
        data: {type: object}
    Totals:
      type: object
      required: [window, since, until, complete_since, step_seconds, seconds, events, events_per_second, deliveries_per_second, deliveries, succeeded, failed, pending, filtered, cancelled, superseded, success_rate, attempts, failed_attempts, average_response_time_ms, p50, p95, p99, backlog, by_event, series, attention]
      additionalProperties: false
      properties:
        window: {enum: [1h, 24h, 7d, null], description: "Null if the request has `since` or `until`."}
        since: {$ref: '#/components/schemas/Milliseconds'}
        until: {$ref: '#/components/schemas/Milliseconds'}
        complete_since: {anyOf: [{$ref: '#/components/schemas/Milliseconds'}, {type: 'null'}], description: "Null if the figures cover the whole time range. Otherwise they start at this time, because earlier ones have expired, or because a node ran a release that keeps none."}
        step_seconds: {type: integer, minimum: 300, multipleOf: 300, description: The length of a step in `series`.}
        seconds: {type: number, minimum: 0, description: "The part of the time that has passed and is counted. Rates are divided by it."}
        events: {type: integer, minimum: 0, description: "Accepted events, also system events and those that match no webhook."}
        events_per_second: {type: number, minimum: 0}
        deliveries_per_second: {type: number, minimum: 0, description: "Attempts that succeeded, per second."}
        deliveries: {type: integer, minimum: 0, description: "Deliveries of the events that were published in this time. The next five fields divide them by their current state."}
        succeeded: {type: integer, minimum: 0}
        failed: {type: integer, minimum: 0}
        pending: {type: integer, minimum: 0}
        filtered: {type: integer, minimum: 0}
        cancelled: {type: integer, minimum: 0}
        superseded: {type: integer, minimum: 0, description: "Deliveries that were skipped for a newer event, because of `latest_only`."}
        success_rate: {type: [number, 'null'], minimum: 0, maximum: 1, description: "succeeded / (succeeded + failed); null if there is neither yet."}
        attempts: {type: integer, minimum: 0, description: "Attempts that ended in this time."}
        failed_attempts: {type: integer, minimum: 0}
        average_response_time_ms: {type: [number, 'null']}
        p50: {type: [number, 'null'], description: "Half of the attempts took at most this many milliseconds."}
        p95: {type: [number, 'null']}
        p99: {type: [number, 'null']}
        backlog:
          type: object
          description: "The deliveries that are waiting now, including those of events from before this time range."
          required: [pending]
          additionalProperties: false
          properties: {pending: {type: integer, minimum: 0}}
        by_event:
          type: object
          description: The number of events by type.
          additionalProperties: {type: object, required: [events], additionalProperties: false, properties: {events: {type: integer, minimum: 0}}}
        series:
          type: array
          description: "The values over time, in the same steps as a webhook's statistics. There are no steps before `complete_since`."
          items:
            type: object
            required: [at, backlog, seconds, events, events_per_second, deliveries_per_second, deliveries, succeeded, failed, pending, filtered, cancelled, superseded, success_rate, attempts, failed_attempts, average_response_time_ms, p50, p95, p99]
            additionalProperties: false
            properties:
              at: {$ref: '#/components/schemas/Milliseconds'}
              backlog: {type: [integer, 'null'], minimum: 0, description: "The deliveries that were waiting at the end of the step. Null until all nodes are upgraded."}
              seconds: {type: number, minimum: 0}
              events: {type: integer, minimum: 0}
              events_per_second: {type: number, minimum: 0}
              deliveries_per_second: {type: number, minimum: 0}
              deliveries: {type: integer, minimum: 0}
              succeeded: {type: integer, minimum: 0}
              failed: {type: integer, minimum: 0}
              pending: {type: integer, minimum: 0}
              filtered: {type: integer, minimum: 0}
              cancelled: {type: integer, minimum: 0}
              superseded: {type: integer, minimum: 0}
              success_rate: {type: [number, 'null'], minimum: 0, maximum: 1}
              attempts: {type: integer, minimum: 0}
              failed_attempts: {type: integer, minimum: 0}
              average_response_time_ms: {type: [number, 'null']}
              p50: {type: [number, 'null']}
              p95: {type: [number, 'null']}
              p99: {type: [number, 'null']}
        attention:
          type: object
          description: What is wrong now, whatever the time range is.
          required: [webhooks, failed_deliveries, deliveries_paused_since, stores]
          additionalProperties: false
          properties:
            webhooks: {type: integer, minimum: 0, description: "The number of webhooks that `GET /api/problems?own=true` lists. The figures of deliveries and `unsent_events` cover only these."}
            customer_webhooks: {type: integer, minimum: 0, description: "Customers' webhooks with a problem of their own. They need attention only if many fail together."}
            silent_flows: {type: integer, minimum: 0, description: "Steady flows that have stopped, and shops whose events reach no webhook."}
            failed_deliveries: {type: integer, minimum: 0, description: Failed deliveries that were not resent.}
            needed: {type: boolean, description: Whether anything here needs attention.}
            refused_events: {type: integer, minimum: 0, description: "The events of `GET /api/refused-events` that need attention."}
            unsent_events: {type: integer, minimum: 0, description: "Events that were skipped while their webhook was off, if it is on again."}
            missed_while_off: {type: integer, minimum: 0, description: "At least this many events were skipped by webhooks that are still off. They need no attention, and can be dismissed."}
            late_webhooks: {type: integer, minimum: 0, description: "The webhooks that `GET /api/problems` lists with `late`."}
            late_since: {type: [string, 'null'], format: date-time, description: "When the event of the oldest waiting delivery was published or resent, if that is over 8 minutes ago."}
            deliveries_paused_since: {type: [string, 'null'], format: date-time, description: When all deliveries of the cluster were paused. Null if they are not.}
            stores:
              type: array
              description: The tenants that need attention, the worst first.
              items: {type: object, required: [store, webhooks, failed_deliveries], additionalProperties: false, properties: {store: {type: string}, webhooks: {type: integer}, failed_deliveries: {type: integer}, refused_events: {type: integer}, customer_webhooks: {type: integer}, silent_flows: {type: integer}, unsent_events: {type: integer}, missed_while_off: {type: integer}, late_webhooks: {type: integer}, late_since: {type: [string, 'null'], format: date-time}}}
    Stats:
      type: object
      required: [window, since, until, step_seconds, deliveries, succeeded, failed, pending, filtered, cancelled, superseded, filter_errors, attempts, failed_attempts, success_rate, average_response_time_ms, p50, p95, p99, backlog, groups, by_event, by_status_code, series, status, next_attempt_at]
      additionalProperties: false
      properties:
        window: {enum: [1h, 24h, 7d, null], description: "Null if the request has `since` or `until`."}
        status: {enum: [active, paused, disabled, failing, breaker_open], description: "The webhook's current status."}
        next_attempt_at: {anyOf: [{$ref: '#/components/schemas/Milliseconds'}, {type: 'null'}], description: "With `breaker_open`: when the next waiting delivery is tried."}
        since: {$ref: '#/components/schemas/Milliseconds'}
        until: {$ref: '#/components/schemas/Milliseconds'}
        step_seconds: {type: integer, minimum: 300, multipleOf: 300, description: The length of a step in `series`.}
        deliveries: {type: integer, minimum: 0, description: Deliveries of the events that were published in this time range.}
        succeeded: {type: integer, minimum: 0}
        failed: {type: integer, minimum: 0, description: Deliveries that have used up their attempts.}
        pending: {type: integer, minimum: 0}
        filtered: {type: integer, minimum: 0}
        cancelled: {type: integer, minimum: 0}
        superseded: {type: integer, minimum: 0, description: "Deliveries that were skipped for a newer event, because of `latest_only`."}
        filter_errors: {type: integer, minimum: 0, description: "Events on which the webhook's filter failed when they were published. Until they are resent, they count in `failed` too."}
        attempts: {type: integer, minimum: 0, description: Attempts that ended in this time range.}
        failed_attempts: {type: integer, minimum: 0, description: "The attempts without a 2xx response, or that the webhook's rule `success` did not accept. They stay counted after a retry or replay has succeeded."}
        success_rate: {type: [number, 'null'], minimum: 0, maximum: 1, description: "succeeded / (succeeded + failed); null if there is neither yet."}
        average_response_time_ms: {type: [number, 'null']}
        p50: {type: [number, 'null'], description: Half of the attempts took at most this many milliseconds.}
        p95: {type: [number, 'null']}
        p99: {type: [number, 'null']}
        backlog:
          type: object
          description: "All waiting deliveries, including those of events from before this time range."
          required: [pending, since]
          additionalProperties: false
          properties:
            pending: {type: integer, minimum: 0}
            since: {anyOf: [{$ref: '#/components/schemas/Milliseconds'}, {type: 'null'}], description: "When the oldest waiting event was published, plus `delay_ms`. Null if none is due."}
        groups:
          type: array
          maxItems: 5
          description: "The groups of `fair_by` with the most deliveries that are due and wait for their first attempt, the longest first. The time range doesn't apply. The numbers can lag, and leave out nodes that don't answer. A customer gets only event types that are in `by_event`, and only if `fair_by` is the default."
          items:
            type: object
            required: [name, waiting]
            additionalProperties: false
            properties:
              name: {type: string, description: "The value of `fair_by`, cut at 256 bytes. It is empty for events without a value, for groups beyond the limit, and for events that were queued before the backlog began."}
              waiting: {type: integer, minimum: 0}
        by_event:
          type: object
          additionalProperties:
            type: object
            required: [deliveries, succeeded, failed, filtered, superseded]
            additionalProperties: false
            properties: {deliveries: {type: integer}, succeeded: {type: integer}, failed: {type: integer}, filtered: {type: integer}, superseded: {type: integer}}
        by_status_code: {type: object, propertyNames: {pattern: '^[0-9]{3}$'}, additionalProperties: {type: integer}, description: The number of attempts by response status code.}
        series:
          type: array
          description: "The values over time, in steps of 5 minutes (`1h`), 1 hour (`24h`) or 6 hours (`7d`). With `since` or `until` the step fits the time range, so that there are at most about 100."
          items:
            type: object
            required: [at, deliveries, succeeded, failed, pending, filtered, superseded, attempts, failed_attempts, average_response_time_ms, p50, p95, p99]
            additionalProperties: false
            properties: {at: {$ref: '#/components/schemas/Milliseconds'}, deliveries: {type: integer}, succeeded: {type: integer}, failed: {type: integer}, pending: {type: integer}, filtered: {type: integer}, superseded: {type: integer}, attempts: {type: integer}, failed_attempts: {type: integer}, average_response_time_ms: {type: [number, 'null']}, p50: {type: [number, 'null']}, p95: {type: [number, 'null']}, p99: {type: [number, 'null']}}
