package clustercmd_test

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

func publishWithKey(t *testing.T, n *servertest.Node, key string) {
	n.Must(t, 202, "POST", "/api/events", `{"event":"order.created","ordering_key":"`+key+`","data":{"k":"`+key+`"}}`)
}

// keysByNode returns an ordering key for each of three nodes, whose events that node delivers.
func keysByNode(t *testing.T, n *servertest.Node) map[string]string {
	keys := map[string]string{}
	for i := 0; len(keys) < 3 && i < 100; i++ {
		key := fmt.Sprintf("key-%02d", i)
		before := n.Balanced(t).Partitions
		publishWithKey(t, n, key)

		for j, p := range n.Cluster(t).Partitions {
			if p.Load > before[j].Load {
				keys[p.Leader] = key
			}
		}
	}
	return keys
}

func TestDoctorNamesTheNodeThatAReceiverRefuses(t *testing.T) {
	servertest.Run(t, func(t *testing.T) {
		n := servertest.StartCluster(t, 3).Node(0)
		keys := keysByNode(t, n)

		// All nodes have one address here, so the receiver recognizes them by their keys.
		var refusedKey atomic.Value
		receiver := servertest.NewServer(t, http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
			body, _ := io.ReadAll(r.Body)
			if strings.Contains(string(body), refusedKey.Load().(string)) {
				w.WriteHeader(http.StatusForbidden)
			}
		}))
		webhook := n.Subscribe(t, receiver.URL, `,"retry":{"preset":"1d"}`)

		namedWhileRefusing := func(key string) (named []string) {
			refusedKey.Store(key)
			ticks := time.Tick(time.Second)
			for i := range 24 {
				publishWithKey(t, n, keys[fmt.Sprint("node-", i%3+1)])
				<-ticks
			}

			for _, node := range n.Cluster(t).Nodes {
				if len(node.Problems) > 0 {
					named = append(named, node.ID)
				}
			}
			return named
		}

		// One of the nodes owns the webhook's quota, and the others borrow it.
		for _, node := range []string{"node-1", "node-2", "node-3"} {
			if named := namedWhileRefusing(keys[node]); !slices.Equal(named, []string{node}) {
				t.Errorf("%s is refused, and %v are named", node, named)
			}
		}
		clitest.Run(t, n.URL, "doctor").Want(t, 0, "refuses this node", webhook.ID, "status_403", "allow list")

		for _, key := range []string{"nobody", "key-"} {
			if named := namedWhileRefusing(key); len(named) > 0 {
				t.Errorf("all nodes get the same answer for %q, and %v are named", key, named)
			}
		}
	})
}
