package commandtest_test

import (
	"strings"
	"testing"

	"github.com/omnisales/edgerelay/cmd/edgerelay/internal/cli/clitest"
	"github.com/omnisales/edgerelay/relay/server/servertest"
)

func TestStatusShowsTheFindingsThatNeedAttention(t *testing.T) {
	servertest.Run(t, func(t *testing.T) {
		url := serveCluster(t, `{"meta_leader":"n1",
			"nodes":[{"id":"n1","status":"ready","problems":[{"kind":"slow_disk","unfit":true}]}],"findings":[
			{"check":"n1","severity":"critical","message":"unable to lead: slow","remedy":"fix"},
			{"check":"backup","severity":"notice","message":"no backup is recorded"}]}`)

		s := clitest.Run(t, url, "cluster", "status").Want(t, 0, "unable to lead, ready", "n1: unable to lead: slow; fix")
		if strings.Contains(s.Out, "backup") {
			t.Errorf("a notice is shown:\n%s", s.Out)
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

func TestDoctorRefusesANodeThatSendsNoFindings(t *testing.T) {
	servertest.Run(t, func(t *testing.T) {
		url := serveCluster(t, `{"meta_leader":"n1","nodes":[{"id":"n1","status":"unreachable"}]}`)
		clitest.Run(t, url, "doctor").Want(t, 1, "too old")
	})
}
