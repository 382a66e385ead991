"""Single requests with httpx. Only `AsyncClient` imports this module."""

import asyncio
import ssl
from collections.abc import AsyncGenerator, AsyncIterator
from contextlib import AsyncExitStack, aclosing, asynccontextmanager, nullcontext

from ._errors import EdgerelayError, unreachable
from ._http import Request, Response, response_error
from ._servers import Server, Servers
from ._stream import LONGEST_SILENCE, is_stream

try:
    import anyio
    import httpx
except ImportError as error:
    raise ImportError('AsyncClient needs httpx: pip install "edgerelay[async]"') from error

_FAULTS = (OSError, httpx.RequestError, anyio.EndOfStream)

_MAX_REQUESTS = 100
"""Further requests to a server wait for one of these."""


class _Pool:
    """The connections to one server. They belong to one event loop.

    Each has an httpx client of its own, because in a shared one the cost of a request grows with the connections.
    """

    def __init__(self) -> None:
        self.slots = asyncio.Semaphore(_MAX_REQUESTS)
        self.all: set[httpx.AsyncClient] = set()
        self.idle: list[httpx.AsyncClient] = []


class AsyncConnections:
    """Sends requests with the user's httpx client, or with clients of its own."""

    def __init__(self, servers: Servers, client: httpx.AsyncClient | None) -> None:
        self._ssl = servers.ssl_context or ssl.SSLContext(ssl.PROTOCOL_TLS_CLIENT)  # without TLS, load no certificates
        self._given = client
        self._pools: dict[tuple[asyncio.AbstractEventLoop, Server], _Pool] = {}

    async def send(self, request: Request) -> Response:
        """Sends a request and reads its whole response, within its timeout."""
        try:
            with anyio.fail_after(request.timeout):
                async with self._pool(request.server).slots, self._open(request) as response:
                    return await _read(response)
        except _FAULTS as error:
            raise _unreachable(error) from error

    async def stream(self, request: Request) -> AsyncGenerator[bytes]:
        """Yields the body of a stream as it arrives. The request's timeout applies until the body starts."""
        try:
            async with AsyncExitStack() as stack:
                with anyio.fail_after(request.timeout):
                    response = await stack.enter_async_context(self._open(request, LONGEST_SILENCE))
                    if not is_stream(Response(response.status_code, response.headers, b"")):
                        raise response_error(await _read(response))
                async for part in response.aiter_bytes():
                    yield part
        except _FAULTS as error:
            raise _unreachable(error) from error

    async def sleep(self, seconds: float) -> None:
        await asyncio.sleep(seconds)

    async def close(self) -> None:
        """Closes the connections of the running event loop, unless they belong to the user's client."""
        for loop, server in list(self._pools):
            if loop is asyncio.get_running_loop() and (pool := self._pools.pop((loop, server), None)):
                for client in list(pool.all):
                    await client.aclose()

    @asynccontextmanager
    async def _open(self, request: Request, silence: float | None = None) -> AsyncIterator[httpx.Response]:
        """Sends a request, and yields the response before its body has arrived."""
        url, timeout = request.server.url + request.target, httpx.Timeout(None, read=silence)
        async with nullcontext(self._given) if self._given else self._borrow(request.server) as client:
            built = client.build_request(
                request.method, url, content=request.body, headers=request.headers, timeout=timeout
            )
            async with aclosing(await client.send(built, stream=True, follow_redirects=False)) as response:
                yield response

    @asynccontextmanager
    async def _borrow(self, server: Server) -> AsyncIterator[httpx.AsyncClient]:
        pool = self._pool(server)
        client = pool.idle.pop() if pool.idle else self._client(server)
        pool.all.add(client)
        try:
            yield client
        except BaseException:  # after a cancellation, httpx may keep a connection that it never uses again
            with anyio.CancelScope(shield=True):
                await client.aclose()
            pool.all.remove(client)
            raise
        pool.idle.append(client)

    def _pool(self, server: Server) -> _Pool:
        key = asyncio.get_running_loop(), server
        if key not in self._pools:
            for old in list(self._pools):
                if old[0].is_closed():
                    self._pools.pop(old, None)  # only the garbage collector can still close its sockets
            self._pools[key] = _Pool()
        return self._pools[key]

    def _client(self, server: Server) -> httpx.AsyncClient:
        """Returns a client with the proxy and the certificates that `Client` uses. httpx has other rules for both."""
        proxy = None
        if via := server.proxy:
            url = httpx.URL(scheme="https" if via.tls else "http", host=via.host, port=via.port)
            proxy = httpx.Proxy(url, headers=via.headers, ssl_context=self._ssl if via.tls else None)
        return httpx.AsyncClient(proxy=proxy, verify=self._ssl, trust_env=False)


async def _read(response: httpx.Response) -> Response:
    framed = response.http_version == "HTTP/2" or bool({"content-length", "transfer-encoding"} & {*response.headers})
    return Response(response.status_code, response.headers, await response.aread(), framed)


def _unreachable(cause: Exception) -> EdgerelayError:
    return unreachable(cause, sent=not isinstance(cause, httpx.ConnectError | httpx.ProxyError))
