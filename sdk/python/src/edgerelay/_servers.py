"""The addresses of servers and of their proxies."""

import base64
import contextlib
import ipaddress
import re
import ssl
import urllib.request
from collections.abc import Sequence
from urllib.parse import unquote, urlsplit


class Proxy:
    """The value of a proxy variable, read as urllib does: the scheme and escapes in the password are optional."""

    def __init__(self, value: str, tunnel: bool) -> None:
        user, _, address = re.sub(r"^\w+://", "", value).rpartition("@")
        url, https = urlsplit("//" + address), value.lower().startswith("https://")
        self.host, self.port = unquote(url.hostname or ""), url.port or (443 if https else 80)
        self.tls = https and not tunnel
        name, _, password = unquote(user).partition(":")
        login = base64.b64encode(f"{name}:{password}".encode()).decode()
        self.headers = {"Proxy-Authorization": "Basic " + login} if name else {}


class Server:
    """A node, or a load balancer in front of nodes."""

    def __init__(self, address: str) -> None:
        url = urlsplit(address.strip())
        if url.scheme not in ("http", "https") or not url.hostname or url.username or url.query or url.fragment:
            raise ValueError("server must be a URL such as http://127.0.0.1:8080, without a key or parameters")
        self.tls = url.scheme == "https"
        self.host, self.port = unquote(url.hostname), url.port or (443 if self.tls else 80)
        self.prefix = url.path.rstrip("/")
        self.url = f"{url.scheme}://{url.netloc}{self.prefix}"

        proxies = urllib.request.getproxies()
        direct = urllib.request.proxy_bypass(url.netloc) or _in_networks(self.host, proxies.get("no", ""))
        proxy = None if direct else proxies.get(url.scheme)
        self.proxy = Proxy(proxy, tunnel=self.tls) if proxy else None


def _in_networks(host: str, no_proxy: str) -> bool:
    """Reports whether NO_PROXY has a network such as 10.0.0.0/8 that contains a host. urllib compares only names."""
    for entry in no_proxy.split(","):
        with contextlib.suppress(ValueError):
            if ipaddress.ip_address(host) in ipaddress.ip_network(entry.strip(), strict=False):
                return True
    return False


class Servers:
    """The servers of a client."""

    def __init__(self, server: str | Sequence[str], ssl_context: ssl.SSLContext | None) -> None:
        addresses = re.split(r",(?= *https?://)", server) if isinstance(server, str) else server
        self.all = [Server(address) for address in addresses or [""]]
        self.current = self.all[0]
        """Gets the first try of a call. Threads set it without a lock, because an outdated value costs only a try."""
        tls = any(s.tls or (s.proxy and s.proxy.tls) for s in self.all)
        self.ssl_context = ssl_context or (ssl.create_default_context() if tls else None)

    def after(self, server: Server) -> list[Server]:
        """Returns all servers, beginning with the one that follows `server`."""
        next = self.all.index(server) + 1
        return self.all[next:] + self.all[:next]
