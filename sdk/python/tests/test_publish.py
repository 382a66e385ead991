import json
from collections import Counter
from datetime import datetime, timedelta, timezone
from decimal import Decimal
from typing import Any
from unittest import TestCase, mock

from edgerelay import BatchError, EdgerelayError, NewEvent, StreamMessage, new_id

from .case import NodeTest, WithAsyncClient
from .node import LOST, Reply, Sent, answer, failure


class Batches:
    """Answers batches. The data of each event has the errors that the event gets, one per try."""

    def __init__(self) -> None:
        self.requests: list[list[str]] = []
        self.seen: Counter[str] = Counter()

    def __call__(self, sent: Sent) -> Reply:
        events = [json.loads(line) for line in sent.body.splitlines()]
        self.requests.append([e["id"] for e in events])
        results = [self.result(e) for e in events]
        if any("error" not in result for result in results):
            return answer(results, 202)
        return answer(results, 400, success=False, error={"code": "invalid", "message": "none"})

    def result(self, event: dict[str, Any]) -> dict[str, Any]:
        id, tries = event["id"], self.seen[event["id"]]
        self.seen[id] += 1
        codes = event["data"].get("fail", [])
        if tries < len(codes):
            return {"id": id, "error": {"code": codes[tries], "reason": "r", "message": "m", "field": "f"}}
        return {"id": id, "matched": tries}


def event(id: str | None = None, **data: object) -> NewEvent:
    return {"id": id, "event": "order.created", "data": data}


class NewIdTest(TestCase):
    def test_id_starts_with_the_time_and_ends_with_random_digits(self) -> None:
        with mock.patch("time.time_ns", return_value=1_700_000_000 * 10**9):
            ids = {new_id() for _ in range(100)}
        self.assertEqual(len(ids), 100)
        for id in ids:
            self.assertRegex(id, "^evt_060a24181e4000[0-9a-f]{18}$")


