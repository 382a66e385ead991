package commandtest_test

import (
	"strings"
	"testing"

	"github.com/omnisales/edgerelay/relay/server/servertest"
)

const everywhere = `
settings: {user_agent: 'Shop ${V}', portal: {origins: ['https://${V}.example']}}
event_types:
  - {name: bill, description: '${V}', sample: {a: ['<${V}>']}, schema: {title: '${V}', a.b: '${V}'}}
inbound:
  - {name: shop, provider: shopify, secret: '${V}', topic: '"${V}"'}
webhooks:
  - name: Orders ${file:name}
    url: http://127.0.0.1:1/${V}?key=zqliteral
    events: [order.*]
    filter: event != '${V}' && data.total > ${TEST_LEAST:-0}
    headers: {X-Key: '${TEST_UNSET:-zqdefault}'}
    auth: {type: basic, username: '${V}'}
  - name: Other
    url: http://127.0.0.1:1/
    events: [order.*]
    channels: [eu, '${V}']
    auth:
      {type: oauth2, token_url: 'http://127.0.0.1:1/${V}', client_id: '${V}', client_secret: a, parameters: {a: '${V}'}}
`

func TestOldAndNewValuesOfReferencesAreNotPrinted(t *testing.T) {
	servertest.RunAlone(t, func(t *testing.T) {
		n := servertest.Start(t)
		n.Must(t, 202, "POST", "/api/events", `{"id":"e","event":"order.created","data":{"total":1}}`)
		f := files{"a.yaml": everywhere, "name": "zqname"}

		for i, value := range []string{"zq", "zqb", "zq-longer-value"} {
			t.Setenv("V", value)
			t.Setenv("TEST_LEAST", []string{"", "5"}[i%2])
			lacks(t, apply(t, n, f, "--dry-run", "-o", "json").Want(t, 4), "zq")
			lacks(t, apply(t, n, f, "--dry-run").Want(t, 4, "webhook Orders ${file:name}", `+ auth.username: "${V}"`,
				`+ channels: ["eu","${V}"]`, `+ url: "http://127.0.0.1:1/${V}?***"`), "zq")

			if r := apply(t, n, f).Want(t, 0); i > 0 { // a generated secret may have any letters
				lacks(t, r, "zq")
			}
		}

		t.Setenv("V", "other")
		withoutLogin := servertest.Swap(t, everywhere, "auth: {type: basic, username: '${V}'}", "")
		lacks(t, apply(t, n, f.and("a.yaml", withoutLogin)).Want(t, 0, "- auth.username"), "zq")
	})
}

func TestMessagesQuoteNoValue(t *testing.T) {
	servertest.RunAlone(t, func(t *testing.T) {
		n := servertest.Start(t)
		for _, value := range []string{"zq", "zq!zq", "zqa-zqb", `zq"ü/zq zq+zq`, strings.Repeat("zq-", 25)} {
			t.Setenv("V", value)
			for _, f := range []files{
				ordersWith("filter: data.a == ${V}"), ordersWith("ip_whitelist: ['${V}']"),
				ordersWith("plugins: [{name: '${V}'}]"), ordersWith("retry: {preset: '${V}'}"),
				ordersWith("signature: {preset: '${V}'}"), ordersWith("secret: ${V}"),
				shopWith("secret: a", "topic: ${V}"),
				{"a.yaml": servertest.Swap(t, orders, "order.*", "'${V}'")},
				{"a.yaml": servertest.Swap(t, orders, ":1/", ":${V}/")},
			} {
				lacks(t, apply(t, n, f).Want(t, 1, ".yaml:"), "zq")
			}
		}
	})
}

func TestPluginsRevealNoValue(t *testing.T) {
	servertest.RunAlone(t, func(t *testing.T) {
		n := servertest.Start(t)
		n.Must(t, 202, "POST", "/api/events", `{"id":"e","event":"order.created","data":{}}`)
		apply(t, n, ordersWith()).Want(t, 0)
		t.Setenv("V", "zq1zq2zq3/zq4zq5")
		with := func(code string) files {
			return ordersWith("plugins: [{name: a, config: {k: '${V}'}}]").
				and("plugins/a.js", script("const k = ctx.config.k;"+code))
		}

		throws := with("throw new Error([k, k.slice(0, 7), encodeURIComponent(k)].join(' '))")
		lacks(t, apply(t, n, throws).Want(t, 1, "failed its test"), "zq")
		splits := with("event.data.k = k.split(/[0-9]/)")
		lacks(t, apply(t, n, splits, "--dry-run", "-o", "json").Want(t, 4, `"changed":1`), "zq")
	})
}

func TestShortValueMasksOnlyItsField(t *testing.T) {
	servertest.RunAlone(t, func(t *testing.T) {
		t.Setenv("V", "1")
		apply(t, servertest.Start(t), ordersWith("max_in_flight: ${V}", "timeout_seconds: 1"), "--dry-run").
			Want(t, 4, `max_in_flight: "${V}"`, "timeout_seconds: 1\n", "http://127.0.0.1:1/")
	})
}

func TestCommonValuesLeaveOtherTextReadable(t *testing.T) {
	servertest.RunAlone(t, func(t *testing.T) {
		n := servertest.Start(t)
		other := servertest.Swap(t, orders, "Orders", "ERP production")
		before := ordersWith("allow_encoded_slashes: true", "filter: data.total > 5000", "retry: {initial_delay_ms: 4711}")
		apply(t, n, before.and("b.yaml", other)).Want(t, 0)

		t.Setenv("STAGE", "production")
		t.Setenv("ON", "true")
		t.Setenv("LIMIT", "5000")
		t.Setenv("PIN", "4711")
		after := ordersWith("description: ${STAGE} ${LIMIT}", "headers: {X-On: '${ON}', X-Pin: '${PIN}'}",
			"timeout_seconds: ${TEST_UNSET:-7}")
		apply(t, n, after, "--prune", "--dry-run").Want(t, 4, "delete webhook ERP production", "- allow_encoded_slashes: true",
			"data.total > 5000", "+ timeout_seconds: 7", `- retry.initial_delay_ms: "***"`)
		apply(t, n, ordersWith("is_active: ${ON}", "ordered: maybe")).Want(t, 1, "must be true or false")
	})
}

func TestTokenOfARemovedReferenceIsNotPrinted(t *testing.T) {
	servertest.RunAlone(t, func(t *testing.T) {
		n := servertest.Start(t)
		n.Must(t, 202, "POST", "/api/events", `{"id":"e","event":"order.created","data":{}}`)
		t.Setenv("V", "zq7Hk29dLw0Pq4Xn81")
		before := ordersWith("description: erp-staging-01 ${V}", "filter: event != '${V}'",
			`batch: {max_events: 2, body: '{"key":"${V}","batch":{items}}'}`)
		apply(t, n, before).Want(t, 0)

		lacks(t, apply(t, n, ordersWith(), "--dry-run", "-o", "json").Want(t, 4, "erp-staging-01 ***"), "zq")
		lacks(t, apply(t, n, files{"a.yaml": "webhooks: []"}, "--prune").Want(t, 0, "deleted"), "zq")
	})
}
