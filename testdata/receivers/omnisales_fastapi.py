"""A receiver that verifies X-Webhook-Signature, and requires the fields by which a shop finds its records."""

import fastapi
from omnisales_signature import is_authentic

REQUIRED_FIELDS = {
    "customer.created": {"customer_id", "email"},
    "order.created": {"order_id", "customer_email"},
    "payment.received": {"payment_id", "order_id"},
}


async def authenticate(request: fastapi.Request) -> None:
    content = await request.body()
    if not is_authentic(content.decode(), request.headers.get):
        raise fastapi.HTTPException(401)


app = fastapi.FastAPI(dependencies=[fastapi.Depends(authenticate)])


@app.post("/webhooks")
async def receive(request: fastapi.Request) -> dict[str, str]:
    event = await request.json()

    missing = REQUIRED_FIELDS.get(event["event"], set()).difference(event["data"])
    if missing:
        raise fastapi.HTTPException(422, f"data lacks {sorted(missing)}")

    return {"accepted": event["id"]}
