package commandtest_test

import (
	"fmt"
	"maps"
	"os"
	"path/filepath"
	"regexp"
	"strings"
	"testing"

	"golang.org/x/text/encoding/unicode"

	"github.com/omnisales/edgerelay/cmd/edgerelay/internal/cli/clitest"
	"github.com/omnisales/edgerelay/relay/server/servertest"
	"github.com/omnisales/edgerelay/sdk/webhook"
)

// orders has four lines. Tests append further fields.
const orders = "webhooks:\n  - name: Orders\n    url: http://127.0.0.1:1/\n    events: [order.*]\n"

const noChanges = "No changes"

func ordersWith(lines ...string) files {
	return files{"a.yaml": orders + "    " + strings.Join(lines, "\n    ") + "\n"}
}

func (f files) and(name, text string) files {
	f = maps.Clone(f)
	f[name] = text
	return f
}

func (f files) to(rc *servertest.Receiver) files {
	return f.and("a.yaml", strings.ReplaceAll(f["a.yaml"], "http://127.0.0.1:1", rc.URL))
}

func lacks(t *testing.T, r clitest.Result, text string) {
	t.Helper()
	if strings.Contains(r.Out+r.Err, text) {
		t.Errorf("%q is in\n%s%s", text, r.Out, r.Err)
	}
}

func TestGeneratedSecretIsShownOnce(t *testing.T) {
	servertest.Run(t, func(t *testing.T) {
		n, rc := servertest.Start(t), servertest.Receive(t, servertest.OK)
		out := apply(t, n, ordersWith().to(rc)).Want(t, 0, "created webhook Orders").Out
		secret, err := webhook.ParseSecret(regexp.MustCompile(`whsec_\S+`).FindString(out))
		must(t, err)
		lacks(t, apply(t, n, ordersWith("ordered: false").to(rc)).Want(t, 0, "updated webhook Orders"), "whsec_")
		n.PublishOrder(t)
		must(t, rc.Wait(t, 1)[0].Verify(secret))
	})
}

func TestSecretsComeFromVariablesAndFilesAndAreNotPrinted(t *testing.T) {
	servertest.RunAlone(t, func(t *testing.T) {
		const signing = "whsec_MfKQ9r8GKYqrTwjUPD8ILPZIo2LaLaSw"
		n, rc := servertest.Start(t), servertest.Receive(t, servertest.OK)
		f := ordersWith(`secret: ${file:keys\signing}`, "auth: {type: basic, username: a, password: '${TEST_PASSWORD}'}").
			and("keys/signing", "\ufeff"+signing+"\r\n").to(rc)
		t.Setenv("TEST_PASSWORD", "first-password")
		lacks(t, apply(t, n, f, "-o", "json").Want(t, 0, `"action":"create"`), "whsec_")
		apply(t, n, f).Want(t, 0, noChanges)
		t.Setenv("TEST_PASSWORD", "")
		apply(t, n, f).Want(t, 1, "a.yaml:6: ${TEST_PASSWORD} is empty")
		t.Setenv("TEST_PASSWORD", "next-password")
		lacks(t, apply(t, n, f, "--dry-run", "-o", "json").Want(t, 4, "auth.password"), "-password")
		lacks(t, apply(t, n, f).Want(t, 0, "~ auth.password"), "-password")
		n.PublishOrder(t)
		d := rc.Wait(t, 1)[0]
		secret, _ := webhook.ParseSecret(signing)
		if got := d.Header.Get("Authorization"); got != "Basic YTpuZXh0LXBhc3N3b3Jk" || d.Verify(secret) != nil {
			t.Errorf("Authorization: %s, signature: %v", got, d.Verify(secret))
		}
		apply(t, n, f.and("keys/signing", signing+"AAAA")).Want(t, 0, noChanges, "a.yaml:5: ", "another signing secret")
	})
}

