package commandtest_test

import (
	"cmp"
	"fmt"
	"net/http"
	"strings"
	"testing"

	"github.com/omnisales/edgerelay/cmd/edgerelay/internal/cli/clitest"
	"github.com/omnisales/edgerelay/relay/server/servertest"
)

func TestDoctorNamesUsedScriptsWithAnOldEngine(t *testing.T) {
	servertest.Run(t, func(t *testing.T) {
		const current = `{"name":"pinned","version":3,"used_by":["w1"]}`
		answers := map[string]string{
			"/api/cluster": `{"meta_leader":"n1","findings":[],
				"nodes":[{"id":"n1","status":"ready"}],"partitions":[]}`,
			"/api/tenants": `[{"name":"shop"}]`,
			"/api/webhooks": `[{"id":"w1","status":"active",
				"plugins":[{"name":"cents"},{"name":"mask@1"},{"name":"pinned@2"},{"name":"pinned"}]}]`,
			"/api/plugins": `[{"name":"cents","version":4,"old_engine":true,"used_by":["w1"]},
				{"name":"mask","version":1,"old_engine":true,"used_by":["w1"]},
				{"name":"unused","version":1,"old_engine":true},` + current + `]`,
			"/api/plugins/pinned/versions": `[` + current + `,{"name":"pinned","version":2,"old_engine":true,"used_by":["w1"]},
				{"name":"pinned","version":1,"old_engine":true}]`,
		}
		server := servertest.NewServer(t, http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
			answer := answers[r.URL.Path]
			if answer == "" && strings.HasPrefix(r.URL.Path, "/api/plugins") {
				t.Errorf("a needless request for %s", r.URL.Path)
			}
			fmt.Fprintf(w, `{"success":true,"data":%s,"next_cursor":null}`, cmp.Or(answer, "[]"))
		}))
		s := clitest.Run(t, server.URL, "doctor").Want(t, 0,
			"again, run edgerelay plugins pull cents@4 --tenant shop && edgerelay plugins push cents@4.js --tenant shop\n",
			"name the new version in its webhooks. With --plugin, repeat the configuration", "To upload it, run edgerelay plugins pull mask@1",
			"pinned@2 runs with the JavaScript engine of an earlier release. The current one is faster. Name a version")
		if strings.Count(s.Out, "earlier release") != 3 {
			t.Error(s.Out)
		}
	})
}
