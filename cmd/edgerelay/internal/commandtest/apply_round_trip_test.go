package commandtest_test

import (
	"crypto/x509"
	"encoding/json"
	"encoding/pem"
	"fmt"
	"io"
	"maps"
	"math/rand/v2"
	"net/http"
	"os"
	"regexp"
	"slices"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/omnisales/edgerelay/cluster/testseed"
	"github.com/omnisales/edgerelay/cmd/edgerelay/internal/cli/clitest"
	"github.com/omnisales/edgerelay/relay/server/servertest"
)

// recorder is a receiver that keeps whole requests, without their times and the parts that each node generates.
type recorder struct {
	mu       sync.Mutex
	requests []string
}

var (
	generated = regexp.MustCompile(`Signature|Timestamp|-Id$|-Delivery$`)
	timestamp = regexp.MustCompile(`\d{4}-\d\d-\d\d[T ][\d:]+`)
)

func (rc *recorder) ServeHTTP(w http.ResponseWriter, r *http.Request) {
	body, _ := io.ReadAll(r.Body)
	if r.URL.Path == "/token" {
		fmt.Fprintf(w, `{"token_type":"bearer","access_token":"%x"}`, r.Header.Get("Authorization")+string(body))
		return
	}
	for name := range r.Header {
		if generated.MatchString(name) {
			r.Header[name] = nil
		}
	}
	rc.mu.Lock()
	defer rc.mu.Unlock()
	rc.requests = append(rc.requests, timestamp.ReplaceAllString(fmt.Sprintln(r.Method, r.URL, r.Header, string(body)), ""))
}

// deliveriesOf publishes the same events on every node, and returns the requests that follow.
func (rc *recorder) deliveriesOf(t *testing.T, n *servertest.Node, round int) (requests []string) {
	for i := range 6 {
		n.Ask(t, "POST", "/api/events", toJSON(t, object{ // a schema may refuse it
			"id": fmt.Sprintf("evt_%d_%d", round, i), "event": []string{"order.created", "bill.paid"}[i%2],
			"channels": []string{"eu", "007", "us"}[i%3:], "data": object{"total": 20 * i},
		}))
		time.Sleep(2 * time.Second) // virtual time, for batches and rate limits
	}
	rc.mu.Lock()
	defer rc.mu.Unlock()
	requests, rc.requests = slices.Sorted(slices.Values(rc.requests)), nil
	return requests
}

// generator makes a random tenant through the API. It puts the secrets into the environment.
type generator struct {
	*rand.Rand
	t   *testing.T
	url string
	tls object
}

func (g generator) pick(values ...any) any { return values[g.IntN(len(values))] }

// some returns about half of the members.
func (g generator) some(o object) object {
	for _, key := range slices.Sorted(maps.Keys(o)) {
		if g.IntN(2) == 0 {
			delete(o, key)
		}
	}
	return o
}

// text returns a short text that is hard for YAML.
func (g generator) text() any {
	return g.pick("", "no", "007", "1e3", "null", "${A}", "$${A}", "a: #b", " a\nb\n", "a\r\n", "*", "ü😀", "<<", "- a", "***")
}

func (g generator) secret(variable string) string {
	value := fmt.Sprintf("hidden%016x", g.Uint64())
	g.t.Setenv(variable, value)
	return value
}