func TestUnsetVariableKeepsASecretOnlyInItsPlace(t *testing.T) {
	servertest.Run(t, func(t *testing.T) {
		n := servertest.Start(t)
		apply(t, n, ordersWith("headers: {Key: abc}")).Want(t, 0)
		text := export(t, n)["webhooks.yaml"]
		apply(t, n, files{"a.yaml": text}).Want(t, 0, noChanges, "not set: WEBHOOK_ORDERS_HEADERS_KEY")
		for from, to := range map[string]string{"name: Orders": "name: orders", "Key: ": "Other: ", "${": "Bearer ${"} {
			apply(t, n, files{"a.yaml": servertest.Swap(t, text, from, to)}).Want(t, 1, "set these environment variables")
		}
	})
}

func TestRemovedFieldsGetTheirDefaultsButAPauseStays(t *testing.T) {
	servertest.Run(t, func(t *testing.T) {
		n := servertest.Start(t)
		apply(t, n, ordersWith("timeout_seconds: 5", "auth: {type: basic, username: a}", "headers: {Empty: ''}")).Want(t, 0)
		n.Must(t, 200, "PATCH", "/api/webhooks/"+n.Must(t, 200, "GET", "/api/webhooks", "").IDs(t)[0], `{"paused":true}`)
		apply(t, n, ordersWith()).Want(t, 0, "+ timeout_seconds: 30", "- auth.type", "- headers.Empty")
		apply(t, n, ordersWith()).Want(t, 0, noChanges, "stays paused")
		lacks(t, clitest.Result{Out: export(t, n)["webhooks.yaml"]}, "paused")
		apply(t, n, ordersWith("paused: no")).Want(t, 0, "+ paused: false")
		lacks(t, apply(t, n, ordersWith()), "paused")
	})
}

func TestAmbiguousNameIsAnError(t *testing.T) {
	servertest.Run(t, func(t *testing.T) {
		n := servertest.Start(t)
		for range 2 {
			n.Must(t, 201, "POST", "/api/webhooks", `{"name":"Orders","url":"http://127.0.0.1:1/","events":["*"]}`)
		}
		apply(t, n, ordersWith(), "--prune").Want(t, 1, `a.yaml:2: the name "Orders" is ambiguous`)
		clitest.Run(t, n.URL, "export", "--dir", t.TempDir()).Want(t, 1, "ambiguous")
	})
}

func TestDryRunPreviewsFiltersAndPluginsTogether(t *testing.T) {
	servertest.Run(t, func(t *testing.T) {
		n := servertest.Start(t)
		n.PublishOrder(t)
		n.Must(t, 202, "POST", "/api/events", `{"event":"order.created","data":{"total":1}}`)
		apply(t, n, ordersWith("plugins: [{name: a}]").and("plugins/a.js", script(""))).Want(t, 0)
		f := ordersWith("filter: data.total > 50", "plugins: [{name: a}, {name: b@7, config: {by: 3}}]").
			and("plugins/a.js", script("event.data.n = 2")).and("plugins/b@7.ts", script("event.data.n *= ctx.config.by as number"))
		writesNothing(t, n, func() {
			apply(t, n, f, "--dry-run").Want(t, 4, "would update plugin a", "would create plugin b",
				`+ filter: "data.total > 50"`, "2 events: 0 same, 1 changed, 1 newly skipped", `"n":6`)
		})
		apply(t, n, f).Want(t, 0, `"b@1"`)
		apply(t, n, f, "--dry-run").Want(t, 0, noChanges)
	})
}

func TestTrialUsesTheNewSampleAndConfigBeforeAnythingChanges(t *testing.T) {
	servertest.Run(t, func(t *testing.T) {
		n := servertest.Start(t)
		with := func(field string) files {
			return files{
				"plugins/upper.js": script("event.data[ctx.config.field].toUpperCase()"),
				"a.yaml": "settings: {user_agent: Shop}\nevent_types: [{name: bill.paid, sample: {id: a}}]\n" +
					servertest.Swap(t, orders, "order.*", "bill.paid") + "    plugins: [{name: upper, config: {field: " + field + "}}]",
			}
		}
		writesNothing(t, n, func() {
			apply(t, n, with("other")).Want(t, 1, "upper.js: the plugin upper failed its test with the sample of bill.paid")
		})
		apply(t, n, with("id")).Want(t, 0, "Made 4 changes")
		apply(t, n, with("other")).Want(t, 1, "a.yaml:7: the plugin upper failed its test")
		apply(t, n, with("other"), "--skip-trials").Want(t, 0, "Made 1 change in the tenant default")
	})
}

