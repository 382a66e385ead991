# Sends each order event to a queue or topic of Azure Service Bus, in batches.
# The message is the event as JSON, with the properties event_id and event_type. Its label is the type too.
# For a queue with sessions, set "sessions" below to true. The session is the ordering key.
# Duplicate detection also discards a resend within its window, which the log shows as delivered.
# A partitioned queue with sessions or duplicate detection refuses batches, so set max_events to 1 for it.
# An event above max_message_bytes fails alone. The tier Premium allows 1048576.
# Tested against a mock.
#
# SERVICE_BUS_NAMESPACE  the name before .servicebus.windows.net
# SERVICE_BUS_QUEUE      the name of a queue or topic
# AZURE_TENANT_ID        the id of the directory in Microsoft Entra
# AZURE_CLIENT_ID        of an application with the role Azure Service Bus Data Sender
# AZURE_CLIENT_SECRET
webhooks:
  - name: Service Bus
    url: https://${SERVICE_BUS_NAMESPACE}.servicebus.windows.net/${SERVICE_BUS_QUEUE}/messages
    events: [order.*]
    auth:
      type: oauth2
      token_url: https://login.microsoftonline.com/${AZURE_TENANT_ID}/oauth2/v2.0/token
      client_id: ${AZURE_CLIENT_ID}
      client_secret: ${AZURE_CLIENT_SECRET}
      credentials_in: body
      scopes: [https://servicebus.azure.net/.default]
    plugins:
      - name: service-bus
        config: {sessions: false, max_message_bytes: 262144}
        on_error: drop # an event that is too large fails without retries
    retry: {preset: 1d}
    # 403 is a full queue. 410 is a missing queue.
    back_off: status in [403, 404, 410]
    give_up: status == 413
    batch:
      max_events: 100
      max_bytes: 200000
      max_wait_ms: 100
