package commandtest_test

import (
	"fmt"
	"path/filepath"
	"reflect"
	"strings"
	"testing"

	"github.com/omnisales/edgerelay/cmd/edgerelay/internal/cli/clitest"
	"github.com/omnisales/edgerelay/relay/server/servertest"
	"github.com/omnisales/edgerelay/sdk/webhook"
)

// restoreWithoutEvents starts a node from a backup without events of another node.
func restoreWithoutEvents(t *testing.T, from *servertest.Node, flags ...string) *servertest.Node {
	t.Helper()
	file := filepath.Join(t.TempDir(), "small.backup")
	backUp(t, from.URL, append(flags, "--no-events", "--out", file)...).Want(t, 0, "without events")

	dir := t.TempDir()
	key := filepath.Join(from.Dir, "secret.key")
	clitest.Run(t, "", "cluster", "restore", file, "--data-dir", dir, "--secret-key", key, "--deliver").
		Want(t, 0, "has no events")
	return servertest.StartOnDisk(t, dir, servertest.AllowLoopback...)
}

func TestBackupWithoutEventsKeepsTheConfiguration(t *testing.T) {
	servertest.Run(t, func(t *testing.T) {
		s := startFullCluster(t)
		want := allResponses(t, s.Node(0), s.header)
		n := restoreWithoutEvents(t, s.Node(1), s.key())
		if ids := n.Must(t, 200, "GET", "/api/events", "", s.header).IDs(t); len(ids) > 0 {
			t.Errorf("the restored node has the events %v", ids)
		}

		if s.sendInbound(n, "before").Duplicate || !s.sendInbound(n, "before").Duplicate {
			t.Error("the inbound endpoint must accept a lost request again, and only once")
		}
		got := allResponses(t, n, s.header)
		for _, path := range []string{
			"/api/webhooks/" + s.good.ID, "/api/plugins", "shape", "/api/keys?limit=200", "/api/inbound", "/api/tenants",
			"/api/event-types/loyalty.earned", "/api/settings",
		} {
			if want[path] == nil || !reflect.DeepEqual(got[path], want[path]) {
				t.Errorf("%s was\n%v\nand is\n%v", path, want[path], got[path])
			}
		}

		secret, err := webhook.ParseSecret(s.good.Secret)
		if err != nil {
			t.Fatal(err)
		}
		came := len(s.well.Wait(t, 20))
		n.Must(t, 202, "POST", "/api/events", servertest.Order, s.header)
		if err := s.well.Wait(t, came+1)[came].Verify(secret); err != nil {
			t.Error(err)
		}
	})
}

// The old cluster has closed partitions, a job in progress, a full backup, and a client with a position in the stream.
func TestRestoreWithoutEventsWaitsForNothingThatIsLost(t *testing.T) {
	servertest.Run(t, func(t *testing.T) {
		publish := func(n *servertest.Node, prefix string) {
			n.Must(t, 202, "POST", "/api/events/batch", servertest.Batch(30, func(i int) string {
				return fmt.Sprintf(`,"id":"%s-%d","ordering_key":"k"`, prefix, i)
			}))
		}
		old := servertest.Start(t, servertest.AllowLoopback...)
		publish(old, "closed")
		old.Must(t, 200, "POST", "/api/cluster/partitions", `{"partitions":2}`)
		stream := old.OpenStream(t, "")
		publish(old, "old")
		position := stream.Expect("event old-0")[0].ID
		backUp(t, old.URL, "--dir", t.TempDir()).Want(t, 0)

		rc := servertest.Receive(t, servertest.OK)
		path := "/api/webhooks/" + old.Subscribe(t, rc.URL, `,"ordered":true`).ID
		old.Must(t, 200, "POST", path+"/resend", `{"since":1,"per_second":1}`)
		n := restoreWithoutEvents(t, old)
		old.Stop()

		var jobs []struct{ Status string }
		n.Must(t, 200, "GET", path+"/jobs", "").Into(t, &jobs)
		if len(jobs) != 1 || jobs[0].Status != "cancelled" {
			t.Errorf("the jobs are %v", jobs)
		}
		c := n.Cluster(t)
		if len(c.Partitions) != 2 || c.LastBackupAt != nil {
			t.Errorf("the restored cluster: %s", c.Raw)
		}

		publish(n, "new")
		n.OpenStream(t, "", "Last-Event-ID: "+position).Expect("event new-0")
		wantDelivered := func(count float64) {
			servertest.Eventually(t, "the new events to arrive", func() bool {
				return n.Must(t, 200, "GET", path+"/stats", "").Object(t)["succeeded"] == count
			})
		}
		wantDelivered(30)

		for _, name := range []string{"node-2", "node-3"} {
			servertest.Start(t, append(servertest.AllowLoopback, "--node-id", name, "--join", c.Nodes[0].Address)...)
		}
		n.Settled(t, 3)
		publish(n, "grown")
		wantDelivered(60)
		clitest.Run(t, n.URL, "cluster", "verify").Want(t, 0)
	})
}

