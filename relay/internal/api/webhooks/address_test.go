package webhooks

import (
	"context"
	"errors"
	"net/netip"
	"strings"
	"testing"

	"github.com/omnisales/edgerelay/relay/webhooks/destination"
)

// hosts is a resolver that knows a few names.
type hosts struct{}

func (hosts) LookupNetIP(_ context.Context, _, host string) ([]netip.Addr, error) {
	private, public := netip.MustParseAddr("10.0.0.7"), netip.MustParseAddr("8.8.8.8")
	switch host {
	case "erp.example.com":
		return []netip.Addr{private}, nil
	case "partner.example.com":
		return []netip.Addr{public}, nil
	case "both.example.com":
		return []netip.Addr{private, public}, nil
	}
	return nil, errors.New("no such host")
}

func TestPublicAddressNeedsTLS(t *testing.T) {
	h, plain := withAuth(t, "null")
	for url, refused := range map[string]bool{
		"https://partner.example.com/":          false,
		"http://partner.example.com/":           true,
		"HTTP://Partner.example.com:8080/":      true,
		"http://both.example.com/":              true,
		"http://unknown.example.com/":           true,
		"http://8.8.8.8/":                       true,
		"http://[2606:4700::1]/":                true,
		"kafka://10.0.0.7,8.8.8.8/orders":       true,
		"amqp://partner.example.com/%2F/orders": true,
		"http://erp.example.com/":               false,
		"http://10.0.0.7/":                      false,
		"http://localhost:3000/":                false,
		"http://receiver:3000/":                 false,
		"http://erp.shop.svc.cluster.local/":    false,
	} {
		_, err := changedBy(h, "", plain, `"url":"`+url+`"`)
		if (err != nil) != refused || refused && !strings.Contains(err.Error(), "--allow-unencrypted") {
			t.Errorf("%s: %v", url, err)
		}
	}

	plainLogin := `"auth":` + strings.Replace(oauth2Auth, "https://id.example", "http://partner.example.com", 1)
	if _, err := changedBy(h, "", plain, plainLogin); fieldOf(err) != "auth.token_url" {
		t.Errorf("a token URL without TLS: %v", err)
	}
}

func TestStoredAddressWithoutTLSCanStillBeChanged(t *testing.T) {
	h, plain := withAuth(t, "null")
	h.AllowUnencrypted = true
	stored := mustChange(t, h, "", plain, `"url":"http://partner.example.com/"`)

	h.AllowUnencrypted = false
	mustChange(t, h, "", stored, `"name":"renamed","url":"http://partner.example.com/v2"`)
}

func TestAddressCountsAsTheCustomersOnceItHasChangedIt(t *testing.T) {
	h, w := withAuth(t, "null")
	w.Customer = "c"

	for _, step := range []struct {
		by, change string
		want       destination.Scope
	}{
		{"", `"url":"https://a.example/"`, destination.OfCustomer}, // only sent back
		{"", `"url":"https://erp.example/"`, destination.OfTenant},
		{"c", `"name":"mine","url":"https://erp.example/"`, destination.OfTenant},
		{"c", `"url":"https://erp.example/admin"`, destination.OfCustomer},
		{"", `"url":"https://erp.example/"`, destination.OfTenant},
		{"c", `"auth":` + oauth2Auth, destination.OfCustomer},
		{"", `"url":"https://erp.example/v2"`, destination.OfCustomer}, // the token URL is still the customer's
	} {
		w = mustChange(t, h, step.by, w, step.change)
		if got := destination.ScopeOf(w); got != step.want {
			t.Errorf("after %s by %q, the scope is %d, want %d", step.change, step.by, got, step.want)
		}
	}
}
