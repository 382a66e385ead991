# Each setting of a webhook, once. DESIGN.md has the steps for a new one.
#
# A plain setting has no reader and no own-code. It needs a default and limits, also for the items of a list, and can't
# have a pattern. If it may be 0, '' or [], that must be its default. A boolean with the default true must also be set
# in webhooks.New, and is false in webhooks that were stored without it. maxLength counts bytes. If the type allows
# null, null and --clear restore the default.
#
# A plain object has the default null. Each of its parts has limits, and a default unless it is required. A
# request replaces the whole object. The CLI's flags keep the parts that they don't name.
#
# x-customers  What the key of a portal link may do. Required.
#                change  see and change the setting
#                create  set it in a new webhook, but not see it
#                none    no access
# x-secret     How a setting, or a field inside it, is masked. A secret needs own-code, which stores it encrypted.
#                write-only  no key sees it
#                text, url, config  only keys that may change the webhook see the text, the URL's tokens, the object
# x-generate   Options for the generator. They are not served. Those of a setting:
#                reader      the function of package webhooks that checks the value, and stores it even if it is the default
#                own-code    read: a method of webhooks.Input reads the setting; all: it is also shown by hand
#                fixed       the setting can't change, so --clear doesn't take it
#                only-given  the CLI sends only the parts that its flags name
#                response    the schema in responses, if it is not the same one
#              Those of a part:
#                hint        what the error about a missing part says after "is required"
#                zero        the text that is stored as "", if that is not the default
#              Those of both:
#                flag        help, placeholder and name of a flag for webhooks create and update. In the help, a variable
#                            such as ${batch_max_events} is a default. The name follows from the path; if that ends in
#                            _seconds or _ms, the flag takes a duration. The flag of an object turns it on or off.
#                go          the types in the server, in client.Webhook and in client.WebhookFields, if they don't follow
#                            from the schema
components:
  schemas:
    Settings:
      type: object
      properties:
        name:
          $ref: '#/components/schemas/WebhookName'
          x-customers: change
          x-generate:
            reader: readString
            go: {fields: string}
        url:
          $ref: '#/components/schemas/WebhookUrl'
          x-customers: change
          x-generate:
            own-code: read
            go: {fields: string}
        method:
          enum: [POST, PUT, PATCH, DELETE, GET, '', null]
          default: POST
          description: "The HTTP method of requests, unless a plugin sets another. Empty or null means POST. GET sends no body, so it can't be used with `batch` or another `format`."
          x-customers: change
          x-generate:
            go: {fields: string}
        allow_encoded_slashes:
          type: boolean
          default: false
          description: "If true, a plugin may set a path with `%2F`, for an id that contains a slash. The receiver must not treat `%2F` as a separator."
          x-customers: none
          x-generate:
            flag: {help: "Let plugins set a path with %2F, for ids that contain a slash."}
        customer:
          anyOf: [{$ref: '#/components/schemas/Customer'}, {type: 'null'}]
          default: null
          description: "Your customer who owns the webhook. It receives only events that name this customer. Null if it is your own; it then receives the events for all customers. It can't change."
          x-customers: change
          x-generate:
            own-code: read
            fixed: true
            go: {fields: string}
        events:
          $ref: '#/components/schemas/Subscriptions'
          x-customers: change
          x-generate:
            reader: readPatterns
        description:
          type: [string, 'null']
          maxLength: 1000
          default: ''
          description: Free text.
          x-customers: change
          x-generate:
            flag: {placeholder: TEXT, help: "Free text."}
        is_active:
          type: boolean
          default: true
          description: "If false, new events are skipped, and earlier ones wait."
          x-customers: change
          x-generate:
            own-code: all
            flag: {name: active, help: "Switch the webhook on or off. It gets no new events while it is off."}
        paused:
          type: boolean
          default: false
          description: "If true, new events wait until you resume the webhook."
          x-customers: change
          x-generate:
            flag: {help: "Paused webhooks queue new events until you resume them."}
        headers:
          type: [object, 'null']
          maxProperties: 50
          propertyNames: {pattern: "^[A-Za-z0-9!#$%&'*+.^_`|~-]{1,100}$", description: "Headers set by edgerelay (X-Webhook-…, webhook-…, Content-Type, User-Agent) and connection headers are not allowed."}
          additionalProperties: {type: string, maxLength: 4096, x-secret: text}
          description: "Headers to send with every request, at most 50. API keys with the role `read` see `***` instead of the values. Sending `***` keeps the stored value."
          examples: [{Authorization: Bearer 6f1c…}]
          x-customers: change
          x-generate:
            own-code: all
            response: {type: object, maxProperties: 50, additionalProperties: {type: string}}
        ip_whitelist:
          type: [array, 'null']
          maxItems: 100
          items: {type: string, examples: [203.0.113.0/24]}
          description: "The only IP addresses and networks to which edgerelay may deliver. This can restrict what the server allows, but not extend it."
          x-customers: change
          x-generate:
            reader: readIPWhitelist
            flag: {placeholder: CIDR, help: "Deliver only to these addresses."}
        tls:
          anyOf: [{$ref: '#/components/schemas/TlsInput'}, {type: 'null'}]
          default: null
          description: "CA and client certificate. A change replaces the whole object. Null to trust the system's CA certificates and send no client certificate."
          x-customers: change
          x-generate:
            own-code: all
            response: {anyOf: [{$ref: '#/components/schemas/Tls'}, {type: 'null'}]}
            go: {server: '*tlsJSON'}
        auth:
          anyOf: [{$ref: '#/components/schemas/BasicAuth'}, {$ref: '#/components/schemas/OAuth2'}, {$ref: '#/components/schemas/AwsAuth'}, {$ref: '#/components/schemas/SaslAuth'}, {type: 'null'}]
          default: null
          description: "How requests authenticate themselves in the header `Authorization` or `token_header`, which `headers` must not contain then, or how to log in at a broker. A change replaces the whole object. Null for not at all."
          x-customers: change
          x-generate:
            own-code: all
            response: {anyOf: [{$ref: '#/components/schemas/Auth'}, {type: 'null'}]}
            go: {server: '*authJSON'}
        channels:
          type: [array, 'null']
          maxItems: 10
          items: {$ref: '#/components/schemas/Channel'}
          description: "If set, the webhook only receives events that have at least one of these channels."
          x-customers: create
          x-generate:
            reader: readChannels
            flag: {placeholder: NAME, help: "Only events on one of these channels."}
        filter:
          anyOf: [{$ref: '#/components/schemas/Filter'}, {type: 'null'}, {const: ''}]
          default: null
          description: "Only events for which this expression is true are delivered; null delivers all events."
          x-customers: none
          x-generate:
            reader: readFilter
            flag: {placeholder: CEL, help: "Only events that match this CEL expression, such as data.total > 100."}
        signing:
          enum: [[v1], [v1, v1a]]
          default: [v1]
          description: "`v1` signs with HMAC-SHA256. `v1a` adds an Ed25519 signature, which the receiver verifies with `public_key`."
          x-customers: change
          x-generate:
            reader: readSigning
            response: {type: array, minItems: 1, maxItems: 2, items: {enum: [v1, v1a]}}
            flag: {placeholder: v1, help: "Signature schemes: v1, or v1,v1a."}
        signature_headers:
          enum: [both, standard, omnisales, null]
          default: both
          description: "Which HMAC signatures a request has: `standard` is `webhook-signature`, and `omnisales` is `X-Webhook-Signature`. Sending only the one that the receiver verifies saves CPU."
          x-customers: change
          x-generate:
            go: {fields: string}
            flag: {placeholder: WHICH, help: "HMAC signatures to send: both, standard (webhook-signature) or omnisales (X-Webhook-Signature, as the shop platform OmniSales sends it)."}
        format:
          enum: [json, slack, teams, text, null]
          default: json
          description: "The form of the request's body: the event as `json`, or a message for people as `slack` (incoming webhook), `teams` (workflow with an Adaptive Card) or plain `text`."
          x-customers: change
          x-generate:
            go: {fields: string}
            flag: {placeholder: FORMAT, help: "Form of the request body: json (the event), or a message for people: slack, teams or text."}
        signature:
          anyOf: [{$ref: '#/components/schemas/Signature'}, {type: 'null'}]
          default: null
          description: "An additional signature in the form of another system. A change replaces the whole object. Null for the one in the tenant's settings."
          x-customers: change
          x-generate:
            own-code: all
            go: {server: '*SignatureJSON'}
        timeout_seconds:
          type: integer
          minimum: 1
          maximum: 120
          default: 30
          description: "Time limit of an attempt, from the DNS lookup to the response's status line. Headers and body may take up to one more second, and can't make the attempt fail."
          x-customers: change
          x-generate:
            reader: readInt
            flag: {help: "Timeout of a request (${timeout_seconds})."}
        max_retries:
          type: integer
          minimum: 1
          maximum: 50
          default: 3
          description: "Maximum number of attempts, **including the first** (3 means 2 retries)."
          x-customers: change
          x-generate:
            own-code: read
            flag: {name: max-attempts, help: "Maximum attempts, including the first (${max_retries})."}
        retry:
          $ref: '#/components/schemas/RetryInput'
          x-customers: change
          x-generate:
            own-code: read
            response: {$ref: '#/components/schemas/Retry'}
            go: {server: 'relay.Retry', client: 'Retry', fields: '*RetryFields'}
            only-given: true
        success:
          anyOf: [{$ref: '#/components/schemas/Rule'}, {type: 'null'}, {const: ''}]
          default: null
          description: "A rule that decides which responses are a success; null accepts every 2xx status for which `back_off` and `give_up` are not true."
          x-customers: none
          x-generate:
            reader: readResponseRule
            flag: {placeholder: CEL, help: "Responses that are a success, instead of all 2xx, such as status == 200 && body.ok."}
        give_up:
          anyOf: [{$ref: '#/components/schemas/Rule'}, {type: 'null'}, {const: ''}]
          default: null
          description: "A rule that is evaluated for every response that `success` has not accepted. If it is true, the delivery fails without further attempts. Without `success` and `batch.item_success`, that includes 2xx responses, unless the rule reads only `status` and is true for all of them."
          x-customers: none
          x-generate:
            reader: readResponseRule
            flag: {placeholder: CEL, help: "Responses after which a delivery fails without retries, such as status == 422."}
        back_off:
          anyOf: [{$ref: '#/components/schemas/Rule'}, {type: 'null'}, {const: ''}]
          default: null
          description: "A rule that is evaluated before `give_up`, for the same responses. If it is true, the attempt counts like the status 503: the receiver is in trouble, and no event is at fault. If `batch.item_success` judges the response, that applies to the events that would be retried."
          x-customers: none
          x-generate:
            reader: readResponseRule
            flag: {placeholder: CEL, help: "Responses that count like 503, such as status == 400 && text.contains(\"Throttling\")."}
        response_event:
          type: [string, 'null']
          maxLength: 128
          default: null
          description: "An event type. Each successful response becomes an event of this type, with the data `{status, body, request: {id, event, data}}`, the same `ordering_key` and `channels`, and no customer. It needs an HTTP URL, and can't be used with `batch` or system events. Null for none."
          x-customers: none
          x-generate:
            flag: {placeholder: TYPE, help: "Publish each successful response as an event of this type."}
        rate_limit:
          anyOf: [{$ref: '#/components/schemas/RateLimit'}, {type: 'null'}]
          default: null
          description: "Maximum rate of attempts; null for no limit. The default is 0.5 per second for mail, and 1 for Slack and Teams."
          x-customers: change
          x-generate:
            reader: ReadRateLimit
            response: {anyOf: [{allOf: [{$ref: '#/components/schemas/RateLimit'}, {required: [burst]}]}, {type: 'null'}]}
            only-given: true
        batch:
          anyOf: [{$ref: '#/components/schemas/BatchLimitsInput'}, {type: 'null'}]
          default: null
          description: "If set, each request has several events, by default as a JSON array. It needs the format `json` and an HTTP URL. A change replaces the whole object, and `{}` takes the defaults. Null for one event per request."
          x-customers: change
          x-generate:
            own-code: read
            response: {anyOf: [{$ref: '#/components/schemas/BatchLimits'}, {type: 'null'}]}
            go: {server: '*relay.Batch', client: '*BatchLimits', fields: '*BatchFields'}
            flag: {help: "Send several events in each request. The flags below turn it on too."}
        max_in_flight:
          type: integer
          minimum: 1
          maximum: 1000
          default: 64
          description: "Maximum number of attempts in progress at the same time. The default is 3 for mail, and 1 for Slack and Teams."
          x-customers: change
          x-generate:
            reader: readInt
            flag: {placeholder: N, help: "Maximum concurrent requests."}
        ordered:
          type: [boolean, 'null']
          default: true
          description: "If true, events with the same `ordering_key` are delivered one at a time, in the order in which they were published. The next one follows when the previous delivery succeeded, was skipped, or has failed and will not be resent automatically. Events without a key are not ordered. Resent events keep their order among themselves."
          x-customers: change
          x-generate:
            flag: {help: "Deliver events with the same ordering key one at a time, in order (the default)."}
        latest_only:
          anyOf: [{$ref: '#/components/schemas/LatestOnlyInput'}, {type: 'null'}]
          default: null
          description: "If set, a waiting event of a listed type is skipped when a newer one with the same type, `ordering_key` and customer waits too or was sent. It needs `ordered`. A change replaces the whole object, but keeps `by` if it is left out. Null to send every event."
          x-customers: change
          x-generate:
            own-code: read
            response: {anyOf: [{$ref: '#/components/schemas/LatestOnly'}, {type: 'null'}]}
        delay_ms:
          type: integer
          minimum: 0
          maximum: 31536000000
          default: 0
          description: "How long after its acceptance the webhook gets each event, at most half of the retention. A change also applies to the events that wait. Resends and test events are not delayed."
          x-customers: none
          x-generate:
            go: {server: int64, client: int64, fields: '*int64'}
            flag: {help: "Send each event this long after it was accepted, such as 2h. 0 ends the delay."}
        fair_by:
          type: [string, 'null']
          maxLength: 4096
          default: event
          description: "A CEL expression that names an event's group. Groups of waiting events take turns, one request each. It is written like a filter, and can use `event`, `customer` and `data`. Empty or null means `event`, the event's type. Events for which it fails or is empty form one more group. A change also applies to the events that wait."
          examples: [data.shop_domain, customer]
          x-customers: none
          x-generate:
            reader: readFairBy
            response: {type: string, minLength: 1, maxLength: 4096}
            flag: {placeholder: CEL, help: "Groups of waiting events that take turns, such as data.shop_domain. Default: event."}
        auto_replay:
          type: boolean
          default: true
          description: "If true, failed deliveries are resent when the receiver works again, unless it has blamed their event, as with 400 or 422, or `give_up` has ended them. They have `will_resend` until then. With `ordered`, later events with the same `ordering_key` wait for them."
          x-customers: change
          x-generate:
            flag: {help: "After an outage of the receiver, resend the deliveries that failed in it (the default)."}
        plugins:
          type: [array, 'null']
          maxItems: 10
          items: {$ref: '#/components/schemas/PluginUseInput'}
          description: "The plugins that transform the webhook's deliveries, in this order. Each one receives the output of the one before. A plugin may appear more than once."
          x-customers: none
          x-generate:
            own-code: all
            response: {type: array, maxItems: 10, items: {$ref: '#/components/schemas/PluginUse'}}
            go: {server: '[]chainEntryJSON', client: '[]PluginUse', fields: '[]PluginUse'}
    WebhookName: {type: string, minLength: 1, maxLength: 200, pattern: '\S', description: A name for people. At most 200 bytes.}
    WebhookUrl: {type: string, x-secret: url, maxLength: 2048, pattern: '^([A-Za-z+]+://|[Mm][Aa][Ii][Ll][Tt][Oo]:)', description: "The http or https URL that receives the events, without user name, password or fragment, or e-mail addresses as `mailto:ops@example.com`, optionally with the fields `to`, `cc`, `bcc` and `subject`, or a message broker, as `kafka+ssl://HOSTS/TOPIC` or `amqps://HOSTS/VHOST/EXCHANGE`. The exchange `amq.default` is the default one, and `/ROUTING_KEY` may follow. Path and query are sent as given; only characters that a URL can't contain are percent-encoded. Deliveries to private addresses fail unless the flag `--allow-destinations` allows them, or `--allow-customer-destinations` if a customer has entered the address. A public address needs TLS, unless the node has `--allow-unencrypted`. With another host, the request must have the credentials again, or remove them.", examples: ['https://your-app.com/webhooks/orders']}
    Subscriptions:
      type: array
      minItems: 1
      maxItems: 100
      description: "Event types: a single one (`order.created`), all that start with a prefix that ends in a dot, slash or colon (`order.*`), or all (`*`). `*` doesn't include system events, such as `webhook.failing`; subscribe to them by name, or with `webhook.*` and `delivery.*`."
      items: {type: string, examples: [order.created]}
    Retry:
      type: object
      required: [initial_delay_ms, max_delay_ms, multiplier, jitter]
      additionalProperties: false
      description: "The delay before attempt n+1 is initial_delay_ms × multiplierⁿ⁻¹, at most max_delay_ms, randomly varied by ±jitter."
      properties:
        initial_delay_ms: {type: integer, minimum: 0, maximum: 86400000}
        max_delay_ms: {type: integer, minimum: 0, maximum: 86400000}
        multiplier: {type: number, minimum: 1, maximum: 10}
        jitter: {type: number, minimum: 0, maximum: 1, description: "Random variation of the delay: 0.1 means between 90 % and 110 %."}
    RetryInput:
      type: object
      additionalProperties: false
      description: "The retry schedule of failed deliveries. A webhook that is created without `retry` and `max_retries` gets the default schedule of the tenant (`GET /api/settings`), or else of the node (flag `--default-retry`). If neither has set one, mail gets the preset `3d`, and Slack and Teams get `1h`. If you set only some of the fields, the others get the defaults shown here."
      properties:
        preset:
          {enum: [default, guide, 1h, 1d, 3d], description: "A predefined schedule (`GET /api/retry-presets`) that sets the fields below and `max_retries`. Fields that you set as well take precedence. The webhook shows the resulting fields, not the preset's name.",
          x-generate: {flag: {name: retry, placeholder: PRESET, help: "Retry schedule: ${presets}, or default for that of new webhooks. The preset guide is the schedule of the shop platform OmniSales."}}}
        initial_delay_ms:
          {type: integer, minimum: 0, maximum: 86400000, default: 1000,
          x-generate: {flag: {name: initial-delay, help: "Delay before the second attempt (${retry_initial_delay_ms})."}}}
        max_delay_ms:
          {type: integer, minimum: 0, maximum: 86400000, default: 60000, description: "At least `initial_delay_ms`.",
          x-generate: {flag: {name: max-delay, help: "Longest delay between attempts (${retry_max_delay_ms})."}}}
        multiplier:
          {type: number, minimum: 1, maximum: 10, default: 2,
          x-generate: {go: {fields: '*float64'}, flag: {name: multiplier, help: "Factor by which each delay grows (${retry_multiplier})."}}}
        jitter:
          {type: number, minimum: 0, maximum: 1, default: 0, description: "Random variation of the delay: 0.1 means between 90 % and 110 %.",
          x-generate: {go: {fields: '*float64'}, flag: {name: jitter, placeholder: 0-1, help: "Random share of each delay, from 0 to 1 (${retry_jitter})."}}}
    Filter:
      type: string
      maxLength: 4096
      description: "A [CEL](https://cel.dev) expression that returns true for the events to deliver. It can use `event` (the event type) and `data`. Numbers in `data` are doubles in calculations. Comparisons use all their digits and work across number types. In addition to CEL's own functions, strings have lowerAscii(), upperAscii() and trim(); the available macros are has, all, exists, exists_one and filter. The filter is evaluated when the event is published. If it has an error, for example because a field is missing, the delivery fails with the error `filter`, and meets the current filter when it is resent."
      examples: ['data.total > 100 && data.currency == "USD"', 'event.startsWith("order.") && has(data.coupon)']
    Rule:
      type: string
      maxLength: 4096
      description: "A [CEL](https://cel.dev) expression over a receiver's response that returns true or false. It can use `status`, `headers` (names in lower case), `body` (parsed JSON) and `text`, with the functions of a filter. It reads up to 1 MiB. A rule that fails, for example because a field is missing, is not true. Rules don't run if there is no response."
      examples: [status == 200 && body.ok, status < 300 || status == 409]
    Signature:
      type: object
      additionalProperties: false
      description: "A signature in the form of another system: either a `preset` or the other fields. Both may have a `secret`. The manual explains the templates in *Keeping existing signatures*."
      properties:
        preset: {enum: [none, convoy, github, outpost, shopify, stripe, svix], description: "The system whose form the signature has. `none` means no additional signature, although the tenant's settings have one."}
        headers:
          type: object
          maxProperties: 10
          propertyNames: {pattern: "^[A-Za-z0-9!#$%&'*+.^_`|~-]{1,100}$"}
          additionalProperties: {type: string, maxLength: 500}
          description: "The headers to send, each with a template. One of them must contain `{signature}` or `{signatures:SEPARATOR}`. Further placeholders are `{id}`, `{event}`, `{timestamp}` and `{time}`."
          examples: [{X-Shop-Signature: 'sha256={signature}'}]
        content: {type: string, maxLength: 500, default: '{body}', description: "Template of what is signed, with `{body}`, `{id}`, `{event}`, `{timestamp}` and `{time}`.", examples: ['{timestamp}.{body}']}
        algorithm: {enum: [hmac-sha256, hmac-sha1, hmac-sha512], default: hmac-sha256}
        encoding: {enum: [hex, base64], default: hex, description: "How the signature is written."}
        secret_encoding: {enum: [text, base64, hex], default: text, description: "How the key is made from the secret. `text` takes it as it is, the others decode it, without `whsec_` at its start."}
        secret: {type: string, maxLength: 500, x-secret: write-only, description: "The secret to sign with, if it is not the webhook's own. Responses have `***`, which keeps the stored secret. Only for webhooks."}
    Tls:
      type: object
      required: [ca, certificate]
      additionalProperties: false
      description: "Certificates for https, in PEM. Text around the certificates is left out, and the private key is never shown."
      properties:
        ca: {type: [string, 'null'], description: "The CA certificates that are trusted for this receiver; null for the system's."}
        certificate: {type: [string, 'null'], description: The client certificate and its intermediate certificates.}
    TlsInput:
      type: object
      additionalProperties: false
      description: "Certificates for https, in PEM. Each field may have 65,536 bytes, with at most 12,288 bytes of decoded certificates. Text around the PEM blocks is ignored. The key must belong to the certificate; you can leave it out as long as the certificate doesn't change."
      properties:
        ca: {type: [string, 'null'], maxLength: 65536, description: "The CA certificates to trust for this receiver, or the receiver's own certificate. By default the system's CA certificates."}
        certificate: {type: [string, 'null'], maxLength: 65536, description: "The client certificate and its intermediate certificates. It may include the private key, instead of `key`. It is also sent to receivers that ask for it after the request (TLS 1.2 renegotiation)."}
        key: {type: [string, 'null'], maxLength: 65536, x-secret: write-only, writeOnly: true, description: "The certificate's private key without a passphrase, in PKCS #8, PKCS #1 or SEC 1 format. It is stored encrypted and never shown."}
    Auth:
      type: object
      required: [type]
      additionalProperties: false
      description: "Basic authentication, an OAuth 2.0 access token that edgerelay gets, a signature for AWS, or a SASL login. `***` stands for a stored secret."
      properties:
        type: {enum: [basic, oauth2, aws, sasl]}
        mechanism: {enum: [plain, scram-sha-256, scram-sha-512], description: With `sasl`.}
        username: {type: string, description: With `basic` or `sasl`.}
        password: {const: '***', description: With `basic` or `sasl`.}
        token_url: {type: string, description: "With `oauth2`: the identity provider's token endpoint. API keys with the role `read` see `***` instead of tokens in it."}
        client_id: {type: string, description: With `oauth2`.}
        client_secret: {const: '***', description: With `oauth2`.}
        scopes: {type: array, maxItems: 50, items: {type: string}, description: With `oauth2`.}
        parameters: {type: object, maxProperties: 20, additionalProperties: {type: string}, description: "With `oauth2`: more parameters of the token request."}
        credentials_in: {enum: [header, body, assertion], description: "With `oauth2`: where the token request has the client's id and secret."}
        grant: {enum: [jwt_bearer, refresh_token], description: "With `oauth2`, unless the grant is client credentials."}
        refresh_token: {const: '***', description: With the grant `refresh_token`.}
        jwt: {$ref: '#/components/schemas/Jwt'}
        token_header: {type: string, description: "With `oauth2`, unless it is `Authorization`."}
        token_prefix: {type: string, description: "With `oauth2`, if it was set."}
        region: {type: string, description: With `aws`.}
        service: {type: string, description: With `aws`.}
        access_key_id: {type: string, description: With `aws`.}
        secret_access_key: {const: '***', description: With `aws`.}
        role_arn: {type: string, description: With `aws`.}
        external_id: {type: string, description: With `aws`.}
    BasicAuth:
      type: object
      required: [type, username]
      additionalProperties: false
      properties:
        type: {const: basic}
        username: {type: string, maxLength: 1024, pattern: '^[^:\x00-\x1f\x7f]+$', description: "The user name. With `basic`, it has no colon."}
        password: {type: string, maxLength: 4096, x-secret: write-only, pattern: '^[^\x00-\x1f\x7f]*$', description: "Stored encrypted and never shown. The value `***` keeps the stored one."}
    SaslAuth:
      type: object
      required: [type, mechanism, username, password]
      additionalProperties: false
      description: "The login at a Kafka broker."
      properties:
        type: {const: sasl}
        mechanism: {enum: [plain, scram-sha-256, scram-sha-512]}
        username: {type: string, maxLength: 1024, pattern: '^[^\x00-\x1f\x7f]+$'}
        password: {type: string, maxLength: 4096, x-secret: write-only, pattern: '^[^\x00-\x1f\x7f]+$', description: "Stored encrypted and never shown. The value `***` keeps the stored one."}
    OAuth2:
      type: object
      required: [type, token_url]
      additionalProperties: false
      properties:
        type: {const: oauth2}
        grant: {enum: [client_credentials, jwt_bearer, refresh_token], default: client_credentials, description: "What is exchanged for an access token: the client's credentials, `jwt` or `refresh_token`."}
        token_url: {$ref: '#/components/schemas/WebhookUrl', description: "The identity provider's token endpoint. The rules for addresses are those of `url`."}
        client_id: {type: string, maxLength: 1024, description: "Required, unless `jwt.claims` has `iss`."}
        client_secret: {type: string, maxLength: 4096, x-secret: write-only, description: "Required for the grant `client_credentials` without `jwt`. Stored encrypted and never shown. The value `***` keeps the stored one."}
        scopes: {type: [array, 'null'], maxItems: 50, items: {type: string, maxLength: 1024, pattern: '^[^ \t\r\n]+$'}}
        parameters:
          type: [object, 'null']
          maxProperties: 20
          propertyNames: {minLength: 1, maxLength: 1024, not: {enum: [grant_type, client_id, client_secret, scope]}}
          additionalProperties: {type: string, maxLength: 1024}
          description: "More parameters of the token request, such as `audience` or `resource`. They are not secret."
          examples: [{audience: 'https://api.example.com/'}]
        credentials_in: {enum: [header, body, assertion], default: header, description: "Where the token request has the client's id and secret: in an `Authorization` header, or in the body. With `assertion`, `jwt` replaces the secret."}
        refresh_token: {type: string, maxLength: 8192, x-secret: write-only, description: "The refresh token from your login at the provider. edgerelay stores those that replace it, and sending the first one again changes nothing. Stored encrypted and never shown. The value `***` keeps the stored one."}
        jwt: {$ref: '#/components/schemas/Jwt'}
        token_header: {type: string, maxLength: 100, pattern: "^[A-Za-z0-9!#$%&'*+.^_`|~-]*$", default: Authorization, description: "The header that has the access token.", examples: [X-Shopify-Access-Token]}
        token_prefix:
          {type: string, maxLength: 100, description: "The text before the access token. A space follows if it ends with a letter or digit. By default `Bearer` in the header `Authorization`, and nothing in another one.",
          x-generate: {go: {fields: '*string'}}}
    Jwt:
      type: object
      required: [private_key]
      additionalProperties: false
      description: "The signed assertion of a token request (RFC 7523), for the grant `jwt_bearer` or for `credentials_in: assertion`."
      properties:
        private_key: {type: string, minLength: 1, maxLength: 16384, x-secret: write-only, description: "An RSA or ECDSA key in PEM, without a passphrase. Stored encrypted and never shown. The value `***` keeps the stored one."}
        algorithm: {enum: [RS256, RS384, RS512, PS256, PS384, PS512, ES256, ES384, ES512], description: "By default RS256 for an RSA key, and the one for the curve of an ECDSA key."}
        key_id: {type: string, maxLength: 1024, description: "The header `kid`."}
        claims: {type: object, description: "Claims that add to the defaults or replace them, at most 4,096 bytes. Null removes a default. They are not secret.", examples: [{sub: shop@example.com}]}
    AwsAuth:
      type: object
      required: [type, region, service]
      additionalProperties: false
      description: "AWS Signature Version 4. It needs an access key, a role, or both. The role of the machine is never used."
      properties:
        type: {const: aws}
        region: {type: string, maxLength: 64, pattern: '^[A-Za-z0-9_-]+$', examples: [eu-west-1]}
        service: {type: string, maxLength: 64, pattern: '^[a-z0-9.-]+$', description: "The signing name of the service.", examples: [sqs]}
        access_key_id: {type: string, maxLength: 256, pattern: '^[A-Za-z0-9_.:@+=$-]+$'}
        secret_access_key: {type: string, maxLength: 1024, pattern: '^[!-~]+$', x-secret: write-only, description: "Stored encrypted and never shown. The value `***` keeps the stored one."}
        role_arn: {type: string, maxLength: 2048, pattern: '^arn:[a-z-]+:iam::[0-9]{12}:role/[!-~]+$', description: "A role whose temporary credentials sign the requests. It is assumed with the access key. Without one, the nodes must allow it for the tenant with `--aws-roles`, and the webhook can't be a customer's.", examples: ['arn:aws:iam::123456789012:role/orders']}
        external_id: {type: string, minLength: 2, maxLength: 1224, pattern: '^[A-Za-z0-9_+=,.@:/-]+$', description: "Sent when the role is assumed with an access key. It is not secret."}
    RateLimit:
      type: object
      required: [per_second]
      additionalProperties: false
      description: "Attempts are spread evenly at `per_second`; after a pause, up to `burst` may start at once."
      properties:
        per_second:
          {type: number, minimum: 0.001, maximum: 10000,
          x-generate: {hint: the number of attempts per second, flag: {name: rate-limit, placeholder: PER-SECOND, help: "Maximum requests per second. --clear rate-limit removes the limit."}}}
        burst:
          {type: integer, minimum: 1, maximum: 10000, description: "By default, the number of attempts that `per_second` allows in 10 ms, but at least 1.",
          x-generate: {flag: {name: burst, help: "Burst size of --rate-limit."}}}
      examples: [{per_second: 50, burst: 10}]
    BatchLimits: {allOf: [{$ref: '#/components/schemas/BatchLimitsInput'}, {required: [max_events, max_bytes, max_wait_ms]}]}
    BatchLimitsInput:
      type: object
      additionalProperties: false
      description: "A batch is sent as soon as it reaches one of the three limits. Responses leave out the other fields while they have their defaults. Customers see and change only the limits."
      properties:
        max_events:
          {type: integer, minimum: 1, maximum: 1000, default: 100, description: "Maximum number of events in a request.",
          x-generate: {flag: {name: batch-events, help: "Maximum events in a batch (${batch_max_events})."}}}
        max_bytes:
          {type: integer, minimum: 1024, maximum: 1048576, default: 102400, description: "Maximum size of a request's body. A larger event is sent alone.",
          x-generate: {flag: {name: batch-bytes, placeholder: BYTES, help: "Maximum size of a batch, in bytes (${batch_max_bytes})."}}}
        max_wait_ms:
          {type: integer, minimum: 0, maximum: 30000, default: 1000, description: "How long an event waits for others. With 0, a batch has only the events that are ready.",
          x-generate: {flag: {name: batch-wait, help: "Longest wait for more events of a batch (${batch_max_wait_ms})."}}}
        format:
          {enum: [array, lines], default: array, description: "How the events are joined. With `lines`, each ends with a line feed (NDJSON), and raw bodies of plugins are joined too.",
          x-generate: {flag: {placeholder: FORMAT, help: "How events are joined: array (JSON) or lines (NDJSON)."}}}
        body:
          {type: [string, 'null'], maxLength: 4096, description: "The request's body, in which `{items}` stands for the array or the lines. It is not secret.", examples: ['{"records":{items}}'],
          x-generate: {flag: {help: 'Envelope of a batch, such as {"records":{items}}. An empty text removes it.'}}}
        path:
          {type: [string, 'null'], maxLength: 1024, description: "Appended to the URL, after a plugin's path. It must contain `{id}`, which is the same only for batches of the same events. `{date}` and `{time}` are those of the attempt in UTC, as in `2027-01-04` and `20270104T213005.123Z`. It is not secret.", examples: ['/{date}/{time}-{id}.ndjson'],
          x-generate: {flag: {placeholder: PATH, help: "Path after the URL, such as /{date}/{time}-{id}.ndjson. An empty text removes it."}}}
        item_success:
          {type: [string, 'null'], maxLength: 4096, description: "A rule like `success` for each event of a request that has succeeded. `index` is the event's place in the request, from 0, and `item` is what was sent for it. Only events for which it is not true are retried.", examples: ['body[index].ok'],
          x-generate: {flag: {placeholder: CEL, help: "Events of a batch that have succeeded, such as body[index].ok."}}}
        item_give_up:
          {type: [string, 'null'], maxLength: 4096, description: "A rule like `give_up` for each event of a request that has succeeded, unless `item_success` has accepted the event.", examples: ['body[index].status == 400'],
          x-generate: {flag: {placeholder: CEL, help: "Events of a batch that fail without retries, such as body[index].status == 400."}}}
      examples: [{max_events: 100, max_bytes: 102400, max_wait_ms: 1000}]
    LatestOnly: {allOf: [{$ref: '#/components/schemas/LatestOnlyInput'}, {required: [wait_ms, by]}]}
    LatestOnlyInput:
      type: object
      required: [events]
      additionalProperties: false
      description: "The events of which the receiver needs only the newest. The deliveries of the others end as `superseded`."
      properties:
        events:
          {type: array, minItems: 1, maxItems: 100, items: {type: string, examples: [product.updated]}, description: "Event types and patterns, as in the webhook's `events`. List only types whose events carry the whole state. An event of another type is never skipped or passed.",
          x-generate: {hint: "a list of the event types that carry the whole state, such as product.updated", flag: {name: latest-only, placeholder: TYPE, help: "Event types of which only the newest waiting event of an ordering key is sent. The webhook must be ordered."}}}
        wait_ms:
          {type: integer, minimum: 0, maximum: 30000, default: 0, description: "How long an event waits for newer ones, counted from the oldest waiting event of its key. With 0, events are skipped only while the receiver is behind.",
          x-generate: {flag: {name: latest-wait, help: "How long such an event waits for newer ones (${latest_only_wait_ms})."}}}
        by:
          {enum: [arrival, created_at], default: created_at, description: "Which event is the newest: the one that was accepted last, or the one with the latest `created_at`. Among equal times, the one that was accepted last wins.",
          x-generate: {zero: arrival, flag: {name: latest-by, placeholder: WHAT, help: "What makes an event the newest: created_at (the default) or arrival."}}}
      examples: [{events: [product.updated, inventory.updated], wait_ms: 2000, by: created_at}]
    Customer: {type: string, pattern: '^[A-Za-z0-9_.:@-]{1,128}$', examples: [cus_456]}
    Channel: {type: string, pattern: '^[A-Za-z0-9_.:-]{1,64}$', examples: [eu]}