func TestPluginMayNeedTheOutputOfAnother(t *testing.T) {
	servertest.Run(t, func(t *testing.T) {
		f := ordersWith("plugins: [{name: b}, {name: a}]").
			and("plugins/b.js", script("event.data.list = []")).and("plugins/a.js", script("event.data.list.push(1)"))
		apply(t, servertest.Start(t), f).Want(t, 0)
	})
}

func TestConfigSecretsStayWithTheirPluginAndOutOfPreviews(t *testing.T) {
	servertest.Run(t, func(t *testing.T) {
		n, code := servertest.Start(t), script("event.data.t = ctx.config.token")
		const a, b = "{name: a, config: {token: hidden-of-a}}", "{name: b, config: {token: hidden-of-b}}"
		n.PublishOrder(t)
		apply(t, n, ordersWith("plugins: ["+a+","+b+"]").and("plugins/a.js", code).and("plugins/b.js", code)).Want(t, 0)
		exported, swapped := export(t, n), ordersWith("plugins: ["+b+","+a+"]")
		lacks(t, apply(t, n, swapped, "--dry-run", "-o", "json").Want(t, 4, `"changed":1`), "hidden")
		lacks(t, apply(t, n, swapped, "--dry-run"), "headers differ")
		apply(t, n, swapped).Want(t, 0)
		apply(t, n, exported).Want(t, 1, "set these environment variables", "WEBHOOK_ORDERS_A_TOKEN")
	})
}

func TestSimilarNamesGetVariablesOfTheirOwn(t *testing.T) {
	servertest.Run(t, func(t *testing.T) {
		n, text := servertest.Start(t), ordersWith("headers: {Key: abc}")["a.yaml"]
		apply(t, n, files{"a.yaml": text}).Want(t, 0)
		apply(t, n, files{"a.yaml": servertest.Swap(t, text, "Orders", "orders")}).Want(t, 0, `with the URL of "Orders"`)
		exported := export(t, n)
		lacks(t, clitest.Result{Out: exported["webhooks.yaml"]}, "${WEBHOOK_ORDERS_HEADERS_KEY}")
		apply(t, n, exported).Want(t, 0, noChanges)
	})
}

func TestVersionsAreMatchedByContent(t *testing.T) {
	servertest.Run(t, func(t *testing.T) {
		n, first, second := servertest.Start(t), servertest.Guest(0, 1), servertest.Guest(0, 2)
		apply(t, n, files{"plugins/a.wasm": first}).Want(t, 0)
		apply(t, n, files{"plugins/a.wasm": second}).Want(t, 0)
		n.Must(t, 200, "DELETE", "/api/plugins/a@2", "")
		f := ordersWith("plugins: [{name: a@1}, {name: a}]").and("plugins/a@1.wasm", second).and("plugins/a.wasm", first)
		apply(t, n, f).Want(t, 0, "Made 3 changes")
		if got := export(t, n); got["plugins/a@3.wasm"] != second || got["plugins/a.wasm"] != first {
			t.Errorf("wrong versions:\n%s", got["webhooks.yaml"])
		}
		apply(t, n, f).Want(t, 0, noChanges)
		f = f.and("plugins/a@9.wasm", servertest.Guest(0, 9))
		apply(t, n, f.and("a.yaml", "")).Want(t, 1, "a@9.wasm: ", "would use it at once")
		apply(t, n, f).Want(t, 0, "pinned webhook Orders", `- plugins[1].name: "a@4"`, `+ plugins[1].name: "a"`)
		delete(f, "plugins/a@1.wasm")
		apply(t, n, f).Want(t, 1, "a.yaml:5: there is no file for a@1")
	})
}

