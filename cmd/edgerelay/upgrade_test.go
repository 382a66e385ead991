//go:build slow

package main

import (
	"bytes"
	"context"
	"fmt"
	"net/http"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"github.com/omnisales/edgerelay/cmd/edgerelay/internal/child"
	"github.com/omnisales/edgerelay/relay/backup"
	"github.com/omnisales/edgerelay/relay/server/datadir"
	"github.com/omnisales/edgerelay/relay/server/servertest"
	"github.com/omnisales/edgerelay/sdk/webhook"
)

// previousRelease returns the executable of the previous release.
func previousRelease(t *testing.T) string {
	previous := os.Getenv("TEST_PREVIOUS_RELEASE")
	if previous == "" {
		t.Fatal("TEST_PREVIOUS_RELEASE must be the absolute path of the previous release's executable, as in make slow")
	}
	http.DefaultClient.Transport = nil // the releases have different API descriptions
	t.Cleanup(func() { http.DefaultClient.Transport = servertest.Contract })
	return previous
}

// Three nodes of the previous release are replaced under load. One of them goes back before the last one is replaced.
// No event is lost, counted twice or delivered out of order, and data from the previous release still works.
func TestUpgrade_RollingUpgrade(t *testing.T) {
	previous := previousRelease(t)
	r := startTrioOf(t, previous)
	previousFormat := formatOf(t, r.at(0))

	seen := newArrivals()
	rc := receiveFast(t, seen)
	apiOf(r.at(0)).Pushed(t, "review", "set_field")
	plain := apiOf(r.at(0)).Subscribe(t, rc.URL+"/a", "")
	reviewed := apiOf(r.at(1)).Subscribe(t, rc.URL+"/b", `,"plugins":[{"name":"review"}]`)
	order := &inOrder{T: t, last: map[string]string{}, taken: map[string]bool{}}
	apiOf(r.at(2)).Must(t, 201, "POST", "/api/webhooks", `{"name":"ordered","url":"`+servertest.Receive(t, order.take).URL+`",
		"events":["payment.*"],"ordered":true,"max_retries":50,"retry":{"initial_delay_ms":10,"max_delay_ms":10}}`)
	replayFailure := leaveFailure(r)
	plainText := leavePlainSecrets(t, apiOf(r.at(0)))
	load := startUpgradeLoad(r, seen)

	for _, step := range []struct {
		node    int
		program string
	}{{0, ""}, {1, ""}, {1, previous}, {1, ""}, {2, ""}} {
		load.waitForProgress()
		r.at(step.node).Stop()
		if state := r.at(step.node).Cmd.ProcessState; !state.Success() {
			t.Fatalf("%s ended with %v", child.NodeName(step.node), state)
		}
		r.Program = step.program
		r.again(step.node)
		if step.node == 0 {
			wantNewSettingsRefused(t, apiOf(r.at(0)), plain.ID)
		}
	}
	load.waitForProgress()
	command(t, r.at(0).URL, "cluster", "verify").Want(t, 0, "node-1, node-2, node-3")
	events := load.stop()

	servertest.Eventually(t, "every event at every webhook", func() bool {
		return len(seen.missing()) == 0 && order.count() == int(events)
	})
	for _, w := range []servertest.Created{plain, reviewed} {
		servertest.Eventually(t, "one successful delivery for each event", func() bool {
			stats := apiOf(r.at(0)).Must(t, 200, "GET", "/api/webhooks/"+w.ID+"/stats", "").Object(t)
			return stats["deliveries"] == float64(events) && stats["succeeded"] == float64(events)
		})
	}
	secrets := map[string]string{plain.ID: plain.Secret, reviewed.ID: reviewed.Secret}
	for _, d := range rc.Wait(t, 0) {
		id := d.Header.Get("X-Webhook-Id")
		secret, err := webhook.ParseSecret(secrets[id])
		if err == nil {
			err = (&webhook.Verifier{Secrets: []*webhook.Secret{secret}}).Verify(d.Header, d.Body)
		}
		if err != nil || bytes.Contains(d.Body, []byte(`"status":"reviewed"`)) != (id == reviewed.ID) {
			t.Fatalf("webhook %s received %s: %v", id, d.Body, err)
		}
	}
	if !publishUntilAccepted(t, r.at(0), "node0-000000", "node0") {
		t.Error("an event that the previous release accepted is accepted again")
	}
	replayFailure()
	plainText.check(t, r.at(1), r.Dir)
	command(t, r.at(1).URL, "cluster", "verify").Want(t, 0)
	servertest.Eventually(t, "doctor to find no problem", func() bool { return command(t, r.at(0).URL, "doctor").Code == 0 })
	t.Logf("%d events for each webhook, %d deliveries came twice", events, seen.doubled())

	r.at(0).Stop()
	if previousFormat < datadir.Format {
		wantRefusal(t, previous, filepath.Join(r.Dir, child.NodeName(0)))
		return
	}

	// The previous release is not locked out, so it must understand all that this build has written.
	r.Program = previous
	r.again(0)
	command(t, r.at(0).URL, "cluster", "verify").Want(t, 0, "node-1, node-2, node-3")
}

