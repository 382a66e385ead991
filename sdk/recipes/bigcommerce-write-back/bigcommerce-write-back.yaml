# Writes the ERP's number of an order into the field external_order_id at BigCommerce.
# It needs the recipe bigcommerce in the same directory, and an API account that may modify orders.
# The script expects the ERP to answer with {"number": "…"}.
# Tested against a mock.
webhooks:
  - name: Write back
    url: https://api.bigcommerce.com/stores/${BIGCOMMERCE_STORE_HASH}/v2/orders
    method: PUT
    events: [erp.order.saved]
    headers:
      Accept: application/json
      X-Auth-Token: ${BIGCOMMERCE_ACCESS_TOKEN}
    plugins:
      - name: bigcommerce-write-back
    rate_limit: {per_second: 1}
    retry: {preset: 1d}
