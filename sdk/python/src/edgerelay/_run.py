"""Runs the steps of calls, with or without asyncio."""

import time
from collections.abc import AsyncGenerator, Callable, Generator, Iterator
from contextlib import aclosing, closing
from typing import Any, cast

from ._call import Caller
from ._errors import EdgerelayError
from ._http import Request, Response, Steps
from ._stream import Stream, StreamMessage
lazy from ._async_connection import AsyncConnections
lazy from ._connection import Connections


class Runner(Caller):
    _connections: Connections
    _send: Callable[[Request], Response]

    def _run[T](self, steps: Steps[T]) -> T:
        outcome: object = None
        while True:
            try:
                step = steps.throw(outcome) if isinstance(outcome, EdgerelayError) else steps.send(outcome)
            except StopIteration as end:
                return cast("T", end.value)
            try:
                if isinstance(step, Request):
                    outcome = self._send(step)
                else:
                    outcome = None
                    time.sleep(step)
            except EdgerelayError as error:
                outcome = error

    def _each(self, pages: Iterator[Steps[list[Any]]]) -> Iterator[Any]:
        for page in pages:
            yield from self._run(page)

    def _follow(self, stream: Stream) -> Generator[StreamMessage]:
        while True:
            fault = None
            try:
                with closing(self._connections.stream(stream.connect())) as parts:
                    for part in parts:
                        yield from stream.read(part)
            except EdgerelayError as error:
                fault = error
            time.sleep(stream.lost(fault))


class AsyncRunner(Caller):
    _connections: AsyncConnections

    async def _run[T](self, steps: Steps[T]) -> T:
        io = self._connections
        outcome: object = None
        while True:
            try:
                step = steps.throw(outcome) if isinstance(outcome, EdgerelayError) else steps.send(outcome)
            except StopIteration as end:
                return cast("T", end.value)
            try:
                outcome = await (io.send(step) if isinstance(step, Request) else io.sleep(step))
            except EdgerelayError as error:
                outcome = error

    async def _each(self, pages: Iterator[Steps[list[Any]]]) -> AsyncGenerator[Any]:
        for page in pages:
            for result in await self._run(page):
                yield result

    async def _follow(self, stream: Stream) -> AsyncGenerator[StreamMessage]:
        while True:
            fault = None
            try:
                async with aclosing(self._connections.stream(stream.connect())) as parts:
                    async for part in parts:
                        for message in stream.read(part):
                            yield message
            except EdgerelayError as error:
                fault = error
            await self._connections.sleep(stream.lost(fault))