class PublishTest(NodeTest):
    def test_event_gets_an_id_which_the_error_of_a_lost_call_has(self) -> None:
        client = self.node.client(LOST, retries=1)
        with self.assertRaises(EdgerelayError) as caught:
            client.publish(event="order.created", data={"total": 99.99})
        self.assertRegex(caught.exception.id or "", "^evt_[0-9a-f]{32}$")
        self.assertEqual([e["id"] for e in self.node.requests()], 2 * [caught.exception.id])
        self.assertNotIn("Idempotency-Key", self.node.sent[0].headers)

    def test_times_are_sent_with_their_zone(self) -> None:
        client = self.node.client(answer({}))
        noon = datetime(2025, 1, 16, 12, tzinfo=timezone(timedelta(hours=1)))
        client.publish(event="order.created", data={"at": noon}, created_at=noon)
        sent = self.node.requests()[0]
        self.assertEqual(sent["created_at"], "2025-01-16T11:00:00+00:00")
        self.assertEqual(sent["data"]["at"], "2025-01-16T12:00:00+01:00")

    def test_numbers_are_read_as_decimals_only_on_request(self) -> None:
        reply = Reply(200, b'{"data":{"data":{"total":19.90,"n":9007199254740993}}}')
        for parse_float, total in ((None, "19.9"), (Decimal, "Decimal('19.90')")):
            data = self.node.client(reply, parse_float=parse_float).request("GET", "/api/events/a")["data"]["data"]
            self.assertEqual((repr(data["total"]), data["n"]), (total, 2**53 + 1))

    def test_receipt_has_the_warnings_about_the_event(self) -> None:
        warnings = [{"code": "large_body", "message": "m"}]
        client = self.node.client(answer({"id": "a", "matched": 1}, 202, warnings=warnings))
        receipt = client.publish(**event("a"))
        self.assertEqual(receipt, {"id": "a", "matched": 1, "warnings": warnings})

    def test_events_that_a_busy_node_refused_are_sent_again(self) -> None:
        batches = Batches()
        client = self.node.client(batches)
        with self.assertRaises(BatchError) as caught:
            client.publish_batch(
                [
                    event("a"),
                    event("b", fail=["overloaded", "outcome_unknown"]),
                    event("c", fail=["id_conflict"]),
                    event("d", n=object()),
                    event("e", fail=["unavailable"]),
                    event("f", fail=5 * ["overloaded"]),
                ]
            )
        results = [
            f"{r.id} {r.code}" if isinstance(r, EdgerelayError) else f"{r['id']} {r['matched']}"
            for r in caught.exception.results
        ]
        self.assertEqual(results, ["a 0", "b 2", "c id_conflict", "d invalid", "e 1", "f overloaded"])
        self.assertEqual(["".join(ids) for ids in batches.requests], ["abcef", "bef", "bf", "f", "f"])
        self.assertEqual(getattr(caught.exception.results[2], "reason", None), "r")
        self.assertIn("3 of 6 events were not accepted, the first: id_conflict", str(caught.exception))

    def test_events_of_a_costly_batch_are_sent_again_without_using_up_retries(self) -> None:
        refusal = {"error": {"code": "invalid", "reason": "batch_too_costly", "message": "m"}}

        def accept_first(sent: Sent) -> Reply:
            first, *rest = sent.body.splitlines()
            return answer([{"id": json.loads(first)["id"]}, *len(rest) * [refusal]], 202)

        receipts = self.node.client(accept_first, retries=0).publish_batch(event(id) for id in "abc")
        self.assertEqual([r["id"] for r in receipts], ["a", "b", "c"])

    def test_event_that_is_given_up_is_not_overtaken_in_a_later_request(self) -> None:
        events: list[NewEvent] = [
            {**event("a", fail=9 * ["overloaded"]), "ordering_key": "busy"},
            {**event("b", fail=["invalid"]), "ordering_key": "bad"},
            *(event() for _ in range(998)),
            {**event("c"), "ordering_key": "busy"},
            {**event("d"), "ordering_key": "bad"},
        ]
        for retries in (None, 1):
            batches = Batches()
            with self.assertRaises(BatchError) as caught:
                self.node.client(batches, retries=retries).publish_batch(events)

            self.assertEqual(batches.requests[-1], ["d"])
            self.assertEqual(getattr(caught.exception.results[1000], "code", None), "overloaded")

    def test_only_events_in_an_outage_get_more_than_four_retries(self) -> None:
        batches = Batches()
        with self.assertRaisesRegex(BatchError, "1 of 2 .* overloaded"):
            self.node.client(batches).publish_batch(
                [event("a", fail=6 * ["unavailable"]), event("b", fail=6 * ["overloaded"])]
            )
        self.assertEqual(batches.seen, {"a": 7, "b": 5})

    def test_receipt_of_a_mock_needs_only_the_shape(self) -> None:
        for reply in (answer({"id": "x"}), Reply(202, b'{"data":{"id":"x"}}')):
            self.assertEqual(self.node.client(reply).publish(**event("a")), {"id": "x"})
        client = self.node.client(Reply(202, b'{"data":[{"id":"x"},{}]}'))
        self.assertEqual(client.publish_batch([event("a"), event("b")]), [{"id": "x"}, {}])

    def test_large_batch_is_split_by_number_and_by_size(self) -> None:
        for events, size, want in ((2500, 10, [1000, 1000, 500]), (12, 200_000, [5, 5, 2])):
            batches = Batches()
            client = self.node.client(batches)
            receipts = client.publish_batch(event(pad="x" * size) for _ in range(events))
            self.assertEqual(len(receipts), events)
            self.assertEqual([len(ids) for ids in batches.requests], want)

    def test_batch_is_split_in_order_behind_a_size_limit(self) -> None:
        ids = [f"e{i}" for i in range(400)]

        def check(refusal: Reply) -> None:
            batches = Batches()
            client = self.node.client(lambda sent: refusal if len(sent.body) > 100_000 else batches(sent))
            client.publish_batch(event(id, pad="x" * 3000) for id in ids)
            self.assertEqual([id for request in batches.requests for id in request], ids)
            self.assertLessEqual(len(self.node.sent) - len(batches.requests), 5)

        check(Reply(413, b"<html>"))
        check(LOST)

    def test_batches_grow_again_after_a_lost_connection(self) -> None:
        batches = Batches()
        client = self.node.client(LOST, LOST, batches)
        client.publish_batch(event() for _ in range(2000))
        sizes = [len(ids) for ids in batches.requests]
        self.assertEqual(sizes[0], 250)
        self.assertGreater(max(sizes), 275)

    def test_size_limit_of_another_server_leaves_the_outcome_unknown(self) -> None:
        client = self.node.client(LOST, Reply(413, b"<html>"), server=[f"{self.node.url}/a", f"{self.node.url}/b"])
        with self.assertRaises(EdgerelayError) as caught:
            client.publish(**event("a"))
        self.assertEqual((caught.exception.temporary, caught.exception.id), (True, "a"))

    def test_error_of_an_event_that_is_too_large_for_a_proxy_names_the_proxy(self) -> None:
        for last in (Reply(413, b"<html>"), LOST):
            with self.assertRaisesRegex(EdgerelayError, "proxy's size limit") as caught:
                self.node.client(LOST, last, retries=1).publish(**event(pad="x" * 100_000))
            self.assertEqual(caught.exception.temporary, last is LOST)

    def test_remaining_events_are_not_sent_without_a_node_or_with_a_rejected_key(self) -> None:
        for reply, requests, code in ((LOST, 2, "unreachable"), (failure(403, "forbidden"), 1, "forbidden")):
            client = self.node.client(reply, retries=1)
            with self.assertRaises(BatchError) as caught:
                client.publish_batch(event() for _ in range(3000))
            errors = [r for r in caught.exception.results if isinstance(r, EdgerelayError)]
            self.assertEqual({e.code for e in errors}, {code})
            self.assertEqual(len({e.id for e in errors}), 3000)
            self.assertEqual(len(self.node.sent), requests)

    def test_stream_continues_after_the_last_message(self) -> None:
        first = b': hello\nretry: 1500\n\nid: 1\nevent: event\ndata: {"id":"a"}\n\nid: 2\nevent: dropped\ndata: {}\n\n'
        second = b'id: 3\r\nevent: attempt\r\ndata: {"id":"b"}\r\n\r\nid: 4\nevent: eve'
        client = self.node.client(Reply(200, first), LOST, Reply(200, second), failure(403, "forbidden"))
        got: list[StreamMessage] = []
        with self.assertRaisesRegex(EdgerelayError, "forbidden"):
            got.extend(client.stream(event="order.*"))
        self.assertEqual(
            [(m.cursor, bool(m.event), bool(m.attempt)) for m in got], [("1", True, False), ("3", False, True)]
        )
        self.assertEqual(self.node.sent[0].path, "/api/events/stream?event=order.%2A")
        self.assertEqual([sent.headers.get("Last-Event-ID") for sent in self.node.sent], [None, "2", "2", "3"])
        self.assertGreaterEqual(self.pauses[0], 1.5)


class AsyncPublishTest(WithAsyncClient, PublishTest):
    pass
