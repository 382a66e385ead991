# Creates or updates a contact in Salesforce for each customer. Contact needs the external id field Shop_Id__c.
# Publish with the customer's id as the ordering key, because Salesforce refuses an id that is twice in a request.
# After a failure, publish the current customer again. A replay can overwrite newer data.
# Tested against a mock.
#
# SALESFORCE_URL          such as https://example.my.salesforce.com
# SALESFORCE_CLIENT_ID    the consumer key of an app that has your certificate
# SALESFORCE_USER         the name of a user who is authorized for the app
# SALESFORCE_PRIVATE_KEY  the key of the certificate, in PEM
webhooks:
  - name: Salesforce
    url: ${SALESFORCE_URL}/services/data/v62.0/composite/sobjects/Contact/Shop_Id__c
    method: PATCH
    events: [customer.created, customer.updated]
    auth:
      type: oauth2
      grant: jwt_bearer
      token_url: ${SALESFORCE_URL}/services/oauth2/token
      jwt:
        private_key: ${SALESFORCE_PRIVATE_KEY}
        claims:
          iss: ${SALESFORCE_CLIENT_ID}
          sub: ${SALESFORCE_USER}
          aud: https://login.salesforce.com # for a sandbox, test.salesforce.com
    plugins:
      - name: salesforce
    max_in_flight: 4
    retry: {preset: 1d}
    batch:
      body: '{"allOrNone":false,"records":{items}}'
      max_events: 200
      # All integrations of an organization share its daily API calls, so wait for full batches.
      max_wait_ms: 30000
      item_success: body[index].success
      # A retry can't fix the record's own values, and would delay the corrected record.
      item_give_up: >-
        body[index].errors.exists(e,
        e.statusCode.matches("^(DUPLICATE|FIELD_|INVALID_|MALFORMED_|NUMBER_OUTSIDE_|REQUIRED_|STRING_TOO_LONG)"))
