paths:
  /api/plan:
    post:
      operationId: planConfiguration
      tags: [Webhooks]
      summary: Plan a configuration
      description: |
        Compares a whole configuration with the tenant, and lists the requests that make the tenant match it. Nothing is sent or stored. `edgerelay apply` uses this route, and the manual's page *Configuration in Git* has the rules.
        The response is 400 if a part is invalid, the name of a webhook is ambiguous, or a changed plugin fails its test. Plan again after uploading the plugins, because the numbers of their versions are known only then.
        The warnings `secret_kept` and `refresh_token_kept` name differences that no step can remove.
      requestBody:
        required: true
        description: At most 64 MiB.
        content:
          application/json:
            schema:
              type: object
              additionalProperties: false
              properties:
                settings: {$ref: '#/components/schemas/StoreSettings'}
                event_types: {type: array, maxItems: 1000, items: {$ref: '#/components/schemas/PlannedEventType'}}
                inbound: {type: array, maxItems: 100, items: {$ref: '#/components/schemas/PlannedInbound'}, description: "Without this field, `prune` deletes no inbound endpoint."}
                plugins: {type: array, maxItems: 1000, items: {$ref: '#/components/schemas/PlannedPlugin'}}
                webhooks: {type: array, maxItems: 10000, items: {allOf: [{$ref: '#/components/schemas/NewWebhook'}, {properties: {since: false}}]}, description: "`since` is not allowed here."}
                prune: {type: boolean, default: false, description: "Also plans to delete what the configuration doesn't have, except the webhooks of customers."}
                skip_trials: {type: boolean, default: false, description: "Accepts changed plugins and configs without a test."}
                preview: {type: boolean, default: false, description: "Also previews the webhooks that would get other events or bodies."}
            example: {webhooks: [{name: Invoices, url: 'https://your-app.com/webhooks/invoices', events: [order.created]}]}
      responses:
        "200":
          description: The plan.
          content:
            application/json:
              schema: {type: object, required: [success, data], additionalProperties: false, properties: {success: {const: true}, data: {$ref: '#/components/schemas/Plan'}, warnings: {$ref: '#/components/schemas/Warnings'}}}
components:
  schemas:
    PlannedEventType:
      type: object
      required: [name]
      additionalProperties: false
      properties:
        name: {type: string, maxLength: 128, description: "Words of `A-Za-z0-9_:-` joined by dots or slashes, such as `invoice.paid` or `orders/create`. Case matters."}
        description: {type: [string, 'null'], maxLength: 1000}
        sample: {type: [object, 'null'], description: Sample data for tests. It must match the schema.}
        schema: {type: [object, 'null'], description: A JSON Schema that the data of published events must match.}
        hidden: {type: [boolean, 'null'], default: false, description: "Customers don't see the type, and their webhooks get no events of it."}
        references: {type: [array, 'null'], maxItems: 8, uniqueItems: true, items: {type: string, minLength: 1}, description: "Fields of the data by which events are found and erased, such as `invoice_id` or `customer.email`. An empty list means none. Null means those of the built-in type with this name."}
    PlannedPlugin:
      type: object
      description: "A plugin with one of `source`, `module` and `sha256`."
      required: [name]
      additionalProperties: false
      properties:
        name: {$ref: '#/components/schemas/PluginRef'}
        source: {type: string, description: A script in JavaScript.}
        module: {type: string, description: A .wasm file in standard base64.}
        sha256: {type: string, maxLength: 64, description: The digest of a .wasm file that is a version of this plugin.}
    Plan:
      type: object
      required: [store, steps, previews, left_out]
      additionalProperties: false
      properties:
        store: {type: string, description: The name of the tenant.}
        steps: {type: array, items: {$ref: '#/components/schemas/PlanStep'}, description: "The requests to make, in this order."}
        previews: {type: array, items: {$ref: '#/components/schemas/Preview'}}
        left_out: {type: integer, minimum: 0, description: "The number of missing previews. All share 10 s and ten changed plugins."}
    PlanStep:
      type: object
      required: [action, kind, name]
      additionalProperties: false
      properties:
        action: {enum: [create, update, delete, pin], description: "`pin` is an update that keeps a webhook on its current plugin versions during the uploads."}
        kind: {enum: [settings, event_type, inbound, plugin, webhook]}
        name: {type: string}
        id: {type: string, format: uuid, description: The id of a stored webhook.}
        field: {type: string, description: "The part of the request that causes the step, such as `webhooks[2]`."}
        etag: {type: string, description: "The ETag of the object that was compared, for `If-Match`."}
        body: {type: object, description: "The body of the request, which may contain secrets."}
        changes:
          type: array
          description: "The changed fields with their values in JSON. `***` replaces secrets."
          items:
            type: object
            required: [field, old, new]
            additionalProperties: false
            properties: {field: {type: string}, old: {type: [string, 'null']}, new: {type: [string, 'null']}}
