# Sends one request for each item of a new order. A webhook passes the order to an inbound endpoint, whose plugin makes
# an event of each item. edgerelay events list --ref ORDER_ID finds the order and its items.
# First create the endpoint, which prints its URL. If the URL has a private address, allow it with --allow-destinations.
#   echo "$ITEMS_SECRET" | edgerelay inbound create items --provider standard-webhooks --secret-file -
# Tested against a node.
#
# ITEMS_SECRET   the output of: echo whsec_$(openssl rand -base64 24)
# ITEMS_URL      the URL of the endpoint
# WAREHOUSE_URL  such as https://warehouse.example.com/items
inbound:
  - name: items
    provider: standard-webhooks
    secret: ${ITEMS_SECRET}
    plugin: {name: line-items}

event_types:
  - name: items.ordered
    references: [order_id]
    sample: {order_id: ord_789, line: 1, item: {product_id: prod_123, quantity: 2}}

webhooks:
  - name: Split orders
    url: ${ITEMS_URL}
    secret: ${ITEMS_SECRET}
    events: [order.created]
    retry: {preset: 1d}

  - name: Warehouse
    url: ${WAREHOUSE_URL}
    events: [items.ordered]
    retry: {preset: 1d}
