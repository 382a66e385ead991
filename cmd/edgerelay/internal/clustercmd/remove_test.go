package clustercmd_test

import (
	"fmt"
	"net/http"
	"net/http/httptest"
	"strings"
	"testing"

	"github.com/omnisales/edgerelay/cmd/edgerelay/internal/cli/clitest"
	"github.com/omnisales/edgerelay/relay/server/servertest"
)

// The node that reports the progress of a removal may stop before the removal is complete, for example because it is
// the removed node. The command then says that the removal continues.
func TestRemovalThroughANodeThatEnds(t *testing.T) {
	servertest.Run(t, func(t *testing.T) {
		var server *httptest.Server
		server = servertest.NewServer(t, http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
			w.Header().Set("Connection", "close")
			if r.Method == "DELETE" {
				server.Listener.Close()
				fmt.Fprint(w, `{"success":true,"data":{"id":"n4"}}`)
				return
			}
			fmt.Fprint(w, `{"success":true,"data":{"meta_leader":"n1","nodes":[{"id":"n4","status":"ready"}],"partitions":[{"id":1,"leader":"n1","replicas":["n1","n4"]}]}}`)
		}))
		clitest.Run(t, server.URL, "cluster", "remove", "n4").Want(t, 1, "the removal of n4 continues, but this node no longer responds. Use --server")
	})
}

func TestRemovalAndDoctorNameAZoneWithAMajority(t *testing.T) {
	servertest.Run(t, func(t *testing.T) {
		first := servertest.FreeAddress()
		n := servertest.Start(t, "--node-id", "a1", "--zone", "a", "--cluster-addr", first)
		added := map[string]*servertest.Node{}
		for _, id := range []string{"b1", "c1", "a2"} {
			added[id] = servertest.Start(t, "--node-id", id, "--zone", id[:1], "--join", first)
			n.Settled(t, min(len(n.Cluster(t).Nodes), 3))
		}
		if warnings := n.Cluster(t).Warnings; len(warnings) > 0 {
			t.Errorf("with three zones: %v", warnings)
		}

		for _, command := range []string{"cluster remove c1", "cluster status", "doctor"} {
			clitest.Run(t, n.URL, strings.Fields(command)...).Want(t, 0, "zone a (a1, a2) holds a majority")
		}
		_ = added["c1"].Failure() // a removed node ends with an error
	})
}

func TestAdviceSpreadsTheVotesOverZones(t *testing.T) {
	servertest.Run(t, func(t *testing.T) {
		first := servertest.FreeAddress()
		n := servertest.Start(t, "--node-id", "a1", "--zone", "a", "--cluster-addr", first)
		added := map[string]*servertest.Node{}
		join := func(ids ...string) {
			for _, id := range ids {
				added[id] = servertest.Start(t, "--node-id", id, "--zone", id[:1], "--join", first)
				n.Settled(t, min(len(n.Cluster(t).Nodes), 3))
			}
		}
		waitAdvice := func(text string) {
			servertest.Eventually(t, text, func() bool { return strings.Contains(fmt.Sprint(n.Cluster(t).Warnings), text) })
		}

		join("b1", "c1", "a2", "a3")
		waitAdvice("add a node in another zone")
		join("b2")
		waitAdvice("cluster remove a3")

		clitest.Run(t, n.URL, "cluster", "remove", "a3").Want(t, 0)
		_ = added["a3"].Failure() // a removed node ends with an error
		join("a3")
		servertest.Eventually(t, "no warning", func() bool { return len(n.Cluster(t).Warnings) == 0 })
	})
}
