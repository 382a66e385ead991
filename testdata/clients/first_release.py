# The example of the first release. It must keep working unchanged.
import os

from edgerelay import Client

client = Client("https://hooks.example.com", os.environ["EDGERELAY_API_KEY"])
webhook = client.create_webhook(name="Orders", url="https://your-app.com/webhooks", events=["order.*"])
print("the receiver verifies with", webhook["secret"])
client.publish(
    id="order-789-created",  # with an id of your own, publishing again is safe
    event="order.created",
    data={"order_id": "ord_789", "total": 99.99},
)
for failure in client.list_failures(webhook["id"]):
    print(failure["event"], failure["last_error"])
