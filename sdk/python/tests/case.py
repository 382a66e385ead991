"""What the tests share."""

import asyncio
import inspect
import time
import unittest
from collections.abc import AsyncIterator, Iterator
from typing import Any
from unittest import mock

from edgerelay import AsyncClient

from .node import Node


class NodeTest(unittest.TestCase):
    """A test with a node. The time of retries is virtual: a pause ends at once."""

    def setUp(self) -> None:
        self.node = self.new_node()
        self.pauses: list[float] = []
        self.patch("edgerelay._run.time", mock.Mock(time, sleep=self.pauses.append))
        self.patch("edgerelay._retry.time", mock.Mock(time, monotonic=lambda: sum(self.pauses)))

    def new_node(self) -> Node:
        node = Node()
        self.addCleanup(node.stop)
        return node

    def patch(self, name: str, value: object) -> None:
        patch = mock.patch(name, value)
        patch.start()
        self.addCleanup(patch.stop)


class WithAsyncClient(NodeTest):
    """Runs the tests of another class with an AsyncClient behind the methods of Client."""

    def setUp(self) -> None:
        super().setUp()
        self.loop = asyncio.new_event_loop()
        self.addCleanup(self.loop.close)
        self.patch("tests.node.Client", self.blocking)
        self.patch("edgerelay._async_connection.AsyncConnections.sleep", mock.AsyncMock(side_effect=self.pauses.append))

    def blocking(self, *args: Any, **options: Any) -> object:
        client, run = AsyncClient(*args, **options), self.loop.run_until_complete
        self.addCleanup(lambda: run(client.aclose()))

        def each(results: AsyncIterator[Any]) -> Iterator[Any]:
            while (result := run(anext(results, None))) is not None:
                yield result

        class Blocking:
            def __getattr__(self, name: str) -> Any:
                def call(*args: Any, **options: Any) -> Any:
                    result = getattr(client, name)(*args, **options)
                    return each(result) if inspect.isasyncgen(result) else run(result)

                return call

        return Blocking()
