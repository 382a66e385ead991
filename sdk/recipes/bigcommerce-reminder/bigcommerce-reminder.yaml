# Fetches each order again after two hours. If it still has the status Awaiting Payment, your service gets it in
# data.body of an event, and can remind the shopper.
# A waiting notice has only the order's id. So to erase a shopper, erase the ids of their orders too.
# It needs the recipe bigcommerce in the same directory.
# Tested against a mock.
#
# REMINDER_URL  such as https://shop.example/reminders
event_types:
  - name: shop.order.checked
    references: [body.id, body.customer_id, body.billing_address.email]
    sample: {status: 200, body: {id: 0, status_id: 7}}

webhooks:
  - name: Check payment
    url: https://api.bigcommerce.com/stores/${BIGCOMMERCE_STORE_HASH}/v2/orders
    method: GET
    events: [bigcommerce.store.order.created]
    delay_ms: 7200000
    headers:
      Accept: application/json
      X-Auth-Token: ${BIGCOMMERCE_ACCESS_TOKEN}
    plugins:
      - name: bigcommerce-order
    response_event: shop.order.checked
    rate_limit: {per_second: 1}
    retry: {preset: 1d}
    give_up: status == 404

  - name: Reminder
    url: ${REMINDER_URL}
    events: [shop.order.checked]
    filter: data.body.status_id == 7
    # The order may be paid before a much later attempt.
    retry: {preset: 1h}
    auto_replay: false
