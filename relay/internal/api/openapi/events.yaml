paths:
  /api/events:
    get:
      operationId: listEvents
      tags: [Events]
      summary: List events
      description: "Lists the tenant's events, newest first. Filtered pages may be short or even empty; continue until `next_cursor` is null. With `text`, each request searches a limited amount of data, and `searched_since` says how far back the search has come. The key of a portal link gets the events that went to its customer's webhooks, with only these deliveries. It gets `data` only if one of them passed no plugins, and can't use `text`. With `ref`, each of its requests searches up to `limit` events of its list: all fields in their `data`, and the bodies that plugins made in their last attempts. It gets 429 if it has used up its time for plugins."
      parameters:
        - {$ref: '#/components/parameters/Limit'}
        - {$ref: '#/components/parameters/Cursor'}
        - {name: event, in: query, description: "Only this event type, or the types of a pattern such as `order.*`.", schema: {type: string, minLength: 1}, example: order.created}
        - {name: event_id, in: query, description: Only the event with this id., schema: {type: string, pattern: '^[A-Za-z0-9_-]{1,128}$'}, example: order-789-created}
        - {$ref: '#/components/parameters/Since'}
        - {$ref: '#/components/parameters/Until'}
        - {name: status, in: query, description: "Only events with a delivery in this state; with `webhook_id`, the delivery to that webhook. `failed` means that the delivery has used up its attempts. Responses have `dead` for `failed`.", schema: {enum: [pending, retrying, succeeded, failed, filtered, cancelled, superseded, dead]}}
        - {name: webhook_id, in: query, description: "Only events that matched this webhook, which may have been deleted.", schema: {type: string, minLength: 1}, example: 3f2b8c1e-9d4a-4e6f-8a7b-1c2d3e4f5a6b}
        - {name: customer, in: query, description: Only events that name this customer., schema: {$ref: '#/components/schemas/Customer'}}
        - {name: ref, in: query, description: "Only events that have this whole value in one of their type's `references`. They are found without reading the others. Case matters, except in a value with `@`. At most 256 bytes. The warning `references_missing` says that older events can only be found with `text`.", schema: {type: string, minLength: 1, maxLength: 256}, example: ord_789}
        - {name: text, in: query, description: "Only events whose data contains this text, or whose `id` or `ordering_key` it is, ignoring case. At most 200 bytes.", schema: {type: string, maxLength: 200}, example: ord_789}
        - {name: summary, in: query, description: "What became of the event at any webhook, or at `webhook_id`; `status` is then ignored. `failed` includes errors of filters and plugins after a few seconds; without `webhook_id`, it may lack events that a corrected filter rejects. `skipped` includes events that went to no webhook, or with `webhook_id` those of its types that it left out.", schema: {enum: [delivered, waiting, failed, skipped]}}
      responses:
        "200":
          description: One page of the list.
          content:
            application/json:
              schema: {type: object, required: [success, data, next_cursor], additionalProperties: false, properties: {success: {const: true}, data: {type: array, maxItems: 200, items: {$ref: '#/components/schemas/Event'}}, next_cursor: {$ref: '#/components/schemas/NextCursor'}, stored_since: {$ref: '#/components/schemas/StoredSince'}, searched_since: {anyOf: [{$ref: '#/components/schemas/Milliseconds'}, {type: 'null'}], description: "Only with `text`, `ref` or the key of a portal link: all events accepted after this time have been searched. Null if the search is complete."}, warnings: {$ref: '#/components/schemas/Warnings'}}}
        "404": {$ref: '#/components/responses/NotFound'}
    post:
      operationId: publishEvent
      tags: [Events]
      summary: Publish an event
      description: |
        202 means that the event is stored on a majority of the nodes. It is delivered to every matching webhook at least once, or ends up in the webhook's list of failed deliveries.
        Give each event an `id` of your own, or an `Idempotency-Key`. Then you can safely publish the event again: the response has `duplicate: true`, and nothing is delivered twice because of it. The same id and ordering key with another event type, customer or data returns 409 `id_conflict`. The order of keys in `data` doesn't matter, unless the first event's data was erased or deleted to free disk space.

        The id must be unique within your tenant, even for events with different ordering keys. Each delivery carries it as `webhook-id`, and receivers that follow Standard Webhooks ignore a second event with the same id. edgerelay returns 409 if it notices that the id was used with another ordering key, but that check is best effort.
      parameters:
        - name: Idempotency-Key
          in: header
          description: "Makes an event without `id` safe to repeat. A key that is a valid id becomes the id, and any other key always gives the same id `evt_…`. The quoted and the bare form are the same key. Returns 400 if the event has another `id`."
          schema: {$ref: '#/components/schemas/IdempotencyKey'}
        - {$ref: '#/components/parameters/TraceParent'}
        - {$ref: '#/components/parameters/TraceState'}
      requestBody:
        required: true
        description: "At most 64 KiB plus four times the flag `--max-event-bytes`. That flag limits the body that is delivered, by default to 1 MiB. Above the 100 KiB that express.json() accepts, the event gets the warning `large_body`."
        content:
          application/json:
            schema: {$ref: '#/components/schemas/NewEvent'}
            examples:
              small: {summary: An order, value: {event: order.created, data: {order_id: ord_789, total: 99.99}}}
              whole: {summary: With all fields, value: {event: order.created, id: order-789-created, created_at: '2025-01-16T10:30:00Z', ordering_key: ord_789, channels: [eu], data: {order_id: ord_789, customer_id: cus_456, total: 99.99, currency: USD}}}
      responses:
        "202":
          description: Accepted.
          content:
            application/json:
              schema: {type: object, required: [success, data], additionalProperties: false, properties: {success: {const: true}, data: {allOf: [{$ref: '#/components/schemas/Receipt'}], unevaluatedProperties: false}, warnings: {$ref: '#/components/schemas/Warnings'}}}
              example: {success: true, data: {id: evt_550e8400e29b41d4a716446655440000, event: order.created, created_at: '2025-01-16T10:30:00Z', matched: 1, duplicate: false}}
        "409": {$ref: '#/components/responses/Conflict'}
  /api/events/batch:
    post:
      operationId: publishBatch
      tags: [Events]
      summary: Publish many events
      description: "Publishes up to 1,000 events in up to 8 MiB, as a JSON array or as NDJSON with one event per line. Each event is accepted or rejected individually, even if it isn't valid JSON; the results are in the same order. If an event is rejected for a reason that passes, so are the later events with its ordering key. If no event is stored, the status is an error: 429, 500 or 503 if one of them may pass later, and otherwise 400. Duplicates count as stored."
      parameters:
        - name: Idempotency-Key
          in: header
          description: "Makes a batch of events without `id` safe to repeat: with the same key and the same order, the events get the same ids again, so that none is accepted twice. Repeat the header exactly, because the quoted and the bare form give different ids."
          schema: {$ref: '#/components/schemas/IdempotencyKey'}
          example: import-2025-01-16-part-3
        - {$ref: '#/components/parameters/TraceParent'}
        - {$ref: '#/components/parameters/TraceState'}
      requestBody:
        required: true
        description: At most 8 MiB.
        content:
          application/json:
            schema:
              type: array
              minItems: 1
              maxItems: 1000
              items: {anyOf: [{$ref: '#/components/schemas/NewEvent'}, {description: Anything else returns an error in its place.}]}
            example: [{event: order.created, id: order-789-created, data: {order_id: ord_789}}, {event: payment.received, id: pay-789, data: {payment_id: pay_789, amount: 99.99}}]
          application/x-ndjson:
            schema: {type: string, description: One event per line.}
            example: |
              {"event":"order.created","id":"order-789-created","data":{"order_id":"ord_789"}}
              {"event":"payment.received","id":"pay-789","data":{"payment_id":"pay_789","amount":99.99}}
      responses:
        "202":
          description: "At least one event is stored. Check each result, because others may have been rejected."
          content:
            application/json:
              schema: {type: object, required: [success, data], additionalProperties: false, properties: {success: {const: true}, data: {type: array, minItems: 1, maxItems: 1000, items: {$ref: '#/components/schemas/BatchResult'}}}}
              example: {success: true, data: [{id: order-789-created, event: order.created, created_at: '2025-01-16T10:30:00Z', matched: 1, duplicate: false}, {id: pay-789, error: {code: invalid, message: data is required and must be an object, field: data}}]}
        "400":
          description: "The body is invalid, or each event was rejected permanently. Then `data` has their errors."
          content:
            application/json:
              schema: {$ref: '#/components/schemas/RefusedBatch'}
              example: {success: false, data: [{id: pay-789, error: {code: invalid, message: data is required and must be an object, field: data}}], error: {code: invalid, message: data is required and must be an object}}
        "429":
          description: "No event was stored, and there is no room for at least one of them now. Send the batch again."
          headers: {Retry-After: {$ref: '#/components/headers/Retry-After'}}
          content:
            application/json:
              schema: {$ref: '#/components/schemas/RefusedBatch'}
        "500":
          description: "Internal error. The server's log has details under the X-Request-Id."
          content:
            application/json:
              schema: {$ref: '#/components/schemas/RefusedBatch'}
        "503":
          description: "No event was stored, or with `outcome_unknown`, none is known to be stored. Send the batch again with the same ids or `Idempotency-Key`."
          headers: {Retry-After: {$ref: '#/components/headers/Retry-After'}}
          content:
            application/json:
              schema: {$ref: '#/components/schemas/RefusedBatch'}
  /api/events/{id}:
    parameters:
      - {name: id, in: path, required: true, description: The event's `id`., schema: {type: string, minLength: 1}, example: evt_550e8400e29b41d4a716446655440000}
    get:
      operationId: getEvent
      tags: [Events]
      summary: Get an event
      description: Returns the event with its deliveries to all webhooks, and why other webhooks did not get it.
      parameters:
        - {name: webhook_id, in: query, description: "`not_sent` then has only this webhook, whatever it is subscribed to. It is empty if the webhook has a delivery.", schema: {type: string, format: uuid}}
        - {name: ordering_key, in: query, description: "Only needed if several events have the same id with different ordering keys: the key of the event that you mean. Empty for the event without a key.", schema: {type: string, maxLength: 128}, example: ord_789}
      responses:
        "200":
          description: The event.
          content:
            application/json:
              schema: {type: object, required: [success, data], additionalProperties: false, properties: {success: {const: true}, data: {$ref: '#/components/schemas/Event'}, warnings: {$ref: '#/components/schemas/Warnings'}}}
  /api/events/{id}/data:
    parameters:
      - {name: id, in: path, required: true, description: The event's `id`., schema: {type: string, minLength: 1}, example: evt_550e8400e29b41d4a716446655440000}
    delete:
      operationId: eraseEventData
      tags: [Events]
      summary: Erase an event's data
      description: |
        Deletes the event's data and the stored requests and responses of its attempts. After a 200 response the data is gone from the disks of all nodes that hold the event, and from future backups. A node that held the event earlier may keep a copy until its next compaction. The event's id is kept, so that duplicates are still recognized. So are its type, ordering key, customer and channels.
        With an admin key, the request also erases the event in deleted tenants of the same name.
        Waiting and failed deliveries of the event are cancelled; an attempt in progress is completed. 503 means that the data is erased but may still be on a disk, or that not all nodes could be searched for events with this id. Repeat the request until it succeeds.
      parameters:
        - {name: ordering_key, in: query, description: "Erases only the event with this ordering key; if empty, only the event without a key. Without this parameter, all events with this id are erased, whatever their ordering key.", schema: {type: string, maxLength: 128}, example: ord_789}
      responses:
        "200":
          description: The data is erased.
          content:
            application/json:
              schema: {type: object, required: [success, data], additionalProperties: false, properties: {success: {const: true}, data: {type: object, required: [id], additionalProperties: false, properties: {id: {$ref: '#/components/schemas/EventId'}}}}}
  /api/events/erase:
    post:
      operationId: eraseEvents
      tags: [Events]
      summary: Erase all events with a reference
      description: |
        Erases the data of every event that has the value in one of its type's `references`, as `DELETE /api/events/{id}/data` does for one. That includes events from before the type had these references. An e-mail address is looked for in all fields, unless `field` is set. With `dry_run`, the events are only counted. Before you erase another value, count with `anywhere` too, to see how many events have it elsewhere.
        A request works for about 10 seconds, which is usually enough. Until `next_cursor` is null, send the request again with that `cursor`, and add up the counts. After a 503 or a lost response, repeat the request until it succeeds, even if no events are left, because their data may still be on a disk.
        The value is not logged or stored, so an `Idempotency-Key` has no effect. With an admin key, the request also erases in deleted tenants of the same name.
      requestBody:
        required: true
        description: At most 64 KiB.
        content:
          application/json:
            schema:
              type: object
              required: [ref]
              additionalProperties: false
              properties:
                ref: {type: string, minLength: 1, maxLength: 256, description: "The whole value, such as an e-mail address or a customer's id. At most 256 bytes."}
                field: {type: string, minLength: 1, description: "Looks only at this reference, such as `customer_id`. That name also selects `customer.id`, and `id` in a customer's own events. By default, all references count."}
                anywhere: {type: boolean, default: false, description: "Also covers events that have the whole value in any other field. An e-mail address needs no `anywhere`, and is found inside texts too. It reads all stored events of the tenant. Not with `field`."}
                dry_run: {type: boolean, default: false, description: Only counts the events.}
                cursor: {type: [string, 'null'], description: "The `next_cursor` of the previous response. The other fields must stay the same."}
            example: {ref: john@example.com, dry_run: true}
      responses:
        "200":
          description: "The result of this request. If work is left, it has the warning `erasure_incomplete`."
          content:
            application/json:
              schema: {type: object, required: [success, data], additionalProperties: false, properties: {success: {const: true}, data: {$ref: '#/components/schemas/Erasure'}, warnings: {$ref: '#/components/schemas/Warnings'}}}
  /api/retention:
    get:
      operationId: getRetention
      tags: [Events]
      summary: Show how far back the stored events reach
      description: "A tenant's key gets the times of that tenant's events. An admin key gets those of all tenants. Older events may still be stored for their waiting or failed deliveries. If the disk won't hold the retention, `GET /api/cluster` has the problem `short_retention`."
      responses:
        "200":
          description: The reach of the stored events.
          content:
            application/json:
              schema: {type: object, required: [success, data], additionalProperties: false, properties: {success: {const: true}, data: {$ref: '#/components/schemas/Retention'}, warnings: {$ref: '#/components/schemas/Warnings'}}}
components:
  schemas:
    Erasure:
      type: object
      required: [dry_run, events, by_event, by_field, types_without_references, next_cursor]
      additionalProperties: false
      properties:
        dry_run: {type: boolean}
        events: {type: integer, minimum: 0, description: "The number of events that this request has erased, or found in a dry run."}
        by_event: {type: object, additionalProperties: {type: integer, minimum: 1}, description: The events by type.}
        by_field: {type: object, additionalProperties: {type: integer, minimum: 1}, description: The events by the first reference that has the value.}
        other_fields: {type: object, additionalProperties: {type: integer, minimum: 1}, description: "The events that `field` has left out, by the reference that has the value. Absent if there are none."}
        deliveries:
          type: array
          description: The deliveries that the erasure cancels, by webhook and event type. Absent if there are none.
          items:
            type: object
            required: [webhook_id, webhook_name, event, waiting, failed]
            additionalProperties: false
            properties:
              webhook_id: {type: string}
              webhook_name: {type: string}
              event: {type: string}
              waiting: {type: integer, minimum: 0}
              failed: {type: integer, minimum: 0}
        types_without_references: {type: array, items: {type: string}, description: "The types whose stored events were not searched. Give them `references`, or set `anywhere`."}
        next_cursor: {type: [string, 'null'], description: "Null if the work is complete. Otherwise send it as `cursor`."}
    Retention:
      type: object
      required: [retention_seconds, data_since, ids_since, shortened]
      additionalProperties: false
      properties:
        retention_seconds: {type: integer, minimum: 0, description: How long events are kept if there is enough space.}
        data_since: {anyOf: [{$ref: '#/components/schemas/Milliseconds'}, {type: 'null'}], description: "Events accepted since then have their data, unless it was erased. Null if there are none."}
        ids_since: {anyOf: [{$ref: '#/components/schemas/Milliseconds'}, {type: 'null'}], description: "Events accepted since then are listed, and their duplicates are recognized. Null if there are none."}
        shortened: {type: boolean, description: "True if `--retention-bytes` has deleted data before its retention ended."}
    EventId: {type: string, pattern: '^[A-Za-z0-9_-]{1,128}$', examples: [evt_550e8400e29b41d4a716446655440000]}
    NewEvent:
      type: object
      required: [event, data]
      additionalProperties: false
      properties:
        event: {type: string, minLength: 1, description: "An event type from `GET /api/event-types`. `webhook.*` and `delivery.*` are reserved for system events.", examples: [order.created]}
        data:
          type: object
          description: "The event's data. It is delivered in the form that JavaScript's JSON.stringify(JSON.parse(…)) returns. Numbers that lose precision as a double cause a warning, or an error with the flag `--strict-numbers`. At most 511 levels deep."
          examples: [{order_id: ord_789, total: 99.99}]
        id: {type: [string, 'null'], pattern: '^[A-Za-z0-9_-]{1,128}$', description: "Your id for the event, unique within your tenant. By default one is generated: `evt_` and 32 hex digits. Within the retention, an id is accepted only once with the same ordering key."}
        created_at: {type: [string, 'null'], format: date-time, description: "When the event happened; by default the current time. It doesn't affect order or retention."}
        ordering_key: {type: [string, 'null'], minLength: 1, maxLength: 128, description: "Webhooks with `ordered` receive events with the same key in order. 1 to 128 bytes, without NUL characters."}
        channels: {type: [array, 'null'], maxItems: 10, items: {$ref: '#/components/schemas/Channel'}, description: Webhooks with channels receive the event only if they have one of these. Webhooks without channels receive all events.}
        customer: {anyOf: [{$ref: '#/components/schemas/Customer'}, {type: 'null'}], description: "The event also goes to the webhooks of this customer. Without a customer, it only goes to webhooks that have none."}
    Receipt:
      type: object
      required: [id, event, created_at, matched, duplicate]
      properties:
        id: {$ref: '#/components/schemas/EventId'}
        event: {type: string}
        created_at: {$ref: '#/components/schemas/Seconds'}
        matched: {type: integer, minimum: 0, description: The number of webhooks that receive the event.}
        duplicate: {type: boolean, description: "True if the event was already accepted before. `matched` is then the number from the first time. So is `created_at`, except that a key with the role `send` gets the current time."}
    RefusedBatch:
      type: object
      required: [success, error]
      additionalProperties: false
      properties:
        success: {const: false}
        data: {type: array, minItems: 1, maxItems: 1000, items: {$ref: '#/components/schemas/BatchResult'}, description: "The error of each event, in their order. Absent if the request was rejected as a whole."}
        error: {$ref: '#/components/schemas/Fault'}
    BatchResult:
      anyOf:
        - allOf: [{$ref: '#/components/schemas/Receipt'}]
          properties: {warnings: {$ref: '#/components/schemas/Warnings'}}
          unevaluatedProperties: false
        - type: object
          required: [error]
          additionalProperties: false
          properties:
            id: {$ref: '#/components/schemas/EventId'}
            error: {$ref: '#/components/schemas/Fault'}
    References:
      type: array
      minItems: 1
      maxItems: 3
      description: "Up to three of the event's references, with an order number first. Left out if there are none, or if the event's data is gone or hidden from the key."
      items:
        type: object
        required: [field, value]
        additionalProperties: false
        properties:
          field: {type: string, examples: [order_id]}
          value: {type: string, examples: [ord_789]}
    Event:
      type: object
      required: [id, event, created_at, accepted_at, data, ordering_key, channels, customer, matched, deliveries]
      additionalProperties: false
      properties:
        id: {$ref: '#/components/schemas/EventId'}
        event: {type: string}
        created_at: {$ref: '#/components/schemas/Seconds'}
        accepted_at: {$ref: '#/components/schemas/Milliseconds'}
        data: {type: [object, 'null'], description: "Null if the data was erased, or deleted early to free disk space."}
        erased_at: {$ref: '#/components/schemas/Milliseconds', description: Only if the data was erased.}
        data_deleted: {enum: [erased, disk_space], description: "Why `data` is null; not in lists. `disk_space`: the data was larger than `--retention-bytes`. Failed deliveries of the event were deleted with it."}
        matched: {type: integer, minimum: 0, description: "The number of webhooks that the event matched. Lists return the first 100 deliveries of an event; a request for the event returns all."}
        failed_filters: {type: integer, minimum: 1, description: "The number of webhooks that lack the event because their filter failed. Only if there are any."}
        response_to: {type: string, description: "The id of the event whose delivery had this event as its response (`response_event` of a webhook). Both have the same `ordering_key`. Only if there is one."}
        sent_body: {type: string, description: "The request body in which `ref` was found. Only for the key of a portal link, if plugins made the body."}
        traceparent: {type: string, description: "The trace that the event belongs to (W3C Trace Context); its id is the second part. Only if there is one."}
        ordering_key: {type: [string, 'null']}
        references: {$ref: '#/components/schemas/References'}
        channels: {type: array, items: {$ref: '#/components/schemas/Channel'}}
        customer: {anyOf: [{$ref: '#/components/schemas/Customer'}, {type: 'null'}]}
        deliveries: {type: array, items: {$ref: '#/components/schemas/Delivery'}}
        filter_errors:
          type: array
          minItems: 1
          maxItems: 100
          description: "Webhooks that didn't receive the event because their filter failed on it. Not in lists."
          items:
            type: object
            required: [webhook_id, error]
            additionalProperties: false
            properties: {webhook_id: {type: string, format: uuid}, error: {type: [string, 'null'], description: "The error of the webhook's current filter; null if it no longer fails."}}
        not_sent:
          type: array
          items: {$ref: '#/components/schemas/NotSent'}
          description: "Webhooks without a delivery that are subscribed to the event's type, or were when it arrived. At most 20 for each reason. Deleted webhooks are left out. Not in lists."
        not_sent_more:
          type: object
          additionalProperties: {type: integer, minimum: 1}
          description: "By reason, the number of webhooks that `not_sent` leaves out. In a tenant with more than 200 webhooks, `customer` counts all webhooks of other customers, whatever they are subscribed to."
    NotSent:
      type: object
      description: Why an event was not sent to a webhook, by the settings that the webhook had when the event arrived.
      required: [webhook_id, webhook_name, reason, message]
      additionalProperties: false
      properties:
        webhook_id: {type: string, format: uuid}
        webhook_name: {type: string}
        reason: {enum: [switched_off, filter_failed, filter, customer_filter, channel, event_type, hidden_type, created_later, customer, unknown], description: "`unknown`: the stored settings don't tell, for example because only those of the last 20 changes are kept."}
        message: {type: string, description: The reason in a sentence.}
    Delivery:
      type: object
      description: One event on its way to one webhook.
      required: [id, webhook_id, status, attempts, next_attempt_at, response_code]
      additionalProperties: false
      properties:
        id: {type: string, description: "Sent as the header `X-Webhook-Delivery`."}
        webhook_id: {type: string, format: uuid}
        deleted_webhook: {$ref: '#/components/schemas/DeletedWebhook', description: "Present if the webhook was deleted, as long as `GET /api/deleted-webhooks` lists it."}
        status: {enum: [pending, retrying, succeeded, dead, filtered, cancelled, superseded], description: "`superseded`: it was skipped for a newer event, because of the webhook's `latest_only`."}
        response_event_ids: {type: array, minItems: 1, items: {type: string}, description: "The ids of the events that the receiver's responses have become, oldest first. Each resend makes another. Only if there are any, and not in lists."}
        superseded_by: {type: string, description: "The id of the event that has replaced this one, which has the same `ordering_key`. Present if the status is `superseded`."}
        skipped_by: {type: string, description: "The name of the key or user that skipped the delivery, whose status is then `cancelled`. Absent for the key of a portal link."}
        dismissed: {const: true, description: Present if the delivery has failed and was dismissed.}
        will_resend: {const: true, description: "Present if the delivery has failed and edgerelay will resend it by itself. Later events with its ordering key wait for that."}
        plugin_failed: {const: true, description: "Present if the delivery has failed because a plugin had an error. Not in lists."}
        attempts: {type: integer, minimum: 0}
        next_attempt_at: {anyOf: [{$ref: '#/components/schemas/Milliseconds'}, {type: 'null'}]}
        response_code: {type: [integer, 'null'], description: "The HTTP status of the last attempt; null if there was no response."}
        last_attempt_at: {anyOf: [{$ref: '#/components/schemas/Milliseconds'}, {type: 'null'}], description: "This field and the following ones are not in lists. The results of attempts are only looked up for the first 100 deliveries."}
        error: {type: [string, 'null'], description: "The error of the last attempt, as in the list of attempts."}
        response_excerpt: {type: [string, 'null'], maxLength: 300, description: "The start of the last response, if it is text and was stored."}
        waiting: {anyOf: [{$ref: '#/components/schemas/Waiting'}, {type: 'null'}], description: "Why the delivery isn't finished; null if it is."}
        plugins: {type: array, minItems: 1, maxItems: 10, items: {$ref: '#/components/schemas/PluginRun'}, description: "The result of each plugin in the last attempt that is stored with full details. Only for the first 100 deliveries, and not in lists."}
    Waiting:
      type: object
      description: Why a delivery isn't finished.
      required: [reason, message, since]
      additionalProperties: false
      properties:
        reason:
          enum: [queued, delayed, retry, in_order, on_hold, retry_after, paused, inactive, plugin_stopped, all_paused]
          description: "`queued`: it is next in line, or being sent. `delayed`: the webhook has `delay_ms`, and the event is due at `next_attempt_at`. `retry`: an attempt failed, and the next one has a time. `in_order`: an earlier event with the same ordering key, or a running resend, comes first. `on_hold`: the receiver fails constantly and is only tried from time to time, or the webhook needs a new login. `retry_after`: the receiver has asked to wait. `paused`, `inactive`: the webhook is paused or switched off. `plugin_stopped`: a plugin kept failing. `all_paused`: an administrator has paused all deliveries."
        message: {type: string, description: The reason in words., examples: ['The receiver has failed since 2025-01-16T02:57:00Z with HTTP 401. Next attempt at 2025-01-16T10:30:20Z.']}
        since: {anyOf: [{$ref: '#/components/schemas/Milliseconds'}, {type: 'null'}], description: Null if it is not known.}
