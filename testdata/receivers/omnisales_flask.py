"""A receiver that verifies X-Webhook-Signature, and requires UTF-8 and the content type of JSON."""

import flask
from omnisales_signature import is_authentic

app = flask.Flask(__name__)


@app.before_request
def authenticate() -> None:
    body = flask.request.get_data().decode()
    if not is_authentic(body, flask.request.headers.get):
        flask.abort(401)


@app.post("/webhooks")
def receive() -> dict[str, str]:
    event = flask.request.get_json()
    return {"accepted": event["id"]}
