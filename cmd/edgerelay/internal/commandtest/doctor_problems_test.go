package commandtest_test

import (
	"strings"
	"testing"

	"github.com/omnisales/edgerelay/cmd/edgerelay/internal/cli/clitest"
	"github.com/omnisales/edgerelay/relay/server/servertest"
)

func TestProblemsOfNodesAreReportedOnce(t *testing.T) {
	servertest.Run(t, func(t *testing.T) {
		url := serveCluster(t, `{"meta_leader":"n1","nodes":[
			{"id":"n1","status":"ready","problems":[{"kind":"slow_disk","message":"slow","advice":"fix","unfit":true}]},
			{"id":"n2","status":"ready","problems":[{"kind":"drained","message":"is drained"},{"kind":"detour"}]},
			{"id":"n3","status":"ready","disk_short":true,"clock_offset_ms":90000,
				"problems":[{"kind":"low_disk","message":"twice"},{"kind":"clock","message":"twice"}]}]}`)

		s := clitest.Run(t, url, "doctor").Want(t, 1, "unable to lead: slow; fix", "is drained", "3 of 6 checks failed")
		if strings.Contains(s.Out, "twice") || strings.Contains(s.Out, "ready, edgerelay") {
			t.Errorf("a problem is repeated, or its node is called ok:\n%s", s.Out)
		}
		clitest.Run(t, url, "cluster", "status").Want(t, 0, "unable to lead, ready", "n1: unable to lead: slow; fix")
	})
}

func TestDoctorComparesSettings(t *testing.T) {
	servertest.Run(t, func(t *testing.T) {
		url := serveCluster(t, `{"meta_leader":"n1","nodes":[
			{"id":"n1","status":"ready","settings":{"retention":"7d","plugin-fuel":"9"}},
			{"id":"n2","status":"ready","settings":{"retention":"7d","plugin-fuel":"9"}},
			{"id":"n3","status":"ready","settings":{"retention":"1h"}},
			{"id":"older","status":"ready"}]}`)

		s := clitest.Run(t, url, "doctor").Want(t, 0, "--retention differs between the nodes: 1h on n3; 7d on n1, n2.")
		if strings.Contains(s.Out, "plugin-fuel") {
			t.Errorf("a setting that agrees is reported:\n%s", s.Out)
		}
	})
}

func TestDoctorShowsTheFindingsOfTheServerAndAddsNone(t *testing.T) {
	servertest.Run(t, func(t *testing.T) {
		url := serveCluster(t, `{"meta_leader":"n1","nodes":[{"id":"n1","status":"ready","disk_short":true}],"findings":[
			{"check":"fan","severity":"critical","message":"has stopped","remedy":"replace it"},
			{"check":"shares","severity":"notice","message":"of the shop","tenant":"shop"},
			{"check":"shares","severity":"notice","message":"of the outlet","tenant":"outlet"}]}`)

		s := clitest.Run(t, url, "doctor", "--tenant", "shop", "-o", "json").Want(t, 1,
			`{"check":"fan","status":"failed","message":"has stopped: replace it"}`,
			`{"check":"shares","status":"warning","message":"of the shop"}`)
		if strings.Contains(s.Out, "disk space") || strings.Contains(s.Out, "outlet") {
			t.Errorf("doctor has applied its own rules, or shows another tenant:\n%s", s.Out)
		}
	})
}