// wantNewSettingsRefused checks that a webhook gets no setting that nodes of the previous release would ignore.
func wantNewSettingsRefused(t *testing.T, upgraded servertest.API, webhook string) {
	changes := []string{
		`{"method":"GET"}`, `{"response_event":"customer.updated"}`, `{"delay_ms":1000}`, `{"fair_by":"customer"}`,
	}
	for _, change := range changes {
		r := upgraded.Ask(t, "PATCH", "/api/webhooks/"+webhook, change)
		if r.Body.Success || !strings.Contains(r.Body.Error.Message, "until all nodes run this version") {
			t.Errorf("%s in a mixed cluster: %s", change, r.Raw)
		}
	}
}

// formatOf returns the format of a node's backups. If all nodes run one program, it is that program's newest format.
func formatOf(t *testing.T, n *child.Process) int {
	_, content := apiOf(n).Fetch(t, "GET", "/api/cluster/backup", "")
	header, err := backup.Verify(strings.NewReader(content))
	if err != nil {
		t.Fatal(err)
	}
	return header.Format
}

// wantRefusal checks that a program of an earlier format doesn't start on an upgraded data directory.
func wantRefusal(t *testing.T, program, dataDir string) {
	ctx, cancel := context.WithTimeout(t.Context(), time.Minute)
	defer cancel()

	back := exec.CommandContext(ctx, program, "serve", "--data-dir", dataDir,
		"--http-addr", "127.0.0.1:0", "--cluster-addr", "127.0.0.1:0")
	if out, _ := back.CombinedOutput(); !bytes.Contains(out, []byte("newer")) {
		t.Errorf("%s doesn't refuse the upgraded directory: %s", program, out)
	}
}

// leaveFailure makes a delivery fail permanently. The returned function replays it, and waits until it arrives.
func leaveFailure(r *trio) (replay func()) {
	var repaired, arrived atomic.Bool
	rc := servertest.Receive(r, func(*http.Request) int {
		if !repaired.Load() {
			return 500
		}
		arrived.Store(true)
		return 200
	})
	var w servertest.Created
	apiOf(r.at(0)).Must(r, 201, "POST", "/api/webhooks",
		`{"name":"failing","url":"`+rc.URL+`","events":["customer.*"],"max_retries":1}`).Into(r, &w)
	apiOf(r.at(0)).Must(r, 202, "POST", "/api/events", `{"event":"customer.created","data":{}}`)
	path := "/api/webhooks/" + w.ID + "/replay"
	var failures []string
	servertest.Eventually(r, "a failure", func() bool {
		failures = apiOf(r.at(0)).Must(r, 200, "GET", path, "").IDs(r)
		return len(failures) == 1
	})
	return func() {
		repaired.Store(true)
		apiOf(r.at(1)).Must(r, 200, "POST", path, `{"failure_id":"`+failures[0]+`"}`)
		servertest.Eventually(r, "the replayed delivery", arrived.Load)
	}
}

// upgradeLoad has one publisher for each node. Each round publishes an order, and a payment with an ordering key.
type upgradeLoad struct {
	trio     *trio
	rounds   [3]atomic.Int64 // number of completed rounds, by node
	stopping atomic.Bool
	stopped  atomic.Int64 // number of publishers
}

func startUpgradeLoad(r *trio, seen *arrivals) *upgradeLoad {
	const payment = `{"event":"payment.received","id":%q,"ordering_key":"node%d","data":{"order_id":%[1]q}}`
	l, abort := &upgradeLoad{trio: r}, r.Context().Done()
	for i := range l.rounds {
		go func() {
			defer l.stopped.Add(1)
			for !l.stopping.Load() {
				id := fmt.Sprintf("node%d-%06d", i, l.rounds[i].Load())
				if !publishUntilAcknowledged(&r.nodes[i], "order-"+id, abort) ||
					!postUntilAcknowledged(&r.nodes[i], fmt.Sprintf(payment, id, i), abort) {
					return
				}
				seen.promise("order-" + id)
				l.rounds[i].Add(1)
			}
		}()
	}
	return l
}

// stop waits until each publisher has completed its round, and returns the number of all rounds.
func (l *upgradeLoad) stop() int64 {
	l.stopping.Store(true)
	servertest.Eventually(l.trio, "the last rounds", func() bool { return int(l.stopped.Load()) == len(l.rounds) })
	return l.rounds[0].Load() + l.rounds[1].Load() + l.rounds[2].Load()
}

// waitForProgress waits until every node has acknowledged 200 more rounds.
func (l *upgradeLoad) waitForProgress() {
	for i := range l.rounds {
		enough := l.rounds[i].Load() + 200
		servertest.Eventually(l.trio, "events accepted by "+child.NodeName(i), func() bool { return l.rounds[i].Load() >= enough })
	}
}

// olderReleases returns the executables of the releases before the previous one.
func olderReleases(t *testing.T) []string {
	programs := strings.Fields(os.Getenv("TEST_OLDER_RELEASES"))
	if len(programs) == 0 {
		t.Fatal("TEST_OLDER_RELEASES must list the absolute paths of executables, as in make slow-upgrade")
	}
	return programs
}
