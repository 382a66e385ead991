components:
  securitySchemes:
    key:
      type: http
      scheme: bearer
      description: |
        Send an API key as `Authorization: Bearer erk_…`. Create keys with `POST /api/keys`, or set an admin key with the flag `--admin-key-file`. No key is needed as long as edgerelay listens on localhost only and no key was ever created.

        A key has one of these roles. `admin` can do everything in every tenant. `monitor` can read `/metrics` and `GET /api/cluster`, and nothing else. The other roles belong to one tenant: `manage` can do everything there, `send` can only publish events, `read` can read everything except secrets, and `support` can also replay failed deliveries, resend events and cancel these jobs.

        Keys that can't change webhooks see `***` instead of their secrets: header values, the URL's query, the part of the URL's path that looks like a token (16 or more characters with letters and digits), and plugin configs (`{"***": "***"}`). If you send `***` back in a change, the stored value is kept.
  parameters:
    RequestId:
      name: X-Request-Id
      in: header
      description: "Your id for this request: 1 to 128 characters of `A-Za-z0-9-_.:+/=@`. If it is missing or invalid, the server generates one."
      schema: {type: string}
      example: checkout-4711
    TenantHeader:
      name: Edgerelay-Tenant
      in: header
      description: "The tenant to use, for admin keys. By default `default`. Other keys always use their own tenant."
      schema: {$ref: '#/components/schemas/StoreName'}
    Tenant:
      name: tenant
      in: query
      description: The same as the header Edgerelay-Tenant. Returns 400 if the two differ.
      schema: {$ref: '#/components/schemas/StoreName'}
    TraceParent:
      name: traceparent
      in: header
      description: "The trace that the published events belong to (W3C Trace Context). Receivers get it with each delivery. An invalid value is ignored."
      schema: {type: string}
      example: 00-4bf92f3577b34da6a3ce929d0e0e4736-00f067aa0ba902b7-01
    TraceState:
      name: tracestate
      in: header
      description: "More about the trace, for tracing systems. Receivers get up to 512 bytes of it."
      schema: {type: string}
      example: vendor=value
    IdempotencyKey:
      name: Idempotency-Key
      in: header
      description: "Makes the request safe to repeat. For 24 hours, the same request with the same key returns the first response and does nothing else; a different request with the same key returns 409. The formatting of a JSON body and the order of its keys don't matter, and the quoted and the bare form are the same key. Generate a new random key for each operation. Tests of plugins and filters change nothing, so they ignore the key and run again."
      schema: {$ref: '#/components/schemas/IdempotencyKey'}
      example: 9b1deb4d-3b7d-4bad-9bdd-2b0d7b3dcb6d
    IfMatch:
      name: If-Match
      in: header
      description: "The `ETag` that you have read, a list of such tags, or `*` for any existing version. If the resource has another version, nothing is changed, and the status is 412. A tenant has the tag of its settings, and a plugin that of its newest version."
      schema: {type: string}
    Limit:
      name: limit
      in: query
      description: Maximum number of rows per page. A page with large events may have fewer.
      schema: {type: integer, minimum: 1, maximum: 200, default: 50}
    Cursor:
      name: cursor
      in: query
      description: "The `next_cursor` of the previous page of this list. Leave it out for the first page. Paging is stable while new rows are added."
      schema: {type: string}
    Since:
      name: since
      in: query
      description: "Only rows from this time on, as RFC 3339 or Unix seconds."
      schema: {$ref: '#/components/schemas/TimeOrSeconds'}
      example: 2025-01-16T10:30:00Z
    Until:
      name: until
      in: query
      description: "Only rows up to this time, as RFC 3339 or Unix seconds. It must not be before `since`."
      schema: {$ref: '#/components/schemas/TimeOrSeconds'}
      example: 2025-01-16T11:30:00Z
    WebhookId:
      name: id
      in: path
      required: true
      description: The webhook's `id`.
      schema: {type: string, minLength: 1}
      example: 550e8400-e29b-41d4-a716-446655440000
  headers:
    X-Request-Id:
      description: "The request's id: the one that you sent, or a generated one."
      required: true
      schema: {type: string, pattern: '^[A-Za-z0-9_.:+/=@-]{1,128}$'}
    ETag:
      description: "The version of the resource, for `If-Match`. It doesn't cover statistics."
      schema: {type: string}
    Retry-After:
      description: Seconds to wait before a retry.
      required: true
      schema: {type: integer, minimum: 1}
    Idempotent-Replayed:
      description: "`true` if this is the stored response of an earlier request with the same Idempotency-Key. Nothing was done."
      schema: {const: 'true'}
  schemas:
    IdempotencyKey: {type: string, minLength: 1, description: "Any text of up to 255 bytes, or a string of RFC 9651: up to 1,024 printable ASCII characters in double quotes, with a backslash before each quote and backslash."}
    StoreName: {type: string, pattern: '^[a-z0-9][a-z0-9_-]{0,62}$', examples: [default]}
    Seconds: {type: string, format: date-time, pattern: '^\d{4}-\d\d-\d\dT\d\d:\d\d:\d\dZ$', examples: ['2025-01-16T10:30:00Z']}
    Milliseconds: {type: string, format: date-time, pattern: '^\d{4}-\d\d-\d\dT\d\d:\d\d:\d\d\.\d{3}Z$', examples: ['2025-01-16T10:30:00.125Z']}
    TimeOrSeconds:
      anyOf:
        - {type: string, format: date-time}
        - {type: integer, exclusiveMinimum: -1099511627776, exclusiveMaximum: 1099511627776}
    NextCursor:
      type: [string, 'null']
      description: "Pass this as `?cursor=` to get the next page; null on the last page."
    StoredSince:
      anyOf: [{$ref: '#/components/schemas/Milliseconds'}, {type: 'null'}]
      description: "Only on a page without rows: the list covers all events that were accepted after this time. Older ones may have been deleted by the retention or for disk space. Null if no recent events are stored. Missing while a partition can't be read. The search has only come this far if `next_cursor` is null."
    Warnings:
      type: array
      minItems: 1
      description: "Likely mistakes in the request. `partition_unavailable` means that this response lacks data because too many nodes are down. Absent if there are no warnings."
      items: {$ref: '#/components/schemas/Warning'}
    Warning:
      type: object
      required: [code, message]
      additionalProperties: false
      properties:
        code:
          type: string
          description: "For programs; never changes."
          enum: [destination_refused, insecure_url, format_refused, ip_unreachable, number_not_exact, retry_exceeds_retention, rate_unreachable, ordering_key_missing, out_of_order, resend_running, notices_with_events, type_in_use, type_visible, pattern_not_checked, sample_removed, schema_refuses_events, schema_not_previewed, type_unknown, type_removed, api_closed, webhook_held, delivery_waits, past_retention, before_webhook, webhook_changed, failed_at_sender, large_body, plugin_unpinned, plugin_trial_failed, plugin_trial_incomplete, plugin_config_removed, plugin_removed, filter_fails, secret_replaced, secret_kept, refresh_token_kept, refresh_token_in_use, tls_unused, certificate_expires, partition_unavailable, channels_hidden, rules_not_previewed, batch_not_previewed, nested_array, same_for_all_items, latest_only_with_plugins, latest_only_not_subscribed, latest_only_not_previewed, not_pruned, url_in_use, references_missing, reference_not_in_sample, erasure_incomplete, secret_missing, event_id_missing, no_recent_event_matches]
        message: {type: string, minLength: 1}
        field: {type: string, minLength: 1}
    Fault:
      type: object
      required: [code, message]
      additionalProperties: false
      properties:
        code:
          type: string
          description: "For programs; never changes."
          enum: [invalid, unauthorized, forbidden, not_found, method_not_allowed, request_timeout, conflict, id_conflict, precondition_failed, unconfirmed, trial_failed, too_large, unsupported_media_type, headers_too_large, overloaded, internal, unavailable, meta_unavailable, outcome_unknown]
        reason:
          type: string
          description: "Tells some errors of one code apart; never changes. `no_route`: the API has no such path. `batch_too_costly`: earlier events of the batch have used up its time for schemas, so send this event again in a smaller batch. `outdated`: the object was changed at the same time."
          enum: [no_route, batch_too_costly, outdated]
        message:
          type: string
          minLength: 1
          description: "What is wrong and how to fix it. Understandable without `code` and `field`."
        field:
          type: string
          minLength: 1
          description: "The field, parameter or header at fault, if it is a single one."
        id:
          type: string
          description: "With `outcome_unknown`: the event's id. Publishing the event again with this id is safe."
    Failed:
      type: object
      required: [success, error]
      additionalProperties: false
      properties:
        success: {const: false}
        error: {$ref: '#/components/schemas/Fault'}
    Gone:
      type: object
      required: [success, data]
      additionalProperties: false
      properties:
        success: {const: true}
        data:
          type: object
          required: [id]
          additionalProperties: false
          properties:
            id: {type: string, description: The id of what was deleted.}
  responses:
    Invalid:
      description: "The request is invalid; `field` names the field at fault."
      content:
        application/json:
          schema: {allOf: [{$ref: '#/components/schemas/Failed'}, {properties: {error: {properties: {code: {const: invalid}}}}}]}
          example: {success: false, error: {code: invalid, message: timeout_seconds must be a whole number from 1 to 120, field: timeout_seconds}}
    Unauthorized:
      description: "The API key is missing, invalid or expired."
      headers: {WWW-Authenticate: {required: true, schema: {const: Bearer}}}
      content:
        application/json:
          schema: {allOf: [{$ref: '#/components/schemas/Failed'}, {properties: {error: {properties: {code: {const: unauthorized}}}}}]}
          example: {success: false, error: {code: unauthorized, message: 'an API key is required; send it in the header Authorization: Bearer YOUR_KEY'}}
    Forbidden:
      description: "The API key's role or tenant doesn't allow this request. Before the first key is created: the request may come from another machine or website."
      content:
        application/json:
          schema: {allOf: [{$ref: '#/components/schemas/Failed'}, {properties: {error: {properties: {code: {const: forbidden}}}}}]}
          example: {success: false, error: {code: forbidden, message: this request needs an API key with the role manage or admin; yours has the role read}}
    NotFound:
      description: "Not found, or it belongs to another tenant; or the tenant in the request doesn't exist."
      content:
        application/json:
          schema: {allOf: [{$ref: '#/components/schemas/Failed'}, {properties: {error: {properties: {code: {const: not_found}}}}}]}
          example: {success: false, error: {code: not_found, message: no such webhook; GET /api/webhooks lists yours}}
    MethodNotAllowed:
      description: "The route doesn't support this method."
      headers: {Allow: {required: true, description: The supported methods., schema: {type: string, minLength: 1}}}
      content:
        application/json:
          schema: {allOf: [{$ref: '#/components/schemas/Failed'}, {properties: {error: {properties: {code: {const: method_not_allowed}}}}}]}
          example: {success: false, error: {code: method_not_allowed, message: 'this route supports only DELETE, GET, HEAD, OPTIONS, PATCH, PUT'}}
    TooSlow:
      description: "The request took too long to arrive: more than 10 s for the headers and a body of up to 16 KiB, or more than 30 s for a larger body. The connection is closed."
      content:
        application/json:
          schema: {allOf: [{$ref: '#/components/schemas/Failed'}, {properties: {error: {properties: {code: {const: request_timeout}}}}}]}
          example: {success: false, error: {code: request_timeout, message: 'the request took too long to arrive; its headers and a body of up to 16 KiB must arrive within 10 s, a larger body within 30 s'}}
    Conflict:
      description: "The current state doesn't allow this request. With an Idempotency-Key: the key was used for a different request, or the first request with it is still in progress (then there is a `Retry-After`)."
      headers: {Retry-After: {description: Seconds to wait before a retry., schema: {type: integer, minimum: 1}}}
      content:
        application/json:
          schema: {allOf: [{$ref: '#/components/schemas/Failed'}, {properties: {error: {properties: {code: {enum: [conflict, id_conflict]}}}}}]}
          example: {success: false, error: {code: conflict, message: this Idempotency-Key was used for a different request in the last 24 hours; use a new one, field: Idempotency-Key}}
    Unconfirmed:
      description: "Nothing was changed. Show the message to your user, then repeat the request with the header `Edgerelay-Ask-First: false`. A change gets this response if it removes a plugin while deliveries wait or have failed. With `Edgerelay-Ask-First: true`, so does a resend that would get the warning `out_of_order` (an ordered webhook gets old events after newer ones of their ordering keys) or `before_webhook` (it gets events from before it was created)."
      content:
        application/json:
          schema: {allOf: [{$ref: '#/components/schemas/Failed'}, {properties: {error: {properties: {code: {const: unconfirmed}}}}}]}
          example: {success: false, error: {code: unconfirmed, message: 'saved credentials (auth) are used at https://new.example after this change'}}
    PreconditionFailed:
      description: "`If-Match` is not the current `ETag`. Nothing was changed."
      content:
        application/json:
          schema: {allOf: [{$ref: '#/components/schemas/Failed'}, {properties: {error: {properties: {code: {const: precondition_failed}}}}}]}
          example: {success: false, error: {code: precondition_failed, message: 'the resource was changed or deleted since it was read, so If-Match is not its current ETag; read it again, then repeat your change', field: If-Match}}
    TooLarge:
      description: "The request body is too large, compressed or uncompressed. The response is sent before the whole body has arrived; the server then reads and ignores up to 64 MiB of it, for up to 2 s."
      content:
        application/json:
          schema: {allOf: [{$ref: '#/components/schemas/Failed'}, {properties: {error: {properties: {code: {const: too_large}}}}}]}
          example: {success: false, error: {code: too_large, message: 'the event would be delivered with 1200013 bytes, more than the limit of 1048576, the most that --max-event-bytes allows; shorten data, or send a link to the rest', field: data}}
    UnsupportedMediaType:
      description: "The Content-Type is missing or not supported, the charset isn't UTF-8, or the Content-Encoding isn't gzip."
      headers: {Accept-Encoding: {description: "Present if the Content-Encoding isn't supported.", schema: {const: gzip}}}
      content:
        application/json:
          schema: {allOf: [{$ref: '#/components/schemas/Failed'}, {properties: {error: {properties: {code: {const: unsupported_media_type}}}}}]}
          example: {success: false, error: {code: unsupported_media_type, message: Content-Type must be application/json}}
    Overloaded:
      description: "This tenant or customer sends too much, or the tenant has too many waiting deliveries. If `field` is `customer`, only an event's customer has too many. Nothing was changed."
      headers: {Retry-After: {$ref: '#/components/headers/Retry-After'}}
      content:
        application/json:
          schema: {allOf: [{$ref: '#/components/schemas/Failed'}, {properties: {error: {properties: {code: {const: overloaded}}}}}]}
          example: {success: false, error: {code: overloaded, message: events are being published faster than this node can store them; retry in 1 s}}
    HeadersTooLarge:
      description: "The request line and headers, or the trailers, exceed 16 KiB. The connection is closed."
      content:
        application/json:
          schema: {allOf: [{$ref: '#/components/schemas/Failed'}, {properties: {error: {properties: {code: {const: headers_too_large}}}}}]}
          example: {success: false, error: {code: headers_too_large, message: 'the request line and headers, or the trailers, are larger than 16 KiB; send fewer or shorter headers'}}
    Internal:
      description: "Internal error. The server's log has details under the X-Request-Id."
      content:
        application/json:
          schema: {allOf: [{$ref: '#/components/schemas/Failed'}, {properties: {error: {properties: {code: {const: internal}}}}}]}
          example: {success: false, error: {code: internal, message: internal error; the server's log has details under the request id req_c7d1a2b3e4f50617}}
    Unavailable:
      description: "`unavailable`: nothing was changed, because there is no leader, the disk is full or the node is shutting down. `meta_unavailable`: nothing was changed, because this node has lost contact with the majority of the cluster. `outcome_unknown`: the request may or may not have taken effect; publishing an event again with the same `id` is safe."
      headers: {Retry-After: {$ref: '#/components/headers/Retry-After'}}
      content:
        application/json:
          schema: {allOf: [{$ref: '#/components/schemas/Failed'}, {properties: {error: {properties: {code: {enum: [unavailable, meta_unavailable, outcome_unknown]}}}}}]}
          example: {success: false, error: {code: outcome_unknown, message: it is not known whether this was accepted; send it again with the same id or Idempotency-Key; retry in 1 s, id: evt_550e8400e29b41d4a716446655440000}}
