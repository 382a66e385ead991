"""Downloads of plugins."""

from __future__ import annotations

import re
import time
from dataclasses import replace

from ._errors import EdgerelayError
from ._http import Request, Response, Steps, answer_of, response_error


def download(request: Request) -> Steps[Response]:
    """Makes one try to get a plugin. If the response could hide an early end, it asks for the plugin's size."""
    end = time.monotonic() + request.timeout
    response: Response = yield request
    is_plugin = re.search("wasm|javascript|octet-stream|^$", response.headers.get("Content-Type", ""))
    if response.status != 200 or not is_plugin or not response.body:
        raise response_error(response)
    if not response.framed or response.headers.get("Content-Encoding", "identity") != "identity":
        describe = replace(request, target=request.target.removesuffix("/module"), timeout=end - time.monotonic())
        plugin, size = answer_of((yield describe), dict)["data"], len(response.body)
        if plugin.get("size") != (_module_size(size) if plugin.get("language") else size):
            raise EdgerelayError("unreachable", "the download does not have the size of the plugin")
    return response


def _module_size(script_size: int) -> int:
    """Returns the size that the API reports for a script. It is that of the module in which a node stores it."""
    sections = (1 + len("edgerelay.engine") + 32, 1 + len("edgerelay.script") + script_size)
    return 8 + sum(1 + (size.bit_length() + 6) // 7 + size for size in sections)  # each has an id, and a size in LEB128
