paths:
  /api/events/stream:
    get:
      operationId: streamEvents
      tags: [Events]
      summary: Stream events and attempts live
      description: |
        Sends server-sent events from the whole cluster: `event: event` for each published event and `event: attempt` for each attempt, in the form of the other routes.
        Each message has an `id`. To continue after a disconnect without losing anything, connect again with the last id as `Last-Event-ID`, as browsers do by themselves. This works within the retention. Without an id, the stream starts now.
        A client that reads too slowly gets `event: dropped` and is disconnected; it can continue in the same way. Comments keep the connection alive.
      parameters:
        - {name: Last-Event-ID, in: header, description: "The `id` of the last message that you received. Takes precedence over the parameter.", schema: {type: string}}
        - {name: last_event_id, in: query, description: "The same, for clients that can't set headers. If empty, the stream starts now.", schema: {type: string}}
        - {name: kind, in: query, description: Only messages of this kind., schema: {enum: [event, attempt]}}
        - {name: event, in: query, description: "Only this event type, or all that match a pattern such as `order.*`.", schema: {type: string, minLength: 1}, example: order.*}
        - {name: webhook_id, in: query, description: Only events and attempts of this webhook., schema: {type: string, minLength: 1}, example: 550e8400-e29b-41d4-a716-446655440000}
      responses:
        "200":
          description: The stream.
          headers: {X-Accel-Buffering: {description: Tells proxies not to buffer the stream., schema: {const: 'no'}}}
          content:
            text/event-stream:
              schema: {type: string}
              example: |
                id: AscH0y5ZWpGZ7c4-Qj1mUoVXGhkKzT8LwMEq9DdN0Rri
                event: event
                data: {"id":"evt_550e8400e29b41d4a716446655440000","event":"order.created","created_at":"2025-01-16T10:30:00Z","accepted_at":"2025-01-16T10:30:00.125Z","data":{"order_id":"ord_789"},"ordering_key":null,"channels":[],"matched":1}
