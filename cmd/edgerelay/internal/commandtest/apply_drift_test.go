package commandtest_test

import (
	"fmt"
	"regexp"
	"strings"
	"testing"

	"github.com/omnisales/edgerelay/relay/server/servertest"
	"github.com/omnisales/edgerelay/relay/webhooks/setting"
)

// In variants, «a≠b» offers two values that differ, and «a≈b» two that mean the same.
const variants = `
settings:
  user_agent: «Shop≠shop»
  header_prefix: «X-A-≠X-B-»
  max_retries: «4≠5»
  customers: {max_webhooks: «4≠5», rate_limit: {per_second: «4≠5»}}
  portal:
    name: «a≠b»
    color: '#«0055cc≈0055CC»'
    origins: [«'https://a.test', 'https://b.test'≈'https://b.test', 'https://a.test'», 'https://«c≠d».test']
event_types:
  - name: bill
    description: «a≠b»
    hidden: «true≠false»
    references: [«a, b≈b, a»«≠, c»]
    sample: {«a: 1, b: 2≈b: 2.0, a: 1e0», c: [«1, 2≠2, 1»], d: «1≠'1'»«≠, e: null»}
    schema:
      required: [«a, b≈b, a»«≠, c»]
      allOf: [{«type: object, title: a≈title: a, type: object»}]
      properties: {x: {const: {type: [«1, 2≠2, 1»]}}, y: {const: «{a.b: 1}≠{a: {b: 1}}»}}
inbound:
  - {name: shop, provider: shopify, secret: «a≠b», ordering_key: "body.«a≠b»«≈\n»", event_id: body.«a≠b»}
webhooks:
  - name: All
    url: http://127.0.0.1:1/«a≠A»?key=«a≠b»
    method: «PUT≠PATCH»
    allow_encoded_slashes: «true≠false»
    signature_headers: «standard≠omnisales»
    events: [«bill, order.*≈order.*, bill, bill»«≠, product.*»]
    description: "«a≠A»«\n≈\r\n»b"
    is_active: «true≠false»
    paused: «true≠false»
    headers: {«X-Key≈x-key»: «a≠A», «B≠C»: ''}
    ip_whitelist: [«127.0.0.1, '::1'≈'0::1', 127.0.0.1/32», 127.1.0.0/«16≠24»]
    tls: «{ca: CERTIFICATE}≠null»
    auth: {type: basic, username: «a≠A», password: «a≠A»}
    channels: [«eu, us≈us, eu, us», «a≠A»]
    filter: "event != '«a b≠a  b»'«≈\n»"
    signing: [v1«≠, v1a»]
    signature: {headers: {«X-Sign≈x-sign»: '«a≠b»{signature}'}, secret: «a≠b», content: "{body}«≠\n»"«≈, encoding: hex»}
    timeout_seconds: «5≠6»
    delay_ms: «7200000≠0»
    fair_by: "data.«a≠b»«≈\n»"
    max_retries: «5≠6»
    retry: {initial_delay_ms: «2000≈2e3», max_delay_ms: «5000≠6000», multiplier: «2≠3», jitter: «0.5≠0.6»}
    success: status == «200≠201»
    give_up: status == «400≠401»
    back_off: status == «402≠403»
    rate_limit: {per_second: «2≠3», burst: «2≠3»}
    batch: {max_events: «2≠3», max_wait_ms: «0≠1000», format: «array≠lines», path: '/«a≠b»{id}'}
    max_in_flight: «2≠3»
    ordered: true
    latest_only:
      {events: [«bill, order.*≈order.*, bill, bill»«≠, product.*»], wait_ms: «0≠5», by: «arrival≠created_at»}
    auto_replay: «true≠false»
    plugins: [{name: a, on_error: «drop≠retry», config: {«a: 1, b: 2≠b: 2, a: 1», c: «1.5≈1.50», d: «a≠b»}}]
  - name: OAuth
    url: http://127.0.0.1:1/
    events: ['*']
    format: «json≠text»
    ordered: «true≠false»
    auth:
      type: oauth2
      grant: jwt_bearer
      token_url: http://127.0.0.1:1/?«a≠b»
      client_id: «a≠b»
      client_secret: «a≠b»
      scopes: [«a, b≈b, a», «c≠d»]
      parameters: {a: «a≠b»}
      «≈token_header: authorization»
      «≈token_prefix: 'Bearer '»
      jwt: {private_key: «UNIX_KEY≈WINDOWS_KEY», key_id: «a≠b», claims: {«a: 1, b: 2≈b: 2, a: 1», c: «a≠b»}}
  - name: Fetch
    url: http://127.0.0.1:1/
    events: [bill]
    response_event: order.«created≠updated»
  - name: Role
    url: http://127.0.0.1:1/
    events: ['*']
    ordered: true
    latest_only: «{events: [bill], wait_ms: 0, by: created_at}≈{events: [bill]}»
    auth: {type: aws, region: eu-west-1, service: sqs, access_key_id: a, secret_access_key: a,
      role_arn: 'arn:aws:iam::123456789012:role/«a≠b»', external_id: «aa≠bb»}
  - name: Defaults
    url: http://127.0.0.1:1/
    events: ['*']
    customer: a
    ordered: true
    latest_only: «{events: [order.*]}≠null»
    auth: {type: aws, region: «a≠b», service: «a≠b», access_key_id: «a≠b», secret_access_key: «a≠b»}
    <<: {«≈method: POST, format: json, timeout_seconds: 30, headers: {}, channels: [], filter: '', tls: {}»}
`

