paths:
  /api/event-types:
    get:
      operationId: listEventTypes
      tags: [Event types]
      summary: List event types
      description: "Lists the built-in event types, then the tenant's own by name. A customer's key gets no hidden types."
      parameters:
        - {$ref: '#/components/parameters/Limit'}
        - {$ref: '#/components/parameters/Cursor'}
        - {name: expected, in: query, description: "Ends the list with the usual types of each inbound endpoint, also before their first event. Types without a sample get their provider's.", schema: {type: boolean}}
      responses:
        "200":
          description: One page of the list.
          content:
            application/json:
              schema: {type: object, required: [success, data, next_cursor], additionalProperties: false, properties: {success: {const: true}, data: {type: array, items: {$ref: '#/components/schemas/EventType'}}, next_cursor: {$ref: '#/components/schemas/NextCursor'}}}
  /api/event-types/preview:
    post:
      operationId: previewEventType
      tags: [Event types]
      summary: Preview a schema
      description: "Checks the newest 1,000 stored events of a type against the schema that it would have after a `PUT` with these fields. It stops after 5 seconds, and stores nothing."
      requestBody:
        required: true
        description: At most 4 MiB.
        content:
          application/json:
            schema:
              type: object
              required: [name]
              additionalProperties: false
              properties:
                name: {type: string, minLength: 1, maxLength: 128, description: "The event type's name."}
                description: {type: [string, 'null'], maxLength: 1000}
                sample: {type: [object, 'null']}
                schema: {type: [object, 'null'], description: "Without this field, the stored schema is checked."}
                hidden: {type: [boolean, 'null']}
                references: {type: [array, 'null'], maxItems: 8, uniqueItems: true, items: {type: string, minLength: 1}}
                built_in: {description: Ignored.}
                automatic: {description: Ignored.}
                expected: {description: Ignored.}
                provider_sample: {description: Ignored.}
                custom: {description: Ignored.}
            example: {name: order.created, schema: {type: object, required: [order_id]}}
      responses:
        "200":
          description: What the schema would refuse.
          content:
            application/json:
              schema: {type: object, required: [success, data], additionalProperties: false, properties: {success: {const: true}, data: {$ref: '#/components/schemas/SchemaPreview'}, warnings: {$ref: '#/components/schemas/Warnings'}}}
  /api/event-types/{id}:
    parameters:
      - {name: id, in: path, required: true, description: "The event type's name.", schema: {type: string, minLength: 1}, example: order.created}
    get:
      operationId: getEventType
      tags: [Event types]
      summary: Get an event type
      description: "A type of an inbound endpoint without a sample gets its provider's. If the provider has one, the type can be read, changed and published before its first event."
      responses:
        "200":
          description: The event type.
          content:
            application/json:
              schema: {type: object, required: [success, data], additionalProperties: false, properties: {success: {const: true}, data: {$ref: '#/components/schemas/EventType'}}}
    put:
      operationId: putEventType
      tags: [Event types]
      summary: Create or change an event type
      description: "Creates the event type, or changes the given fields of an existing one, which may be built in; null removes a field. The name has 1 to 128 characters: words of `A-Za-z0-9_:-` joined by dots or slashes, such as `invoice.paid` or `orders/create`. Case matters. It must not start with `webhook.` or `delivery.`. Events that are published after this response must match the schema. The warning `pattern_not_checked` names each pattern that checks leave out. The warning `schema_refuses_events` says that a new schema does not fit recent events."
      requestBody:
        required: true
        description: At most 4 MiB.
        content:
          application/json:
            schema:
              type: object
              additionalProperties: false
              properties:
                description: {type: [string, 'null'], maxLength: 1000}
                sample: {type: [object, 'null'], description: Sample data for tests. At most 1 MiB. Those above 64 KiB may have 8 MiB together. It must match the schema.}
                schema: {type: [object, 'null'], description: A JSON Schema that the data of published events must match. At most 64 KiB.}
                hidden: {type: [boolean, 'null'], description: "Customers don't see the type, and their webhooks get no events of it. Only false makes it visible again."}
                references: {type: [array, 'null'], maxItems: 8, uniqueItems: true, items: {type: string, minLength: 1}, description: "Fields of the data by which events are found and erased, such as `invoice_id` or `customer.email`. An empty list means none. Null means those of the built-in type with this name."}
                built_in: {description: Ignored.}
                automatic: {description: Ignored.}
                expected: {description: Ignored.}
                provider_sample: {description: Ignored.}
                name: {description: Ignored. The name is in the path.}
                custom: {description: Ignored.}
            example: {description: Invoice paid, references: [invoice_id], sample: {invoice_id: inv_1, amount: 99.99}, schema: {type: object, required: [invoice_id], properties: {invoice_id: {type: string}}}}
      responses:
        "200":
          description: The event type.
          content:
            application/json:
              schema: {type: object, required: [success, data], additionalProperties: false, properties: {success: {const: true}, data: {$ref: '#/components/schemas/EventType'}, warnings: {$ref: '#/components/schemas/Warnings'}}}
        "409": {$ref: '#/components/responses/Conflict'}
    delete:
      operationId: deleteEventType
      tags: [Event types]
      summary: Delete a custom event type
      description: "The event type can no longer be published. Webhooks keep it in their `events`, but receive nothing of it until it is created again. If it replaced a built-in type, that one applies again, and is not hidden."
      responses:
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
                  data:
                    type: object
                    required: [id, name]
                    additionalProperties: false
                    properties: {id: {type: string, description: "The event type's name."}, name: {type: string}}
                  warnings: {$ref: '#/components/schemas/Warnings'}
              example: {success: true, data: {id: invoice.paid, name: invoice.paid}}
        "409": {$ref: '#/components/responses/Conflict'}
