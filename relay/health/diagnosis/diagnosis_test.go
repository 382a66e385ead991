package diagnosis_test

import (
	"fmt"
	"strings"
	"testing"
	"time"

	"github.com/omnisales/edgerelay/relay"
	"github.com/omnisales/edgerelay/relay/health/concern"
	"github.com/omnisales/edgerelay/relay/health/diagnosis"
)

var now = time.Date(2027, 1, 1, 0, 0, 0, 0, time.UTC)

// healthy returns the nodes n1, n2 and so on. The first ones hold the only partition.
func healthy(nodes, replicas int) *diagnosis.Cluster {
	c := &diagnosis.Cluster{MetaLeader: "n1", Placement: &relay.Placement{Replicas: replicas}, LastBackup: now.Unix()}
	p := diagnosis.Partition{ID: 1, Leader: "n1", State: "open"}
	for i := range nodes {
		id := fmt.Sprint("n", i+1)
		c.Nodes = append(c.Nodes, relay.NodeStatus{Node: relay.Node{ID: id, Address: id + ":7070"}, Reachable: true, Ready: true})
		if i < replicas {
			p.Replicas = append(p.Replicas, id)
		}
	}

	c.Partitions = []diagnosis.Partition{p}
	return c
}

func TestEachFaultHasOneFindingWithARemedy(t *testing.T) {
	// The keys are severity/check/node.
	for want, fault := range map[string]func(*diagnosis.Cluster){
		"notice/backup/":          func(c *diagnosis.Cluster) { c.LastBackup = 0 },
		"notice/deliveries/":      func(c *diagnosis.Cluster) { c.Pauses = &relay.Pauses{Since: 1} },
		"notice/versions/":        func(c *diagnosis.Cluster) { c.Nodes[0].Node.Version = "next" },
		"notice/partition 1/":     func(c *diagnosis.Cluster) { c.Partitions[0].Moving = true },
		"notice/n1/n1":            func(c *diagnosis.Cluster) { c.Nodes[0].WithoutJoin = true },
		"notice/shares/":          func(c *diagnosis.Cluster) { c.ExceededShares = []diagnosis.ExceededShare{{Resource: "slots"}} },
		"problem/cluster/":        func(c *diagnosis.Cluster) { *c = *healthy(2, 3) },
		"critical/cluster/":       func(c *diagnosis.Cluster) { c.MetaLeader = "" },
		"critical/partition 1/":   func(c *diagnosis.Cluster) { c.Partitions[0].Leader = "" },
		"critical/n1/n1":          func(c *diagnosis.Cluster) { c.Nodes[0].LowDisk = true },
		"critical/clock of n1/n1": func(c *diagnosis.Cluster) { c.Nodes[0].ClockOffset = new(-5 * time.Second) },
		"critical/n2/n2": func(c *diagnosis.Cluster) {
			c.Nodes[1].Reachable = false
			c.Nodes[0].UnreachablePeers = []string{"n2"}
		},
		"problem/n3/n3": func(c *diagnosis.Cluster) {
			c.Nodes[2].Problems = []relay.NodeProblem{{Kind: "drained", Advice: "undrain it"}}
		},
		"problem/certificate api of n1/n1": func(c *diagnosis.Cluster) {
			c.Nodes[0].Certificates.Expiries = []relay.CertificateExpiry{{Name: "api", RenewBy: now.Unix(), ExpiresAt: now.Unix() + 1}}
		},
	} {
		c := healthy(3, 3)
		fault(c)

		got := ""
		for _, f := range diagnosis.Findings(c, now) {
			if f.Severity == concern.SeverityOK {
				continue
			}
			got += string(f.Severity) + "/" + f.Check + "/" + f.Node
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
			c.Nodes[test.nodes-1-i].Reachable = false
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
	c.Partitions[0].MajorityLost = true
	expect("1 of 1 partitions")
	c.MetaLeader = ""
	expect("No events are accepted")
}

func TestNodeThatIsCutOffSaysNothingAboutTheOthers(t *testing.T) {
	c := healthy(3, 3)
	c.MetaLeader = ""
	c.Partitions[0].Leader = ""
	c.Nodes[1].Reachable = false
	c.Nodes[2].Reachable = false

	if got := diagnosis.Availability(c); !strings.Contains(got, "at this node") {
		t.Errorf("got %q", got)
	}
	for _, f := range diagnosis.Findings(c, now) {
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
	c.Nodes[0].Ready = false
	c.Nodes[0].UnreachablePeers = []string{"n2"}
	c.Partitions[0].Behind = []string{"n1"}

	if got := fmt.Sprint(diagnosis.Findings(c, now)); !strings.Contains(got, "cannot reach n2") {
		t.Errorf("got %s", got)
	}
}

func TestOneBrokenLinkIsNotTakenForADeadLeader(t *testing.T) {
	c := healthy(3, 3)
	c.MetaLeader = ""
	c.Nodes[0].Reachable = false
	c.Nodes[2].Ready = false
	c.Nodes[2].UnreachablePeers = []string{"n1"}

	if got := diagnosis.Availability(c); !strings.Contains(got, "at this node") {
		t.Errorf("got %q", got)
	}
	if got := fmt.Sprint(diagnosis.Findings(c, now)); !strings.Contains(got, "other nodes reach it") {
		t.Errorf("got %s", got)
	}
}

// wantFindings checks that each text is in a line "severity check: message; remedy", or in none if it begins with "!".
func wantFindings(t *testing.T, c *diagnosis.Cluster, texts ...string) {
	t.Helper()
	got := ""
	for _, f := range diagnosis.Findings(c, now) {
		got += fmt.Sprintf("%s %s: %s; %s\n", f.Severity, f.Check, f.Message, f.Remedy)
	}

	for _, want := range texts {
		if text, isUnwanted := strings.CutPrefix(want, "!"); strings.Contains(got, text) == isUnwanted {
			t.Errorf("want %q, got:\n%s", want, got)
		}
	}
}

func TestSeveralFaultsAreAllNamed(t *testing.T) {
	c := healthy(3, 3)
	c.Nodes[0].LowDisk = true
	c.Nodes[0].ClockOffset = new(-10 * time.Minute)
	c.Nodes[0].UnreachablePeers = []string{"n2"}
	c.Nodes[1].Reachable = false
	c.Nodes[2].Node.Version = "next"
	c.Nodes[2].ClockOffset = new(1900 * time.Millisecond)
	c.Nodes[2].UnreachablePeers = []string{"n1", "n2"}
	c.Partitions = []diagnosis.Partition{
		{ID: 2, Replicas: []string{"n1", "n2"}},
		{ID: 3, Leader: "n1", Replicas: []string{"n1", "n3"}, Receiving: []string{"n3"}, Moving: true},
	}

	wantFindings(t, c, "critical clock of n1: is 10m0s behind", "!clock of n3", "will soon reject events",
		"at n2:7070; start it. If its disk is lost", "critical n3: cannot reach n1;", "run 2 different versions",
		"critical partition 2: has no leader; start n2\n", "notice partition 3: is being copied to n3;")
}

func TestProblemsOfNodesAreReportedOnce(t *testing.T) {
	c := healthy(3, 3)
	c.Nodes[0].Problems = []relay.NodeProblem{{Kind: relay.ProblemSlowDisk, Message: "slow", Advice: "fix", Unfit: true}}
	c.Nodes[1].Problems = []relay.NodeProblem{
		{Kind: relay.ProblemDrained, Message: "is drained", Unfit: true},
		{Kind: relay.ProblemDetour},
		{Kind: relay.ProblemShortRetention},
	}
	c.Nodes[2].LowDisk = true
	c.Nodes[2].ClockOffset = new(90 * time.Second)
	c.Nodes[2].Problems = []relay.NodeProblem{
		{Kind: relay.ProblemLowDisk, Message: "twice"},
		{Kind: relay.ProblemClock, Message: "twice"},
	}

	wantFindings(t, c, "critical n1: unable to lead: slow; fix", "problem n2: is drained", "!critical n2",
		"critical n3", "critical clock of n3", "!twice", "!ready, edgerelay")
}

func TestSettingsThatDifferAreNamed(t *testing.T) {
	c := healthy(4, 3)
	c.Nodes[0].Settings = map[string]string{"retention": "7d", "plugin-fuel": "9"}
	c.Nodes[1].Settings = map[string]string{"retention": "7d", "plugin-fuel": "9"}
	c.Nodes[2].Settings = map[string]string{"retention": "1h"}

	wantFindings(t, c, "--retention differs between the nodes: 1h on n3; 7d on n1, n2;", "!plugin-fuel")
}

func TestFaultsOfCertificatesAreNamed(t *testing.T) {
	c := healthy(4, 3)
	nextYear := now.AddDate(1, 0, 0).Unix()
	c.Nodes[0].Certificates.Expiries = []relay.CertificateExpiry{
		{Name: "api", ExpiresAt: now.Unix()},
		{Name: "cluster", ExpiresAt: nextYear},
		{Name: "cluster-ca", ExpiresAt: nextYear, RenewBy: nextYear, Fault: "wrong key"},
	}
	c.Nodes[0].Certificates.SignedBy = []string{"new"}
	c.Nodes[1].Certificates.Trusted = []string{"old"}
	c.Nodes[2].Reachable = false
	c.Nodes[2].ConnectionError = "the certificate of node n3 expired on 2001-01-01: replace it"

	wantFindings(t, c, "critical certificate api of n1: expired on 2027-01-01",
		"problem certificate cluster of n1: expires on 2028-01-01",
		"critical certificate cluster-ca of n1: has new files that cannot be used: wrong key",
		"n2 would reject the certificate of n1;", "the certificate of node n3 expired", "!cluster remove")
}

func TestNodeThatIsDownMayBeRemovedIfThreeOthersRemain(t *testing.T) {
	c := healthy(4, 3)
	c.Nodes[1].Reachable = false

	wantFindings(t, c, "start it, or remove it with edgerelay cluster remove n2")
}

func TestWithoutAMajorityTheOnlyAdviceIsToStartNodes(t *testing.T) {
	c := healthy(3, 3)
	c.MetaLeader = ""
	c.Nodes[0].Ready = false
	c.Nodes[0].Node.APIAddress = "n1:8080"
	c.Nodes[0].Clock = "disputed"
	c.Nodes[1].Reachable = false
	c.Nodes[2].Reachable = false

	wantFindings(t, c, "If their disks are lost, see edgerelay cluster recover", "n1:8080/readyz says why",
		"at n2:7070; start it, or check the network", "ask another node", "!cluster remove", "!NTP")
}

func TestRefusedNodeIsAdvisedToDrainOnlyOnce(t *testing.T) {
	c := healthy(3, 3)
	c.Nodes[0].RefusedBy = []relay.NodeProblem{{Kind: relay.ProblemRefused}}
	wantFindings(t, c, "notice refused", "cluster drain n1")

	c.Nodes[0].Node.Drained = true
	wantFindings(t, c, "notice refused", "!cluster drain")
}
