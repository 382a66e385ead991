import ssl

from edgerelay import EdgerelayError
from edgerelay._errors import unreachable
from edgerelay._retry import Tries
from edgerelay._servers import Servers

from .case import NodeTest
from .node import LOST, answer, failure


class RetryTest(NodeTest):
    def tries(self, error: EdgerelayError, servers: str = "a", retries: int | None = None) -> str:
        """Returns the servers that a call tries if it always gets an error. A dot is a pause."""
        self.pauses.clear()
        tries, order = Tries(Servers(", ".join(f"http://{s}" for s in servers), None), retries, False), ""
        with self.assertRaises(EdgerelayError):
            for _ in range(100):
                order += tries.server.host
                self.pauses.append(tries.failed(error))
                order += "." if self.pauses[-1] else ""
        return order

    def test_call_is_repeated_for_30_seconds_and_at_least_four_times(self) -> None:
        self.tries(unreachable(OSError()))
        self.assertTrue(sum(self.pauses[:-1]) < 30 <= sum(self.pauses))
        self.assertEqual(self.tries(EdgerelayError("http_503", "", status=503, retry_after=20)), "a.a.a.a.a")

    def test_overloaded_node_gets_four_retries_even_after_an_outage(self) -> None:
        client = self.node.client(*5 * [LOST], failure(429, "overloaded"))
        self.patch("edgerelay._retry._SECONDS", 300)
        self.assertRaisesRegex(EdgerelayError, "overloaded", client.get_webhook, "w")
        self.assertEqual(len(self.node.sent), 10)

    def test_certificate_that_is_not_trusted_does_not_get_30_seconds(self) -> None:
        self.assertEqual(self.tries(unreachable(ssl.SSLCertVerificationError())), "a.a.a.a.a")

    def test_every_server_gets_a_try_unless_retries_are_off(self) -> None:
        for retries, want in ((0, "a"), (1, "abc"), (4, "abc.a.b")):
            self.assertEqual(self.tries(unreachable(OSError()), "abc", retries), want)
        self.assertEqual(self.tries(EdgerelayError("unavailable", "", status=503, retry_after=30), "abc"), "abc")

    def test_busy_server_is_not_left(self) -> None:
        self.assertEqual(self.tries(EdgerelayError("overloaded", "", status=429), "ab", 2), "a.a.a")

    def test_client_stays_with_the_server_that_answered(self) -> None:
        other = self.new_node()
        other.replies = [answer({})]
        client = self.node.client(LOST, server=[self.node.url, other.url])
        client.test_webhook("w")
        client.test_webhook("w")
        self.assertEqual((len(self.node.sent), len(other.sent), self.pauses), (1, 2, []))
        self.assertEqual(self.node.sent[0].headers["Idempotency-Key"], other.sent[0].headers["Idempotency-Key"])

    def test_events_that_a_node_cannot_store_go_to_the_next(self) -> None:
        other = self.new_node()
        other.replies = [answer([{"id": "a"}])]
        refusal = answer([{"error": {"code": "unavailable", "message": "m"}}])
        client = self.node.client(refusal, server=[self.node.url, other.url], retries=1)
        self.assertEqual(client.publish_batch([{"id": "a", "event": "order.created", "data": {}}]), [{"id": "a"}])

    def test_deletion_that_no_try_can_have_made_is_not_reported(self) -> None:
        client = self.node.client(failure(429, "overloaded"), failure(404, "not_found"))
        self.assertRaisesRegex(EdgerelayError, "not_found", client.delete_webhook, "w")
