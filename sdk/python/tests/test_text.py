from __future__ import annotations

import json
import random
import unittest
from datetime import date
from decimal import Decimal
from uuid import UUID

from edgerelay._call import Caller
from edgerelay._json import encoded


class TextTest(unittest.TestCase):
    def test_decimal_is_a_number_and_uuid_and_date_are_strings(self) -> None:
        self.assertEqual(
            encoded([Decimal("19.90"), Decimal("-1E+30"), UUID(int=1), date(2025, 1, 16)]),
            b'[19.90,-1E+30,"00000000-0000-0000-0000-000000000001","2025-01-16"]',
        )

    def test_values_that_json_lacks_are_refused(self) -> None:
        for value in (Decimal("NaN"), Decimal("sNaN"), Decimal("-Infinity"), float("inf"), "\ud800", '"\ud800'):
            self.assertRaises(ValueError, encoded, [value, Decimal(1)])

    def test_any_mix_of_text_and_decimals_is_read_back(self) -> None:
        draw = random.Random(1)

        def text() -> str:
            return "".join(draw.choices(['"', "\\", "\\ud800", "\U00010000", "\0", "1.5", ","], k=draw.randrange(4)))

        for _ in range(300):
            value = {text(): [text(), Decimal(draw.getrandbits(80)).scaleb(draw.randint(-40, 40))] for _ in range(3)}
            self.assertEqual(json.loads(encoded(value), parse_float=Decimal), value)

    def test_stream_yields_whole_messages_however_it_is_split_and_cut(self) -> None:
        parts = [
            'id: 1\r\nevent: event\r\ndata: {"id":\r\ndata: "é"}\r\n\r\n',
            ":\n\nid: 2\nevent: event\ndata: {}\n\n",
        ]
        text, draw = "".join(parts).encode(), random.Random(1)
        for end in range(len(text) + 1):
            stream = Caller("http://a", None, None, None, 1, 0, None, None, None)._stream("0")
            stream.connect()
            size = draw.randint(1, 9)
            got = [m.event for at in range(0, end, size) for m in stream.read(text[:end][at : at + size])]
            whole = (end >= len(parts[0].encode())) + (end == len(text))
            self.assertEqual(got, [{"id": "é"}, {}][:whole])
            self.assertEqual(stream.connect().headers["Last-Event-ID"], str(whole))
