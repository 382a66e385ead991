// @ts-check
// The receivers that the admin UI and the portal show. They verify webhook-signature, which has a signature for each
// secret during a rotation and keeps its name with any header prefix. They accept every method and don't parse the
// body, so they fit every setting of a webhook. The end-to-end tests in cmd/edgerelay run them.

/** @type {Record<string, {title: string, file: string, install: string, run: string, program: string}>} */
export const sampleReceivers = {
  node: {
    title: 'Node.js',
    file: 'receiver.mjs',
    install: 'npm install express standardwebhooks',
    run: 'node receiver.mjs',
    program: `import express from 'express';
import {Webhook} from 'standardwebhooks';

const webhook = new Webhook(process.env.WEBHOOK_SECRET);
const app = express();

app.all('/webhooks', express.raw({type: '*/*', limit: '2mb'}), (req, res) => {
  const body = req.body ?? '';
  try {
    webhook.verify(body, req.headers, {jsonParse: false});
  } catch (error) {
    return res.status(401).json({error: error.message});
  }
  console.log(body.toString()); // Verified. Parse and save it here.
  res.sendStatus(200);
});
app.listen(3000);`,
  },
  python: {
    title: 'Python',
    file: 'receiver.py',
    install: 'python3 -m venv .venv\n.venv/bin/pip install flask standardwebhooks',
    run: '.venv/bin/python receiver.py',
    program: `import os
from flask import Flask, request
from standardwebhooks import Webhook, WebhookVerificationError

webhook = Webhook(os.environ["WEBHOOK_SECRET"])
app = Flask(__name__)

@app.route("/webhooks", methods=["POST", "PUT", "PATCH", "DELETE"])
def receive():
    body = request.get_data()
    try:
        webhook.verify(body, dict(request.headers), json_parse=False)
    except (WebhookVerificationError, ValueError) as error:
        return {"error": str(error)}, 401
    print(body)  # Verified. Parse and save it here.
    return "", 200

app.run(port=3000)`,
  },
  go: {
    title: 'Go',
    file: 'receiver.go',
    install: 'go mod init receiver\ngo get github.com/standard-webhooks/standard-webhooks/libraries',
    run: 'go run receiver.go',
    program: `package main

import (
	"io"
	"log"
	"net/http"
	"os"

	standardwebhooks "github.com/standard-webhooks/standard-webhooks/libraries/go"
)

func main() {
	webhook, err := standardwebhooks.NewWebhook(os.Getenv("WEBHOOK_SECRET"))
	if err != nil {
		log.Fatal(err)
	}
	http.HandleFunc("/webhooks", func(w http.ResponseWriter, r *http.Request) {
		body, err := io.ReadAll(http.MaxBytesReader(w, r.Body, 2<<20))
		if err == nil {
			err = webhook.Verify(body, r.Header)
		}
		if err != nil {
			http.Error(w, err.Error(), http.StatusUnauthorized)
			return
		}
		log.Printf("%s", body) // Verified. Parse and save it here.
	})
	log.Fatal(http.ListenAndServe(":3000", nil))
}`,
  },
};
