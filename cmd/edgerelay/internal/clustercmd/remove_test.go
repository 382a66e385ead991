package clustercmd_test

import (
	"fmt"
	"net/http"
	"net/http/httptest"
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
