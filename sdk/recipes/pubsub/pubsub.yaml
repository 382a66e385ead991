# Publishes each order event to a topic of Google Pub/Sub, in batches and without order.
# The message's data is the event as JSON, with the attributes event_id and event_type.
# For order, set both values "ordered" below to true, and remove "batch": Pub/Sub allows one ordering key in a request.
# Then use a regional host such as europe-west1-pubsub.googleapis.com, and a subscription with message ordering.
# Tested against a mock, and tried with Google's emulator.
#
# GOOGLE_PROJECT       the project's id
# PUBSUB_TOPIC         the topic's id, such as orders
# GOOGLE_CLIENT_EMAIL  client_email in the key file of a service account with the role Pub/Sub Publisher
# GOOGLE_PRIVATE_KEY   private_key in that file: jq -r .private_key key.json
webhooks:
  - name: PubSub
    url: https://pubsub.googleapis.com/v1/projects/${GOOGLE_PROJECT}/topics/${PUBSUB_TOPIC}:publish
    events: [order.*]
    auth:
      type: oauth2
      grant: jwt_bearer
      token_url: https://oauth2.googleapis.com/token
      jwt:
        private_key: ${GOOGLE_PRIVATE_KEY}
        claims:
          iss: ${GOOGLE_CLIENT_EMAIL}
          scope: https://www.googleapis.com/auth/pubsub
    plugins:
      - name: pubsub
        config: {ordered: false}
    ordered: false
    retry: {preset: 1d}
    # A missing topic, permission or encryption key is not the fault of an event, and neither is an invalid name.
    back_off: status in [403, 404] || status == 400 && text.matches('FAILED_PRECONDITION|"Invalid [^:"]*name')
    # Pub/Sub refuses the whole batch for one message that doesn't fit the topic's schema. Halving finds that message.
    give_up: status == 400 && text.contains("schema validation")
    batch:
      body: '{"messages":{items}}'
      max_events: 1000
      max_bytes: 1000000
      max_wait_ms: 100
