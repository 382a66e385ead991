package commandtest_test

import (
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/omnisales/edgerelay/cmd/edgerelay/internal/cli/clitest"
	"github.com/omnisales/edgerelay/relay/server/servertest"
)

// unattendedShop is a node with a real event, a webhook with secrets, and files to change them with.
type unattendedShop struct {
	*servertest.Node
	dir string
}

const (
	shopperAddress = "ada@example.com"
	receiverToken  = "a1b2c3d4e5f6a7b8c9d0e1f2"
)

func startUnattendedShop(t *testing.T) unattendedShop {
	s := unattendedShop{servertest.Start(t), t.TempDir()}
	for name, text := range map[string]string{
		"same.js":   "export default e => e",
		"marked.js": "export default (e, ctx) => { console.log(e.data.email); e.data.email += '!'; return e }",
		"picky.js":  "export default e => { if (e.id === 'real') throw new Error(e.data.email) }",
		"broken.js": "export default e => { e.data.no.such = 1 }",

		"refused.ndjson":          `{"event":"order.craeted","data":{"email":"` + shopperAddress + `"}}`,
		"bare/webhooks.yaml":      "webhooks: [{name: erp, url: 'http://127.0.0.1:1/" + receiverToken + "', events: [order.*]}]",
		"new/webhooks.yaml":       "webhooks: [{name: crm, url: 'http://127.0.0.1:1/', events: [order.*]}]",
		"marked/plugins/shape.js": "export default e => { e.data.email += '!'; return e }",
	} {
		clitest.WriteFile(t, filepath.Join(s.dir, name), text)
	}

	s.run(t, "plugins push DIR/same.js --name shape").Want(t, 0)
	s.Must(t, 201, "POST", "/api/webhooks", `{"name":"erp","url":"http://127.0.0.1:1/`+receiverToken+`",
		"events":["order.*"],"paused":true,"headers":{"X-Key":"`+receiverToken+`"},
		"plugins":[{"name":"shape","config":{"key":"`+receiverToken+`"}}]}`)
	s.Must(t, 202, "POST", "/api/events",
		`{"id":"real","event":"order.created","data":{"email":"`+shopperAddress+`","order_id":7}}`)
	return s
}

func (s unattendedShop) run(t *testing.T, line string) clitest.Result {
	t.Helper()
	args := strings.Fields(line)
	for i := range args {
		args[i] = strings.ReplaceAll(args[i], "DIR", s.dir)
	}
	return clitest.RunUnattended(t, s.URL, args...)
}

func TestWithoutATerminalRisksNeedYes(t *testing.T) {
	for _, line := range []string{
		"plugins push DIR/broken.js --name shape",
		"plugins push DIR/picky.js --name shape",
		"webhooks update erp --header X-Trace:1",
		"webhooks delete erp",
		"events erase real",
		"events erase --ref 7",
		"apply -f DIR/bare",
	} {
		t.Run(line, func(t *testing.T) {
			servertest.Run(t, func(t *testing.T) {
				s := startUnattendedShop(t)
				changes := func() int { return len(s.Must(t, 200, "GET", "/api/audit", "").IDs(t)) }
				before := changes()

				s.run(t, line).Want(t, 1, "warning: ", "add --yes")
				s.run(t, line+" -o json").Want(t, 1, "warning: ", "add --yes")
				if changes() != before {
					t.Error("the refused command has changed something")
				}

				s.run(t, line+" --yes").Want(t, 0)
				if changes() == before {
					t.Error("--yes has changed nothing")
				}
			})
		})
	}
}