func (g generator) webhook(i, versions int) object {
	pinned := fmt.Sprint("mark@", 1+g.IntN(versions))
	secret := func(field string) string { return g.secret(fmt.Sprintf("WEBHOOK_W_%d_%s", i, field)) }
	g.t.Setenv(fmt.Sprintf("WEBHOOK_W_%d_TLS_KEY", i), g.tls["key"].(string))
	config := fmt.Sprintf(`{"z":%s,"id":12345678901234567890123,"list":[null,{},1.5,%s],"token":%q}`,
		toJSON(g.t, g.text()), toJSON(g.t, g.text()), secret("MARK_TOKEN"))
	w := g.some(object{
		"description": g.text(), "method": g.pick("PUT", "PATCH"), "channels": []any{g.pick("eu", "007")},
		"is_active": g.IntN(4) > 0, "ordered": false, "auto_replay": false, "signing": []string{"v1", "v1a"},
		"filter":  g.pick("data.total > 30", "!(data.total > 70)", "event == 'bill.paid' ||\n  data.total == 0"),
		"success": "status < 300", "give_up": "status == 410", "timeout_seconds": 7, "max_in_flight": g.pick(1, 64),
		"retry": g.pick(object{"preset": "1d"}, object{"jitter": 0.25}), "max_retries": 5, "tls": g.tls,
		"rate_limit": g.pick(nil, object{"per_second": 2.5}), "ip_whitelist": []string{"127.0.0.0/8"},
		"headers":   object{"X-Key": secret("HEADERS_X_KEY"), "X-Empty": ""},
		"signature": g.pick(object{"preset": "none"}, object{"preset": "github", "secret": secret("SIGNATURE_SECRET")}),
		"auth": g.pick(object{"type": "basic", "username": "007", "password": secret("AUTH_PASSWORD")}, object{
			"type": "oauth2", "token_url": g.url + "/token", "client_id": "1", "client_secret": secret("AUTH_CLIENT_SECRET"),
			"scopes": []string{"a:b"}, "parameters": object{"p": g.text()}, "credentials_in": g.pick("header", "body"),
		}),
		"plugins": []object{
			{"name": g.pick("mark", pinned), "config": g.pick(nil, object{}, json.RawMessage(config), json.RawMessage(config))},
			{"name": pinned, "on_error": g.pick("retry", "drop")},
		},
	})
	maps.Copy(w, g.pick(object{}, object{"batch": object{"max_wait_ms": 0}}, object{"format": g.pick("slack", "text")}).(object))
	token := secret("URL_SECRET")
	w["name"], w["url"] = fmt.Sprint("W ", i), fmt.Sprint(g.url, "/", i, g.pick("", "/"+token, "?"+token))
	w["events"] = []any{g.pick("*", "order.*", "bill.paid")}
	return w
}

func (g generator) replaceTenant(n *servertest.Node) {
	t := g.t
	for _, id := range n.Must(t, 200, "GET", "/api/webhooks", "").IDs(t) {
		n.Must(t, 200, "DELETE", "/api/webhooks/"+id, "")
	}
	n.Must(t, 200, "PATCH", "/api/settings", toJSON(t, g.some(object{
		"user_agent": g.pick(nil, "1.10"), "header_prefix": g.pick(nil, "X-Shop-"), "retry": g.pick(nil, object{"preset": "1h"}),
		"signature": g.pick(nil, object{"preset": "stripe"}), "portal": object{"name": g.text(), "color": "#0055cc"},
	})))
	for _, name := range []string{"bill.paid", "order.created"} {
		n.Must(t, 200, "PUT", "/api/event-types/"+name, toJSON(t, g.some(object{
			"description": g.text(), "hidden": g.pick(true, false), "sample": g.pick(nil, object{"total": 50, "a": g.text()}),
			"schema":     g.pick(nil, object{"properties": object{"total": object{"minimum": 30}}}),
			"references": g.pick(nil, []string{}, []string{"bill_id", "payer.email"}),
		})))
	}
	for range 3 {
		dir := files{"mark.js": script(fmt.Sprintf("event.data.marks = [event.data.marks, %d, ctx.config]", g.Int32()))}.write(t)
		clitest.Run(t, n.URL, "plugins", "push", dir+"/mark.js").Want(t, 0)
	}
	versions := int(n.Must(t, 200, "GET", "/api/plugins/mark", "").Object(t)["version"].(float64))
	for _, i := range g.Perm(12)[:10] {
		n.Must(t, 201, "POST", "/api/webhooks", toJSON(t, g.webhook(i, versions)))
	}
}

// stateOf returns what the API shows of a tenant, without ids, times and version numbers.
func stateOf(t *testing.T, n *servertest.Node) (all []string) {
	var webhooks []object
	n.Must(t, 200, "GET", "/api/webhooks", "").Into(t, &webhooks)
	for _, w := range webhooks {
		for _, key := range []string{"id", "created_at", "updated_at", "switched_on_at", "public_key", "state"} {
			delete(w, key)
		}
		all = append(all, regexp.MustCompile(`mark@\d+`).ReplaceAllString(toJSON(t, w), "pinned"))
	}
	slices.Sort(all)
	return append(all, n.Must(t, 200, "GET", "/api/settings", "").Raw, n.Must(t, 200, "GET", "/api/event-types", "").Raw)
}

