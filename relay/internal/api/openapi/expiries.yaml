paths:
  /api/expiries:
    get:
      operationId: listExpiries
      tags: [Access]
      summary: List keys and certificates that expire
      description: "Lists the API keys in use and the certificates of active webhooks that expire soon or have expired, the earliest first. An admin also gets the keys that belong to no tenant. `GET /api/cluster` has the certificates of the nodes."
      parameters:
        - {$ref: '#/components/parameters/Limit'}
        - {$ref: '#/components/parameters/Cursor'}
        - {name: all_tenants, in: query, description: Lists those of all tenants. Only for admin keys., schema: {type: boolean}}
      responses:
        "200":
          description: One page of the list.
          content:
            application/json:
              schema: {type: object, required: [success, data, next_cursor], additionalProperties: false, properties: {success: {const: true}, data: {type: array, items: {$ref: '#/components/schemas/Expiry'}}, next_cursor: {$ref: '#/components/schemas/NextCursor'}}}
components:
  schemas:
    Expiry:
      type: object
      required: [kind, tenant, id, name, expires_at, expired, label, advice]
      additionalProperties: false
      properties:
        kind: {type: string, enum: [api_key, client_certificate, ca_certificate]}
        tenant: {type: [string, 'null'], description: Null for a key that belongs to no tenant.}
        id: {type: string, description: The id of the key or the webhook.}
        name: {type: string, description: The name of the key or the webhook.}
        expires_at: {$ref: '#/components/schemas/Seconds'}
        expired: {type: boolean}
        label: {type: string, description: "Names the key or the certificate, for people."}
        advice: {type: string, description: "What to do, for people."}
