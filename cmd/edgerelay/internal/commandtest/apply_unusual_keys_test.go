package commandtest_test

import (
	"os"
	"strings"
	"testing"

	"github.com/omnisales/edgerelay/cmd/edgerelay/internal/cli/clitest"
	"github.com/omnisales/edgerelay/relay/server/servertest"
)

const loginType = "/api/event-types/user.login"

func TestKeysWithABackslashSurviveExportAndApply(t *testing.T) {
	servertest.Run(t, func(t *testing.T) {
		const sample = `{"a":1,"CORP\\udo":2,"z":3}`
		const schema = `{"properties":{"a":{},"CORP\\udo":{},"z":{"maximum":3}}}`
		staging := servertest.Start(t)
		staging.Must(t, 200, "PUT", loginType, `{"sample":`+sample+`,"schema":`+schema+`}`)

		production := servertest.Start(t)
		apply(t, production, export(t, staging)).Want(t, 0)
		stored := string(production.Must(t, 200, "GET", loginType, "").Raw)
		if !strings.Contains(stored, sample) || !strings.Contains(stored, schema) {
			t.Errorf("production has %s", stored)
		}

		staging.Must(t, 200, "PUT", loginType, `{"schema":`+servertest.Swap(t, schema, "3", "4")+`}`)
		apply(t, production, export(t, staging), "--dry-run").Want(t, 4, "schema.properties.z.maximum")
	})
}

func TestExportRefusesHalfACharacter(t *testing.T) {
	servertest.Run(t, func(t *testing.T) {
		n := servertest.Start(t)
		for sample, want := range map[string]string{
			`{"a":{"\ud83d":1},"z":2}`: `"sample.a" has a key with half a character`,
			`{"a":["Love \ud83d"]}`:    `"sample.a.0" has half a character`,
		} {
			n.Must(t, 200, "PUT", loginType, `{"sample":`+sample+`}`)
			dir := t.TempDir()
			clitest.Run(t, n.URL, "export", "--dir", dir).Want(t, 1, "event type user.login", want)

			written, err := os.ReadDir(dir)
			must(t, err)
			if len(written) > 0 {
				t.Errorf("export wrote %v", written)
			}
		}
	})
}

func TestPlanShowsAChangeAfterAKeyWithHalfACharacter(t *testing.T) {
	servertest.Run(t, func(t *testing.T) {
		n := servertest.Start(t)
		n.Must(t, 200, "PUT", loginType, `{"schema":{"properties":{"a":{},"\ud83d":{},"zip":{}}}}`)

		f := files{"a.yaml": "event_types:\n  - name: user.login\n    schema: {properties: {a: {}}}\n"}
		apply(t, n, f).Want(t, 0, "schema.properties", "zip")
		apply(t, n, f).Want(t, 0, noChanges)
	})
}

func TestWebhookWithHalfACharacterBlocksNoOther(t *testing.T) {
	servertest.Run(t, func(t *testing.T) {
		n := servertest.Start(t)
		apply(t, n, ordersWith("headers: {X-Key: a-secret}")).Want(t, 0)
		exported := export(t, n)

		n.Pushed(t, "echo", "echo")
		n.Subscribe(t, "http://127.0.0.1:1/other", `,"plugins":[{"name":"echo","config":{"note":"\ud83d"}}]`)
		clitest.Run(t, n.URL, "export", "--dir", t.TempDir()).Want(t, 1, "plugins.0.config.note")
		apply(t, n, exported).Want(t, 0, noChanges)
	})
}
