import contextvars
import json
import os
import threading
import unittest
import warnings
from collections.abc import Callable, Iterable
from concurrent.futures import Future, ThreadPoolExecutor
from typing import Any
from unittest import mock

from edgerelay import EdgerelayError
from edgerelay._collect import _Queue
from edgerelay._connection import Connections
from edgerelay._http import Request

from .case import NodeTest
from .node import LOST, Reply, Sent, answer, failure

UNKNOWN = {"error": {"code": "outcome_unknown", "message": "m"}}
TRACE = contextvars.ContextVar("trace", default="")


def ids_of(sent: Sent) -> list[str]:
    return [json.loads(line)["id"] for line in sent.body.splitlines()]


class CollectTest(NodeTest):
    def setUp(self) -> None:
        super().setUp()
        self.threads = ThreadPoolExecutor(50)
        self.addCleanup(self.threads.shutdown)
        self.entered = threading.Semaphore(0)
        self.after(_Queue, "enter", lambda *_: self.entered.release())

    def after(self, owner: type, method: str, then: Callable[..., object]) -> None:
        """Calls `then` after each call of a method, with the same arguments."""
        original = getattr(owner, method)
        patch = mock.patch.object(owner, method, lambda *args: (original(*args), then(*args))[0])
        patch.start()
        self.addCleanup(patch.stop)

    def busy(self, batch: Reply | None = None, **options: Any) -> None:
        """Makes a client with two calls in flight, so that the next ones wait. Single events are accepted."""
        self.released = released = threading.Event()
        self.addCleanup(released.set)

        def reply(sent: Sent) -> Reply:
            receipts = [{"id": id} for id in ids_of(sent)]
            if receipts == [{"id": "held"}]:
                released.wait()
            return (batch or answer(receipts)) if sent.path.endswith("/batch") else answer(receipts[0])

        self.client = self.node.client(reply, collect=True, **options)
        self.held = [self.start("held"), self.start("held")]

    def publish(self, id: str, **data: object) -> str:
        TRACE.set(id)
        try:
            return self.client.publish(id=id, event="order.created", data=data)["id"]
        except EdgerelayError as error:
            return f"{error.status} {error.code} {error.id}"

    def start(self, id: str, **data: object) -> Future[str]:
        call = self.threads.submit(self.publish, id, **data)
        self.assertTrue(self.entered.acquire(timeout=60))
        return call

    def together(self, ids: Iterable[str], **data: object) -> list[str]:
        calls = [self.start(id, **data) for id in ids]
        self.released.set()
        return [call.result() for call in self.held + calls][2:]

    def requests(self) -> list[str]:
        sent = [("batch " if s.path.endswith("/batch") else "alone ") + " ".join(ids_of(s)) for s in self.node.sent]
        return sorted(s for s in sent if s != "alone held")

    def test_waiting_calls_share_a_request_and_a_lone_call_does_not(self) -> None:
        self.busy()
        self.assertEqual([*self.together("ab"), self.publish("c")], ["a", "b", "c"])
        self.assertEqual(self.requests(), ["alone c", "batch a b"])

    def test_refused_event_is_sent_alone(self) -> None:
        self.busy(answer([{"error": {"code": "invalid"}}, {"id": "b"}, {"error": {"code": "overloaded"}}]))
        self.assertEqual(self.together("abc"), ["a", "b", "c"])
        self.assertEqual(self.requests(), ["alone a", "alone c", "batch a b c"])

    def test_event_that_is_large_or_not_json_does_not_wait(self) -> None:
        self.busy()
        self.assertEqual(self.publish("a", pad=70_000 * "x"), "a")
        self.assertRaises(TypeError, self.publish, "b", value=object())

    def test_batches_stay_within_the_limits(self) -> None:
        self.busy()
        self.together(40 * "a", pad=60_000 * "x")
        self.assertEqual(sorted(r.count(" a") for r in self.requests()), [6, 17, 17])
        self.busy()
        with mock.patch("edgerelay._collect.MAX_EVENTS", 2):
            self.together("abcd")
        self.assertEqual(self.requests(), ["batch a b", "batch c d"])

    def test_calls_after_a_failed_batch(self) -> None:
        for batch, pause, last in (
            (LOST, 0.05, "0 unreachable "),
            (answer([UNKNOWN, UNKNOWN]), 1, "503 outcome_unknown "),
            (failure(429, "overloaded", retry_after=7), 7, ""),
            (failure(503, "unavailable", retry_after=90), 0, ""),
            (failure(413, "too_large"), 0, ""),
            (answer([{}]), 0, ""),
        ):
            with self.subTest(batch):
                self.pauses.clear()
                self.busy(batch)
                self.assertEqual(self.together("ab"), ["a", "b"])
                self.assertEqual(self.requests(), ["alone a", "alone b", "batch a b"])
                self.assertEqual(sum(p >= pause for p in self.pauses), 2 if pause else 0)
                self.busy(batch, retries=0)
                self.assertEqual(self.together("ab"), [last + "a", last + "b"])

    def test_waiting_call_that_ends_is_not_sent(self) -> None:
        self.busy(retries=0)
        with mock.patch("edgerelay._collect._seconds_until", return_value=0):
            self.assertEqual(self.publish("late"), "0 unreachable late")
        with mock.patch("edgerelay._collect._seconds_until", side_effect=KeyboardInterrupt):
            self.assertRaises(KeyboardInterrupt, self.publish, "interrupted")
        self.entered = threading.Semaphore(0)
        self.together("ab")
        self.assertEqual(self.requests(), ["batch a b"])

    def test_interrupting_the_call_that_sends_a_batch_does_not_fail_the_others(self) -> None:
        def interrupt(_: object, request: Request) -> None:
            if request.target.endswith("/batch"):
                raise KeyboardInterrupt

        self.after(Connections, "send", interrupt)
        self.busy(retries=0)
        other, sender = self.start("a"), self.start("b")
        self.released.set()
        self.assertIsInstance(sender.exception(), KeyboardInterrupt)
        self.assertEqual(other.result(), "a")

    def test_batch_does_not_run_in_the_context_of_a_call(self) -> None:
        traces = set()
        self.after(Connections, "send", lambda _, request: traces.add((request.target, TRACE.get())))
        self.busy()
        self.together("ab")
        self.assertEqual(traces, {("/api/events", "held"), ("/api/events/batch", "")})

    @unittest.skipUnless(hasattr(os, "fork"), "needs fork")
    def test_child_process_does_not_wait_for_the_calls_of_its_parent(self) -> None:
        self.busy(retries=0)
        waiting = self.start("a")
        with warnings.catch_warnings(action="ignore", category=DeprecationWarning):  # about forking with threads
            child = os.fork()
        if not child:
            try:
                os._exit(self.publish("child") != "child")
            finally:
                os._exit(2)
        self.assertEqual(os.waitpid(child, 0)[1], 0)
        self.released.set()
        waiting.result()
        self.assertEqual(self.requests(), ["alone a", "alone child"])
