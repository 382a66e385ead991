"""A shop's program, which an end-to-end test runs with the packaged client."""

import os
import threading
from datetime import UTC, date, datetime
from decimal import Decimal
from http.server import BaseHTTPRequestHandler, HTTPServer

from edgerelay import BatchError, Client, EdgerelayError, NewEvent, new_id, verify_webhook

key = os.environ["EDGERELAY_API_KEY"]
client = Client(os.environ["EDGERELAY_SERVER"], key)

# It subscribes a receiver to its orders.
webhook = client.create_webhook(name="Orders", url="http://127.0.0.1:1/", events=["order.*"], paused=True)
assert webhook["secret"].startswith("whsec_")
assert client.change_webhook(webhook["id"], max_retries=5)["max_retries"] == 5

# An event that is published again is accepted once.
order: NewEvent = {"id": "order-788-created", "event": "order.created", "data": {"order_id": "ord_788"}}
receipt = client.publish(**order)
assert (receipt["matched"], receipt["duplicate"]) == (1, False)
assert client.publish(**order)["duplicate"]

# A batch says which events were not accepted.
orders: list[NewEvent] = [{**order, "id": new_id()} for _ in range(150)]
assert [receipt["id"] for receipt in client.publish_batch(orders)] == [order["id"] for order in orders]
try:
    client.publish_batch([order, {"event": "order.invented", "data": {}}])
except BatchError as error:
    first, second = error.results
    assert not isinstance(first, EdgerelayError) and first["duplicate"]
    assert isinstance(second, EdgerelayError) and second.field == "event"
else:
    raise AssertionError("the batch was accepted")

# A list has more than one page.
since = datetime(2025, 1, 16, tzinfo=UTC)
deliveries = [event["deliveries"][0] for event in client.list_events(event="order.created", since=since)]
assert [delivery["webhook_id"] for delivery in deliveries] == 151 * [webhook["id"]]

# An error names the field.
try:
    client.create_webhook(name="Orders", url="shop.example", events=["order.*"])
except EdgerelayError as error:
    assert (error.status, error.code, error.field) == (400, "invalid", "url")
else:
    raise AssertionError("the webhook was created")

# This server refuses the first request with 503.
assert Client(os.environ["EDGERELAY_BUSY_SERVER"], key).get_webhook(webhook["id"])["name"] == "Orders"

# It follows its events. The stream starts when it is connected, so one of several events is enough.
shipped = threading.Event()


def ship() -> None:
    while not shipped.wait(0.1):
        client.publish(event="order.shipped", data={})


shipping = threading.Thread(target=ship)
shipping.start()
message = next(client.stream(event="order.shipped"))
shipped.set()
shipping.join()
assert message.event and message.event["matched"] == 1

client.delete_webhook(webhook["id"])

# Its receiver verifies a delivery.
received: list[object] = []


class Receiver(BaseHTTPRequestHandler):
    def do_POST(self) -> None:
        body = self.rfile.read(int(self.headers["Content-Length"]))
        received.append(verify_webhook(body, self.headers, webhook["secret"], parse_float=Decimal)["data"])
        self.send_response(204)
        self.end_headers()


with HTTPServer(("127.0.0.1", 0), Receiver) as receiver:
    url = f"http://127.0.0.1:{receiver.server_port}/"
    webhook = client.create_webhook(name="Refunds", url=url, events=["order.cancelled"])
    client.publish(event="order.cancelled", data={"refund": Decimal("19.99"), "due": date(2025, 1, 16)})
    receiver.timeout = 60
    receiver.handle_request()
assert received == [{"refund": Decimal("19.99"), "due": "2025-01-16"}]