components:
  schemas:
    SchemaPreview:
      type: object
      required: [checked, refused, skipped, timed_out, reasons]
      additionalProperties: false
      properties:
        checked: {type: integer, description: Events that were checked.}
        refused: {type: integer, description: Checked events that the schema would refuse.}
        skipped: {type: integer, description: Events whose data is not stored.}
        timed_out: {type: boolean, description: "The time ran out, so older events were left out."}
        reasons:
          type: array
          maxItems: 10
          description: The most frequent reasons. Each event counts for its first fault.
          items:
            type: object
            required: [message, events, event_id]
            additionalProperties: false
            properties:
              message: {type: string}
              events: {type: integer}
              event_id: {type: string, description: The newest of these events.}
    EventType:
      type: object
      required: [name, description, sample, custom]
      additionalProperties: false
      properties:
        name: {type: string, examples: [order.created]}
        description: {type: string}
        sample: {type: [object, 'null'], description: "Sample data; null if there is none."}
        schema: {type: object, description: A JSON Schema that the data of published events must match. Absent if there is none.}
        references: {type: array, maxItems: 8, items: {type: string}, description: Fields of the data by which events are found and erased.}
        custom: {type: boolean, description: "True for the tenant's own event types, and for built-in ones that it has changed."}
        built_in: {type: boolean, description: "True for built-in types, changed or not. Absent for others."}
        hidden: {type: boolean, description: "True if the type is hidden from customers. Absent otherwise."}
        automatic: {type: boolean, description: "True if an inbound endpoint added the type, and it is unchanged. Absent otherwise."}
        expected: {type: boolean, description: "True if the type of an inbound endpoint is not stored yet. Absent otherwise."}
        provider_sample: {type: boolean, description: "True if the sample is that of an inbound endpoint's provider. Absent otherwise."}
        unused: {type: boolean, description: "With `expected`, for a customer's key: true if the type is built in and unchanged, and the tenant has no stored event of it. Absent otherwise."}
        inbound: {type: string, description: "With `expected`: the name of the inbound endpoint that publishes the type. Absent for other types."}
