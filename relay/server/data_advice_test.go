package server

import (
	"strings"
	"testing"

	"github.com/omnisales/edgerelay/relay"
	"github.com/omnisales/edgerelay/relay/internal/replica/bootstrap"
	"github.com/omnisales/edgerelay/relay/server/datadir"
)

// A restored or recovered node has a cluster record with one member.
func TestOnlyADamagedNodeThatMayBeAloneIsToldToRestoreABackup(t *testing.T) {
	for _, members := range []int{1, 3} {
		n := &Node{config: Config{DataDir: t.TempDir()}}
		record := &bootstrap.Record{Format: 1, Cluster: "c", Partitions: 1, Members: make([]bootstrap.Member, members)}
		if err := n.config.dir().SaveRecord(record, make([]byte, 32)); err != nil {
			t.Fatal(err)
		}

		advice := n.explain(&datadir.Fault{Kind: relay.ProblemDamage}).Error()
		if strings.Contains(advice, "edgerelay cluster restore") != (members == 1) {
			t.Errorf("%d members: %s", members, advice)
		}
	}
}
