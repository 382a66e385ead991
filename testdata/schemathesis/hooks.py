# What schemathesis sends as application/wasm: modules of testdata, whole and
# damaged, for bytes at random are refused at their first one.
from pathlib import Path

import schemathesis
from hypothesis import strategies as st

files = ("testdata/plugins/echo.wasm", "plugins/examples/set_field.wasm", "testdata/plugins/probe.wasm")
modules = st.sampled_from([(Path(__file__).parents[2] / name).read_bytes() for name in files])


def damage(module: bytes, at: int, by: bytes) -> bytes:
    at %= len(module)
    return module[:at] + by + module[at + len(by) :]


schemathesis.openapi.media_type("application/wasm", modules | st.builds(damage, modules, st.integers(0, 1 << 20), st.binary(max_size=4)))


@schemathesis.serializer("application/x-ndjson")
def ndjson(_context: schemathesis.SerializationContext, value: object) -> bytes | None:
    """Send no body for a value that is not a string, because any text in its place would be a valid body."""
    return value.encode(errors="surrogatepass") if isinstance(value, str) else None