func TestBackupKindsAreKeptSeparately(t *testing.T) {
	servertest.Run(t, func(t *testing.T) {
		n := servertest.Start(t)
		dir := t.TempDir()
		keepOne := func(flags ...string) string {
			var made struct{ File string }
			backUp(t, n.URL, append(flags, "--dir", dir, "--keep=1", "-ojson")...).Want(t, 0).JSON(t, &made)
			return made.File
		}

		full := keepOne()
		misnamed := backupOfDay(t, dir, "19990101", ".no-events.backup", readText(t, full))
		inProgress := backupOfDay(t, dir, "19990102", ".backup.part-AAAAAAAA.new", "")
		keepOne("--no-events")
		small := keepOne("--no-events")
		wantFiles(t, dir, full, misnamed, inProgress, small)

		wantFiles(t, dir, keepOne(), misnamed, small)
		backUp(t, n.URL, "--verify", small, "--secret-key", n.Dir+"/secret.key").Want(t, 0, "without events")
	})
}

func TestBackupWithoutEventsIsNamedAndAudited(t *testing.T) {
	servertest.Run(t, func(t *testing.T) {
		n := servertest.Start(t)
		n.Must(t, 400, "GET", "/api/cluster/backup?no_events=yes", "")

		resp, _ := n.Fetch(t, "GET", "/api/cluster/backup?no_events=true", "")
		if name := resp.Header.Get("Content-Disposition"); !strings.Contains(name, ".no-events.backup") {
			t.Errorf("Content-Disposition: %s", name)
		}

		for _, query := range []string{"?no_events=true", "", ""} {
			n.Fetch(t, "GET", "/api/cluster/backup"+query, "")
		}
		log := n.Must(t, 200, "GET", "/api/audit", "").Raw
		if strings.Count(log, "no_events") != 1 || strings.Count(log, "cluster.backup") != 3 {
			t.Errorf("want one backup without events and both full ones in %s", log)
		}
	})
}

func TestBackupWithoutEventsReplacesOnlyItsOwnKind(t *testing.T) {
	servertest.Run(t, func(t *testing.T) {
		n := servertest.Start(t)
		file := filepath.Join(t.TempDir(), "shop.backup")
		for range 2 {
			backUp(t, n.URL, "--no-events", "--out", file).Want(t, 0)
		}

		backUp(t, n.URL, "--out", file).Want(t, 0)
		backUp(t, n.URL, "--no-events", "--out", file).Want(t, 1, "is a full backup")
		backUp(t, n.URL, "--verify", file, "--secret-key", n.Dir+"/secret.key").Want(t, 0, "1 partition as of")
	})
}

func TestRestoredNodeMissesReplicasUntilItIsMeantToBeAlone(t *testing.T) {
	servertest.Run(t, func(t *testing.T) {
		n := restoreWithoutEvents(t, servertest.StartCluster(t, 3).Node(0))
		waitMissing := func(replicas, warnings int) {
			metric := fmt.Sprint(`edgerelay_replicas_missing{state="open"} `, replicas)
			servertest.Eventually(t, metric, func() bool {
				found := strings.Count(fmt.Sprint(n.Cluster(t).Findings), "only one node")
				return strings.Contains(n.Metrics(t), metric) && found == warnings
			})
		}

		waitMissing(6, 1)
		clitest.Run(t, n.URL, "cluster", "partitions", "1").Want(t, 0)
		waitMissing(0, 0)
	})
}
