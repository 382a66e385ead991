package nodetest_test

import (
	"fmt"
	"io"
	"net"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/omnisales/edgerelay/relay/server/servertest"
)

// beginBatch declares a batch of 8 MiB, and sends only its start.
func beginBatch(t *testing.T, n *servertest.Node, start string) net.Conn {
	conn, err := servertest.Dial(t.Context(), "tcp", strings.TrimPrefix(n.URL, "http://"))
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { conn.Close() })

	const head = "POST /api/events/batch HTTP/1.1\r\nHost: localhost\r\nContent-Type: application/json\r\n" +
		"Content-Length: %d\r\n\r\n"
	go func() {
		fmt.Fprintf(conn, head, 8<<20)
		io.WriteString(conn, start)
	}()
	synctest.Wait()
	return conn
}

func paddedBatch(bytes int) string {
	return `[{"event":"order.created","data":{}}` + strings.Repeat(" ", bytes) + "]"
}

func TestDeclaredLengthsTakeNothingFromOtherRequests(t *testing.T) {
	servertest.Run(t, func(t *testing.T) {
		n := servertest.Start(t)
		for range 100 {
			beginBatch(t, n, strings.Repeat(" ", 20_000))
		}

		began := time.Now()
		n.Must(t, 202, "POST", "/api/events/batch", paddedBatch(7<<20))
		if waited := time.Since(began); waited >= time.Second {
			t.Errorf("the batch has waited for %s", waited)
		}
	})
}

func TestStalledBatchesGiveWayToOneThatArrives(t *testing.T) {
	servertest.Run(t, func(t *testing.T) {
		n := servertest.Start(t)
		nearlyAll := strings.Repeat(" ", 8<<20-1)

		began := time.Now()
		first := beginBatch(t, n, nearlyAll)
		for range 11 { // more than a tenant's part on any machine
			beginBatch(t, n, nearlyAll)
		}
		n.Must(t, 202, "POST", "/api/events/batch", paddedBatch(7<<20))

		if got := statusOn(t, first); got != 408 || time.Since(began) > 5*time.Second {
			t.Errorf("the first sender got %d after %s", got, time.Since(began))
		}
	})
}
