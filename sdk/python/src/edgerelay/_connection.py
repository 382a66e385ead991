"""Single requests with the standard library."""

import contextlib
import http.client
import io
import os
import selectors
import socket
import ssl
import time
import weakref
import zlib
from collections import deque
from collections.abc import Generator
from typing import Any

from ._errors import unreachable
from ._http import Request, Response, response_error
from ._servers import Server, Servers
from ._stream import LONGEST_SILENCE, is_stream

_FAULTS = (OSError, http.client.HTTPException, zlib.error)

_LONGEST_IDLE = 60
"""The seconds for which a connection is kept. NAT gateways forget idle connections without closing them."""

_Idle = deque[tuple[http.client.HTTPConnection, float]]
"""Connections with the time of their last use, by the wall clock, which goes on while a machine is frozen."""


class Connections:
    """Sends requests, and keeps their connections open for the next ones. It is safe for concurrent use."""

    def __init__(self, servers: Servers) -> None:
        self._ssl = servers.ssl_context
        self._idle = {server: _Idle() for server in servers.all}
        self._process = os.getpid()
        weakref.finalize(self, _close, self._idle)

    def send(self, request: Request) -> Response:
        """Sends a request and reads its whole response, within its timeout."""
        deadline = _Deadline(request.timeout)
        connection = self._take(request.server) or self._connect(request.server, deadline)
        try:
            with _start(connection, request, deadline) as response:
                whole = _read(response)
        except BaseException as error:
            connection.close()
            if isinstance(error, _FAULTS):
                raise unreachable(error) from error
            raise
        if connection.sock and whole.status >= 200:  # after a status 1xx, the real response is still to come
            self._idle[request.server].append((connection, time.time()))
        else:
            connection.close()
        return whole

    def stream(self, request: Request) -> Generator[bytes]:
        """Yields the body of a stream as it arrives. The request's timeout applies until the body starts."""
        deadline = _Deadline(request.timeout)
        try:
            with (
                contextlib.closing(self._connect(request.server, deadline)) as connection,
                _start(connection, request, deadline) as response,
            ):
                if not is_stream(Response(response.status, response.headers, b"")):
                    raise response_error(_read(response))
                while True:
                    deadline.end = time.monotonic() + LONGEST_SILENCE
                    if not (part := response.read1(1 << 16)):
                        return
                    yield part
        except _FAULTS as error:
            raise unreachable(error) from error

    def close(self) -> None:
        """Closes the connections that no request uses."""
        _close(self._idle)

    def _connect(self, server: Server, deadline: _Deadline) -> http.client.HTTPConnection:
        peer = server.proxy or server
        connection = http.client.HTTPConnection(peer.host, peer.port)
        if server.tls or peer.tls:
            connection = http.client.HTTPSConnection(peer.host, peer.port, context=self._ssl)
        if server.tls and server.proxy:
            connection.set_tunnel(server.host, server.port, server.proxy.headers)
        try:
            connection.timeout = deadline.left()
            connection.response_class = deadline.response  # type: ignore[assignment]
            connection.connect()
        except _FAULTS as error:
            connection.close()
            raise unreachable(error, sent=False) from error
        return connection

    def _take(self, server: Server) -> http.client.HTTPConnection | None:
        if self._process != os.getpid():  # after a fork, the parent process uses the connections
            self.close()
            self._process = os.getpid()  # only now, so that no other thread takes one of them
        while True:
            try:
                connection, used = self._idle[server].pop()
            except IndexError:
                return None
            with selectors.DefaultSelector() as selector:
                selector.register(connection.sock, selectors.EVENT_READ)
                closed = selector.select(0)  # by the node
            if not closed and time.time() - used < _LONGEST_IDLE:
                return connection
            connection.close()


class _Deadline:
    """The end of a try. A socket's timeout applies to each read, so a response that drips would never reach it."""

    def __init__(self, seconds: float) -> None:
        self.end = time.monotonic() + seconds

    def left(self) -> float:
        seconds = self.end - time.monotonic()
        if seconds <= 0:
            raise TimeoutError("timed out")
        return min(seconds, 1e6)  # sockets refuse infinity

    def response(self, sock: socket.socket, *args: Any, **options: Any) -> http.client.HTTPResponse:
        response = http.client.HTTPResponse(sock, *args, **options)
        response.fp = io.BufferedReader(_Reader(response.fp, sock, self))
        return response


class _Reader(io.RawIOBase):
    """Reads a socket's file until a deadline."""

    def __init__(self, file: io.BufferedReader, sock: socket.socket, deadline: _Deadline) -> None:
        self._file, self._socket, self._deadline = file, sock, deadline

    def readable(self) -> bool:
        return True

    def readinto(self, buffer: Any) -> int | None:
        self._socket.settimeout(self._deadline.left())
        return self._file.raw.readinto(buffer)

    def close(self) -> None:
        self._file.close()
        super().close()


def _start(connection: http.client.HTTPConnection, request: Request, deadline: _Deadline) -> http.client.HTTPResponse:
    """Sends a request, and returns the response before its body has arrived."""
    server, prefix, headers = request.server, request.server.prefix, request.headers
    if server.proxy and not server.tls:  # the proxy reads the whole URL
        prefix, headers = server.url, {**headers, **server.proxy.headers}
    connection.response_class = deadline.response  # type: ignore[assignment]
    if connection.sock:
        connection.sock.settimeout(deadline.left())

    # A proxy may answer and close the connection before it has the whole body. Without an answer, the read fails too.
    with contextlib.suppress(ConnectionError, ssl.SSLEOFError):
        connection.request(request.method, prefix + request.target, request.body, headers)
    return connection.getresponse()


def _read(response: http.client.HTTPResponse) -> Response:
    body = b"".join(iter(lambda: response.read(1 << 16), b""))
    if response.length:  # read with a size doesn't raise if the connection ends early
        raise http.client.IncompleteRead(body, response.length)
    if body and response.headers.get("Content-Encoding") in ("gzip", "deflate"):  # by a proxy, though nobody asked
        body = zlib.decompress(body, zlib.MAX_WBITS | 32)
    return Response(response.status, response.headers, body, response.chunked or response.length is not None)


def _close(idle: dict[Server, _Idle]) -> None:
    for connections in idle.values():
        with contextlib.suppress(IndexError):
            while True:
                connection, _ = connections.pop()
                connection.close()
