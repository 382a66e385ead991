# BigCommerce's notices have only an order's id. This recipe fetches the order with its lines, and sends it to your ERP
# as PUT /ID. The ERP's answer becomes the event erp.order.saved.
# At BigCommerce, create webhooks for store/order/created and store/order/statusUpdated (POST /v3/hooks). Give them the
# URL that apply prints, and the header X-Notice-Token.
# Tested against a mock.
#
# BIGCOMMERCE_STORE_HASH    from the API path of your API account
# BIGCOMMERCE_ACCESS_TOKEN  of an API account with the scope Orders
# BIGCOMMERCE_NOTICE_TOKEN  a long random text of your choice, for X-Notice-Token
# ERP_URL                   such as https://erp.example.com/api/orders
inbound:
  - name: bigcommerce
    provider: custom
    secret: ${BIGCOMMERCE_NOTICE_TOKEN}
    token_header: X-Notice-Token
    topic: body.scope
    event_id: body.hash
    ordering_key: body.data.id

event_types:
  - name: bigcommerce.store.order.created
    references: [data.id]
    sample: {scope: store/order/created, data: {type: order, id: 250}}
  - name: bigcommerce.store.order.statusUpdated
    references: [data.id]
    sample: {scope: store/order/statusUpdated, data: {type: order, id: 250}}
  # No order has the id 0, so a test changes none.
  - name: shop.order.fetched
    references: [body.id, body.customer_id, body.billing_address.email]
    sample: {status: 200, body: {id: 0, status_id: 11}}
  - name: erp.order.saved
    references: [body.number]
    sample: {status: 200, body: {number: SO-1001}, request: {data: {body: {id: 0}}}}

webhooks:
  - name: Fetch order
    url: https://api.bigcommerce.com/stores/${BIGCOMMERCE_STORE_HASH}/v2/orders?include=consignments.line_items
    method: GET
    events: [bigcommerce.store.order.created, bigcommerce.store.order.statusUpdated]
    headers:
      Accept: application/json
      X-Auth-Token: ${BIGCOMMERCE_ACCESS_TOKEN}
    plugins:
      - name: bigcommerce-order
    response_event: shop.order.fetched
    # The smaller plans allow 150 requests in 30 seconds, for all apps together.
    rate_limit: {per_second: 2}
    retry: {preset: 1d}
    give_up: status == 404

  - name: ERP
    url: ${ERP_URL}
    method: PUT
    events: [shop.order.fetched]
    # An order exists from the payment page on, with the status Incomplete.
    filter: data.body.status_id != 0
    plugins:
      - name: erp-order
    response_event: erp.order.saved
    retry: {preset: 1d}
