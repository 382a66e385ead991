import base64
import hmac
import itertools
import random
import unittest
from pathlib import Path
from typing import Any
from unittest import mock

from edgerelay import VerificationError, verify_webhook

# A node delivered this during a rotation.
OLD = "whsec_L6k73ntlO+a/Aq/QhjrFbrA/2FiRMdpcZkZzS/FvDtI="
NEW = "whsec_A31LLP9a/3JSOiVM45+Oi+M2+5dlM5dh85a1fqpiaVU="
PUBLIC = "whpk_XnBdEFhjSfpUoUkM3yylbB/gBwn0zg6kdR5MV9cmYo0="
SENT = 1798445437
BODY = '{"id":"a","event":"order.created","created_at":"2026-12-28T08:10:37Z","data":{"total":19.9,"name":"Zoë"}}'
STANDARD = {
    "webhook-id": "a",
    "webhook-timestamp": str(SENT),
    "webhook-signature": "v1,OGDZI0ku4ZnPoKz4iifa/3Err9ArwP3THHul043/vOA= "
    "v1,/9x7BOaX8+nQy56N36c1Dh857jTSDfADUie0gOfrCJg= "
    "v1a,S+kcuSxSL3GHTwpdjW4q17hamA8R2Ki3pNUCXlMYfu51X+EuBPIeJeD4Dke3dwQ6jiafL6qGdIotUFid60+LAQ==",
}
PLAIN = {
    "X-Webhook-Timestamp": str(SENT),
    "X-Webhook-Signature": "c7783e6fcd183d85eec218cbfdef2231aab9daf3fd1ef3e7b2c883ac3122aed8",
    "X-Webhook-Signature-Next": "41b5e340372129400437d65e2dd080dce50f7903d6c30023d8284abe360bef26",
}
OTHER = "whsec_" + 32 * "A"


def verify(body: Any = BODY, headers: Any = STANDARD, secret: Any = OLD, age: int = 0) -> Any:
    with mock.patch("time.time", return_value=SENT + age):
        return verify_webhook(body, headers, secret)


def signed(body: bytes, secret: str = OLD) -> dict[str, str]:
    key = base64.b64decode(secret.partition("_")[2])
    signature = hmac.digest(key, b"a.%d.%b" % (SENT, body), "sha256")
    return {**STANDARD, "webhook-signature": "v1," + base64.b64encode(signature).decode()}


class VerifyTest(unittest.TestCase):
    def refused(self, reason: str, **parts: Any) -> None:
        self.assertRaisesRegex(VerificationError, reason, verify, **parts)

    def test_each_secret_verifies_the_delivery_and_no_other_body(self) -> None:
        for headers, secret in itertools.product((STANDARD, STANDARD | PLAIN), (OLD, NEW, [OTHER, NEW], PUBLIC)):
            self.assertEqual(verify(BODY.encode(), headers, secret)["data"], {"total": 19.9, "name": "Zoë"})
            self.refused("no signature", body=BODY + " ", headers=headers, secret=secret)

    def test_names_may_have_any_case_and_headers_may_be_bytes_or_lists(self) -> None:
        self.assertTrue(verify(headers={name.upper().encode(): [value.encode()] for name, value in STANDARD.items()}))

    def test_timestamp_must_be_within_the_tolerance(self) -> None:
        self.assertTrue(verify(age=300))
        self.refused("timestamp", age=301)
        self.refused("timestamp", age=-301)

    def test_old_request_is_refused_with_any_headers(self) -> None:
        now = str(SENT + 301)
        choices = [(None, "", " ", value, now, [now, value], ["", value]) for value in STANDARD.values()]
        for values in itertools.product(*choices):
            changed = {name: value for name, value in zip(STANDARD, values, strict=True) if value is not None}
            self.refused("", headers={**PLAIN, "X-Webhook-Timestamp": now, **changed}, secret=[OLD, NEW], age=301)

    def test_wrong_standard_signature_is_not_saved_by_the_other_header(self) -> None:
        self.refused("no signature", headers={**PLAIN, **STANDARD, "webhook-id": "b"})

    def test_public_key_is_not_a_shared_secret(self) -> None:
        self.refused("no signature", headers=signed(BODY.encode(), PUBLIC), secret=PUBLIC)

    def test_body_that_is_not_json_gives_none(self) -> None:
        self.assertIsNone(verify(b"<a>\xff", signed(b"<a>\xff")))

    def test_mistakes_are_named(self) -> None:
        for secret in ("", None, list[str](), [OLD, ""]):
            self.refused("secret is missing", secret=secret)
        for secret in ("whsec_", OLD[6:], OLD[:-1], "whpk_AAAA"):
            self.refused("secret must be", secret=secret)
        self.refused("get_data", body={"id": "a"})
        self.refused("no header", headers={})
        with mock.patch.dict("sys.modules", {"cryptography.exceptions": None}):
            self.assertRaisesRegex(ImportError, "pip install cryptography", verify, secret=PUBLIC)

    def test_any_other_header_value_is_refused(self) -> None:
        draw = random.Random(1)
        for _ in range(300):
            value = "".join(draw.choices(["v1,", "v1a,", " ", "=", "AAAA", "é", "\udc80", "-", 3000 * "9"], k=3))
            self.refused("", headers={**STANDARD, draw.choice([*STANDARD]): value}, secret=[OLD, PUBLIC])

    def test_the_sample_takes_an_event_and_a_batch(self) -> None:
        blocks = (Path(__file__).parents[1] / "README.md").read_text(encoding="utf-8").split("```")
        code = next(block for block in blocks if "= verify_webhook(" in block)
        sample: dict[str, Any] = {"print": mock.Mock()}
        exec(code.removeprefix("python"), sample)  # noqa: S102

        with mock.patch("time.time", return_value=SENT), mock.patch.dict("os.environ", WEBHOOK_SECRET=OLD):
            for body in (BODY.encode(), f"[{BODY},{BODY}]".encode()):
                self.assertEqual(sample["receive"](body, signed(body)), 200)
        self.assertEqual(sample["print"].mock_calls, 3 * [mock.call("order.created", mock.ANY)])
