package commandtest_test

import (
	"fmt"
	"net/http"
	"strings"
	"testing"

	"github.com/omnisales/edgerelay/cmd/edgerelay/internal/cli/clitest"
	"github.com/omnisales/edgerelay/relay/server/servertest"
)

func TestEmptyListSaysThatDataMayBeMissing(t *testing.T) {
	servertest.Run(t, func(t *testing.T) {
		url := servertest.NewServer(t, http.HandlerFunc(func(w http.ResponseWriter, _ *http.Request) {
			fmt.Fprint(w, `{"success":true,"data":[],"warnings":[{"code":"partition_unavailable","message":"data is missing"}]}`)
		})).URL

		s := clitest.Run(t, url, "events", "list", "--text", "john").Want(t, 0)
		if !strings.Contains(s.Err, "warning: data is missing") {
			t.Errorf("got %q", s.Err)
		}
	})
}
