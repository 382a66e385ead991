package clustercmd

import (
	"context"
	"fmt"

	"github.com/omnisales/edgerelay/cmd/edgerelay/internal/cli"
	"github.com/omnisales/edgerelay/relay"
	"github.com/omnisales/edgerelay/sdk/client"
)

// expiries reports the API keys and the certificates of webhooks that should be replaced. It only warns, because the
// exit code tells whether the cluster itself works.
func (f *findings) expiries(ctx context.Context, s *cli.Session, allTenants bool) {
	for e, err := range s.ListExpiries(ctx, allTenants) {
		switch {
		case forbidden(err):
			return // tenants reports a missing permission
		case err != nil:
			f.add("expiries", "warning", "not checked: %v", cli.Explain(err))
			return
		}
		*f = append(*f, expiryFinding(e))
	}
}

func expiryFinding(e *client.Expiry) finding {
	check := "webhook " + e.ID
	if e.Kind == "api_key" {
		check = "key " + e.ID
	}
	if e.Tenant != "" && e.Tenant != relay.DefaultTenant.Name {
		check += " of tenant " + e.Tenant
	}

	verb := "expires"
	if e.Expired {
		verb = "expired"
	}
	message := fmt.Sprintf("the %s %s on %s. %s", e.Label, verb, cli.LocalTime(e.ExpiresAt), e.Advice)
	return finding{check, "warning", message}
}
