package commandtest_test

import (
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
func goingLive(t *testing.T, n *servertest.Node) (rows []doctorRow) {
	t.Helper()
	args := []string{"doctor", "--going-live", "-o", "json", "--api-key", servertest.AdminKey}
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
			if (row.Status == "ok") != (row.Check == "no-warnings") {
				t.Errorf("with the defaults: %v", row)
			}
		}
		if !slices.Equal(checks, headings) {
			t.Errorf("doctor checks %v, and the page has %v", checks, headings)
		}

		const key = "--api-key=" + servertest.AdminKey
		clitest.Run(t, n.URL, "doctor", key).Want(t, 0, "--going-live")
		clitest.Run(t, n.URL, "doctor", key, "--going-live", "--skip", strings.Join(checks, ",")).Want(t, 0, "skipped")
		clitest.Run(t, n.URL, "doctor", key, "--going-live", "--skip", "sso").Want(t, 1, `no item "sso"`)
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
		create := func(tenant, fields string) (w servertest.Created) {
			n.Must(t, 201, "POST", "/api/webhooks", `{"name":"ERP",`+fields+`}`, tenant).Into(t, &w)
			return w
		}
		expect := func(item, status, text string) {
			t.Helper()
			rows := goingLive(t, n)
			row := rows[slices.IndexFunc(rows, func(r doctorRow) bool { return r.Check == item })]
			if row.Status != status || !strings.Contains(row.Message, text) {
				t.Errorf("got %v, want %s with %q", row, status, text)
			}
		}

		create(mine, `"url":"https://erp.example","events":["*"]`)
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
	})
}

func TestDoctorChecksACopyOfTheSecretKey(t *testing.T) {
	servertest.Run(t, func(t *testing.T) {
		n := servertest.Start(t)
		foreign := filepath.Join(t.TempDir(), "secret.key")
		clitest.WriteFile(t, foreign, strings.Repeat("\x9f\x01", 16))
		clitest.Run(t, n.URL, "doctor", "--secret-key", foreign).Want(t, 1, "another cluster")

		clitest.WriteFile(t, filepath.Join(filepath.Dir(foreign), "cluster.json"), "")
		clitest.Run(t, n.URL, "doctor", "--secret-key", foreign).Want(t, 1, "would be lost")
	})
}

func TestDoctorNamesStoredWebhooksWithoutTLS(t *testing.T) {
	servertest.Run(t, func(t *testing.T) {
		const finding = "not encrypted"
		n := servertest.Start(t, "--allow-unencrypted")
		public := n.Subscribe(t, "http://8.8.8.8/", `,"paused":true`)
		n.Subscribe(t, "http://127.0.0.1:1/", "")
		if out := clitest.Run(t, n.URL, "doctor").Out; strings.Contains(out, finding) {
			t.Errorf("the operator has allowed it: %s", out)
		}

		n = n.Restart()
		if out := clitest.Run(t, n.URL, "doctor").Want(t, 0, public.ID).Out; strings.Count(out, finding) != 1 {
			t.Errorf("want one finding: %s", out)
		}
	})
}
