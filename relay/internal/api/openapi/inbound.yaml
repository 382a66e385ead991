paths:
  /api/inbound:
    get:
      operationId: listInbound
      tags: [Inbound endpoints]
      summary: List inbound endpoints
      description: Lists the tenant's inbound endpoints by name.
      parameters: [{$ref: '#/components/parameters/Limit'}, {$ref: '#/components/parameters/Cursor'}]
      responses:
        "200":
          description: One page of the list.
          content:
            application/json:
              schema: {type: object, required: [success, data, next_cursor], additionalProperties: false, properties: {success: {const: true}, data: {type: array, items: {$ref: '#/components/schemas/Inbound'}}, next_cursor: {$ref: '#/components/schemas/NextCursor'}}}
    post:
      operationId: createInbound
      tags: [Inbound endpoints]
      summary: Create an inbound endpoint
      description: "Needs `name`, `provider` and `secret`. Enter the `url` of the response at the provider. A signed request to it becomes an event, and gets 200 when the event is on the disks of a majority. A tenant can have 100 endpoints."
      requestBody:
        required: true
        content:
          application/json:
            schema: {$ref: '#/components/schemas/InboundInput'}
            example: {name: shopify, provider: shopify, secret: the-signing-key-of-the-shop}
      responses:
        "201":
          description: The new endpoint.
          content:
            application/json:
              schema: {type: object, required: [success, data], additionalProperties: false, properties: {success: {const: true}, data: {$ref: '#/components/schemas/Inbound'}, warnings: {$ref: '#/components/schemas/Warnings'}}}
        "409": &conflict
          description: "The name is in use or someone else has changed the endpoint (`conflict`), or the plugin failed its test and you set `on_failed_trial` (`trial_failed`). With an Idempotency-Key, it can also be in use."
          headers: {Retry-After: {description: Seconds to wait before a retry., schema: {type: integer, minimum: 1}}}
          content:
            application/json:
              schema: {allOf: [{$ref: '#/components/schemas/Failed'}, {properties: {error: {properties: {code: {enum: [conflict, trial_failed]}}}}}]}
              example: {success: false, error: {code: conflict, field: name, message: the tenant already has an inbound endpoint with this name; choose another}}
  /api/inbound/{id}:
    parameters:
      - {name: id, in: path, required: true, description: "The endpoint's id or name.", schema: {type: string, minLength: 1}, example: shopify}
    get:
      operationId: getInbound
      tags: [Inbound endpoints]
      summary: Get an inbound endpoint
      responses:
        "200":
          description: The endpoint.
          content:
            application/json:
              schema: {type: object, required: [success, data], additionalProperties: false, properties: {success: {const: true}, data: {$ref: '#/components/schemas/Inbound'}}}
    put:
      operationId: updateInbound
      tags: [Inbound endpoints]
      summary: Change an inbound endpoint
      description: "Changes the given fields. The `url` stays the same. After a change of `secret`, the previous one is valid for 24 more hours."
      requestBody: &change
        required: true
        content:
          application/json:
            schema: {$ref: '#/components/schemas/InboundInput'}
            example: {ordering_key: body.id}
      responses: &changed
        "200":
          description: The changed endpoint.
          content:
            application/json:
              schema: {type: object, required: [success, data], additionalProperties: false, properties: {success: {const: true}, data: {$ref: '#/components/schemas/Inbound'}, warnings: {$ref: '#/components/schemas/Warnings'}}}
        "409": *conflict
    patch:
      operationId: changeInbound
      tags: [Inbound endpoints]
      summary: Change an inbound endpoint (same as PUT)
      requestBody: *change
      responses: *changed
    delete:
      operationId: deleteInbound
      tags: [Inbound endpoints]
      summary: Delete an inbound endpoint
      description: "Its URL stops working permanently. Its events and event types stay. An endpoint with kept requests can't be deleted."
      responses:
        "409": {$ref: '#/components/responses/Conflict'}
        "200":
          description: Deleted.
          content:
            application/json:
              schema:
                type: object
                required: [success, data]
                additionalProperties: false
                properties:
                  success: {const: true}
                  data: {type: object, required: [id, name], additionalProperties: false, properties: {id: {type: string}, name: {type: string}}}
  /api/inbound/{id}/requests:
    parameters:
      - {name: id, in: path, required: true, description: "The endpoint's id or name.", schema: {type: string, minLength: 1}, example: shopify}
    get:
      operationId: listInboundRequests
      tags: [Inbound endpoints]
      summary: List the last requests to an inbound endpoint
      description: "Lists the last 10 requests of each result, and 10 more with warnings, newest first. Each node keeps its requests in memory, so those of a node that has restarted or can't be reached are missing."
      responses:
        "200":
          description: The requests.
          content:
            application/json:
              schema: {type: object, required: [success, data], additionalProperties: false, properties: {success: {const: true}, data: {type: array, items: {$ref: '#/components/schemas/InboundRequest'}}}}
  /api/inbound/{id}/kept:
    parameters:
      - {name: id, in: path, required: true, description: "The endpoint's id or name.", schema: {type: string, minLength: 1}, example: shopify}
    get:
      operationId: listKeptRequests
      tags: [Inbound endpoints]
      summary: List the kept requests of an inbound endpoint
      description: "Lists the requests that `kept_requests` counts, oldest first, without their contents. A page of large requests can have fewer rows than `limit`."
      parameters: [{$ref: '#/components/parameters/Limit'}, {$ref: '#/components/parameters/Cursor'}]
      responses:
        "200":
          description: One page of the list.
          content:
            application/json:
              schema: {type: object, required: [success, data, next_cursor], additionalProperties: false, properties: {success: {const: true}, data: {type: array, items: {$ref: '#/components/schemas/KeptRequest'}}, next_cursor: {$ref: '#/components/schemas/NextCursor'}}}
  /api/inbound/{id}/retry:
    parameters:
      - {name: id, in: path, required: true, description: "The endpoint's id or name.", schema: {type: string, minLength: 1}, example: shopify}
    post:
      operationId: retryInbound
      tags: [Inbound endpoints]
      summary: Retry the kept requests of an inbound endpoint
      description: "Runs them through the endpoint's current plugin, oldest first, and stores their events. It needs a plugin. A request that fails again or is rejected stays, and so do later ones with its ordering key. Repeat the call with `cursor` until `next_cursor` is null. Repeating a call stores no event twice."
      requestBody:
        content:
          application/json:
            schema: {type: object, additionalProperties: false, properties: {cursor: {type: [string, 'null'], description: The `next_cursor` of the call before.}}}
            example: {}
      responses:
        "200":
          description: What this call has done.
          content:
            application/json:
              schema: {type: object, required: [success, data], additionalProperties: false, properties: {success: {const: true}, data: {$ref: '#/components/schemas/InboundRetry'}}}
        "409": {$ref: '#/components/responses/Conflict'}
  /api/inbound/{id}/test:
    parameters:
      - {name: id, in: path, required: true, description: "The endpoint's id or name.", schema: {type: string, minLength: 1}, example: shopify}
    post:
      operationId: testInbound
      tags: [Inbound endpoints]
      summary: Test an inbound endpoint with a sample request
      description: "Shows the events and the response that a request would cause. It needs no signature, and nothing is stored. One of `plugin`, `source` and `module` can take the place of the endpoint's plugin."
      requestBody:
        content:
          application/json:
            schema: {$ref: '#/components/schemas/InboundTest'}
            example: {request: {headers: {x-shopify-topic: orders/create}, body: {id: 1001}}}
      responses:
        "200":
          description: The result, also if the plugin failed.
          content:
            application/json:
              schema: {type: object, required: [success, data], additionalProperties: false, properties: {success: {const: true}, data: {$ref: '#/components/schemas/InboundTestResult'}}}
