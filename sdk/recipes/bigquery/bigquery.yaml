# Appends order events to the table shop.events in BigQuery:
#   CREATE TABLE shop.events (id STRING, event STRING, created_at TIMESTAMP, data JSON)
# The project needs billing, because BigQuery's free sandbox refuses streaming inserts.
# Tested against a mock.
#
# GOOGLE_PROJECT       the project's id
# GOOGLE_CLIENT_EMAIL  client_email in the key file of a service account that may write to the table
# GOOGLE_PRIVATE_KEY   private_key in that file: jq -r .private_key key.json
webhooks:
  - name: BigQuery
    url: https://bigquery.googleapis.com/bigquery/v2/projects/${GOOGLE_PROJECT}/datasets/shop/tables/events/insertAll
    events: [order.*]
    auth:
      type: oauth2
      grant: jwt_bearer
      token_url: https://oauth2.googleapis.com/token
      jwt:
        private_key: ${GOOGLE_PRIVATE_KEY}
        claims:
          iss: ${GOOGLE_CLIENT_EMAIL}
          scope: https://www.googleapis.com/auth/bigquery.insertdata
    plugins:
      - name: bigquery
    retry: {preset: 1d}
    success: status == 200 && type(body) == map && !has(body.error)
    batch:
      body: '{"skipInvalidRows":true,"rows":{items}}'
      max_events: 500
      max_bytes: 1000000
      # The response lists only the rows that have failed.
      item_success: '!has(body.insertErrors) || !body.insertErrors.exists(row, row.index == index)'
      item_give_up: body.insertErrors.exists(row, row.index == index && row.errors[0].reason == "invalid")
