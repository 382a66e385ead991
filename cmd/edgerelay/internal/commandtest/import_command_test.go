package commandtest_test

import (
	"fmt"
	"net/http"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/omnisales/edgerelay/cmd/edgerelay/internal/cli/clitest"
	"github.com/omnisales/edgerelay/cmd/edgerelay/internal/importer"
	"github.com/omnisales/edgerelay/relay/server/servertest"
	"github.com/omnisales/edgerelay/sdk/webhook"
)

// After an import from Svix, a receiver gets the events of its application, signed with the secret that it has. A second
// import creates nothing, switches nothing on, and keeps a repair.
func TestImport(t *testing.T) {
	servertest.Run(t, func(t *testing.T) {
		n := servertest.Start(t)
		rc := servertest.Receive(t, servertest.OK)
		const secret = "whsec_MfKQ9r8GKYqrTwjUPD8ILPZIo2LaLaSw"
		svix := servertest.NewServer(t, http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
			switch path := strings.TrimPrefix(r.URL.Path, "/api/v1"); {
			case r.Header.Get("Authorization") != "Bearer testsk_1":
				http.Error(w, `{"code":"authentication_failed","detail":"Invalid token"}`, http.StatusUnauthorized)
			case path == "/event-type":
				fmt.Fprint(w, `{"data":[{"name":"invoice.paid","description":"Paid","schemas":{"1":{"type":"object","required":["id"]}}}],"iterator":"i","done":true}`)
			case path == "/app":
				fmt.Fprint(w, `{"data":[{"id":"app_1","uid":"acme","name":"Acme"}],"iterator":"i","done":true}`)
			case path == "/app/app_1/endpoint":
				fmt.Fprintf(w, `{"data":[{"id":"ep_1","url":"%[1]s/a","description":"Billing","filterTypes":["invoice.paid"],"metadata":{"team":"a"}},
				{"id":"ep_2","url":"%[1]s/a","eventTypes":null,"method":"PUT"},{"id":"ep_3","url":"%[1]s/c","eventTypes":null,"channels":["a+b"]},
				{"id":"ep_4","url":"%[1]s/d","eventTypes":null}],"iterator":"i","done":true}`, rc.URL)
			case strings.HasSuffix(path, "/secret"):
				fmt.Fprintf(w, `{"key":%q}`, secret)
			case path == "/app/app_1/endpoint/ep_4/headers":
				fmt.Fprint(w, `{"headers":{"Svix-Id":"a"},"sensitive":[]}`)
			case strings.HasSuffix(path, "/headers"):
				fmt.Fprint(w, `{"headers":{"X-Team":"a"},"sensitive":[]}`)
			default:
				http.Error(w, `{"code":"not_found","detail":"Entity not found"}`, http.StatusNotFound)
			}
		}))
		token := filepath.Join(t.TempDir(), "token")
		if err := os.WriteFile(token, []byte("testsk_1\n"), 0o600); err != nil {
			t.Fatal(err)
		}
		run := func(args ...string) clitest.Result {
			return clitest.Run(t, n.URL, append([]string{"import", "svix", "--from", svix.URL, "--token-file", token}, args...)...)
		}

		run("--dry-run").Want(t, 0, "invoice.paid", "Billing", "Left out: metadata\n  keep it", "new: 1 event type, 3 webhooks", "left out: 0 event types, 1 webhook", `"a+b" has characters other than`, "Nothing was created",
			"method is an unknown field (switched off)", "update WEBHOOK --clear filter --active", "are done: 1 webhook", "10.50 is sent as 10.5")
		run("--dry-run", "--no-data-only").Want(t, 0, "import with --data-only")
		if s := run("--dry-run", "--ignore", "method").Want(t, 0); strings.Contains(s.Out, "switched off") {
			t.Errorf("an ignored field switches a webhook off:\n%s", s.Out)
		}
		if s := clitest.Run(t, n.URL, "webhooks", "list").Want(t, 0); strings.Contains(s.Out, "Billing") {
			t.Errorf("a dry run created a webhook:\n%s", s.Out)
		}
		var r importer.Report
		s := run("-o", "json").Want(t, 1, "1 event types and webhooks were refused")
		if s.JSON(t, &r); len(r.Webhooks) != 4 || r.Webhooks[0].Result != importer.Created || r.Webhooks[0].ID == "" || r.Webhooks[3].Result != importer.Failed || !strings.Contains(r.Webhooks[3].Reason, "Svix-Id") || strings.Contains(s.Out, secret) {
			t.Errorf("%s", s.Out)
		}
		clitest.Run(t, n.URL, "webhooks", "get", r.Webhooks[0].ID).Want(t, 0, "Billing", "[svix ep_1]", "acme", "10 attempts", "X-Team")

		clitest.Run(t, n.URL, "publish", "invoice.paid", "--customer", "acme", "--data", `{}`).Want(t, 1, "id")
		clitest.Run(t, n.URL, "publish", "invoice.paid", "--customer", "acme", "--data", `{"id":"in_1"}`).Want(t, 0, "matched 1")
		got := rc.Wait(t, 1)[0]
		known, err := webhook.ParseSecret(secret)
		if err != nil {
			t.Fatal(err)
		}
		verifier := webhook.Verifier{Secrets: []*webhook.Secret{known}}
		if err := verifier.Verify(got.Header, got.Body); err != nil {
			t.Errorf("%v\n%v", err, got.Header)
		}

		if string(got.Body) != `{"id":"in_1"}` || got.Header.Get("Svix-Id") == "" {
			t.Errorf("%s %v", got.Body, got.Header)
		}

		run().Want(t, 1, "exists: 1 event type, 2 webhooks", "failed: 0 event types, 1 webhook", "method is an unknown field")
		held := r.Webhooks[1].ID
		clitest.Run(t, n.URL, "webhooks", "update", held, "--active").Want(t, 0) // as its customer can
		clitest.Run(t, n.URL, "publish", "invoice.paid", "--customer", "acme", "--data", `{"id":"in_2"}`).Want(t, 0, "matched 1")
		clitest.Run(t, n.URL, strings.Fields(strings.Replace(r.Webhooks[1].SwitchOn, "WEBHOOK", held, 1))[1:]...).Want(t, 0)
		if s := run().Want(t, 1); strings.Contains(s.Out, "switched off") {
			t.Errorf("a repaired webhook is listed:\n%s", s.Out)
		}
		clitest.Run(t, n.URL, "publish", "invoice.paid", "--customer", "acme", "--data", `{"id":"in_3"}`).Want(t, 0, "matched 2")
	})
}

// Mistakes are reported before anything is read or created.
func TestImportMistakes(t *testing.T) {
	t.Parallel()
	file := filepath.Join(t.TempDir(), "export.json")
	if err := os.WriteFile(file, []byte(`{"endpoints":[]}`), 0o600); err != nil {
		t.Fatal(err)
	}
	for _, c := range []struct{ args, says string }{
		{"svix", "SVIX_TOKEN"},
		{"svix --token-env MY_TOKEN", "MY_TOKEN"},
		{"svix --file " + file, `has no "eventTypes"`},
		{"convoy --project p", "--from must be the URL of the API, such as https://us.getconvoy.cloud"},
		{"convoy --from https://us.getconvoy.cloud", "--project"},
		{"outpost --from localhost:3333", "--from must be"},
		{"stripe", "stripe"},
	} {
		clitest.Run(t, "http://127.0.0.1:1", append([]string{"import"}, strings.Fields(c.args)...)...).Want(t, 2, c.says)
	}
}
