# Puts each order event into a standard queue of Amazon SQS, up to ten in a request.
# The message is the event as JSON, with the attributes event_id and event_type.
# An event that is too large for the queue fails alone. SQS takes at most 1 MiB.
# Tested against a real server with the API of SQS: ElasticMQ. Throttling is tested against a mock.
#
# SQS_ENDPOINT           such as https://sqs.eu-west-1.amazonaws.com
# SQS_QUEUE_URL          such as https://sqs.eu-west-1.amazonaws.com/123456789012/orders
# AWS_REGION             such as eu-west-1
# AWS_ACCESS_KEY_ID      of an IAM user who may call sqs:SendMessage
# AWS_SECRET_ACCESS_KEY
webhooks:
  - name: SQS
    url: ${SQS_ENDPOINT}
    events: [order.*]
    auth:
      type: aws
      service: sqs
      region: ${AWS_REGION}
      access_key_id: ${AWS_ACCESS_KEY_ID}
      secret_access_key: ${AWS_SECRET_ACCESS_KEY}
    plugins:
      - name: sqs
    retry: {preset: 1d}
    # Only the error's code shows throttling, a missing queue or a wrong login, for a request or for a single entry.
    back_off: >-
      status == 200 ? has(body.Failed) && body.Failed.exists(entry, entry.Code.matches("(?i)Throttl|Kms")) :
      text.contains("__type") && body.__type.matches(
      "(?i)Throttl|Limit|QueueDoesNotExist|NonExistentQueue|Kms|AccessDenied|Token|Signature|Invalid(Security|Address)")
    # SQS refuses the whole batch if it is too large. Halving finds the event that is too large alone.
    give_up: status == 413 || status == 400 && text.matches("BatchRequestTooLong|MessageTooLong")
    batch:
      body: '{"QueueUrl":"${SQS_QUEUE_URL}","Entries":{items}}'
      max_events: 10
      max_bytes: 1000000
      max_wait_ms: 100
      # A response with the status 200 can have failed entries.
      item_success: body.Successful.exists(entry, entry.Id == item.Id)
      item_give_up: >-
        body.Failed.exists(entry, entry.Id == item.Id &&
        entry.Code in ["InvalidMessageContents", "InvalidParameterValue"])
