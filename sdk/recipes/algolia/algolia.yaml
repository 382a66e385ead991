# Keeps the index "products" in Algolia up to date. Publish with the product's id as the ordering key.
# After a failure, publish the current product again. A replay can overwrite newer data or undo a deletion.
# Tested against a mock.
#
# ALGOLIA_APP_ID   the application's id
# ALGOLIA_API_KEY  a key that may add and delete objects
webhooks:
  - name: Algolia
    url: https://${ALGOLIA_APP_ID}.algolia.net/1/indexes/products/batch
    events: [product.created, product.updated, product.deleted]
    headers:
      X-Algolia-Application-Id: ${ALGOLIA_APP_ID}
      X-Algolia-API-Key: ${ALGOLIA_API_KEY}
    plugins:
      - name: algolia
    retry: {preset: 1d}
    # Algolia refuses the whole batch for one record that is too large. Halving finds that record.
    give_up: status == 400
    batch:
      body: '{"requests":{items}}'
      max_events: 1000
      max_bytes: 1000000
