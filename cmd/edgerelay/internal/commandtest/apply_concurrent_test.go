package commandtest_test

import (
	"sync"
	"testing"

	"github.com/omnisales/edgerelay/cmd/edgerelay/internal/cli/clitest"
	"github.com/omnisales/edgerelay/relay/server/servertest"
)

func TestSimultaneousRunsAllSucceed(t *testing.T) {
	servertest.Run(t, func(t *testing.T) {
		c := servertest.StartCluster(t, 3) // requests to one node would wait at a mutex, which stops virtual time
		apply(t, c.Node(0), ordersWith("description: old")).Want(t, 0)
		changed := ordersWith("description: new")

		var wg sync.WaitGroup
		results := make([]clitest.Result, 3)
		for i := range results {
			wg.Go(func() { results[i] = apply(t, c.Node(i), changed) })
		}
		wg.Wait()

		for _, r := range results {
			r.Want(t, 0)
		}
		apply(t, c.Node(0), changed).Want(t, 0, noChanges)
	})
}
