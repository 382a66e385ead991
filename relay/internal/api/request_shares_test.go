package api

import (
	"crypto/sha256"
	"testing"
	"time"

	"github.com/valyala/fasthttp"

	"github.com/omnisales/edgerelay/relay"
	"github.com/omnisales/edgerelay/relay/internal/access"
	"github.com/omnisales/edgerelay/relay/internal/api/web"
	"github.com/omnisales/edgerelay/relay/webhooks/registry"
)

// A customer whose requests don't end is refused, and other customers are not.
func TestRequestsInProgressAreDividedByOwner(t *testing.T) {
	s := &Server{}
	of := func(customer string) *call {
		r := &web.Request{Tenant: 1, Principal: access.Principal{Customer: customer}}
		return &call{Server: s, Request: r, route: &route{role: read}}
	}
	var leave func()
	for range requestLimit.Total / 4 {
		var err error
		if leave, err = of("a").enter(); err != nil {
			t.Fatal(err)
		}
	}
	if _, err := of("a").enter(); err != errTooManyRequests {
		t.Errorf("beyond the share: %v", err)
	}
	leave()
	for _, customer := range []string{"a", "b", ""} {
		if _, err := of(customer).enter(); err != nil {
			t.Errorf("customer %q: %v", customer, err)
		}
	}
}

type noRemains struct{ MetaWriter }

func (noRemains) FindRemains(uint32, string) (*relay.DeletedWebhook, error) { return nil, nil }

// A customer's changes are limited, but its reads and the tenant's changes are not. The clock stands still.
func TestChangesOfACustomerAreLimited(t *testing.T) {
	opt := bareOptions()
	opt.KeyStore = access.NewKeyStore()
	opt.Registry = registry.New()
	opt.Now = func() time.Time { return time.Unix(1_700_000_000, 0) }

	for _, k := range []relay.Key{{Role: relay.RoleCustomer, Customer: "green"}, {Role: relay.RoleManage}} {
		k.ID, k.Tenant, k.Hash = string(k.Role), 1, sha256.Sum256([]byte(k.Role))
		opt.KeyStore.PutKey(&k)
	}
	opt.Authenticator = access.NewAuthenticator(opt.KeyStore, "", false, opt.Keyring)
	opt.Lease = starting{}
	opt.Meta = noRemains{}

	s := New(opt)
	expect := func(role relay.Role, method string, want int) {
		t.Helper()
		var ctx fasthttp.RequestCtx
		ctx.Request.Header.SetMethod(method)
		ctx.Request.SetRequestURI("/api/webhooks/none")
		ctx.Request.Header.Set("Authorization", "Bearer "+string(role))
		if s.handle(&ctx); ctx.Response.StatusCode() != want {
			t.Fatalf("%s by %s: %s, want %d", method, role, ctx.Response.Body(), want)
		}
	}
	for range customerChanges.Burst {
		expect(relay.RoleCustomer, "DELETE", 404)
		expect(relay.RoleManage, "DELETE", 404)
	}
	expect(relay.RoleCustomer, "DELETE", 429)
	expect(relay.RoleCustomer, "GET", 404)
	expect(relay.RoleManage, "DELETE", 404)
}
