package commandtest_test

import (
	"fmt"
	"io"
	"net/http"
	"strings"
	"testing"

	"github.com/omnisales/edgerelay/cmd/edgerelay/internal/cli/clitest"
	"github.com/omnisales/edgerelay/relay/server/servertest"
)

func TestVerifyWaitsForTheResultAndFailsUnlessAllIsEqual(t *testing.T) {
	for _, c := range []struct {
		status, group, prints string
		code                  int
	}{
		{"ok", `"replicas":[["a","b","c"]]`, "a, b, c", 0},
		{"mismatch", `"replicas":[["a","b"],["c"]]`, "a, b against c", 1},
		{"damaged", `"replicas":[["a","b"]],"unchecked":["c"]`, "/docs/recovery#damaged-data", 1},
		{"incomplete", `"replicas":[["a","b"]],"unchecked":["c"]`, "a, b (not checked: c)", 1},
	} {
		server := servertest.NewServer(t, http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
			status := "running"
			if body, _ := io.ReadAll(r.Body); strings.Contains(string(body), `"resume":true`) {
				status = c.status
			}
			w.Header().Set("Content-Type", "application/json")
			fmt.Fprintf(w, `{"success":true,"data":{"status":%q,"groups":[{"partition":2,%s}]}}`, status, c.group)
		}))

		clitest.Run(t, server.URL, "cluster", "verify").Want(t, c.code, "partition 2", c.prints)
		clitest.Run(t, server.URL, "cluster", "verify", "-o", "json").Want(t, c.code, `"`+c.status+`"`)
	}
}
