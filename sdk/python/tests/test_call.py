import gzip
import inspect
import os
import ssl
import time
import unittest
from datetime import UTC, datetime
from unittest import mock

from edgerelay import AsyncClient, BatchError, Client, EdgerelayError, Warning

from .case import NodeTest, WithAsyncClient
from .node import LOST, Reply, answer, failure


class CallTest(NodeTest):
    def test_failed_call_is_repeated_with_the_same_idempotency_key(self) -> None:
        client = self.node.client(
            LOST, failure(503, "unavailable", retry_after=2), answer({"id": "w"}, 201), key="erk_1", tenant="eu"
        )
        webhook = client.create_webhook(name="Orders", url="https://shop.example", events=["order.*"])
        self.assertEqual(webhook["id"], "w")
        self.assertEqual(
            self.node.requests(), 3 * [{"name": "Orders", "url": "https://shop.example", "events": ["order.*"]}]
        )
        headers = [sent.headers for sent in self.node.sent]
        self.assertEqual(len({h["Idempotency-Key"] for h in headers}), 1)
        self.assertEqual((headers[0]["Authorization"], headers[0]["Edgerelay-Tenant"]), ("Bearer erk_1", "eu"))
        self.assertTrue(0.05 <= self.pauses[0] <= 0.1)
        self.assertEqual(self.pauses[1], 2)

    def test_error_has_its_field_and_is_not_repeated(self) -> None:
        client = self.node.client(failure(400, "invalid", "retry.jitter"))
        with self.assertRaises(EdgerelayError) as caught:
            client.change_webhook("w", retry={"jitter": 2})
        e = caught.exception
        self.assertEqual((e.status, e.code, e.field, e.temporary), (400, "invalid", "retry.jitter", False))
        self.assertEqual(str(e), "invalid: the reason")
        self.assertEqual(len(self.node.sent), 1)

    def test_call_ends_after_its_retries_or_if_an_operator_has_to_act(self) -> None:
        for reply, tries in (
            (LOST, 3),
            (failure(503, "unavailable", retry_after=30), 1),
            (failure(429, "overloaded", retry_after=90), 1),
        ):
            client = self.node.client(reply, retries=2)
            with self.assertRaises(EdgerelayError):
                client.get_webhook("w")
            self.assertEqual(len(self.node.sent), tries)

    def test_answer_of_a_proxy_is_an_error(self) -> None:
        client = self.node.client(Reply(404, b"<h1>Moved</h1>"))
        with self.assertRaisesRegex(EdgerelayError, '^http_404: .*"<h1>Moved</h1>"'):
            client.get_webhook("w")

    def test_error_without_success_keeps_its_code_but_proves_no_deletion(self) -> None:
        bare = Reply(404, b'{"error":{"code":"not_found","message":"m"}}')
        self.assertRaisesRegex(EdgerelayError, "^not_found", self.node.client(bare).get_webhook, "w")
        self.assertRaisesRegex(EdgerelayError, "^unreachable", self.node.client(LOST, bare).delete_webhook, "w")

    def test_deletion_whose_first_response_was_lost_succeeds(self) -> None:
        client = self.node.client(LOST, failure(404, "not_found"))
        client.delete_webhook("w")
        with self.assertRaisesRegex(EdgerelayError, "not_found"):
            client.delete_webhook("w")

    def test_ids_are_escaped_and_an_empty_one_is_an_error(self) -> None:
        client = self.node.client(answer({}))
        client.get_webhook("a/b")
        for id in ("", ".", ".."):
            with self.assertRaises(ValueError):
                client.test_webhook(id)
        self.assertEqual([sent.path for sent in self.node.sent], ["/api/webhooks/a%2Fb"])

    def test_list_loads_page_after_page_up_to_its_limit(self) -> None:
        rows = [{"id": str(i)} for i in range(200)]
        client = self.node.client(
            answer(rows[:100], next_cursor="a&b"), answer([], next_cursor="c"), answer(rows[100:130], next_cursor="d")
        )
        since = datetime(2025, 1, 16, tzinfo=UTC)
        ids = [event["id"] for event in client.list_events(limit=130, since=since)]
        self.assertEqual(ids, [row["id"] for row in rows[:130]])
        query = "since=2025-01-16T00%3A00%3A00%2B00%3A00"
        self.assertEqual(
            [sent.path.removeprefix("/api/events?") for sent in self.node.sent],
            [f"limit=100&{query}", f"limit=30&{query}&cursor=a%26b", f"limit=30&{query}&cursor=c"],
        )

    def test_warnings_reach_the_program(self) -> None:
        warnings: list[Warning] = []
        warning = {"code": "insecure_url", "message": "url uses http", "field": "url"}
        client = self.node.client(answer({}, warnings=[warning]), on_warning=warnings.append)
        client.change_webhook("w", paused=True)
        self.assertEqual(warnings, [warning])

    def test_connection_is_kept_until_the_node_closes_it(self) -> None:
        client = self.node.client(
            answer({}), answer({}), Reply(200, b'{"data":{}}', (("Connection", "close"),)), answer({})
        )
        for _ in range(4):
            client.get_webhook("w")
        connections = [sent.connection for sent in self.node.sent]
        self.assertEqual(len(set(connections[:3])), 1)
        self.assertEqual(len(set(connections)), 2)
        self.assertEqual(self.pauses, [])

    def test_plugin_is_uploaded_as_it_is(self) -> None:
        client = self.node.client(answer({"name": "redact", "version": 3}))
        self.assertEqual(client.push_plugin(b"\0asm", name="redact")["version"], 3)
        sent = self.node.sent[0]
        self.assertEqual((sent.body, sent.headers["Content-Type"]), (b"\0asm", "application/wasm"))

    def test_download_that_a_proxy_has_changed_is_compared_with_its_size(self) -> None:
        whole, size, packed = 200 * b"x", ("Edgerelay-Size", "200"), ("Content-Encoding", "gzip")
        for cut, sound in (
            (Reply(200, whole[:-1], (size,), has_length=False), Reply(200, whole, (size,), has_length=False)),
            (Reply(200, gzip.compress(whole[:-1]), (size, packed)), Reply(200, gzip.compress(whole), (size, packed))),
            (Reply(200, whole[:-1], has_length=False), Reply(200, whole)),
        ):
            self.assertEqual(self.node.client(cut, sound).pull_plugin("p"), whole)

    def test_request_through_a_proxy(self) -> None:
        address = "name:s3/c%40@" + self.node.url.removeprefix("http://")
        for proxy, host in ((f"http://{address}/", "hooks.example"), (address, "hooks.example:8080")):
            with mock.patch.dict("os.environ", {"http_proxy": proxy, "no_proxy": ""}):
                self.node.client(answer({}), server=f"http://{host}").get_webhook("w")
            sent = self.node.sent[0]
            self.assertEqual(sent.path, f"http://{host}/api/webhooks/w")
            self.assertEqual(sent.headers["Host"], host)
            self.assertEqual(sent.headers["Proxy-Authorization"], "Basic bmFtZTpzMy9jQA==")