var variant = regexp.MustCompile(`«(.*?)([≠≈])(.*?)»`)

func TestDriftIsReportedExactlyWhenAFieldDiffers(t *testing.T) {
	for _, s := range setting.All {
		if !strings.Contains(variants, " "+s.Name+": ") {
			t.Errorf("add %s to variants", s.Name)
		}
	}
	key := fmt.Sprintf("%q", newPrivateKey(t))

	servertest.Run(t, func(t *testing.T) {
		n := servertest.Start(t, "--aws-sts-url", "http://127.0.0.1:1/")
		apply(t, n, files{"plugins/a.wasm": servertest.Guest(0, 1)}).Want(t, 0)
		pem := strings.NewReplacer("UNIX_KEY", key, "WINDOWS_KEY", strings.ReplaceAll(key, `\n`, `\r\n`),
			"CERTIFICATE", toJSON(t, clientCertificate(t)["certificate"]))
		text := variants
		current := func() files { return files{"a.yaml": pem.Replace(variant.ReplaceAllString(text, "$1"))} }
		apply(t, n, current()).Want(t, 0)

		for _, m := range variant.FindAllStringSubmatch(variants, -1) {
			text = strings.Replace(text, m[0], m[3], 1)
			f := current()
			if m[2] == "≠" {
				apply(t, n, f, "--dry-run").Want(t, 4)
				apply(t, n, f).Want(t, 0)
			}
			apply(t, n, f, "--dry-run").Want(t, 0, "matches the files")
		}
	})
}

func TestAnotherSigningSecretIsDrift(t *testing.T) {
	servertest.Run(t, func(t *testing.T) {
		n := servertest.Start(t)
		first := ordersWith("secret: whsec_" + strings.Repeat("abcd", 8))
		other := ordersWith("secret: whsec_" + strings.Repeat("wxyz", 8))
		apply(t, n, first).Want(t, 0)

		lacks(t, apply(t, n, other).Want(t, 0, "differs from the files"), "matches")
		lacks(t, apply(t, n, other, "--dry-run").Want(t, 4, "differs: "), "matches")
		apply(t, n, other, "--dry-run", "-o", "json").Want(t, 4, `"unresolved":[{"code":"secret_kept"`)
		apply(t, n, first, "--dry-run").Want(t, 0)
	})
}