components:
  schemas:
    InboundInput:
      type: object
      additionalProperties: false
      properties:
        name: &name {type: string, pattern: '^[A-Za-z0-9_-]{1,40}$', description: "The first word of the endpoint's event types, as in `shopify.orders.create`. It can't be changed."}
        provider: &provider {enum: [shopify, woocommerce, stripe, github, standard-webhooks, custom], description: "The system that sends the requests."}
        secret: &secret {type: [string, 'null'], minLength: 1, maxLength: 500, x-secret: write-only, description: "The provider's signing secret, or a token. `***` and null keep the stored one. A new endpoint with null refuses all events until it has a secret."}
        previous_secret_expires_at: {anyOf: [{type: string, format: date-time}, {type: integer}, {type: 'null'}], description: "When the replaced secret stops being valid. A time in the past ends it now. Null changes nothing."}
        signature: &signature {anyOf: [{$ref: '#/components/schemas/Signature'}, {type: 'null'}], description: "With `custom`: how the sender signs. Without it, the sender sends the secret as a token."}
        token_header: &token_header {type: [string, 'null'], maxLength: 100, description: "With `custom`: the header that has the token. By default it is in `Authorization`, or in the parameter `token`."}
        topic: &topic {type: [string, 'null'], description: "A CEL expression with `headers` and `body` for the part of the event type after the name. By default it is the provider's topic."}
        event_id: &event_id {type: [string, 'null'], description: "A CEL expression for the id by which a repeated request of the same topic is recognized. By default it is the provider's id."}
        ordering_key: &ordering_key {type: [string, 'null'], description: "A CEL expression for the event's ordering key. By default it is the id of the order, product or other object for Shopify, WooCommerce, Stripe and GitHub."}
        event_time: &event_time {type: [string, 'null'], description: "A CEL expression for the event's `created_at`: a timestamp, a date with a time (UTC if it has no zone), or Unix seconds or milliseconds. The default is `X-Shopify-Triggered-At` for Shopify, `date_modified_gmt` for WooCommerce and `created` for Stripe. The event gets the node's time if the value is missing, null, invalid, before 1990 or over five minutes ahead."}
        plugin: &plugin {anyOf: [{$ref: '#/components/schemas/InboundPlugin'}, {type: 'null'}], description: "Turns each verified request into events and a response."}
        on_failed_trial: {enum: [save, reject, null], description: "A new plugin or config is tried on each topic that the endpoint has received. If it fails on a request that the endpoint accepts now, `save`, the default, gives a warning. `reject` saves nothing, and the response is 409 with the code `trial_failed`."}
        kept_requests: {description: Ignored.}
        id: {description: Ignored.}
        url: {description: Ignored.}
        last_request: {description: Ignored.}
        created_at: {description: Ignored.}
        updated_at: {description: Ignored.}
    PlannedInbound:
      type: object
      required: [name, provider]
      additionalProperties: false
      properties:
        name: *name
        provider: *provider
        secret: *secret
        signature: *signature
        token_header: *token_header
        topic: *topic
        event_id: *event_id
        ordering_key: *ordering_key
        event_time: *event_time
        plugin: *plugin
    InboundPlugin:
      type: object
      required: [name]
      additionalProperties: false
      properties:
        name: {type: string, description: "`split` for the newest version, `split@3` for version 3.", examples: [split]}
        config: {type: [object, 'null'], description: 'At most 16 KiB, stored encrypted. Keys that can only read get `{"***": "***"}`. Sending that keeps the stored config.'}
        on_error: {enum: [refuse, keep, null], description: "What happens to a request on which the plugin fails. `keep`, the default, answers 200, and stores the request encrypted until it is retried or erased. `refuse` answers 503 and stores nothing, for data that must reach no disk. An update that leaves it out keeps the stored value."}
    KeptRequest:
      type: object
      description: "While a node of version 0.6.0 holds the request, only `event_id` may be set."
      required: [event_id, at, event, reason]
      additionalProperties: false
      properties:
        event_id: {type: string, description: The request's event `delivery.inbound_failed`. Erasing it deletes the request.}
        at: {type: [string, 'null'], format: date-time, description: When the request arrived.}
        event: {type: [string, 'null'], description: "The event type of the request's topic.", examples: [shopify.orders.create]}
        reason: {type: [string, 'null'], description: Why the request was kept. A retry doesn't change it.}
    InboundRetry:
      type: object
      required: [retried, events, failed, waiting, failures, next_cursor]
      additionalProperties: false
      properties:
        retried: {type: integer, description: Requests that have passed and are no longer kept.}
        events: {type: integer, description: New events of these requests.}
        failed: {type: integer, description: Requests that have failed again.}
        waiting: {type: integer, description: Requests that stay behind a failed one with their ordering key.}
        failures:
          type: array
          description: The first 10 of the failed requests.
          items: {type: object, required: [event_id, reason], additionalProperties: false, properties: {event_id: {type: string, description: The request's event `delivery.inbound_failed`. Erasing it deletes the request.}, reason: {type: string}}}
        next_cursor: {type: [string, 'null'], description: Null if every request has had its turn.}
    Inbound:
      type: object
      required: [id, url, name, provider, secret, signature, token_header, topic, event_id, ordering_key, event_time, plugin, previous_secret_expires_at, last_request, kept_requests, created_at, updated_at]
      additionalProperties: false
      properties:
        id: {type: string, examples: [in_5c0f6a1d9e2b47c8a3f1d07b6e94c215]}
        url: {type: string, description: Where the provider sends its requests., examples: ['https://in.example.com/in/in_5c0f6a1d9e2b47c8a3f1d07b6e94c215']}
        name: {type: string, examples: [shopify]}
        provider: *provider
        secret: {type: [string, 'null'], description: "`***`, or null if no secret is set yet."}
        signature: *signature
        token_header: *token_header
        topic: *topic
        event_id: *event_id
        ordering_key: *ordering_key
        event_time: *event_time
        plugin: *plugin
        previous_secret_expires_at: {type: [string, 'null'], format: date-time, description: Null if only one secret is valid.}
        last_request: {anyOf: [{$ref: '#/components/schemas/InboundRequest'}, {type: 'null'}], description: Null if no node has had a request since it started.}
        kept_requests: {type: integer, description: How many requests wait for a retry.}
        created_at: {type: string, format: date-time}
        updated_at: {type: string, format: date-time}
    InboundRequest:
      type: object
      required: [at, result, status, message, warnings, event, event_id, events, bytes, address]
      additionalProperties: false
      properties:
        at: {type: string, format: date-time}
        result: {enum: [accepted, duplicate, ping, no_event, kept, no_secret, no_signature, wrong_signature, wrong_time, wrong_method, too_large, incomplete, not_stored, rejected, plugin_failed], description: "All but the first five are refusals. `no_event` and `rejected` are decisions of the plugin."}
        status: {type: integer, description: The status of the response.}
        message: {type: [string, 'null'], description: "Why the request was refused or kept, and what to do."}
        warnings: {type: array, items: {type: string}, description: "Problems that are no reason to refuse, such as an expression that failed."}
        event: {type: [string, 'null'], description: The event's type. Null unless the request was verified.}
        event_id: {type: [string, 'null'], description: "Null unless the event is stored. For a kept request, that of its `delivery.inbound_failed`."}
        events: {type: integer, description: "How many events the request has, if all are stored. `event` and `event_id` are those of the first."}
        bytes: {type: integer, description: The size of the body.}
        address: {type: string, description: The IP address of the sender.}
    InboundSample:
      type: object
      description: A request to an inbound endpoint.
      additionalProperties: false
      properties:
        method: {type: string, default: POST}
        headers: {type: object, additionalProperties: {type: string}}
        query: {type: object, additionalProperties: {type: string}}
        body: {description: "Any JSON. A string is the text of the body."}
    InboundTest:
      type: object
      description: Without `request`, a sample of the endpoint's provider is used.
      additionalProperties: false
      properties:
        request: {$ref: '#/components/schemas/InboundSample'}
        kept: {type: boolean, description: Uses the oldest kept request in place of `request`.}
        event_id: {type: string, description: "Uses the data of one of the endpoint's events as the body, in place of `request`. The headers are those of a sample."}
        ordering_key: {type: string, description: "With `event_id`: selects one of several events with this id."}
        plugin: {type: string, description: "An uploaded plugin, such as `split` or `split@3`."}
        source: {type: string, description: A script in JavaScript.}
        module: {type: string, contentEncoding: base64, description: A WebAssembly module.}
        config: {type: [object, 'null'], description: "By default, that of the endpoint's plugin."}
    InboundTestResult:
      type: object
      required: [result, error, input, events, response, response_headers, warnings, logs, duration_us, fuel, memory_bytes]
      additionalProperties: false
      properties:
        result: {enum: [accepted, ping, no_event, rejected, wrong_method, too_large, plugin_failed]}
        error: {type: [string, 'null'], description: Why the plugin failed.}
        input: {$ref: '#/components/schemas/InboundSample'}
        events:
          type: array
          items:
            type: object
            required: [event, id, ordering_key, created_at, data]
            additionalProperties: false
            properties:
              event: {type: string}
              id: {type: [string, 'null'], description: Null if a repeated request would make a second event.}
              ordering_key: {type: [string, 'null']}
              created_at: {type: [string, 'null'], format: date-time, description: "Null if the event would get the node's time. If the request has a time that can't be used, `warnings` says why."}
              data: {type: object}
        response:
          type: [object, 'null']
          description: Null if the sender gets the usual response.
          required: [status, content_type, body]
          additionalProperties: false
          properties:
            status: {type: integer}
            content_type: {type: string}
            body: {type: string}
        response_headers: {type: object, additionalProperties: {type: string}, description: Those that the plugin has set.}
        warnings: {type: array, items: {type: string}}
        logs: {$ref: '#/components/schemas/PluginLogs'}
        duration_us: {type: integer, minimum: 0}
        fuel: {type: integer, minimum: 0}
        memory_bytes: {type: integer, minimum: 0}
