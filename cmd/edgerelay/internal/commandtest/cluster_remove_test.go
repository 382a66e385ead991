package commandtest_test

import (
	"fmt"
	"net/http"
	"net/http/httptest"
	"strings"
	"testing"
	"time"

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

// zonedCluster has nodes whose names begin with their zone. Its first node is a1.
type zonedCluster struct {
	address string
	nodes   map[string]*servertest.Node
}

func startZoned(t *testing.T, others ...string) *zonedCluster {
	c := &zonedCluster{address: servertest.FreeAddress(), nodes: map[string]*servertest.Node{}}
	c.nodes["a1"] = servertest.Start(t, "--node-id", "a1", "--zone", "a", "--cluster-addr", c.address)
	c.join(t, others...)
	return c
}

func (c *zonedCluster) join(t *testing.T, ids ...string) {
	for _, id := range ids {
		c.nodes[id] = servertest.Start(t, "--node-id", id, "--zone", id[:1], "--join", c.address)
		c.nodes["a1"].Settled(t, min(len(c.nodes), 3))
	}
}

func (c *zonedCluster) remove(t *testing.T, id string, output ...string) {
	clitest.Run(t, c.nodes["a1"].URL, "cluster", "remove", id).Want(t, 0, output...)
	_ = c.nodes[id].Failure() // a removed node ends with an error
	delete(c.nodes, id)
}

// waitAdvice waits for a warning with a text, or with "" until there is no warning.
func (c *zonedCluster) waitAdvice(t *testing.T, text string) {
	t.Helper()
	servertest.Eventually(t, fmt.Sprintf("the advice %q", text), func() bool {
		_, warning, _ := strings.Cut(clitest.Run(t, c.nodes["a1"].URL, "cluster", "status").Want(t, 0).Out, "warning: ")
		return warning == text || text != "" && strings.Contains(warning, text)
	})
}

func TestAdviceSpreadsTheVotesOverZones(t *testing.T) {
	servertest.Run(t, func(t *testing.T) {
		c := startZoned(t, "b1", "a2")
		c.waitAdvice(t, "add a node in a third zone")
		c.join(t, "c1")
		c.waitAdvice(t, "cluster remove a2")

		c.remove(t, "a2")
		c.join(t, "a2")
		c.waitAdvice(t, "")

		c.remove(t, "c1", "zone a (a1, a2) holds a majority")
		clitest.Run(t, c.nodes["a1"].URL, "doctor").Want(t, 0, "zone a (a1, a2) holds a majority")
	})
}

func TestVotersDependOnNoZoneFromThreeNodesToSixAndBack(t *testing.T) {
	servertest.Run(t, func(t *testing.T) {
		c := startZoned(t, "b1", "c1")
		for _, id := range []string{"a2", "a3", "b2"} {
			c.join(t, id)
			c.waitAdvice(t, "")
		}
		c.remove(t, "a3")
		c.waitAdvice(t, "")

		c.remove(t, "b2") // leaves four voters, two of them in zone a
		c.waitAdvice(t, "")
		<-time.After(time.Minute)

		c.nodes["a1"].Kill()
		c.nodes["a2"].Kill()
		<-time.After(10 * time.Second)
		c.nodes["b1"].Subscribe(t, "https://example.com", "")
	})
}
