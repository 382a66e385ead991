paths:
  /api/plugins:
    get:
      operationId: listPlugins
      tags: [Plugins]
      summary: List plugins
      description: Lists the newest version of each plugin by name.
      parameters: [{$ref: '#/components/parameters/Limit'}, {$ref: '#/components/parameters/Cursor'}]
      responses:
        "200": {$ref: '#/components/responses/Plugins'}
    post:
      operationId: pushPlugin
      tags: [Plugins]
      summary: Upload a plugin
      description: |
        Creates the next version of a plugin. Versions never change: `redact@3` is always the same module, and `redact` is the newest version. Uploading the newest version again returns that version.
        The module is first checked, compiled and started. If that fails, nothing is created, and the response is 400 with the field `module` and the reason. Then the plugin is tried on a sample event with the configs of the webhooks that will use the new version, or else of those that name a version, or else without a config. If it fails on the sample, a stored event that the new version delivers replaces the sample. At most ten combinations of config and event type are tried. `trial` has the result: the first failure, or else the last run. A failure is only a warning, unless you set `on_failed_trial`.
        Webhooks that use the plugin without a version switch to the new one for every event that is published after this response.
      parameters:
        - {name: name, in: query, required: true, description: "The plugin's name: up to 64 characters of `a-z`, `0-9`, `_` and `-`, starting with a letter or digit.", schema: {$ref: '#/components/schemas/PluginName'}, example: redact}
        - {name: event, in: query, description: The event type whose sample is used for the test. By default the first one with a sample that the webhook gets., schema: {type: string, minLength: 1, maxLength: 128}, example: order.created}
        - {name: on_failed_trial, in: query, description: "With `reject`, no version is created if the test fails and webhooks would use the version at once, because they name none. The response is then 409 with the code `trial_failed`. Ask the user, and send the request again without this parameter.", schema: {enum: [create, reject], default: create}}
      requestBody:
        required: true
        description: "The .wasm file or a script without imports, by default at most 8 MiB (flag `--plugin-module-bytes`). TypeScript is stored as JavaScript, without its types and comments."
        content:
          application/wasm:
            schema: {type: string, format: binary}
          text/javascript:
            schema: {type: string}
            example: "export default function transform(event, ctx) { event.data.total = event.data.total.toFixed(2) }"
          application/javascript:
            schema: {type: string}
          text/typescript:
            schema: {type: string}
      responses:
        "201":
          description: The plugin version.
          content:
            application/json:
              schema: {type: object, required: [success, data], additionalProperties: false, properties: {success: {const: true}, data: {allOf: [{$ref: '#/components/schemas/Plugin'}, {required: [compile_ms]}]}, warnings: {$ref: '#/components/schemas/Warnings'}}}
              example:
                success: true
                data: {name: redact, version: 3, sha256: 9f86d081884c7d659a2feaa0c55ad015a3bf4f1b2b0b822cd15d6c15b0f00a08, size: 60211, exports: [edgerelay_abi_v1, memory, transform], used_by: [], used_by_inbound: [], quarantined: [], failing: false, trial: {event: order.created, decision: output, duration_us: 12, fuel: 4711, memory_bytes: 131072}, stats: {calls: 0, errors: 0, average_duration_us: null, durations: [{up_to_us: 5, calls: 0}, {up_to_us: null, calls: 0}], memory_bytes: 196608}, created_at: '2025-01-16T10:30:00Z', compile_ms: 35.2}
        "409":
          description: "The tenant has too many plugin versions (`conflict`), or the test failed and you set `on_failed_trial` (`trial_failed`). With an Idempotency-Key, it can also be in use."
          headers: {Retry-After: {description: Seconds to wait before a retry., schema: {type: integer, minimum: 1}}}
          content:
            application/json:
              schema: {allOf: [{$ref: '#/components/schemas/Failed'}, {properties: {error: {properties: {code: {enum: [conflict, trial_failed]}}}}}]}
              example: {success: false, error: {code: trial_failed, message: 'the plugin redact failed in a test with the sample of order.created and the config of the webhook Orders: data.email is missing. No version was created, because it would be used at once by webhooks that name no version: 1'}}
  /api/plugins/{name}:
    parameters: [{$ref: '#/components/parameters/Plugin'}]
    get:
      operationId: getPlugin
      tags: [Plugins]
      summary: Get a plugin
      description: "Returns the newest version, or the one in the path."
      responses:
        "200":
          description: The plugin version.
          content:
            application/json:
              schema: {type: object, required: [success, data], additionalProperties: false, properties: {success: {const: true}, data: {$ref: '#/components/schemas/Plugin'}}}
    delete:
      operationId: deletePlugin
      tags: [Plugins]
      summary: Delete a plugin
      description: "Deletes one version, or all versions if the path has none. Returns 409 if a webhook uses it. Events that were already published with this version are still delivered through it. Version numbers are not reused."
      responses:
        "200":
          description: Deleted.
          content: {application/json: {schema: {$ref: '#/components/schemas/Gone'}, example: {success: true, data: {id: redact@3}}}}
        "409": {$ref: '#/components/responses/Conflict'}
  /api/plugins/{name}/versions:
    parameters: [{$ref: '#/components/parameters/Plugin'}]
    get:
      operationId: listPluginVersions
      tags: [Plugins]
      summary: List a plugin's versions
      description: "Lists the plugin's versions, newest first, without deleted ones."
      parameters: [{$ref: '#/components/parameters/Limit'}, {$ref: '#/components/parameters/Cursor'}]
      responses:
        "200": {$ref: '#/components/responses/Plugins'}
  /api/plugins/{name}/module:
    parameters: [{$ref: '#/components/parameters/Plugin'}]
    get:
      operationId: pullPlugin
      tags: [Plugins]
      summary: Download a plugin
      description: "Returns the newest version, or the one in the path, exactly as it was uploaded: a script or a module. TypeScript is returned as JavaScript."
      responses:
        "200":
          description: The script or module.
          headers:
            Content-Disposition: {required: true, description: "Suggests a file name, such as `redact@3.wasm`.", schema: {type: string}}
            Edgerelay-Size: {required: true, description: "The number of bytes. It shows a cut download even if a proxy has removed `Content-Length`.", schema: {type: integer}}
          content: {application/wasm: {schema: {type: string, format: binary}}, text/javascript: {schema: {type: string}}}
  /api/plugins/test:
    post:
      operationId: testCode
      tags: [Plugins]
      summary: Test code before its upload
      description: "Runs a script or module on an event without creating a version, and without sending or storing anything. The code is checked as in an upload: if it can't be used, the response is 400 with the field `source` or `module` and the reason."
      requestBody:
        required: true
        description: "The code, and either a published event (`event_id`) or one that you make up (`event` and `data`)."
        content:
          application/json:
            schema:
              type: object
              oneOf: [{required: [source]}, {required: [module]}]
              additionalProperties: false
              properties:
                source: {type: string, description: A script in JavaScript.}
                language: {const: javascript, description: The language of `source`.}
                module: {type: string, contentEncoding: base64, description: "Instead of `source`: a .wasm file in base64."}
                event_id: {type: string, maxLength: 128, description: The id of a published event.}
                ordering_key: {type: string, maxLength: 128, description: "The ordering key of a made-up event. With `event_id`, it selects one of several events with that id, and is empty for the event without a key."}
                customer: {type: [string, 'null'], maxLength: 128, description: "The customer of a made-up event. Default: the webhook's."}
                channels: {type: [array, 'null'], maxItems: 10, items: {type: string, maxLength: 64}, description: The channels of a made-up event.}
                event: {type: string, maxLength: 128, description: The event type.}
                data: {type: object, description: "The event's data. By default the sample of the event type. For a type without a sample, its newest event is used."}
                config: {anyOf: [{$ref: '#/components/schemas/PluginConfig'}, {type: 'null'}], description: "The plugin's config, as in a webhook."}
                webhook_id: {type: string, description: "The webhook whose URL, method, format and headers `request` shows. The plugin can read its id and name. Default: a webhook with the URL `https://receiver.example/webhook`."}
              dependentRequired: {data: [event], language: [source]}
              not: {required: [event, event_id]}
            example: {source: "export default function transform(event, ctx) { delete event.data.email }", language: javascript, event: order.created}
      responses:
        "200": {$ref: '#/components/responses/DryRun'}
        "409": {$ref: '#/components/responses/Conflict'}
  /api/plugins/{name}/test:
    parameters: [{$ref: '#/components/parameters/Plugin'}]
    post:
      operationId: testPlugin
      tags: [Plugins]
      summary: Test a plugin
      description: "Runs a plugin on an event without sending or storing anything. Without a body, uses the sample of the first event type that has one."
      requestBody:
        required: false
        description: "Either a published event (`event_id`) or one that you make up (`event` and `data`). At most 64 KiB plus four times the flag `--max-event-bytes`."
        content:
          application/json:
            schema:
              type: object
              additionalProperties: false
              properties:
                event_id: {type: string, maxLength: 128, description: The id of a published event.}
                ordering_key: {type: string, maxLength: 128, description: "The ordering key of a made-up event. With `event_id`, it selects one of several events with that id, and is empty for the event without a key."}
                customer: {type: [string, 'null'], maxLength: 128, description: "The customer of a made-up event. Default: the webhook's."}
                channels: {type: [array, 'null'], maxItems: 10, items: {type: string, maxLength: 64}, description: The channels of a made-up event.}
                event: {type: string, maxLength: 128, description: The event type.}
                data: {type: object, description: "The event's data. By default the sample of the event type. For a type without a sample, its newest event is used."}
                config: {anyOf: [{$ref: '#/components/schemas/PluginConfig'}, {type: 'null'}], description: "The plugin's config, as in a webhook."}
                webhook_id: {type: string, description: "The webhook whose URL, method, format and headers `request` shows. The plugin can read its id and name. Default: a webhook with the URL `https://receiver.example/webhook`."}
              dependentRequired: {data: [event]}
              not: {required: [event, event_id]}
            examples:
              made: {summary: A made-up event, value: {event: order.created, data: {order_id: ord_789, email: a@b.example}, config: {fields: [email]}}}
              past: {summary: A published event, value: {event_id: evt_550e8400e29b41d4a716446655440000}}
      responses:
        "200": {$ref: '#/components/responses/DryRun'}
        "409": {$ref: '#/components/responses/Conflict'}
  /api/webhooks/{id}/plugins/{name}/release:
    parameters: [{$ref: '#/components/parameters/WebhookId'}, {$ref: '#/components/parameters/Plugin'}]
    post:
      operationId: releasePlugin
      tags: [Plugins]
      summary: Try a stopped plugin again
      description: "The webhook's waiting deliveries are processed again. Returns 404 if the plugin is not stopped for this webhook."
      responses:
        "200": {$ref: '#/components/responses/Webhook'}
