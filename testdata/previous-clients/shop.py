"""Uses the Python client of the previous release."""

from os import environ

from edgerelay import Client

client = Client(environ["SERVER"], environ["KEY"], tenant=environ["TENANT"])

client.create_webhook(name="Shop", url=environ["RECEIVER"], events=["*"])
for webhook in client.list_webhooks():
    print(webhook["name"])

receipt = client.publish(event="order.created", data={"order_id": "ord_1"})
print(client.get_event(receipt["id"])["event"])
