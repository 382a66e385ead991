package nodetest_test

import (
	"errors"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/omnisales/edgerelay/cluster/clustertest"
	"github.com/omnisales/edgerelay/relay/server"
	"github.com/omnisales/edgerelay/relay/server/datadir"
	"github.com/omnisales/edgerelay/relay/server/servertest"
	"github.com/omnisales/edgerelay/sdk/client"
)

func (l *ledger) reports(node int, kind string) bool {
	problems := l.Node(node).Cluster(l.t).Nodes[node].Problems
	return slices.ContainsFunc(problems, func(p client.NodeProblem) bool { return p.Kind == kind })
}

func TestDamagedMemberCopiesItsDataWhenTheOthersHaveAMajority(t *testing.T) {
	servertest.Run(t, func(t *testing.T) {
		l := startLedger(t, 3, 3)
		l.publish(0)
		l.Node(1).Stop()
		l.Node(2).Stop()

		dir := datadir.Dir(l.Node(2).Dir)
		disk := l.Node(2).Disk()
		clustertest.HarmNewest(t, disk, string(dir)+"/state", ".sst", clustertest.Cut)
		l.Node(2).SetDisk(disk)

		for range 2 {
			if err := l.RestartToEnd(2); !errors.Is(err, server.ErrRestart) {
				t.Fatalf("the damaged node ends with %v", err)
			}
		}
		if err := l.RestartToEnd(2); err == nil || len(dir.ListAside()) > 0 {
			t.Fatalf("the node has given up its data although the others have no majority: %v", err)
		}

		l.Restart(1, 2)
		l.Node(0).Settled(t, 3)
		if !l.reports(2, "damage") {
			t.Error("the damage is not reported")
		}
		if err := os.RemoveAll(dir.ListAside()[0]); err != nil || l.reports(2, "damage") {
			t.Errorf("the damage is still reported after the old data was deleted: %v", err)
		}

		l.Node(0).Stop()
		l.deliverAll(2)
	})
}

func TestDamageThatAComparisonFindsCostsNoMajority(t *testing.T) {
	servertest.Run(t, func(t *testing.T) {
		l := startLedger(t, 3, 3)
		l.Node(1).Stop()
		time.Sleep(5 * time.Second)

		clustertest.HarmNewest(t, l.Node(2).LiveDisk(), l.Node(2).Dir+"/state", ".sst", clustertest.Cut)
		l.Node(0).Ask(t, "POST", "/api/cluster/verify", "") // 503 if the damaged node leads, and hands over
		servertest.Eventually(t, "the report", func() bool { return l.reports(2, "damage") })
		time.Sleep(10 * time.Second)
		l.deliverAll(2)

		l.Restart(1)
		if err := l.Node(2).Failure(); !errors.Is(err, server.ErrRestart) {
			t.Fatalf("the damaged node ends with %v", err)
		}
		l.Restart(2)
		if len(datadir.Dir(l.Node(2).Dir).ListAside()) != 1 {
			t.Error("the node has kept its damaged data")
		}
	})
}

func TestEventsThatTheClusterHasLostAreDeliveredFromTheHealthyDisk(t *testing.T) {
	servertest.Run(t, func(t *testing.T) {
		l := startLedger(t, 3, 3)
		l.Node(1).Stop()
		time.Sleep(5 * time.Second)

		unseen := l.Node(2).Disk()
		if acked := l.publish(0); acked != 20 {
			t.Fatalf("%d of 20 events are accepted", acked)
		}
		time.Sleep(time.Second)
		l.Node(0).Kill()
		l.Node(2).Kill()
		l.Node(2).SetDisk(unseen)

		lost := l.acked
		l.Restart(1, 2)
		l.publish(1)
		l.acked = lost

		for range 2 {
			if err := l.RestartToEnd(0); err == nil || !strings.Contains(err.Error(), "recover --alone") {
				t.Fatalf("the healthy node ends with %v", err)
			}
		}
		if !l.reports(1, "conflict") && !l.reports(2, "conflict") {
			t.Error("the conflict is not reported")
		}

		l.Node(0).Recover((*datadir.Survivor).Detach)
		l.Restart(0)
		l.deliverAll(0)
	})
}

func TestMemberKeepsDataThatIsIntactAtItsNextStart(t *testing.T) {
	servertest.Run(t, func(t *testing.T) {
		l := startLedger(t, 3, 3)
		l.Node(2).Stop()
		dir := datadir.Dir(l.Node(2).Dir)
		intact := l.Node(2).Disk()

		clustertest.HarmNewest(t, l.Node(2).LiveDisk(), string(dir)+"/state", ".sst", clustertest.Lose)
		if err := l.RestartToEnd(2); !errors.Is(err, server.ErrRestart) {
			t.Fatalf("the damaged node ends with %v", err)
		}

		l.Node(2).SetDisk(intact)
		l.Restart(2)
		if len(dir.ListAside()) > 0 || l.reports(2, "damage") {
			t.Error("the node has given up intact data")
		}
	})
}

func TestSingleNodeStartsWhenItsTableIsBack(t *testing.T) {
	servertest.Run(t, func(t *testing.T) {
		dir := t.TempDir()
		servertest.StartOnDisk(t, dir).Stop()
		tables, _ := filepath.Glob(dir + "/state/*.sst")
		table := slices.Max(tables)

		if err := os.Rename(table, dir+"/away"); err != nil {
			t.Fatal(err)
		}
		for range 3 {
			if err := servertest.Refusal(t, dir); !strings.Contains(err.Error(), "damaged") {
				t.Fatal(err)
			}
		}

		if err := os.Rename(dir+"/away", table); err != nil {
			t.Fatal(err)
		}
		servertest.StartOnDisk(t, dir)
	})
}
