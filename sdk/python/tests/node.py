"""A node that gives prepared answers."""

import json
import threading
from collections.abc import Callable
from dataclasses import dataclass
from http.server import BaseHTTPRequestHandler, ThreadingHTTPServer
from typing import Any

from edgerelay import Client


@dataclass
class Sent:
    """A request that the client sent."""

    method: str
    path: str
    headers: dict[str, str]
    body: bytes
    connection: int


@dataclass
class Reply:
    """A response. Without a status the node closes the connection instead."""

    status: int = 0
    body: bytes = b""
    headers: tuple[tuple[str, str], ...] = ()
    has_length: bool = True


def answer(data: object, status: int = 200, **more: object) -> Reply:
    return Reply(status, json.dumps({"success": True, "data": data, **more}).encode())


def failure(status: int, code: str, field: str | None = None, retry_after: int = 0) -> Reply:
    error = {"code": code, "message": "the reason", **({"field": field} if field else {})}
    headers = (("Retry-After", str(retry_after)),) if retry_after else ()
    return Reply(status, json.dumps({"success": False, "error": error}).encode(), headers)


LOST = Reply()


class Node:
    """Answers requests with its replies in turn, the last one again and again."""

    def __init__(self) -> None:
        self.sent: list[Sent] = []
        self.replies: list[Reply | Callable[[Sent], Reply]] = []
        node = self

        class Handler(BaseHTTPRequestHandler):
            protocol_version = "HTTP/1.1"
            disable_nagle_algorithm = True

            def do_GET(self) -> None:
                body = self.rfile.read(int(self.headers.get("Content-Length", 0)))
                sent = Sent(self.command, self.path, dict(self.headers), body, self.client_address[1])
                node.sent.append(sent)
                reply = node.replies[min(len(node.sent), len(node.replies)) - 1]
                reply = reply if isinstance(reply, Reply) else reply(sent)
                if not reply.status:
                    self.close_connection = True
                    return
                self.send_response(reply.status)
                length = ("Content-Length", str(len(reply.body))) if reply.has_length else ("Connection", "close")
                for header in (*reply.headers, length):
                    self.send_header(*header)
                self.end_headers()
                self.wfile.write(reply.body)

            do_POST = do_PATCH = do_DELETE = do_GET

            def log_message(self, *_: Any) -> None:
                pass

        self._server = ThreadingHTTPServer(("127.0.0.1", 0), Handler)
        self.url = f"http://127.0.0.1:{self._server.server_port}"
        threading.Thread(target=self._server.serve_forever, args=(0.002,), daemon=True).start()

    def client(self, *replies: Reply | Callable[[Sent], Reply], server: str | list[str] = "", **options: Any) -> Client:
        self.sent, self.replies = [], list(replies)
        return Client(server or self.url, **options)

    def requests(self) -> list[Any]:
        return [json.loads(sent.body) for sent in self.sent]

    def stop(self) -> None:
        self._server.shutdown()
        self._server.server_close()
