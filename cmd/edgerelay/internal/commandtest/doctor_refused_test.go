package commandtest_test

import (
	"fmt"
	"io"
	"net/http"
	"slices"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"github.com/omnisales/edgerelay/cmd/edgerelay/internal/cli/clitest"
	"github.com/omnisales/edgerelay/relay/server/servertest"
)

func publishWithKey(t *testing.T, n *servertest.Node, key, mark string) {
	n.Must(t, 202, "POST", "/api/events", `{"event":"order.created","ordering_key":"`+key+`","data":{"k":"`+mark+`"}}`)
}

// keysByNode returns ordering keys for each of three nodes, whose events that node delivers.
func keysByNode(t *testing.T, n *servertest.Node) map[string][]string {
	keys := map[string][]string{}
	for i := range 30 {
		key := fmt.Sprintf("key-%02d", i)
		before := n.Balanced(t).Partitions
		publishWithKey(t, n, key, "")

		for j, p := range n.Cluster(t).Partitions {
			if p.Load > before[j].Load {
				keys[p.Leader] = append(keys[p.Leader], key)
			}
		}
	}
	return keys
}

func TestDoctorNamesTheNodeThatAReceiverRefuses(t *testing.T) {
	servertest.Run(t, func(t *testing.T) {
		n := servertest.StartCluster(t, 3).Node(0)
		keys := keysByNode(t, n)

		// All nodes have one address here, so the receiver recognizes them by a mark in their events.
		var refusedMark atomic.Value
		receiver := servertest.NewServer(t, http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
			body, _ := io.ReadAll(r.Body)
			if strings.Contains(string(body), refusedMark.Load().(string)) {
				w.WriteHeader(http.StatusForbidden)
			}
		}))
		webhook := n.Subscribe(t, receiver.URL, `,"retry":{"preset":"1d"}`)

		namedWhileRefusing := func(mark string) (named []string) {
			refusedMark.Store(mark)
			ticks := time.Tick(time.Second)
			for i := range 24 {
				node := fmt.Sprint("node-", i%3+1)
				publishWithKey(t, n, keys[node][i/3%len(keys[node])], node)
				<-ticks
			}

			c := n.Cluster(t)
			for _, node := range c.Nodes {
				if len(node.Problems) > 0 {
					t.Errorf("an older doctor fails on %v", node.Problems)
				}
				if strings.Contains(fmt.Sprint(c.Findings), "refuses "+node.ID) {
					named = append(named, node.ID)
				}
			}
			return named
		}

		// One of the nodes owns the webhook's quota, and the others borrow it.
		for _, node := range []string{"node-1", "node-2", "node-3"} {
			if named := namedWhileRefusing(node); !slices.Equal(named, []string{node}) {
				t.Errorf("%s is refused, and %v are named", node, named)
			}
		}
		clitest.Run(t, n.URL, "doctor").Want(t, 0, "refuses node-3", webhook.ID, "status_403", "allow list")

		for _, mark := range []string{"nobody", "node-"} {
			if named := namedWhileRefusing(mark); len(named) > 0 {
				t.Errorf("all nodes get the same answer for %q, and %v are named", mark, named)
			}
		}
	})
}
