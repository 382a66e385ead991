# Books the total of each new order as a sales receipt in QuickBooks Online.
# Amounts are not converted. The delivery of an order in another currency than the company's fails.
# The sample of a test event is in USD, so it is dropped for other companies.
# Tested against a mock.
#
# QUICKBOOKS_REALM_ID       the company's id
# QUICKBOOKS_CURRENCY       the company's home currency, such as USD; also assumed for an order without a currency
# QUICKBOOKS_TIME_ZONE      for the date of a receipt, such as America/Los_Angeles
# QUICKBOOKS_ITEM_ID        the id of the product or service to book on
# QUICKBOOKS_CLIENT_ID      of your app at Intuit
# QUICKBOOKS_CLIENT_SECRET
# QUICKBOOKS_REFRESH_TOKEN  from a login in Intuit's OAuth playground; use it nowhere else
webhooks:
  - name: QuickBooks
    url: https://quickbooks.api.intuit.com/v3/company/${QUICKBOOKS_REALM_ID}/salesreceipt
    events: [order.created]
    headers:
      Accept: application/json
    auth:
      type: oauth2
      grant: refresh_token
      token_url: https://oauth.platform.intuit.com/oauth2/v1/tokens/bearer
      client_id: ${QUICKBOOKS_CLIENT_ID}
      client_secret: ${QUICKBOOKS_CLIENT_SECRET}
      refresh_token: ${QUICKBOOKS_REFRESH_TOKEN}
    plugins:
      - name: quickbooks
        config:
          item: ${QUICKBOOKS_ITEM_ID}
          currency: ${QUICKBOOKS_CURRENCY}
          time_zone: ${QUICKBOOKS_TIME_ZONE}
    rate_limit: {per_second: 8}
    max_in_flight: 4
    retry: {preset: 1d}
    # Some errors come with the status 200.
    success: status == 200 && has(body.SalesReceipt)
    give_up: has(body.Fault) && body.Fault.type == "ValidationFault"