func TestPruneLeavesCustomersWhatTheyUse(t *testing.T) {
	servertest.Run(t, func(t *testing.T) {
		n := servertest.Start(t)
		apply(t, n, ordersWith("plugins: [{name: mine}]").and("plugins/mine.js", script("")).and("plugins/theirs.js", script("")).
			and("b.yaml", "event_types: [{name: mine}, {name: theirs.a}, {name: order.created, hidden: true}]")).Want(t, 0)
		n.Must(t, 201, "POST", "/api/webhooks",
			`{"name":"Orders","customer":"c1","url":"http://127.0.0.1:1/","events":["theirs.*"],"plugins":[{"name":"theirs"}]}`)
		clitest.Run(t, n.URL, "export", "--dir", t.TempDir()).Want(t, 0, "Left out 1 webhook of customers")
		none := files{"a.yaml": "webhooks: []"}
		clitest.Run(t, n.URL, "apply", "-f", none.write(t)+"/a.yaml", "--prune").Want(t, 2, "needs a directory")
		apply(t, n, none).Want(t, 0, noChanges)
		apply(t, n, files{"a.yaml": "webhooks:"}, "--prune").Want(t, 1, "would delete all webhooks")

		none = none.and("b.yaml", "event_types: []").and("plugins/other.js", script(""))
		apply(t, n, none, "--prune").Want(t, 0,
			"deleted webhook Orders\ndeleted plugin mine\ndeleted event type mine\nMade 4 changes",
			"plugin theirs is not deleted", "type theirs.a is not deleted", "order.created is not deleted")
		if left := n.Must(t, 200, "GET", "/api/webhooks", ""); len(left.IDs(t)) != 1 || !strings.Contains(left.Raw, `"c1"`) {
			t.Errorf("left: %s", left.Raw)
		}
	})
}

func TestSettingsChangeWhenTheWebhooksFitThem(t *testing.T) {
	servertest.Run(t, func(t *testing.T) {
		n := servertest.Start(t)
		apply(t, n, ordersWith()).Want(t, 0)
		own := files{"b.yaml": "event_types: [{name: ping}]\nsettings:\n  built_in_event_types: false"}
		apply(t, n, own).Want(t, 1, "b.yaml:3: ", "subscribes to order.*")
		apply(t, n, own.and("a.yaml", servertest.Swap(t, orders, "order.*", "ping"))).Want(t, 0, "Made 3 changes")
		apply(t, n, ordersWith().and("b.yaml", "settings: {}")).Want(t, 0, "Made 2 changes")
	})
}

func TestErrorsNameTheFileAndLine(t *testing.T) {
	servertest.Run(t, func(t *testing.T) {
		n := servertest.Start(t)
		for more, want := range map[string]string{
			"    filtre: a":                         `5: unknown field "filtre" (did you mean "filter"?)`,
			"    retry:\n      jitter: 7":           "6: retry.jitter must be",
			"    plugins:\n      - name: missing":   `6: no plugin "missing"`,
			"    filter: data.total >":              "5: filter",
			"    filter: ! has(data.a)":             "5: put the value in single quotes",
			"    filter:\n      !has(data.a)":       "6: put the value in single quotes",
			"  - {name: ü, filter: ! has(data.a)}":  "5: put the value in single quotes",
			"    url: other":                        "5: url is also in line 3",
			"    description: ${TEST_UNSET}":        "5: TEST_UNSET",
			"    description: ${a b}":               "5: a reference must be",
			"    description: ${file:missing}":      "5: open ",
			"    channels: [*]":                     "5: invalid YAML",
			"\tordered: true":                       "5: invalid YAML",
			"    paused: true\n   ordered: true":    "6: invalid YAML",
			"    headers: &a {a: *a}":               "5: the files have more than",
			"    headers: &a {<<: *a}":              "5: << must name another mapping",
			"  - name: Other":                       "5: url is required",
			"  - name: Orders":                      `5: the name "Orders" is also in /`,
			"  - Other":                             "5: webhooks[1] must be an object",
			"event-types: []":                       `5: unknown key "event-types" (did you mean "event_types"?)`,
			"event_types:\n- name: b d":             "6: name must be",
			"settings:\n portal:\n  color: #0055cc": "7: put the value in single quotes",
			"settings: {}\n---\nsettings: {}":       "7: settings are also in",
		} {
			writesNothing(t, n, func() {
				text := strings.ReplaceAll(orders+more+"\n# the end\n", "\n", "\r\n")
				apply(t, n, files{"team/a.yml": text}).Want(t, 1, "a.yml:"+want)
			})
		}
	})
}

