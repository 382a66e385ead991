paths:
  /api/tenants:
    get:
      operationId: listTenants
      tags: [Access]
      summary: List tenants
      description: Lists all tenants by name.
      parameters:
        - {$ref: '#/components/parameters/Limit'}
        - {$ref: '#/components/parameters/Cursor'}
        - {name: text, in: query, description: "Only tenants whose name contains this text, ignoring case. At most 200 bytes.", schema: {type: string, maxLength: 200}, example: blue}
      responses:
        "200":
          description: One page of the list.
          content:
            application/json:
              schema: {type: object, required: [success, data, next_cursor], additionalProperties: false, properties: {success: {const: true}, data: {type: array, maxItems: 200, items: {$ref: '#/components/schemas/Store'}}, next_cursor: {$ref: '#/components/schemas/NextCursor'}}}
    post:
      operationId: createTenant
      tags: [Access]
      summary: Create a tenant
      description: "A tenant has its own webhooks, events, event types, plugins and API keys, and can't see those of other tenants."
      requestBody:
        required: true
        description: At most 64 KiB.
        content:
          application/json:
            schema:
              type: object
              required: [name]
              additionalProperties: false
              properties:
                name: {$ref: '#/components/schemas/StoreName'}
                built_in_event_types: {type: [boolean, 'null'], default: true, description: "False creates the tenant without the built-in event types. It is one of the tenant's settings."}
            example: {name: blue}
      responses:
        "201":
          description: The tenant.
          content:
            application/json:
              schema: {type: object, required: [success, data], additionalProperties: false, properties: {success: {const: true}, data: {$ref: '#/components/schemas/Store'}}}
              example: {success: true, data: {name: blue, created_at: '2025-01-16T10:30:00Z'}}
  /api/tenants/{id}:
    parameters:
      - {name: id, in: path, required: true, description: The tenant's name., schema: {type: string, minLength: 1}, example: blue}
    delete:
      operationId: deleteTenant
      tags: [Access]
      summary: Delete a tenant
      description: "Deletes the tenant with its webhooks, event types, plugins and API keys, and cancels its waiting deliveries. Its events can no longer be read, and are deleted at the end of their retention. If the request fails, repeat it. The tenant `default` can't be deleted."
      responses:
        "200":
          description: The tenant is deleted.
          content: {application/json: {schema: {$ref: '#/components/schemas/Gone'}, example: {success: true, data: {id: blue}}}}
        "409": {$ref: '#/components/responses/Conflict'}
  /api/settings:
    get:
      operationId: getSettings
      tags: [Access]
      summary: Get the tenant's settings
      description: "The settings that apply to the whole tenant."
      responses:
        "200": {$ref: '#/components/responses/StoreSettings'}
    put:
      operationId: putSettings
      tags: [Access]
      summary: Change the tenant's settings
      description: "Works like `PATCH`: settings that you leave out keep their value."
      requestBody:
        required: true
        description: At most 64 KiB.
        content:
          application/json:
            schema: {$ref: '#/components/schemas/StoreSettings'}
            example: {customers: {max_webhooks: 20}}
      responses:
        "200": {$ref: '#/components/responses/StoreSettings'}
        "409": {$ref: '#/components/responses/Conflict'}
    patch:
      operationId: changeSettings
      tags: [Access]
      summary: Change the tenant's settings
      description: "Settings that you leave out keep their value."
      requestBody:
        required: true
        description: At most 64 KiB.
        content:
          application/json:
            schema: {$ref: '#/components/schemas/StoreSettings'}
            example: {customers: {max_webhooks: 20}}
      responses:
        "200": {$ref: '#/components/responses/StoreSettings'}
        "409": {$ref: '#/components/responses/Conflict'}
  /api/customers:
    get:
      operationId: listCustomers
      tags: [Access]
      summary: List customers
      description: "Lists the customers that have a webhook or a valid portal link, by id. Customers are not created or deleted: they exist as long as one of these names them."
      parameters:
        - {$ref: '#/components/parameters/Limit'}
        - {$ref: '#/components/parameters/Cursor'}
        - {name: text, in: query, description: "Only customers whose id contains this text, ignoring case. At most 200 bytes.", schema: {type: string, maxLength: 200}, example: cus_4}
        - {name: status, in: query, description: "With `problem`, only customers with a webhook that `GET /api/problems` lists.", schema: {enum: [problem]}}
      responses:
        "200":
          description: One page of the list.
          content:
            application/json:
              schema: {type: object, required: [success, data, next_cursor], additionalProperties: false, properties: {success: {const: true}, data: {type: array, maxItems: 200, items: {$ref: '#/components/schemas/CustomerSummary'}}, next_cursor: {$ref: '#/components/schemas/NextCursor'}}}
              example: {success: true, data: [{id: cus_456, webhooks: 2, problems: 1, portal_links: 0}], next_cursor: null}
  /api/portal-links:
    get:
      operationId: listPortalLinks
      tags: [Access]
      summary: List portal links
      description: "Lists the links that are valid, newest first. The links themselves are not shown, because only hashes are stored."
      parameters:
        - {$ref: '#/components/parameters/Limit'}
        - {$ref: '#/components/parameters/Cursor'}
        - {name: customer, in: query, description: Only links of this customer., schema: {$ref: '#/components/schemas/Customer'}}
      responses:
        "200":
          description: One page of the list.
          content:
            application/json:
              schema: {type: object, required: [success, data, next_cursor], additionalProperties: false, properties: {success: {const: true}, data: {type: array, maxItems: 200, items: {allOf: [{$ref: '#/components/schemas/PortalLink'}, {properties: {url: false}}]}}, next_cursor: {$ref: '#/components/schemas/NextCursor'}}}
    post:
      operationId: createPortalLink
      tags: [Access]
      summary: Create a portal link
      description: "With the link, a customer of yours manages its own webhooks in a browser: it creates, tests and repairs them, and replays failed deliveries. It sees nothing of other customers. Create a link whenever a customer opens the portal in your application."
      requestBody:
        required: true
        description: At most 64 KiB.
        content:
          application/json:
            schema:
              type: object
              required: [customer]
              additionalProperties: false
              properties:
                customer: {$ref: '#/components/schemas/Customer'}
                expires_at: {anyOf: [{$ref: '#/components/schemas/TimeOrSeconds'}, {type: 'null'}], description: "When the link expires, at most 30 days from now; by default in a day."}
            example: {customer: cus_456}
      responses:
        "201":
          description: The link.
          content:
            application/json:
              schema: {type: object, required: [success, data], additionalProperties: false, properties: {success: {const: true}, data: {allOf: [{$ref: '#/components/schemas/PortalLink'}, {required: [url]}]}}}
              example: {success: true, data: {id: link_006788e02a0123456789abcdef, customer: cus_456, url: 'https://hooks.example.com/portal/default#erk_MfKQ9r8GKYqrTwjUPD8ILPZIo2LaLaSwMfKQ9r8GKYq', created_at: '2025-01-16T10:30:00Z', last_used_at: null, expires_at: '2025-01-17T10:30:00Z'}}
  /api/portal-links/{id}:
    parameters:
      - {name: id, in: path, required: true, description: The link's `id`., schema: {type: string, minLength: 1}, example: link_006788e02a0123456789abcdef}
    delete:
      operationId: deletePortalLink
      tags: [Access]
      summary: Revoke a portal link
      description: "The link stops working immediately, on all nodes."
      responses:
        "200":
          description: The link is revoked.
          content: {application/json: {schema: {$ref: '#/components/schemas/Gone'}, example: {success: true, data: {id: link_006788e02a0123456789abcdef}}}}
  /api/keys:
    get:
      operationId: listKeys
      tags: [Access]
      summary: List API keys
      description: "Lists API keys, newest first. The keys themselves are not shown, because only their hashes are stored."
      parameters: [{$ref: '#/components/parameters/Limit'}, {$ref: '#/components/parameters/Cursor'}]
      responses:
        "200":
          description: One page of the list.
          content:
            application/json:
              schema: {type: object, required: [success, data, next_cursor], additionalProperties: false, properties: {success: {const: true}, data: {type: array, maxItems: 200, items: {allOf: [{$ref: '#/components/schemas/Key'}, {properties: {key: false}}]}}, next_cursor: {$ref: '#/components/schemas/NextCursor'}}}
    post:
      operationId: createKey
      tags: [Access]
      summary: Create an API key
      description: "Save the `key` from the response: it is shown only once. The first key must have the role `admin`. After it is created, every request needs a key."
      requestBody:
        required: true
        description: At most 64 KiB.
        content:
          application/json:
            schema:
              type: object
              required: [name, role]
              additionalProperties: false
              properties:
                name: {type: string, minLength: 1, maxLength: 200, pattern: '\S', description: Who or what uses the key.}
                role: {$ref: '#/components/schemas/Role'}
                tenant: {anyOf: [{$ref: '#/components/schemas/StoreName'}, {type: 'null'}], description: "The key's tenant. By default the tenant of this request. Leave it out for an admin key, which is valid for every tenant."}
                expires_at: {anyOf: [{$ref: '#/components/schemas/TimeOrSeconds'}, {type: 'null'}], description: "When the key expires; null for never."}
            example: {name: checkout, role: send}
      responses:
        "201":
          description: The key.
          content:
            application/json:
              schema: {type: object, required: [success, data], additionalProperties: false, properties: {success: {const: true}, data: {allOf: [{$ref: '#/components/schemas/Key'}, {required: [key]}]}, warnings: {$ref: '#/components/schemas/Warnings'}}}
              example: {success: true, data: {id: key_0123456789abcdef, name: checkout, role: send, store: default, prefix: erk_MfKQ9r, key: erk_MfKQ9r8GKYqrTwjUPD8ILPZIo2LaLaSwMfKQ9r8GKYq, created_at: '2025-01-16T10:30:00Z', last_used_at: null, expires_at: null}}
  /api/keys/{id}:
    parameters:
      - {name: id, in: path, required: true, description: The key's `id`., schema: {type: string, minLength: 1}, example: key_0123456789abcdef}
    delete:
      operationId: deleteKey
      tags: [Access]
      summary: Revoke an API key
      description: "The key stops working immediately, on all nodes. An admin key can't revoke itself if it is the last one."
      responses:
        "200":
          description: The key is revoked.
          content: {application/json: {schema: {$ref: '#/components/schemas/Gone'}, example: {success: true, data: {id: key_0123456789abcdef}}}}
        "409": {$ref: '#/components/responses/Conflict'}
  /api/audit:
    get:
      operationId: listAudit
      tags: [Access]
      summary: List the audit log
      description: "Lists who changed what, newest first: in all tenants, or in the one that the request names. A filtered page may be short or empty, so continue until `next_cursor` is null."
      parameters:
        - {$ref: '#/components/parameters/Limit'}
        - {$ref: '#/components/parameters/Cursor'}
        - {name: actor, in: query, description: "Only entries with this `actor`, or with this text in `actor_name`, ignoring case.", schema: {type: string, minLength: 1}, example: anna}
        - {$ref: '#/components/parameters/Since'}
        - {$ref: '#/components/parameters/Until'}
      responses:
        "200":
          description: One page of the list.
          content:
            application/json:
              schema: {type: object, required: [success, data, next_cursor], additionalProperties: false, properties: {success: {const: true}, data: {type: array, maxItems: 200, items: {$ref: '#/components/schemas/Audit'}}, next_cursor: {$ref: '#/components/schemas/NextCursor'}}}
components:
  responses:
    StoreSettings:
      description: The settings.
      content:
        application/json:
          schema: {type: object, required: [success, data], additionalProperties: false, properties: {success: {const: true}, data: {$ref: '#/components/schemas/StoreSettings'}, warnings: {$ref: '#/components/schemas/Warnings'}}}
  schemas:
    CustomerSummary:
      type: object
      required: [id, webhooks, problems, portal_links]
      additionalProperties: false
      properties:
        id: {$ref: '#/components/schemas/Customer'}
        webhooks: {type: integer, minimum: 0, description: The number of its webhooks.}
        problems: {type: integer, minimum: 0, description: The number of its webhooks that need attention.}
        portal_links: {type: integer, minimum: 0, description: The number of its valid portal links.}
    PortalLink:
      type: object
      required: [id, customer, created_at, last_used_at, expires_at]
      unevaluatedProperties: false
      properties:
        id: {type: string, pattern: '^link_[0-9a-f]{26}$'}
        customer: {$ref: '#/components/schemas/Customer'}
        url: {type: string, format: uri, description: "The link. Whoever has it can change the customer's webhooks. Only in the response to its creation."}
        created_at: {$ref: '#/components/schemas/Seconds'}
        last_used_at: {anyOf: [{$ref: '#/components/schemas/Seconds'}, {type: 'null'}]}
        expires_at: {$ref: '#/components/schemas/Seconds'}
    StoreSettings:
      type: object
      additionalProperties: false
      properties:
        customers:
          type: object
          additionalProperties: false
          description: "What applies to each of your customers."
          properties:
            max_webhooks: {type: integer, minimum: 1, maximum: 10000, default: 50, description: "How many webhooks a customer can have."}
            rate_limit: {anyOf: [{$ref: '#/components/schemas/RateLimit'}, {type: 'null'}], default: null, description: "The highest `rate_limit` of a customer's webhook, and its default. It also limits the customer's test events."}
            plugins: {type: [array, 'null'], maxItems: 10, items: {$ref: '#/components/schemas/PluginUseInput'}, default: [], description: "Plugins that run for all webhooks of customers, before a webhook's own. Customers can't see or remove them."}
            filter: {anyOf: [{$ref: '#/components/schemas/Filter'}, {type: 'null'}, {const: ''}], default: null, description: "Customers' webhooks get only the events for which this expression is true, and that pass their own filter."}
        max_retries: {type: [integer, 'null'], minimum: 1, maximum: 50, default: null, description: "Maximum number of attempts of new webhooks that are created without a schedule. Null: see `retry`."}
        retry: {anyOf: [{$ref: '#/components/schemas/RetryInput'}, {type: 'null'}], default: null, description: "The retry schedule of new webhooks that are created without one. Null for the default of the node (flag `--default-retry`)."}
        portal:
          type: object
          additionalProperties: false
          description: "What your customers see in the portal."
          properties:
            name: {type: [string, 'null'], maxLength: 100, default: null, description: Your company's name.}
            logo: {type: [string, 'null'], maxLength: 1000, default: null, description: The https URL of an image.}
            color: {type: [string, 'null'], pattern: '^(#[0-9a-fA-F]{6})?$', default: null, description: The color of buttons and links.}
            origins: {type: [array, 'null'], maxItems: 20, items: {type: string, pattern: '^https?://(\*\.)?[a-zA-Z0-9.-]+(:[0-9]{1,5})?$'}, default: [], description: "The sites that may show the portal in a frame. `https://*.example.com` allows all subdomains."}
        user_agent: {type: [string, 'null'], maxLength: 200, default: OmniSales-Webhook/1.0, description: "The header `User-Agent` of requests to receivers."}
        built_in_event_types: {type: [boolean, 'null'], default: true, description: "False leaves the tenant with its own event types and the system events. It is refused while a webhook subscribes to a name or prefix that only built-in types have."}
        header_prefix: {type: [string, 'null'], maxLength: 50, default: X-Webhook-, description: "What the names of edgerelay's own headers start with. The headers `webhook-id`, `webhook-timestamp` and `webhook-signature` don't change."}
        signature: {anyOf: [{$ref: '#/components/schemas/Signature'}, {type: 'null'}], default: null, description: "An additional signature of all webhooks that have none of their own. It can't have a `secret`: each webhook signs with its own."}
    Store:
      type: object
      required: [name, created_at]
      additionalProperties: false
      properties:
        name: {$ref: '#/components/schemas/StoreName'}
        created_at: {anyOf: [{$ref: '#/components/schemas/Seconds'}, {type: 'null'}], description: "Null for the tenant `default`, which always exists."}
    Role: {enum: [admin, manage, support, publish, read, monitor, send], description: "What the key may do; see Authorization. In a request, `publish` is another name of `send`."}
    Key:
      type: object
      required: [id, name, role, store, prefix, created_at, last_used_at, expires_at]
      unevaluatedProperties: false
      properties:
        id: {type: string, pattern: '^key_[0-9a-f]{16}$'}
        name: {type: string}
        role: {$ref: '#/components/schemas/Role'}
        store: {anyOf: [{$ref: '#/components/schemas/StoreName'}, {type: 'null'}], description: Null for an admin key.}
        prefix: {type: string, description: "The first characters of the key, to tell keys apart."}
        key: {type: string, pattern: '^erk_[A-Za-z0-9_-]{43}$', description: The key itself. Only in the response to its creation.}
        created_at: {$ref: '#/components/schemas/Seconds'}
        last_used_at: {anyOf: [{$ref: '#/components/schemas/Seconds'}, {type: 'null'}]}
        expires_at: {anyOf: [{$ref: '#/components/schemas/Seconds'}, {type: 'null'}]}
    Audit:
      type: object
      required: [id, at, actor, action, store, target, target_name, changes, address, request_id]
      additionalProperties: false
      properties:
        id: {type: string, pattern: '^aud_[0-9]+$'}
        at: {$ref: '#/components/schemas/Milliseconds'}
        actor: {type: string, description: "The id of the API key, portal link or person, `admin-key-file` for the key from that file, `anonymous` for a refused sign-in, or `open` if no key was needed."}
        actor_name: {type: [string, 'null'], description: "The name that the key or person had at that time, or `portal of CUSTOMER`. Null for actors without an id, and in entries of older versions whose key was revoked."}
        action: {type: string, examples: [webhook.create]}
        store: {type: string, description: "The tenant in which something was changed. Empty for admin keys and the cluster, which belong to no tenant."}
        target: {type: [string, 'null'], description: The id or name of what was changed.}
        target_name: {type: [string, 'null'], description: The name that the webhook or key had at that time. For a portal link it is the customer.}
        changes:
          type: array
          description: "The changed fields. An action such as a resend has its parameters here, for example `event_id` or `since`, with their values in `new`. Long values are shortened. `***` replaces secrets: header values, plugin configs, the URL's query, a token in its path, signing secrets and private keys. If such a secret was replaced, `new` ends with ` (hidden part replaced)`. For a secret that nobody can read, that includes entering the same value again."
          items:
            type: object
            required: [field, old, new]
            additionalProperties: false
            properties:
              field: {type: string, examples: [url, retry.max_delay_ms]}
              old: {type: [string, 'null'], description: Null if the field had no value.}
              new: {type: [string, 'null'], description: Null if the field was removed.}
        address: {type: string, description: "The client's IP address. Behind a proxy, it is the proxy's unless `--trusted-proxies` has that address."}
        request_id: {type: [string, 'null'], description: "The request's `X-Request-Id`."}
