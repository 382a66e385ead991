openapi: 3.1.1
info:
  title: edgerelay
  version: "1"
  license: {name: Apache 2.0, identifier: Apache-2.0}
  description: |
    edgerelay is a webhook gateway. Your application publishes *events*, such as `order.created`. edgerelay stores each event and delivers it, signed, to every *webhook* that subscribes to its type.
    Failed attempts are retried. A delivery that has used up its attempts has failed. It is kept, so that you can resend it.

    **Signatures.** A receiver should verify the signature of each delivery. The manual shows how, with code, at `/docs/receiving`.

    **Terms.** A *tenant*, called `store` in responses, has its own webhooks, events, event types, plugins and API keys. A *delivery* is one event on its way to one webhook. An *attempt* is one HTTP request of a delivery. An event that hasn't arrived is *refused* (not stored), *waiting* (will still be sent), *failed* (something went wrong) or *skipped* (left out by a setting or a person). To *resend* is to send events again; a *replay* resends only from the list of failures. *System events*, such as `webhook.failing`, are published by edgerelay itself.

    **Responses** are JSON: `{"success":true,"data":…}`. Lists also have `next_cursor`: pass it as `?cursor=` to get the next page; it is `null` on the last page. `warnings` lists likely mistakes, and data that is missing because nodes are down.

    **Later releases** may add fields to responses, and values to fields such as `status` and `code`. `x-extensible-enum` lists the values of this release. Defaults (`x-default`) are applied by the server, so send only the fields that you want to set. The manual explains how to generate a client, at `/docs/clients#php-and-java`.

    **Errors** are `{"success":false,"error":{"code","message","field"}}`. `code` never changes, so programs can rely on it. The same holds for `reason`, which some errors have in addition. `message` says what is wrong and how to fix it. `field` names the field (`retry.jitter`, `data.items[2]`), parameter or header at fault.
    Unknown fields, unknown parameters and duplicate keys are rejected, so that typing errors don't go unnoticed.

    **Retries.** After 429, 503 or a lost connection, wait for the seconds in `Retry-After`, then send the same request again. This is always safe for events that have an `id`, and for any other POST that has an `Idempotency-Key`.

    **Requests** are UTF-8 JSON with a `Content-Type`; a POST without a body doesn't need one. Request bodies may be compressed with `Content-Encoding: gzip`. Large responses are compressed for clients that send `Accept-Encoding: gzip`. With `Expect: 100-continue`, a rejected request doesn't upload its body.
    The request line and headers may have 16 KiB. They must arrive within 10 s, together with a body of up to 16 KiB; a larger body may take 30 s. Each request below lists its maximum body size, which also applies to the uncompressed body. Clients must read a response within 60 s. HEAD works wherever GET does. OPTIONS returns 204 with the header `Allow`, and a method that isn't supported returns 405 with `Allow`.

    **Request ids.** Each response has an `X-Request-Id`, which also appears in the server's log. You can send your own.
servers:
  - url: /
    description: This node. Every node of a cluster can serve every request.
security:
  - key: []
tags:
  - name: Webhooks
    description: "Subscriptions: which events are delivered to which URL, and how often a delivery is attempted."
  - name: Deliveries
    description: "Attempts with request and response, statistics, failed deliveries, replays and resends."
  - name: Events
    description: "Publish events, find them, and erase their data."
  - name: Event types
    description: "The types of events, each with sample data."
  - name: Inbound endpoints
    description: "URLs at which the webhooks of Shopify, WooCommerce, Stripe and others become events."
  - name: Plugins
    description: WebAssembly modules of your own that transform or filter deliveries before they are signed.
  - name: Access
    description: "Stores (tenants), API keys and the audit log. Only for admins."
  - name: Node
    description: "Health, metrics, the cluster and this documentation."
