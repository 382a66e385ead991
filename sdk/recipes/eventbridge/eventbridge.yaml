# Puts each order event on an event bus of Amazon EventBridge, up to ten in a request.
# The source is edgerelay, and detail-type is the event's type. detail is the event, with its id and data.
# EventBridge accepts and discards events for a bus that does not exist, so check that a test event reaches a target.
# EventBridge keeps no order. An event that is too large fails alone. EventBridge takes less than 1 MB.
# Tested against a mock, and tried with moto, which imitates AWS.
#
# EVENTBRIDGE_BUS        the name or ARN of the bus, such as default
# AWS_REGION             such as eu-west-1
# AWS_ACCESS_KEY_ID      of an IAM user who may call events:PutEvents
# AWS_SECRET_ACCESS_KEY
webhooks:
  - name: EventBridge
    url: https://events.${AWS_REGION}.amazonaws.com/
    events: [order.*]
    auth:
      type: aws
      service: events
      region: ${AWS_REGION}
      access_key_id: ${AWS_ACCESS_KEY_ID}
      secret_access_key: ${AWS_SECRET_ACCESS_KEY}
    plugins:
      - name: eventbridge
        config: {bus: "${EVENTBRIDGE_BUS}", source: edgerelay}
    retry: {preset: 1d}
    # Only the error's code shows throttling or a wrong login, for a request or for a single entry.
    back_off: >-
      status == 200 ?
      body.Entries.exists(entry, has(entry.ErrorCode) && entry.ErrorCode.matches("Throttl|AccessDenied")) :
      text.contains("__type") &&
      body.__type.matches("Throttl|Limit|ResourceNotFound|AccessDenied|UnrecognizedClient|Token|Signature")
    # EventBridge refuses the whole batch if it is too large. Halving finds the event that is too large alone.
    give_up: status == 413 || status == 400 && text.contains("ValidationException") && text.contains("size")
    batch:
      body: '{"Entries":{items}}'
      max_events: 10
      max_bytes: 1000000
      max_wait_ms: 100
      # A response with the status 200 can have failed entries.
      item_success: has(body.Entries[index].EventId) && !has(body.Entries[index].ErrorCode)
      item_give_up: body.Entries[index].ErrorCode == "MalformedDetail"
