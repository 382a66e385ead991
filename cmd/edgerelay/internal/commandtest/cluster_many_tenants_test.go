package commandtest_test

import (
	"encoding/json"
	"fmt"
	"io"
	"os"
	"strings"
	"testing"

	"github.com/omnisales/edgerelay/cmd/edgerelay/internal/cli"
	"github.com/omnisales/edgerelay/cmd/edgerelay/internal/cli/clitest"
	"github.com/omnisales/edgerelay/relay/server/servertest"
)

// BenchmarkManyTenants measures requests about one tenant, and doctor, on a node with 1,000 and then 10,000 others.
// Each tenant has a key, a portal link, and a paused webhook with a waiting delivery.
func BenchmarkManyTenants(b *testing.B) {
	n := servertest.StartOnDisk(b, b.TempDir(), "--admin-key-file", servertest.AdminKeyFile(b), "--log-level", "error")
	b.Setenv("EDGERELAY_API_KEY", servertest.AdminKey)
	call := func(b *testing.B, tenant, method, path, body string) (id string) {
		resp, text := n.Fetch(b, method, path, body, "Content-Type: application/json", "Edgerelay-Tenant: "+tenant,
			servertest.Key{Key: servertest.AdminKey}.Header())
		if resp.StatusCode >= 300 {
			b.Fatalf("%s %s: %s", method, path, text)
		}
		var answer struct{ Data struct{ ID string } }
		if method == "POST" && json.NewDecoder(strings.NewReader(text)).Decode(&answer) != nil {
			b.Fatalf("%s %s: %s", method, path, text)
		}
		return answer.Data.ID
	}
	const (
		key     = `{"name":"k","role":"read"}`
		link    = `{"customer":"cus_1"}`
		webhook = `{"name":"w","url":"https://example.com/","events":["*"],"paused":true}`
	)
	createAndDelete := func(path, body string) func(*testing.B) {
		return func(b *testing.B) { call(b, "shop-0", "DELETE", path+"/"+call(b, "shop-0", "POST", path, body), "") }
	}
	list := func(path string) func(*testing.B) { return func(b *testing.B) { call(b, "shop-0", "GET", path, "") } }
	doctor := func(args ...string) func(*testing.B) {
		return func(b *testing.B) {
			if code := clitest.Execute(b.Context(), n.URL, &cli.Terminal{Out: io.Discard, Err: os.Stderr}, args...); code != 0 {
				b.Fatalf("exit code %d", code)
			}
		}
	}
	tenants := 0
	for _, size := range []int{1000, 10_000} {
		for ; tenants < size; tenants++ {
			name := fmt.Sprint("shop-", tenants)
			call(b, "default", "POST", "/api/tenants", `{"name":"`+name+`"}`)
			call(b, name, "POST", "/api/keys", key)
			call(b, name, "POST", "/api/portal-links", link)
			call(b, name, "POST", "/api/webhooks", webhook)
			call(b, name, "POST", "/api/events", servertest.Order)
		}
		for _, c := range []struct {
			name string
			do   func(*testing.B)
		}{
			{"tenant", func(b *testing.B) {
				call(b, "default", "POST", "/api/tenants", `{"name":"new"}`)
				call(b, "default", "DELETE", "/api/tenants/new", "")
			}},
			{"key", createAndDelete("/api/keys", key)},
			{"link", createAndDelete("/api/portal-links", link)},
			{"webhook", createAndDelete("/api/webhooks", webhook)},
			{"publish", func(b *testing.B) { call(b, "shop-1", "POST", "/api/events", servertest.Order) }},
			{"list-tenants", list("/api/tenants")},
			{"list-keys", list("/api/keys")},
			{"list-links", list("/api/portal-links")},
			{"list-webhooks", list("/api/webhooks")},
			{"list-problems", list("/api/problems")},
			{"doctor-one", doctor("doctor", "--tenant", "shop-0")},
			{"doctor-all", doctor("doctor")},
		} {
			b.Run(fmt.Sprint(size, "/", c.name), func(b *testing.B) {
				for b.Loop() {
					c.do(b)
				}
			})
		}
	}
}
