//go:build slow

package main

import (
	"net/http"
	"strconv"
	"strings"
	"testing"

	"github.com/omnisales/edgerelay/relay/server/servertest"
)

func TestLoad_MemoryWithLargeInboundEvents(t *testing.T) {
	t.Setenv("GOGC", "") // the node would inherit it, and keep more garbage
	n := startNode(t, t.TempDir())
	shop := apiOf(n).AddShop(t)

	signedProduct := func(i int, data []byte) (string, http.Header, []byte) {
		lines := servertest.ShopifyHeaders(servertest.ShopSecret, "products/update", strconv.Itoa(i), string(data))

		header := http.Header{}
		for _, line := range lines {
			name, value, _ := strings.Cut(line, ": ")
			header.Set(name, value)
		}
		return "/in/" + shop.ID, header, data
	}
	largeLoad{request: signedProduct}.run(t, n)
}
