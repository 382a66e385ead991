package commandtest_test

import (
	"cmp"
	"fmt"
	"net/http"
	"testing"

	"github.com/omnisales/edgerelay/cmd/edgerelay/internal/cli/clitest"
	"github.com/omnisales/edgerelay/relay/server/servertest"
)

func TestDoctorShowsHowFarBackTheDataReaches(t *testing.T) {
	servertest.Run(t, func(t *testing.T) {
		const times = `"data_since":"2025-03-15T12:00:00Z","ids_since":"2025-02-15T12:00:00Z"`
		for shortened, want := range map[string]string{"false": "nothing within", "true": "recognized back to 2025-02"} {
			data := map[string]string{
				"/api/retention": `{` + times + `,"shortened":` + shortened + `}`,
				"/api/cluster": `{"meta_leader":"n1","findings":[],
				"nodes":[{"id":"n1","status":"ready"}]}`,
			}
			node := servertest.NewServer(t, http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
				fmt.Fprintf(w, `{"success":true,"data":%s}`, cmp.Or(data[r.URL.Path], "[]"))
			}))

			clitest.Run(t, node.URL, "doctor").Want(t, 0, "reaches back to 2025-03", want)
		}
	})
}
