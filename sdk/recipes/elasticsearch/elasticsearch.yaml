# Keeps the index "products" in Elasticsearch up to date. Publish with the product's id as the ordering key.
# Create the index first. Otherwise a first price of 25.00 makes the field an integer, and searches ignore cents:
#   PUT /products {"mappings":{"properties":{"price":{"type":"float"}}}}
# After a failure, publish the current product again. A replay can overwrite newer data or undo a deletion.
# Tested against a real server: Elasticsearch 8.
#
# ELASTICSEARCH_URL       such as https://search.example.com:9200
# ELASTICSEARCH_USER      a user who may write to the index
# ELASTICSEARCH_PASSWORD
webhooks:
  - name: Elasticsearch
    url: ${ELASTICSEARCH_URL}/products/_bulk
    events: [product.created, product.updated, product.deleted]
    # For an API key, write instead: headers: {Authorization: ApiKey …}
    auth:
      type: basic
      username: ${ELASTICSEARCH_USER}
      password: ${ELASTICSEARCH_PASSWORD}
    plugins:
      - name: elasticsearch
    retry: {preset: 1d}
    # A busy shard refuses single documents, in a response with the status 200.
    back_off: status == 200 && text.contains('"status":429')
    batch:
      format: lines
      max_events: 500
      max_bytes: 1000000
      # A result has one key, the name of its action. Deleting a missing document is not an error.
      item_success: body.items[index].exists(action, !has(body.items[index][action].error))
      # Only a bad document is given up. The status doesn't show that, because a closed index has 400 too.
      item_give_up: >-
        body.items[index].exists(action, body.items[index][action].error.type.matches("(parsing|mapping)_exception"))