func wantSame(t *testing.T, got, want []string) {
	t.Helper()
	for i := range min(len(got), len(want)) {
		if got[i] != want[i] {
			t.Fatalf("got\n%s\nwant\n%s", got[i], want[i])
		}
	}
	if len(got) != len(want) {
		t.Fatalf("got %d, want %d", len(got), len(want))
	}
}

// The first round creates everything. The others update and prune.
func TestAppliedExportDeliversTheSameRequests(t *testing.T) {
	servertest.RunAlone(t, func(t *testing.T) {
		rc := &recorder{}
		g := generator{rand.New(rand.NewPCG(testseed.New(t), 0)), t, servertest.NewServer(t, rc).URL, clientCertificate(t)}
		staging, production := servertest.Start(t), servertest.Start(t, "--default-retry", "3d")
		compared := 0
		for round := range 6 {
			g.replaceTenant(staging)
			f := export(t, staging)
			for name, text := range f {
				if regexp.MustCompile(`hidden\w|whsec_\w|PRIVATE KEY`).MatchString(text) {
					t.Fatalf("%s has a secret:\n%s", name, text)
				}
				if strings.HasSuffix(name, ".yaml") {
					must(t, validate(t, text))
				}
			}
			apply(t, production, f, "--prune").Want(t, 0)
			apply(t, production, f, "--prune", "--dry-run").Want(t, 0, noChanges)
			wantSame(t, stateOf(t, production), stateOf(t, staging))
			want := rc.deliveriesOf(t, staging, round)
			wantSame(t, rc.deliveriesOf(t, production, round), want)
			compared += len(want)
			for _, variable := range regexp.MustCompile(`WEBHOOK_\w+`).FindAllString(f["webhooks.yaml"], -1) {
				os.Unsetenv(variable)
			}
			apply(t, staging, f, "--prune", "--dry-run").Want(t, 0, noChanges)
		}
		if compared < 60 {
			t.Errorf("only %d requests were compared", compared)
		}
	})
}

func clientCertificate(t *testing.T) object {
	s := servertest.NewUnstartedServer(t, servertest.FreeAddress(), nil)
	s.StartTLS()
	key, err := x509.MarshalPKCS8PrivateKey(s.TLS.Certificates[0].PrivateKey)
	must(t, err)
	return object{
		"certificate": string(pem.EncodeToMemory(&pem.Block{Type: "CERTIFICATE", Bytes: s.Certificate().Raw})),
		"key":         string(pem.EncodeToMemory(&pem.Block{Type: "PRIVATE KEY", Bytes: key})),
	}
}

func TestExportWithTypographicCharactersIsApplied(t *testing.T) {
	servertest.Run(t, func(t *testing.T) {
		n := servertest.Start(t)
		for _, text := range []string{"“a”", "b\u00a0", "c\u200bd", "\u3000e"} {
			n.Must(t, 201, "POST", "/api/webhooks", toJSON(t, object{
				"name": text, "url": "http://127.0.0.1:1/a\u200bb?key=c", "events": []string{"*"},
				"auth": object{"type": "basic", "username": text},
			}))
		}
		lacks(t, apply(t, n, export(t, n), "--prune").Want(t, 0, noChanges), "quotes")
	})
}

func TestPlanHasTheSameLimitsForSamplesAsTheAPI(t *testing.T) {
	servertest.Run(t, func(t *testing.T) {
		n := servertest.Start(t)
		sample := toJSON(t, object{"a": strings.Repeat("a", 1_000_000)})
		for _, name := range strings.Fields("a b c d e f g") {
			n.Must(t, 200, "PUT", "/api/event-types/"+name, `{"sample":`+sample+`}`)
		}

		eighth := "event_types:\n- {name: h, sample: &large " + sample + "}\n"
		writesNothing(t, n, func() {
			apply(t, n, files{"a.yaml": eighth + "- {name: i, sample: *large}"}).Want(t, 1, "a.yaml:3: ", "8 MiB")
		})
		apply(t, n, files{"a.yaml": eighth}).Want(t, 0, "created event type h")
	})
}