func TestWithoutATerminalValuesNeedAFlag(t *testing.T) {
	servertest.Run(t, func(t *testing.T) {
		s := startUnattendedShop(t)
		s.run(t, "plugins push DIR/marked.js").Want(t, 0)
		s.run(t, "event-types put note").Want(t, 0)
		s.run(t, `publish note -d {"email":"`+shopperAddress+`"}`).Want(t, 0)

		for line, value := range map[string]string{
			"plugins push DIR/marked.js --name shape --dry-run": shopperAddress,
			"plugins push DIR/picky.js --name shape --dry-run":  shopperAddress,
			"plugins test marked --event-id real":               shopperAddress,
			"plugins test marked --event note":                  shopperAddress,
			"plugins test DIR/picky.js --event-id real":         shopperAddress,
			"webhooks update erp --plugin marked --dry-run":     shopperAddress,
			"webhooks filter erp --event-id real --filter true": shopperAddress,
			"apply -f DIR/marked --dry-run":                     shopperAddress,
			"webhooks update erp --timeout 9s":                  receiverToken,
		} {
			for _, format := range []string{" -o text", " -o json"} {
				hidden := s.run(t, line+format)
				if text := hidden.Out + hidden.Err; strings.Contains(text, value) || !strings.Contains(text, "--show-values") {
					t.Errorf("%s%s:\n%s", line, format, text)
				}
				s.run(t, line+format+" --show-values").Want(t, hidden.Code, value)
			}
		}

		s.run(t, "publish --file DIR/refused.ndjson -o json").Want(t, 1, `"line":1`, `"text":"***"`)
		s.run(t, "events get real").Want(t, 0, shopperAddress)
		s.run(t, "webhooks get erp").Want(t, 0, receiverToken)
	})
}

func TestWithoutATerminalSigningSecretsAreHidden(t *testing.T) {
	const create = "webhooks create --url http://127.0.0.1:1/ --events order.*"
	const given = " --secret whsec_MfKQ9r8GKYqrTwjUPD8ILPZIo2LaLaSw"

	servertest.Run(t, func(t *testing.T) {
		s := startUnattendedShop(t)
		for line, isShown := range map[string]bool{
			create:                           false,
			create + given + " -o json":      false,
			create + " -o json":              true,
			create + " --show-values":        true,
			"apply -f DIR/new":               false,
			"apply -f DIR/new -o json":       false,
			"apply -f DIR/new --show-values": true,
			"webhooks rotate-secret erp":     true,
		} {
			if r := s.run(t, line).Want(t, 0); strings.Contains(r.Out+r.Err, "whsec_") != isShown {
				t.Errorf("%s:\n%s%s", line, r.Out, r.Err)
			}
			s.run(t, "webhooks delete crm") // if apply has created it
		}
	})
}

func TestErrorsOfFiltersAndSchemasQuoteNoValues(t *testing.T) {
	servertest.Run(t, func(t *testing.T) {
		s := startUnattendedShop(t)
		for _, filter := range []string{
			"data[data.email]", "timestamp(data.email)>timestamp(0)", "timestamp(0).getHours(data.email)>0",
			"'a'.matches(data.email+'(')",
		} {
			r := s.run(t, "webhooks update erp --filter "+filter).Want(t, 0, "filter fails on 1 of 1")
			if strings.Contains(r.Err, shopperAddress) {
				t.Errorf("%s: %s", filter, r.Err)
			}
		}

		s.run(t, `event-types put order.created --dry-run --schema {"properties":{"order_id":{"exclusiveMaximum":5}}}`).
			Want(t, 0, "data.order_id must be less than 5\n")
	})
}

func TestWithoutATerminalOnlyARealResendNeedsYes(t *testing.T) {
	servertest.Run(t, func(t *testing.T) {
		s := startUnattendedShop(t)
		time.Sleep(time.Minute)
		s.run(t, "webhooks create --name late --url http://127.0.0.1:1/ --events order.*").Want(t, 0)

		const resend = "webhooks resend late --missing --since 1h"
		s.run(t, resend+" --dry-run").Want(t, 0, "before the webhook was created")
		s.run(t, resend+" -o json").Want(t, 1, "before the webhook was created", "add --yes")
		s.run(t, resend+" --yes").Want(t, 0)
	})
}

func TestWithoutATerminalASkipNeedsYes(t *testing.T) {
	servertest.Run(t, func(t *testing.T) {
		s := startUnattendedShop(t)
		s.run(t, "webhooks create --name held --url http://127.0.0.1:1/ --events order.* --paused").Want(t, 0)
		s.run(t, "publish order.created --sample").Want(t, 0)

		const skip = "webhooks skip held --event order.*"
		s.run(t, skip).Want(t, 1, "this skips 1 delivery", "add --yes")
		s.run(t, skip+" --yes").Want(t, 0, "skipped 1")
	})
}
