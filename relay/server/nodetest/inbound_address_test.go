package nodetest_test

import (
	"bufio"
	"fmt"
	"io"
	"net"
	"net/http"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/omnisales/edgerelay/relay/server/servertest"
)

// publicShop is an endpoint of a node with --inbound-addr.
type publicShop struct {
	servertest.Inbound
	node    *servertest.Node
	address string
}

func startPublicShop(t *testing.T, flags ...string) publicShop {
	address := servertest.FreeAddress()
	n := servertest.Start(t, append(flags, "--inbound-addr", address)...)
	return publicShop{n.AddShop(t), n, address}
}

// begin sends the start of a request. rest follows its first headers.
func (s publicShop) begin(t *testing.T, rest string) net.Conn {
	conn, err := servertest.Dial(t.Context(), "tcp", s.address)
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { conn.Close() })

	go io.WriteString(conn, "POST /in/"+s.ID+" HTTP/1.1\r\nHost: shop\r\n"+rest)
	return conn
}

func (s publicShop) sendOrder(t *testing.T, status, size int) {
	t.Helper()
	body := `{"note":"` + strings.Repeat("a", size) + `"}`
	s.Send(t, status, body, servertest.ShopifyHeaders(servertest.ShopSecret, "orders/create", "1", body)...)
}

func statusOn(t *testing.T, conn net.Conn) int {
	resp, err := http.ReadResponse(bufio.NewReader(conn), nil)
	if err != nil {
		t.Fatal(err)
	}
	defer resp.Body.Close()
	return resp.StatusCode
}

const wrongSignature = "X-Shopify-Hmac-Sha256: AAAA\r\n"

func TestInboundAddressServesNothingElse(t *testing.T) {
	servertest.Run(t, func(t *testing.T) {
		shop := startPublicShop(t)
		public := servertest.API{URL: "http://" + shop.address}
		if shop.Inbound != shop.At(public) {
			t.Errorf("the URL is %s", shop.URL)
		}
		shop.sendOrder(t, 200, 10)

		for _, path := range []string{"/", "/api/inbound", "/in/../api/events", "/metrics", "/webhooks", "/docs"} {
			for _, method := range []string{"GET", "POST"} {
				if resp, text := public.Fetch(t, method, path, ""); resp.StatusCode != 404 {
					t.Errorf("%s %s: %s", method, path, text)
				}
			}
		}
	})
}

func TestInboundURLMayHaveABasePathASlashAndAQuery(t *testing.T) {
	servertest.Run(t, func(t *testing.T) {
		n := servertest.Start(t, "--public-url", "https://example.com/hooks")
		shop := publicShop{Inbound: n.AddShop(t)}

		shop.URL = n.URL + strings.TrimPrefix(shop.URL, "https://example.com") + "/?shop=1&shop=2"
		shop.sendOrder(t, 200, 10)
	})
}

func TestInboundRefusalsDontWaitForTheBody(t *testing.T) {
	servertest.Run(t, func(t *testing.T) {
		shop := startPublicShop(t, "--max-event-bytes", "2000")
		endless := "Transfer-Encoding: chunked\r\n\r\nffffff\r\n" + strings.Repeat("a", 100_000)
		began := time.Now()

		for rest, want := range map[string]int{
			"Content-Length: 50000\r\n\r\n": 401,
			endless:                         401,
			wrongSignature + "Content-Length: 5000000\r\n\r\n": 413,
			wrongSignature + endless:                           413,
		} {
			if got := statusOn(t, shop.begin(t, rest)); got != want || time.Since(began) > time.Second {
				t.Errorf("%.70q: %d after %s", rest, got, time.Since(began))
			}
		}
		shop.sendOrder(t, 413, 100_000)
	})
}

func TestInboundBodyMayComeInChunks(t *testing.T) {
	servertest.Run(t, func(t *testing.T) {
		shop := startPublicShop(t)
		const body = `{"note":"😀"}`

		rest := strings.Join(servertest.ShopifyHeaders(servertest.ShopSecret, "orders/create", "1", body), "\r\n")
		rest += "\r\nTransfer-Encoding: chunked\r\n\r\n"
		for i := range len(body) {
			rest += "1\r\n" + body[i:i+1] + "\r\n"
		}

		if got := statusOn(t, shop.begin(t, rest+"0\r\n\r\n")); got != 200 {
			t.Errorf("status %d", got)
		}
	})
}

func TestInboundSendersThatStallGiveWay(t *testing.T) {
	for name, c := range map[string]struct{ senders, sent int }{"connections": {2100, 1}, "memory": {110, 2<<20 + 1}} {
		t.Run(name, func(t *testing.T) {
			servertest.Run(t, func(t *testing.T) {
				shop := startPublicShop(t)
				stalled := fmt.Sprintf("%sContent-Length: %d\r\n\r\n", wrongSignature, 3<<20)
				stalled += strings.Repeat(" ", c.sent)

				first := shop.begin(t, stalled)
				began := time.Now()
				for range c.senders {
					synctest.Wait()
					shop.begin(t, stalled)
				}
				shop.sendOrder(t, 200, 900_000)

				if got := statusOn(t, first); got != 408 || time.Since(began) > 5*time.Second {
					t.Errorf("the first sender got %d after %s", got, time.Since(began))
				}
			})
		})
	}
}

func TestInboundSecretThatIsRevokedDuringARequest(t *testing.T) {
	servertest.Run(t, func(t *testing.T) {
		shop := startPublicShop(t)
		headers := strings.Join(servertest.ShopifyHeaders(servertest.ShopSecret, "orders/create", "1", "{}"), "\r\n")

		statusAfter := func(change string) int {
			conn := shop.begin(t, headers+"\r\nContent-Length: 2\r\n\r\n{")
			synctest.Wait()
			shop.node.Must(t, 200, "PATCH", "/api/inbound/shop", change)
			io.WriteString(conn, "}")
			return statusOn(t, conn)
		}

		if got := statusAfter(`{"secret":"new"}`); got != 200 {
			t.Errorf("status %d with the previous secret", got)
		}
		if got := statusAfter(`{"previous_secret_expires_at":1}`); got != 401 {
			t.Errorf("status %d with the revoked secret", got)
		}
	})
}