func TestFilesWorkHoweverTheyAreSaved(t *testing.T) {
	servertest.Run(t, func(t *testing.T) {
		n, plugin := servertest.Start(t), script("// Größe")
		text := ordersWith("ordered: true", "headers: {Version: '01.10'}", "description: |", "  Größe", "  und Preis")["a.yaml"]
		apply(t, n, files{"a.yaml": text, "plugins/a.js": plugin}).Want(t, 0)
		notepad := func(s string) string { return "\ufeff" + strings.ReplaceAll(s, "\n", "\r\n") }
		utf16 := func(s string) string {
			s, _ = unicode.UTF16(unicode.LittleEndian, unicode.IgnoreBOM).NewEncoder().String(notepad(s))
			return s
		}
		with := func(text string) files { return files{"a.yaml": text, "plugins/a.js": plugin} }
		for _, f := range []files{
			{"A.YML": notepad(text), "plugins/a.JS": notepad(plugin)},
			{"a.yaml": utf16(text), "plugins/a.js": utf16(plugin)},
			with(text).and("._a.yaml", "\x00").and("empty.yaml", "# nothing").and("plugins/types.d.ts", "?"),
			with("  " + strings.ReplaceAll(text, "\n", "\n  ")),
			with("---\n" + text + "---\n"),
			with(servertest.Swap(t, text, "true", "Yes", "'01.10'", "01.10")),
			with("x-all: &all {ordered: true, name: Other}\n" + servertest.Swap(t, text, "ordered: true", "<<: *all")),
		} {
			apply(t, n, f, "--prune", "--dry-run").Want(t, 0, noChanges)
		}
	})
}

func thousandWebhooks() files {
	text := "webhooks:\n"
	for i := range 1000 {
		text += fmt.Sprintf("- {name: w%d, url: 'http://127.0.0.1:1/', events: ['*'], filter: data.total > %[1]d, "+
			"auth: {type: basic, username: a, password: b}}\n", i)
	}
	return files{"a.yaml": text}
}

func BenchmarkUnchangedWebhooks(b *testing.B) {
	n, f := servertest.Start(b), thousandWebhooks()
	apply(b, n, f).Want(b, 0)
	for b.Loop() {
		apply(b, n, f).Want(b, 0, noChanges)
	}
}

func TestThousandUnchangedWebhooksWriteNothing(t *testing.T) {
	servertest.Run(t, func(t *testing.T) {
		n, f := servertest.Start(t), thousandWebhooks()
		apply(t, n, f).Want(t, 0, "Made 1000 changes")
		writesNothing(t, n, func() { apply(t, n, f, "--prune").Want(t, 0, noChanges) })
	})
}

func TestExportOverwritesFilesOnlyWithForce(t *testing.T) {
	servertest.Run(t, func(t *testing.T) {
		n, dir := servertest.Start(t), files{"webhooks.yaml": "?", "old.yaml": ""}.and("plugins/a.ts", script("1 as any")).write(t)
		clitest.Run(t, n.URL, "plugins", "push", dir+"/plugins/a.ts").Want(t, 0)
		clitest.Run(t, n.URL, "export", "--dir", dir).Want(t, 1, "--force")
		clitest.Run(t, n.URL, "export", "--dir", dir, "--force").Want(t, 0, "also reads", "old.yaml")
		clitest.Run(t, n.URL, "apply", "-f", dir).Want(t, 0, noChanges)
	})
}

