import asyncio
import gc
import subprocess
import sys
import warnings

import httpx

from edgerelay import AsyncClient, Client, EdgerelayError

from .case import NodeTest
from .node import Reply, answer, failure


class AsyncTest(NodeTest):
    def test_it_has_the_methods_of_client(self) -> None:
        self.assertEqual({name for name in {*dir(Client)} ^ {*dir(AsyncClient)} if name[0] != "_"}, {"close", "aclose"})

    def test_only_it_needs_httpx(self) -> None:
        program = "import sys; sys.modules['httpx'] = None; from edgerelay import *; Client(); AsyncClient()"
        output = subprocess.run([sys.executable, "-c", program], capture_output=True, text=True, check=False).stderr
        self.assertIn('ImportError: AsyncClient needs httpx: pip install "edgerelay[async]"', output)

    def test_cancelling_ends_a_request_and_a_pause(self) -> None:
        async def run(hangs: bool) -> None:
            asked = asyncio.Event()

            async def respond(_: httpx.Request) -> httpx.Response:
                asked.set()
                if hangs:
                    await asyncio.Event().wait()
                return httpx.Response(429, headers={"Retry-After": "60"})

            client = AsyncClient(self.node.url, http_client=httpx.AsyncClient(transport=httpx.MockTransport(respond)))
            call = asyncio.create_task(client.publish(event="order.created", data={}))
            await asked.wait()
            call.cancel()
            await asyncio.wait([call], timeout=30)
            self.assertTrue(call.cancelled())

        asyncio.run(run(hangs=True))
        asyncio.run(run(hangs=False))

    def test_own_http_client_follows_no_redirect_and_stays_open(self) -> None:
        async def run() -> None:
            async with httpx.AsyncClient(headers={"X-Mine": "1"}, follow_redirects=True, trust_env=False) as mine:
                async with AsyncClient(self.node.url, http_client=mine) as client:
                    with self.assertRaisesRegex(EdgerelayError, "redirects to /login"):
                        await client.publish(event="order.created", data={})
                self.assertFalse(mine.is_closed)

        self.node.replies = [Reply(302, b"", (("Location", "/login"),)), failure(404, "not_found")]
        asyncio.run(run())
        self.assertEqual([sent.headers["X-Mine"] for sent in self.node.sent], ["1"])

    def test_cancelled_request_leaves_no_connection(self) -> None:
        async def run() -> None:
            asked = asyncio.Event()

            async def hang(_: httpx.Request) -> httpx.Response:
                asked.set()
                return await asyncio.Future()

            own = httpx.AsyncClient(transport=httpx.MockTransport(hang))
            self.patch("httpx.AsyncClient", lambda **_: own)
            call = asyncio.create_task(AsyncClient(self.node.url).get_webhook("w"))
            await asked.wait()
            call.cancel()
            await asyncio.wait([call])
            self.assertTrue(own.is_closed)

        asyncio.run(run())

    def test_each_event_loop_keeps_its_connection(self) -> None:
        self.node.replies = [answer({})]
        client, loops = AsyncClient(self.node.url), [asyncio.new_event_loop() for _ in range(2)]
        for loop in 2 * loops:
            loop.run_until_complete(client.get_webhook("w"))
        for loop in loops:
            loop.run_until_complete(client.aclose())
            loop.close()
        self.assertEqual(len({sent.connection for sent in self.node.sent}), 2)

    def test_it_outlives_an_event_loop(self) -> None:
        self.node.replies = [answer({"id": "w"})]
        client = AsyncClient(self.node.url, retries=0)
        with warnings.catch_warnings():
            warnings.simplefilter("ignore", ResourceWarning)  # the connection of a closed loop can't be closed
            for _ in range(2):
                self.assertEqual(asyncio.run(client.get_webhook("w"))["id"], "w")
            del client
            gc.collect()