class AsyncCallTest(WithAsyncClient, CallTest):
    pass


class ClientTest(NodeTest):
    def test_child_process_uses_connections_of_its_own(self) -> None:
        client = self.node.client(answer({}))
        client.get_webhook("w")
        with mock.patch("os.getpid", return_value=os.getpid() + 1):
            client.get_webhook("w")
        self.assertEqual(len({sent.connection for sent in self.node.sent}), 2)

    def test_connection_is_not_used_after_a_long_freeze(self) -> None:
        client = self.node.client(answer({}))
        client.get_webhook("w")
        with mock.patch("time.time", return_value=time.time() + 350):
            client.get_webhook("w")
        self.assertEqual(len({sent.connection for sent in self.node.sent}), 2)

    def test_no_proxy_may_have_networks(self) -> None:
        with mock.patch.dict("os.environ", {"http_proxy": self.node.url, "no_proxy": ".svc, ::1, 127.0.0.0/8"}):
            self.node.client(answer({})).get_webhook("w")
        self.assertEqual(self.node.sent[0].path, "/api/webhooks/w")

    def test_redirect_is_reported_without_secrets(self) -> None:
        client = self.node.client(Reply(302, b"", (("Location", "https://a:b@login.example/start?token=c"),)))
        self.assertRaisesRegex(EdgerelayError, "to https://login.example/start, ", client.get_webhook, "w")

    def test_address_without_a_port_has_the_port_of_its_scheme(self) -> None:
        for server, proxy, want in (
            ("http://[::1]", "", ("::1", 80)),
            ("https://[::1]/a,b", "", ("::1", 443)),
            ("https://hooks.example", "http://proxy.example", ("proxy.example", 80)),
            ("https://hooks.example", "[::1]:3128", ("::1", 3128)),
            ("https://direct.example:8443", "proxy.example", ("direct.example", 8443)),
        ):
            with (
                mock.patch.dict("os.environ", {"http_proxy": "", "https_proxy": proxy, "no_proxy": "direct.example"}),
                mock.patch("socket.create_connection", side_effect=ConnectionRefusedError) as connect,
                self.assertRaises(EdgerelayError),
            ):
                Client(server, retries=0, ssl_context=ssl.SSLContext(ssl.PROTOCOL_TLS_CLIENT)).get_webhook("w")
            self.assertEqual(connect.call_args.args[0], want)

    def test_wrong_options_are_rejected(self) -> None:
        for server in ("localhost:8080", "ftp://x", "http://key@x", "http://x?store=a", "", list[str]()):
            with self.assertRaises(ValueError):
                Client(server)
        with self.assertRaises(ValueError):
            Client(key="a\nb")


class SignatureTest(unittest.TestCase):
    def test_help_and_mocks_can_read_the_signature_of_every_method(self) -> None:
        for kind in Client, AsyncClient, BatchError:
            for _, method in inspect.getmembers(kind, inspect.isfunction):
                inspect.signature(method)