components:
  parameters:
    Plugin:
      name: name
      in: path
      required: true
      description: "The plugin's name, with or without a version: `redact@3`. A name without a version usually means the newest one."
      schema: {$ref: '#/components/schemas/PluginRef'}
      example: redact@3
  responses:
    DryRun:
      description: The result.
      content:
        application/json:
          schema: {type: object, required: [success, data], additionalProperties: false, properties: {success: {const: true}, data: {$ref: '#/components/schemas/DryRun'}}}
          example:
            success: true
            data:
              name: redact
              version: 3
              decision: output
              reason: ''
              logs: [{level: info, message: 1 field redacted}]
              duration_us: 12
              fuel: 4711
              memory_bytes: 131072
              headers: {X-Redacted: email}
              input: {id: evt_test_0123456789abcdef0123456789abcdef, event: order.created, created_at: '2025-01-16T10:30:00Z', data: {order_id: ord_789, email: a@b.example}}
              output: {id: evt_test_0123456789abcdef0123456789abcdef, event: order.created, created_at: '2025-01-16T10:30:00Z', data: {order_id: ord_789, email: '***'}}
    Plugins:
      description: One page of the list.
      content:
        application/json:
          schema: {type: object, required: [success, data, next_cursor], additionalProperties: false, properties: {success: {const: true}, data: {type: array, maxItems: 200, items: {allOf: [{$ref: '#/components/schemas/Plugin'}, {properties: {compile_ms: false}}]}}, next_cursor: {$ref: '#/components/schemas/NextCursor'}}}
  schemas:
    PluginName: {type: string, pattern: '^[a-z0-9][a-z0-9_-]{0,63}$', examples: [redact]}
    PluginRef: {type: string, pattern: '^[a-z0-9][a-z0-9_-]{0,63}(@[1-9][0-9]*)?$', examples: [redact, redact@3]}
    PluginConfig: {type: object, description: "The plugin's settings. At most 16 KiB as compact JSON. `{\"***\": \"***\"}` replaces a config that your API key can't read; if you send it back, the stored config is kept.", examples: [{fields: [email]}]}
    PluginUse:
      type: object
      required: [name, config, on_error]
      additionalProperties: false
      properties:
        name: {$ref: '#/components/schemas/PluginRef', description: "The plugin's name. With a version (`redact@3`), always that version; without one, the newest version at the time an event is published."}
        config: {anyOf: [{$ref: '#/components/schemas/PluginConfig'}, {type: 'null'}]}
        on_error: {enum: [retry, deliver_original, drop], description: "What happens if the plugin fails. `retry`: the attempt fails and is retried on schedule. `deliver_original`: the plugin is skipped. `drop`: the delivery fails at once."}
    PluginUseInput:
      type: object
      required: [name]
      additionalProperties: false
      properties:
        name: {$ref: '#/components/schemas/PluginRef'}
        config: {x-secret: config, anyOf: [{$ref: '#/components/schemas/PluginConfig'}, {type: 'null'}]}
        on_error: {enum: [retry, deliver_original, drop], default: retry}
    Plugin:
      type: object
      description: A version of a plugin.
      required: [name, version, sha256, size, exports, used_by, used_by_inbound, quarantined, failing, trial, stats, created_at]
      unevaluatedProperties: false
      properties:
        name: {$ref: '#/components/schemas/PluginName'}
        version: {type: integer, minimum: 1}
        sha256: {type: string, pattern: '^[0-9a-f]{64}$', description: The SHA-256 of the uploaded module.}
        size: {type: integer, minimum: 1, description: "The module's size in bytes."}
        language: {const: javascript, description: "The language, if the plugin is a script."}
        old_engine: {type: boolean, description: "True if the script runs with the JavaScript engine of another release. Upload it again to get the current one."}
        exports: {type: array, items: {type: string}, description: The functions and memories that the module exports.}
        failing: {type: boolean, description: "The version fails on every call, or was stopped, for one of its webhooks. Their `state` has the details. Also true if it has failed on the last request to one of its inbound endpoints."}
        usage: {$ref: '#/components/schemas/PluginUsage'}
        used_by: {type: array, items: {type: string, format: uuid}, description: The webhooks that use this version.}
        used_by_inbound: {type: array, items: {type: string}, description: The names of the inbound endpoints that use this version.}
        quarantined:
          type: array
          description: The webhooks for which this version is stopped.
          items:
            type: object
            required: [webhook_id, reason, since]
            additionalProperties: false
            properties: {webhook_id: {type: string, format: uuid}, reason: {type: string}, since: {$ref: '#/components/schemas/Seconds'}}
        trial: {$ref: '#/components/schemas/PluginTrial'}
        stats:
          type: object
          description: "The plugin's calls on all reachable nodes, since it was loaded there: for deliveries and test events, not for `POST /api/plugins/{name}/test`. The numbers may be a second old."
          required: [calls, errors, average_duration_us, durations, memory_bytes]
          additionalProperties: false
          properties:
            calls: {type: integer, minimum: 0}
            errors: {type: integer, minimum: 0, description: The number of calls that failed.}
            average_duration_us: {type: [number, 'null'], minimum: 0, description: Null if there were no calls yet.}
            durations:
              type: array
              description: "A histogram of the calls' durations. Each entry counts the calls that took longer than the previous entry's `up_to_us` and at most its own. The last entry has no limit."
              items: {type: object, required: [up_to_us, calls], additionalProperties: false, properties: {up_to_us: {type: [number, 'null']}, calls: {type: integer, minimum: 0}}}
            memory_bytes: {type: integer, minimum: 0, description: "The memory that the plugin uses on a node, including code and idle instances; the highest value of all nodes. 0 if it is not loaded."}
        created_at: {$ref: '#/components/schemas/Seconds'}
        compile_ms: {type: number, minimum: 0, description: How long the module took to compile. Only in the response to an upload.}
    PluginUsage:
      type: object
      description: How all versions of a plugin are used. Only in the list of plugins, and when you get one.
      required: [status, versions, users, calls, errors]
      additionalProperties: false
      properties:
        status: {enum: [unused, active, failing, stopped], description: The worst state of the versions in use.}
        versions: {type: array, items: {type: integer, minimum: 1}, description: "The versions in use, ascending."}
        users: {type: integer, minimum: 0, description: The number of webhooks and inbound endpoints that use any version.}
        calls: {type: integer, minimum: 0, description: The sum of `stats.calls` of the versions in use.}
        errors: {type: integer, minimum: 0, description: The sum of their `stats.errors`.}
    PluginTrial:
      type: object
      description: The result of running the plugin on a sample event when it was uploaded.
      required: [event, decision, duration_us, fuel, memory_bytes]
      additionalProperties: false
      properties:
        event: {type: string, description: "The event type of the sample or of the stored event that replaced it, or `inbound request`."}
        webhook_id: {type: string, format: uuid, description: The webhook whose config was used. Missing if the plugin ran without a config.}
        decision: {$ref: '#/components/schemas/PluginDecision'}
        reason: {type: string, description: The reason for a drop or an error.}
        duration_us: {type: integer, minimum: 0}
        fuel: {type: integer, minimum: 0}
        memory_bytes: {type: integer, minimum: 0}
    PluginDecision: {enum: [unchanged, output, drop, error, skipped], description: "`unchanged`: the body is delivered as it was. `output`: the plugin returned another body. `drop`: the event is not delivered. `error`: the plugin failed. `skipped`, only in a test: no sample request fits the plugin of an inbound endpoint."}
    PluginLogs:
      type: array
      description: "The plugin's log lines."
      items:
        type: object
        required: [level, message]
        additionalProperties: false
        properties: {level: {enum: [debug, info, warn, error]}, message: {type: string}}
    PluginRun:
      type: object
      required: [name, version, decision, reason, logs, duration_us]
      additionalProperties: false
      properties:
        name: {$ref: '#/components/schemas/PluginName'}
        version: {type: integer, minimum: 0, description: "0 if the version didn't exist."}
        decision: {$ref: '#/components/schemas/PluginDecision'}
        reason: {type: string, description: "The reason for a drop or an error; otherwise empty."}
        logs: {$ref: '#/components/schemas/PluginLogs'}
        duration_us: {type: integer, minimum: 0, description: "How long the plugin ran. Several webhooks can share one run; each then shows the same duration."}
        input: {description: "With `plugin_bodies`: the plugin's input."}
        output: {description: "With `plugin_bodies`: the plugin's output; null unless `decision` is `output`."}
        output_type: {type: string, description: "The Content-Type of a raw output. `output` is then its text, or null if it is not UTF-8."}
        output_base64: {type: string, contentEncoding: base64, description: A raw output that is not UTF-8.}
    DryRun:
      type: object
      required: [name, version, decision, reason, logs, duration_us, fuel, memory_bytes, headers, input, output]
      additionalProperties: false
      properties:
        name: {$ref: '#/components/schemas/PluginName'}
        version: {type: integer, minimum: 0, description: "0 if the code isn't a version of a plugin."}
        decision: {$ref: '#/components/schemas/PluginDecision'}
        reason: {type: string, description: "The reason for a drop or an error; otherwise empty."}
        logs: {$ref: '#/components/schemas/PluginLogs'}
        duration_us: {type: integer, minimum: 0}
        fuel: {type: integer, minimum: 0, description: How much of its CPU budget the call used.}
        memory_bytes: {type: integer, minimum: 0}
        headers: {type: object, additionalProperties: {type: string}, description: The headers that the plugin set.}
        input: {$ref: '#/components/schemas/Payload', description: "The plugin's input."}
        output: {description: "The body to deliver instead, any JSON value; null unless `decision` is `output`."}
        output_type: {type: string, description: "The Content-Type of a raw output. `output` is then its text, or null if it is not UTF-8."}
        output_base64: {type: string, contentEncoding: base64, description: A raw output that is not UTF-8.}
        request: {anyOf: [{$ref: '#/components/schemas/Message'}, {type: 'null'}], description: "The request as it would be sent if this were the webhook's only plugin; null after a drop or an error. Signatures and the values of the webhook's own headers are `***`."}
