paths:
  /api/webhooks/{id}/preview:
    parameters: [{$ref: '#/components/parameters/WebhookId'}]
    post:
      operationId: previewWebhook
      tags: [Webhooks]
      summary: Preview a change of a webhook
      description: |
        Runs the newest 1,000 events that the webhook subscribes to, now or after the change, through its current and its changed settings, and compares the results. Nothing is sent or stored. The response takes at most about 10 s.
        Method, URL, body, the webhook's own headers and those of plugins are compared. Signatures and authentication are not, and both versions count as active. Rules for responses are not previewed.
      requestBody:
        required: true
        description: "The body of a change, such as `filter`, `plugins` or `events`. At most 256 KiB."
        content:
          application/json:
            schema: {$ref: '#/components/schemas/WebhookChange'}
            example: {filter: data.total > 100}
      responses:
        "200":
          description: The result.
          content:
            application/json:
              schema: {type: object, required: [success, data], additionalProperties: false, properties: {success: {const: true}, data: {$ref: '#/components/schemas/Preview'}, warnings: {$ref: '#/components/schemas/Warnings'}}}
              example:
                success: true
                data:
                  webhook_id: 550e8400-e29b-41d4-a716-446655440000
                  webhook_name: Orders
                  events: 1000
                  same: 999
                  changed: 0
                  newly_dropped: 1
                  newly_delivered: 0
                  newly_failing: 0
                  skipped: 0
                  timed_out: false
                  differences:
                    - kind: newly_dropped
                      event_id: evt_1
                      event: order.created
                      before: {outcome: delivered, reason: '', request: {method: POST, url: 'https://your-app.com/webhooks/orders', headers: {Content-Type: application/json}, body: '{"id":"evt_1","event":"order.created","created_at":"2025-01-16T10:30:00Z","data":{"total":99.99}}'}}
                      after: {outcome: dropped, reason: the filter does not match, request: null}
  /api/plugins/{name}/preview:
    parameters: [{name: name, in: path, required: true, description: "The plugin's name, without a version. The plugin doesn't have to exist.", schema: {$ref: '#/components/schemas/PluginName'}, example: redact}]
    post:
      operationId: previewPlugin
      tags: [Plugins]
      summary: Preview an upload
      description: "Checks and tries a script or module as an upload does, but creates no version. Then it makes a preview for each webhook that would use the new version at once, because it names none. These previews share 10 s. Nothing is sent or stored. If the module can't be used, the response is 400 with the field `module` and the reason."
      parameters:
        - {name: event, in: query, description: "The event type whose sample is used for the test, as in an upload.", schema: {type: string, minLength: 1, maxLength: 128}, example: order.created}
      requestBody:
        required: true
        description: The same as in an upload.
        content:
          application/wasm:
            schema: {type: string, format: binary}
          text/javascript:
            schema: {type: string}
            example: "export default function transform(event, ctx) { delete event.data.email; return event }"
          application/javascript:
            schema: {type: string}
          text/typescript:
            schema: {type: string}
      responses:
        "200":
          description: The result.
          content:
            application/json:
              schema: {type: object, required: [success, data], additionalProperties: false, properties: {success: {const: true}, data: {$ref: '#/components/schemas/PluginPreview'}, warnings: {$ref: '#/components/schemas/Warnings'}}}
              example:
                success: true
                data:
                  trial: {event: order.created, decision: output, duration_us: 12, fuel: 4711, memory_bytes: 131072}
                  webhooks: [{webhook_id: 550e8400-e29b-41d4-a716-446655440000, webhook_name: Orders, events: 1000, same: 1000, changed: 0, newly_dropped: 0, newly_delivered: 0, newly_failing: 0, skipped: 0, timed_out: false, differences: []}]
                  left_out: 0
                  pinned: 0
components:
  schemas:
    Preview:
      type: object
      description: What a change of a webhook would do with the newest events.
      required: [webhook_id, webhook_name, events, same, changed, newly_dropped, newly_delivered, newly_failing, skipped, timed_out, differences]
      additionalProperties: false
      properties:
        webhook_id: {type: string, format: uuid}
        webhook_name: {type: string}
        events: {type: integer, minimum: 0, maximum: 1000, description: "How many events were looked at: the sum of the six counts."}
        same: {type: integer, minimum: 0, description: "Both versions send the same request, both drop the event, or both fail."}
        changed: {type: integer, minimum: 0, description: The requests differ.}
        newly_dropped: {type: integer, minimum: 0, description: Only the changed version drops the event.}
        newly_delivered: {type: integer, minimum: 0, description: Only the changed version delivers the event.}
        newly_failing: {type: integer, minimum: 0, description: "The filter or a plugin fails only in the changed version, whatever `on_error` does then."}
        skipped: {type: integer, minimum: 0, description: "The event's data was erased or is no longer stored."}
        timed_out: {type: boolean, description: Whether older events were left out because the time ran out.}
        differences:
          type: array
          maxItems: 12
          description: Up to three examples of each kind, newest first. There are fewer if their bodies are large.
          items: {$ref: '#/components/schemas/Difference'}
    Difference:
      type: object
      description: An event that a webhook treats differently after a change.
      required: [kind, event_id, event, before, after]
      additionalProperties: false
      properties:
        kind: {enum: [changed, newly_dropped, newly_delivered, newly_failing]}
        event_id: {type: string}
        event: {type: string, description: The event type.}
        before: {$ref: '#/components/schemas/PreviewOutcome'}
        after: {$ref: '#/components/schemas/PreviewOutcome'}
    PreviewOutcome:
      type: object
      description: What a version of a webhook does with an event.
      required: [outcome, reason, request]
      additionalProperties: false
      properties:
        outcome: {enum: [delivered, dropped, failed]}
        reason: {type: string, description: "Why the event is skipped, or what has failed; otherwise empty."}
        request: {anyOf: [{$ref: '#/components/schemas/Message'}, {type: 'null'}], description: "The request, if the event is delivered. Signatures and the webhook's secrets in the URL and the headers are `***`."}
    PluginPreview:
      type: object
      description: What the upload of a plugin version would do.
      required: [trial, webhooks, left_out, pinned]
      additionalProperties: false
      properties:
        trial: {$ref: '#/components/schemas/PluginTrial'}
        webhooks: {type: array, items: {$ref: '#/components/schemas/Preview'}}
        left_out: {type: integer, minimum: 0, description: The number of webhooks for which no time was left.}
        pinned: {type: integer, minimum: 0, description: "The number of webhooks that were not compared, because they name a version."}
