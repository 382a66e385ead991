package webhookcmd_test

import (
	"strings"
	"testing"

	"github.com/omnisales/edgerelay/cmd/edgerelay/internal/cli/clitest"
	"github.com/omnisales/edgerelay/relay/server/servertest"
)

func TestBatchFlagsChangeOnlyTheirOwnLimit(t *testing.T) {
	servertest.Run(t, func(t *testing.T) {
		n := servertest.Start(t)
		clitest.Run(t, n.URL, "webhooks", "create", "--name=shop", "--url=https://a.example/", "--events=*", "--batch").
			Want(t, 0, "at most 100 events, 102400 bytes and 1000 ms")
		for _, c := range []struct{ flags, want string }{
			{"--batch-wait 0", "at most 100 events, 102400 bytes and 0 ms"},
			{"--batch-events 5", "at most 5 events, 102400 bytes and 0 ms"},
			{"--batch-bytes 2048", "at most 5 events, 2048 bytes and 0 ms"},
			{"--batch", "at most 5 events, 2048 bytes and 0 ms"},
			{"--no-batch -o json", `"batch":null`},
			{"--batch-events 7", "at most 7 events, 102400 bytes and 1000 ms"},
			{"--clear batch -o json", `"batch":null`},
		} {
			clitest.Run(t, n.URL, strings.Fields("webhooks update shop "+c.flags)...).Want(t, 0, c.want)
		}
		clitest.Run(t, n.URL, "webhooks", "update", "shop", "--no-batch", "--batch-wait=0").Want(t, 2, "either --no-batch")
	})
}
