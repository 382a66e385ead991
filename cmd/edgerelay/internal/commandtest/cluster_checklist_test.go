package commandtest_test

import (
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"

	"github.com/omnisales/edgerelay/cmd/edgerelay/internal/cli/clitest"
	"github.com/omnisales/edgerelay/relay/server/servertest"
)

type doctorRow struct{ Check, Status, Message string }

// goingLive returns the items of the checklist for a node that doesn't pass.
func goingLive(t *testing.T, n *servertest.Node, flags ...string) (rows []doctorRow) {
	t.Helper()
	args := append([]string{"doctor", "--going-live", "-o", "json", "--api-key", servertest.AdminKey}, flags...)
	clitest.Run(t, n.URL, args...).Want(t, 1).JSON(t, &rows)

	first := slices.IndexFunc(rows, func(r doctorRow) bool { return r.Check == "three-nodes" })
	if first < 0 {
		t.Fatalf("no checklist in %v", rows)
	}
	return rows[first:]
}

func TestChecklistHasTheItemsOfTheManual(t *testing.T) {
	servertest.Run(t, func(t *testing.T) {
		var headings, checks []string
		page := servertest.ReadFile(t, "relay/docs/going-live.md")
		for _, m := range regexp.MustCompile(`(?m)^### (.*)`).FindAllStringSubmatch(page, -1) {
			headings = append(headings, strings.ReplaceAll(strings.ToLower(m[1]), " ", "-"))
		}

		n := servertest.Start(t, "--admin-key-file", servertest.AdminKeyFile(t))
		for _, row := range goingLive(t, n) {
			checks = append(checks, row.Check)
			if (row.Status == "ok") != slices.Contains([]string{"retries", "private-addresses", "no-warnings"}, row.Check) {
				t.Errorf("with the defaults: %v", row)
			}
		}
		if !slices.Equal(checks, headings) {
			t.Errorf("doctor checks %v, and the page has %v", checks, headings)
		}

		const key = "--api-key=" + servertest.AdminKey
		clitest.Run(t, n.URL, "doctor", key).Want(t, 0, "--going-live")
		clitest.Run(t, n.URL, "doctor", key, "--going-live", "--skip", strings.Join(checks, ",")).Want(t, 0, "skipped")
		clitest.Run(t, n.URL, "doctor", key, "--going-live", "--skip", "sso").Want(t, 2, "sign-in")
		clitest.Run(t, n.URL, "doctor", key, "--going-live", "--tenant", "default").Want(t, 2, "all tenants")

		clitest.Run(t, n.URL, "cluster", "pause", key).Want(t, 0)
		rows := goingLive(t, n)
		if last := rows[len(rows)-1]; last.Status != "failed" || !strings.Contains(last.Message, "deliveries") {
			t.Errorf("with paused deliveries: %v", last)
		}
	})
}

func TestChecklistLooksBeyondTheSettingsOfNodes(t *testing.T) {
	servertest.Run(t, func(t *testing.T) {
		n, mine, theirs := servertest.StartWithTenants(t)
		admin := servertest.Key{Key: servertest.AdminKey}.Header()
		create := func(tenant, fields string) (w servertest.Created) {
			n.Must(t, 201, "POST", "/api/webhooks", `{"name":"ERP",`+fields+`}`, tenant).Into(t, &w)
			return w
		}
		expect := func(item, status, text string, flags ...string) {
			t.Helper()
			rows := goingLive(t, n, flags...)
			row := rows[slices.IndexFunc(rows, func(r doctorRow) bool { return r.Check == item })]
			if row.Status != status || !strings.Contains(row.Message, text) {
				t.Errorf("got %v, want %s with %q", row, status, text)
			}
		}

		old := create(mine, `"url":"http://example.com","events":["*"],"auto_replay":false`)
		n = n.Restart("--admin-key-file", servertest.AdminKeyFile(t), "--allow-destinations", "127.0.0.0/8",
			"--require-https")
		expect("https-receivers", "failed", old.ID)
		expect("retries", "failed", old.ID+" --auto-replay --tenant mine")
		n.Must(t, 200, "PATCH", "/api/webhooks/"+old.ID, `{"auto_replay":true,"url":"https://example.com"}`, mine)
		expect("https-receivers", "ok", "")
		expect("retries", "ok", "")

		expect("private-addresses", "ok", "")
		n.Must(t, 201, "POST", "/api/portal-links", `{"customer":"green"}`, theirs)
		expect("private-addresses", "failed", "tenant theirs")

		n = n.Restart("--admin-key-file", servertest.AdminKeyFile(t), "--allow-destinations", "127.0.0.0/8")
		test := func(tenant string, w servertest.Created) {
			n.Must(t, 200, "POST", "/api/webhooks/"+w.ID+"/test", `{}`, tenant)
		}
		const events = `","events":["delivery.needs_attention"`
		alerts := `"url":"` + servertest.Respond(t, 200, "") + events
		test(theirs, create(theirs, alerts+`]`))
		for _, flaw := range []string{
			`,"*"]`, `],"paused":true`, `],"channels":["eu"]`, `],"customer":"green"`, `],"filter":"has(data.x)"`,
		} {
			create(mine, alerts+flaw)
		}
		expect("outage-alerts", "failed", "tenant mine:")
		broken := create(mine, `"url":"`+servertest.Respond(t, 404, "")+events+`]`)
		expect("outage-alerts", "failed", "webhooks test "+broken.ID)
		test(mine, broken)
		expect("outage-alerts", "failed", "webhooks test "+broken.ID)
		test(mine, create(mine, alerts+`]`))
		expect("outage-alerts", "ok", "")

		n.Must(t, 201, "POST", "/api/keys", `{"name":"checkout","role":"publish"}`, admin)
		expect("send-only-keys", "failed", `"checkout" can also read`)

		foreign := filepath.Join(t.TempDir(), "secret.key")
		if err := os.WriteFile(foreign, []byte(strings.Repeat("\x9f\x01", 16)), 0o600); err != nil {
			t.Fatal(err)
		}
		expect("secret-key", "failed", "another cluster", "--secret-key", foreign)

		if err := os.WriteFile(filepath.Join(filepath.Dir(foreign), "cluster.json"), nil, 0o600); err != nil {
			t.Fatal(err)
		}
		expect("secret-key", "failed", "would be lost", "--secret-key", foreign)
	})
}
