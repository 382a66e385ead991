package commandtest_test

import (
	"fmt"
	"net/http"
	"strings"
	"testing"
	"time"

	"github.com/omnisales/edgerelay/cmd/edgerelay/internal/child"
	"github.com/omnisales/edgerelay/cmd/edgerelay/internal/cli/clitest"
	"github.com/omnisales/edgerelay/relay/server/servertest"
)

// The exit code is 0 if the node is healthy, whatever the state of the webhooks. A key without permission and a missing
// node are each reported in one line.
func TestDoctor(t *testing.T) {
	servertest.Run(t, func(t *testing.T) {
		n := servertest.Start(t)
		w := n.Subscribe(t, "https://example.com/h", "")
		backUp(t, n.URL, "--dir", t.TempDir()).Want(t, 0)
		if s := clitest.Run(t, n.URL, "doctor").Want(t, 0, "node-1", "ready, edgerelay", "1 of 1 are active"); strings.Contains(s.Out, "warning") {
			t.Errorf("nothing is wrong, and it says\n%s", s.Out)
		}
		n.Must(t, 200, "PATCH", "/api/webhooks/"+w.ID, `{"paused":true}`)
		var f []struct{ Check, Status, Message string }
		clitest.Run(t, n.URL, "doctor", "-o", "json").Want(t, 0).JSON(t, &f)
		if len(f) != 4 || f[2].Status != "warning" || f[2].Check != "webhook "+w.ID || !strings.Contains(f[2].Message, "deliveries wait") {
			t.Errorf("of a paused webhook: %+v", f)
		}
		if s := clitest.Run(t, "http://127.0.0.1:1", "doctor").Want(t, 1, "cannot connect"); s.Out != "" || strings.Count(s.Err, "\n") != 1 {
			t.Errorf("%q %q", s.Out, s.Err)
		}
	})
}

func TestDoctorNamesWhoExceedsAShare(t *testing.T) {
	servertest.Run(t, func(t *testing.T) {
		n := servertest.Start(t, "--max-backlog", "1000")
		n.Subscribe(t, "https://example.com/h", `,"customer":"green","paused":true`)
		n.Must(t, 202, "POST", "/api/events/batch", servertest.Batch(300, func(int) string { return `,"customer":"green"` }))
		clitest.Run(t, n.URL, "doctor").Want(t, 0, "customer green of tenant default exceeded its share of waiting deliveries")
	})
}

// With an admin key, doctor checks every store. A finding and the command in it name the store.
func TestDoctorChecksEveryStore(t *testing.T) {
	servertest.RunAlone(t, func(t *testing.T) {
		n, mine, theirs := servertest.StartWithTenants(t)
		addresses, err := child.FreeAddresses(1)
		if err != nil {
			t.Fatal(err)
		}
		var w servertest.Created
		n.Must(t, 201, "POST", "/api/webhooks", `{"name":"shop","url":"http://`+addresses[0]+`","events":["*"],"auto_replay":false,"max_retries":1}`, theirs).Into(t, &w)
		n.Must(t, 201, "POST", "/api/webhooks", `{"name":"idle","url":"http://`+addresses[0]+`","events":["*"],"paused":true}`, mine)
		n.Must(t, 202, "POST", "/api/events", servertest.Order, theirs)
		servertest.Eventually(t, "an outage", func() bool { return len(n.Must(t, 200, "GET", "/api/outages", "", theirs).IDs(t)) == 1 })
		t.Setenv("EDGERELAY_API_KEY", servertest.AdminKey)
		lost := []string{"webhook " + w.ID + " of tenant theirs", "1 delivery to shop failed from", "edgerelay webhooks resend " + w.ID + " --missing --since ", " --tenant theirs"}
		clitest.Run(t, n.URL, "doctor").Want(t, 0, append(lost, "idle (paused)", "of tenant mine", "0 of 2 are active, in 3 tenants")...)
		if s := clitest.Run(t, n.URL, "doctor", "--tenant", "theirs").Want(t, 0, append(lost, "0 of 1 are active")...); strings.Contains(s.Out, "idle") {
			t.Errorf("another store than the one named:\n%s", s.Out)
		}
		named := servertest.Checked(t, n.URL) // has the time of the test
		clitest.Local(t, "doctor", "--server", named).Want(t, 0, "edgerelay webhooks resend --server "+named)

		t.Setenv("EDGERELAY_API_KEY", strings.TrimPrefix(theirs, "Authorization: Bearer "))
		if s := clitest.Run(t, n.URL, "doctor").Want(t, 0, "1 delivery to shop", "0 of 1 are active"); strings.Contains(s.Out, "--tenant") {
			t.Errorf("a store's own key needs no --tenant:\n%s", s.Out)
		}
	})
}

func TestDoctorFailsIfItsClockDiffersFromThatOfTheNode(t *testing.T) {
	servertest.Run(t, func(t *testing.T) {
		date := time.Now().Add(-time.Hour)
		server := servertest.NewServer(t, http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
			w.Header().Set("Date", date.UTC().Format(http.TimeFormat))
			if r.URL.Path != "/api/cluster" {
				fmt.Fprint(w, `{"success":true,"data":[],"next_cursor":null}`)
				return
			}
			fmt.Fprint(w, `{"success":true,"data":{"meta_leader":"n1","findings":[],
				"nodes":[{"id":"n1","status":"ready"}]}}`)
		}))
		clitest.Run(t, server.URL, "doctor").Want(t, 1, "of this machine differ by 1h0m", "edgerelay: 1 of 2 checks failed")
	})
}

func TestDoctorReportsQuarantineOnce(t *testing.T) {
	servertest.Run(t, func(t *testing.T) {
		n := servertest.Start(t)
		n.Push(t, "name=greet", servertest.Guest(0, 1, 0x00)) // it traps
		id := n.Subscribe(t, servertest.Respond(t, 200, ""), `,"plugins":[{"name":"greet"}]`).ID
		servertest.Eventually(t, "the quarantine", func() bool {
			publishOrders(t, n, 10)
			<-time.After(time.Second)
			return strings.Contains(n.Must(t, 200, "GET", "/api/problems", "").Raw, "plugin_stopped")
		})

		s := clitest.Run(t, n.URL, "doctor").Want(t, 0, "greet@1 was stopped", "plugins release "+id+" greet@1")
		if strings.Count(s.Out, "was stopped") != 1 {
			t.Error(s.Out)
		}
	})
}
