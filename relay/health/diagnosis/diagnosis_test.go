package diagnosis_test

import (
	"fmt"
	"strings"
	"testing"
	"time"

	"github.com/omnisales/edgerelay/relay/health/concern"
	"github.com/omnisales/edgerelay/relay/health/diagnosis"
	"github.com/omnisales/edgerelay/sdk/client"
)

// healthy returns the nodes n1, n2 and so on. The first ones hold the only partition.
func healthy(nodes, replicas int) *client.Cluster {
	c := &client.Cluster{MetaLeader: "n1", Replicas: replicas}
	p := client.Partition{ID: 1, Leader: "n1", State: "open"}
	for i := range nodes {
		id := fmt.Sprint("n", i+1)
		c.Nodes = append(c.Nodes, client.Node{ID: id, Status: "ready"})
		if i < replicas {
			p.Replicas = append(p.Replicas, id)
		}
	}

	c.Partitions = []client.Partition{p}
	return c
}

func TestEachFaultHasOneFindingWithARemedy(t *testing.T) {
	now := time.Date(2027, 1, 1, 0, 0, 0, 0, time.UTC)

	// The keys are severity/check/node.
	for want, fault := range map[string]func(*client.Cluster){
		"notice/backup/":          func(c *client.Cluster) { c.Raw = []byte(`{"last_backup_at":null}`) },
		"notice/deliveries/":      func(c *client.Cluster) { c.PausedSince = &now },
		"notice/versions/":        func(c *client.Cluster) { c.Nodes[0].Version = "next" },
		"notice/partition 1/":     func(c *client.Cluster) { c.Partitions[0].Moving = true },
		"notice/n1/n1":            func(c *client.Cluster) { c.Nodes[0].WithoutJoin = true },
		"notice/shares/":          func(c *client.Cluster) { c.ExceededShares = []client.ExceededShare{{Resource: "slots"}} },
		"problem/cluster/":        func(c *client.Cluster) { *c = *healthy(2, 3) },
		"critical/cluster/":       func(c *client.Cluster) { c.MetaLeader = "" },
		"critical/partition 1/":   func(c *client.Cluster) { c.Partitions[0].Leader = "" },
		"critical/n1/n1":          func(c *client.Cluster) { c.Nodes[0].DiskShort = true },
		"critical/clock of n1/n1": func(c *client.Cluster) { c.Nodes[0].ClockOffsetMS = new(int64(-5000)) },
		"critical/n2/n2": func(c *client.Cluster) {
			c.Nodes[1].Status = "unreachable"
			c.Nodes[0].CannotReach = []string{"n2"}
		},
		"problem/n3/n3": func(c *client.Cluster) {
			c.Nodes[2].Problems = []client.NodeProblem{{Kind: "drained", Advice: "undrain it"}}
		},
		"problem/certificate api of n1/n1": func(c *client.Cluster) {
			c.Nodes[0].Certificates = []client.Certificate{{Name: "api", RenewBy: now, ExpiresAt: now.Add(time.Hour)}}
		},
	} {
		c := healthy(3, 3)
		fault(c)

		got := ""
		for _, f := range diagnosis.Findings(c, now) {
			if f.Severity == string(concern.SeverityOK) {
				continue
			}
			got += f.Severity + "/" + f.Check + "/" + f.Node
			if f.Remedy == "" {
				t.Errorf("no remedy: %+v", f)
			}
		}
		if got != want {
			t.Errorf("got %q, want %q", got, want)
		}
	}
}

func TestAvailabilitySaysHowManyNodesMayFail(t *testing.T) {
	for _, test := range []struct {
		nodes, replicas, down int
		want                  string
	}{
		{2, 3, 0, "next failure"},
		{3, 3, 0, "any one node"},
		{3, 3, 1, "next failure"},
		{9, 3, 0, "any one node"},
		{9, 3, 5, "is running"}, // the missing nodes have no votes
		{5, 5, 0, "any 2 nodes"},
		{5, 5, 1, "any one node"},
	} {
		c := healthy(test.nodes, test.replicas)
		for i := range test.down {
			c.Nodes[test.nodes-1-i].Status = "unreachable"
		}

		if got := diagnosis.Availability(c); !strings.Contains(got, test.want) {
			t.Errorf("%+v: got %q", test, got)
		}
	}
}

func TestAvailabilityNamesTheLargestOutage(t *testing.T) {
	c := healthy(3, 3)
	expect := func(want string) {
		t.Helper()
		if got := diagnosis.Availability(c); !strings.HasPrefix(got, want) {
			t.Errorf("got %q, want %q", got, want)
		}
	}

	c.Partitions[0].Leader = ""
	expect("Some events wait")
	c.Partitions[0].MajorityLost = &client.LostPartition{}
	expect("1 of 1 partitions")
	c.MetaLeader = ""
	expect("No events are accepted")
}

func TestNodeThatIsCutOffSaysNothingAboutTheOthers(t *testing.T) {
	c := healthy(3, 3)
	c.MetaLeader = ""
	c.Partitions[0].Leader = ""
	c.Nodes[1].Status = "unreachable"
	c.Nodes[2].Status = "unreachable"

	if got := diagnosis.Availability(c); !strings.Contains(got, "at this node") {
		t.Errorf("got %q", got)
	}
	for _, f := range diagnosis.Findings(c, time.Now()) {
		if f.Check == "partition 1" || strings.Contains(f.Message, "nothing is accepted") {
			t.Errorf("got %+v", f)
		}
	}
}

func TestReplicaThatIsStillCopiedCannotStandIn(t *testing.T) {
	c := healthy(3, 3)
	c.Partitions[0].Voters = 2
	if got := diagnosis.Availability(c); !strings.Contains(got, "next failure") {
		t.Errorf("got %q", got)
	}
}

func TestBrokenLinkIsNamedBeforeTheLagThatItCauses(t *testing.T) {
	c := healthy(3, 3)
	c.Nodes[0].Status = "starting"
	c.Nodes[0].CannotReach = []string{"n2"}
	c.Partitions[0].Behind = []string{"n1"}

	if got := fmt.Sprint(diagnosis.Findings(c, time.Now())); !strings.Contains(got, "cannot reach n2") {
		t.Errorf("got %s", got)
	}
}

func TestOneBrokenLinkIsNotTakenForADeadLeader(t *testing.T) {
	c := healthy(3, 3)
	c.MetaLeader = ""
	c.Nodes[0].Status = "unreachable"
	c.Nodes[2].Status = "starting"
	c.Nodes[2].CannotReach = []string{"n1"}

	if got := diagnosis.Availability(c); !strings.Contains(got, "at this node") {
		t.Errorf("got %q", got)
	}
	if got := fmt.Sprint(diagnosis.Findings(c, time.Now())); !strings.Contains(got, "other nodes reach it") {
		t.Errorf("got %s", got)
	}
}