func TestExportKeepsTheSourcesOfBundles(t *testing.T) {
	servertest.Run(t, func(t *testing.T) {
		n := servertest.Start(t)
		source := "import './lib/b.js'\n" + script("")
		f := files{"webhooks.yaml": "", "plugins/a.js": source, "plugins/plain.js": script(""), "plugins/lib/b.js": "1"}
		apply(t, n, f).Want(t, 0)

		for _, c := range []struct{ name, text string }{
			{"plugins/a.js", source + "console.log('edited')"},
			{"plugins/a.js", source + "import 'not-installed'"},
			{"plugins/a.js", source + "unfinished("},
			{"plugins/plain.js", source},
		} {
			dir := f.and(c.name, c.text).write(t)
			clitest.Run(t, n.URL, "export", "--dir", dir, "--force").Want(t, 0, "were kept", c.name)
			if text, err := os.ReadFile(filepath.Join(dir, c.name)); string(text) != c.text {
				t.Errorf("%s\nbecame %s, %v", c.text, text, err)
			}
		}

		earlier := export(t, n)
		apply(t, n, f.and("plugins/lib/b.js", "console.log(2)").and("plugins/plain.js", script("2"))).Want(t, 0)
		dir := earlier.write(t)
		clitest.Run(t, n.URL, "export", "--dir", dir, "--force").Want(t, 0)
		clitest.Run(t, n.URL, "apply", "-f", dir).Want(t, 0, noChanges)
	})
}

func TestTenantsDoNotSeeEachOther(t *testing.T) {
	servertest.Run(t, func(t *testing.T) {
		n, mine, theirs := servertest.StartWithTenants(t)
		key := func(header string) string { return "--api-key=" + strings.TrimPrefix(header, "Authorization: Bearer ") }
		f := ordersWith("plugins: [{name: a}]")
		apply(t, n, f.and("plugins/a.wasm", servertest.Guest(0, 1)), key(theirs)).Want(t, 0)
		apply(t, n, f, key(mine)).Want(t, 1, `no plugin "a"`)
		apply(t, n, files{"a.yaml": "webhooks: []"}, "--prune", key(mine)).Want(t, 0, noChanges)
		digest := n.Must(t, 200, "GET", "/api/plugins/a", "", theirs).Object(t)["sha256"]
		n.Must(t, 400, "POST", "/api/plan", fmt.Sprintf(`{"plugins":[{"name":"a","sha256":%q}]}`, digest), mine)
	})
}

func TestExampleOfTheManualApplies(t *testing.T) {
	servertest.RunAlone(t, func(t *testing.T) {
		t.Setenv("ERP_HOST", "127.0.0.1:1")
		t.Setenv("ERP_TOKEN", "token")
		text := regexp.MustCompile("(?s)```yaml\n(.*?)```").FindStringSubmatch(servertest.ReadFile(t, "relay/docs/apply.md"))[1]
		must(t, validate(t, text))
		f := files{"a.yaml": text, "plugins/cents.wasm": servertest.Guest(0, 1)}
		apply(t, servertest.Start(t), f).Want(t, 0, "Made 4 changes")
	})
}

// The node's own message names the path of --public-url.
func TestWrongPathOfServerIsExplained(t *testing.T) {
	servertest.Run(t, func(t *testing.T) {
		n := servertest.Start(t, "--public-url", "https://shop.example/hooks")
		dir := files{"webhooks.yaml": "webhooks: []\n"}.write(t)

		clitest.Local(t, "apply", "-f", dir, "--server", n.URL+"/api/v2").Want(t, 1, "check the path of --server")
	})
}
