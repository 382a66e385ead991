import json
import random
import time
import unittest
from datetime import date, datetime
from decimal import Decimal
from enum import Enum
from unittest import mock
from uuid import UUID

from edgerelay._call import Caller
from edgerelay._json import encoded, text_of


class TextTest(unittest.TestCase):
    def test_decimal_is_a_number_and_uuid_and_date_are_strings(self) -> None:
        self.assertEqual(
            encoded([Decimal("19.90"), Decimal("-1E+30"), UUID(int=1), date(2025, 1, 16)]),
            b'[19.90,-1E+30,"00000000-0000-0000-0000-000000000001","2025-01-16"]',
        )

    def test_values_that_json_lacks_are_refused(self) -> None:
        for value in (Decimal("NaN"), Decimal("sNaN"), Decimal("-Infinity"), float("inf"), "\ud800", '"\ud800'):
            self.assertRaises(ValueError, encoded, [value, Decimal(1)])

    def test_error_has_the_path_of_the_value(self) -> None:
        items: list[object] = [Decimal(1), None]
        for value in (float("nan"), Decimal("Inf"), b"a", {1}, "\udcfc", {"\udcfc": 1}, {UUID(int=1): 1}, items):
            items[1] = value
            with self.assertRaisesRegex((TypeError, ValueError), r"data\.items\[1\] .*; "):
                encoded({"data": {"items": items}})

    def test_time_without_a_zone_is_kept_in_data_and_is_local_with_a_warning_elsewhere(self) -> None:
        at = datetime.fromisoformat("2025-07-01T00:30:00.000001")
        self.addCleanup(time.tzset)
        with mock.patch.dict("os.environ", TZ="EET-2"), self.assertWarnsRegex(RuntimeWarning, "created_at .* zone"):
            time.tzset()
            sent = json.loads(encoded({"created_at": at, "data": {"at": at}}))
        self.assertEqual(sent, {"created_at": "2025-06-30T22:30:00.000001+00:00", "data": {"at": at.isoformat()}})

    def test_enum_in_a_parameter_is_its_value(self) -> None:
        class Kind(str, Enum):  # noqa: UP042 - unlike a StrEnum, its str() is not its value
            CREATED = "order.created"

        self.assertEqual(text_of("event", Kind.CREATED), "order.created")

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
            stream = Caller("http://a", None, None, 1, 0, None, None, None)._stream("0")
            stream.connect()
            size = draw.randint(1, 9)
            got = [m.event for at in range(0, end, size) for m in stream.read(text[:end][at : at + size])]
            whole = (end >= len(parts[0].encode())) + (end == len(text))
            self.assertEqual(got, [{"id": "é"}, {}][:whole])
            self.assertEqual(stream.connect().headers["Last-Event-ID"], str(whole))
