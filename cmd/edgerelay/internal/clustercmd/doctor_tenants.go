package clustercmd

import (
	"context"
	"net/http"
	"sync"
	"sync/atomic"

	"github.com/omnisales/edgerelay/cmd/edgerelay/internal/cli"
	"github.com/omnisales/edgerelay/relay"
	"github.com/omnisales/edgerelay/sdk/client"
)

// tenantsAtOnce is the number of tenants that doctor checks at the same time.
const tenantsAtOnce = 8

// tenantCheck is what doctor finds in one tenant.
type tenantCheck struct {
	*client.Client
	name        string // "" if the key decides
	found       findings
	all, active int             // webhooks
	plugins     map[string]bool // the plugins of the webhooks, such as cents or cents@2
	isPlain     map[string]bool // whether an origin is reached without TLS over the internet; nil: that is allowed
	forbidden   bool
	failed      bool
}

// tenants checks the webhooks of every tenant that the key and --tenant allow.
func (f *findings) tenants(ctx context.Context, s *cli.Session, r *cli.Connection, allowsUnencrypted bool) {
	checks, err := tenantChecks(ctx, s, r)
	if err != nil {
		f.add("tenants", "failed", "cannot be listed: %v", cli.Explain(err))
		return
	}
	for _, c := range checks {
		if !allowsUnencrypted {
			c.isPlain = map[string]bool{}
		}
	}

	var next atomic.Int64
	var failed atomic.Bool // if one tenant fails, the others would too
	var workers sync.WaitGroup
	for range min(tenantsAtOnce, len(checks)) {
		workers.Go(func() {
			for !failed.Load() {
				i := int(next.Add(1)) - 1
				if i >= len(checks) {
					return
				}
				if checks[i].run(ctx); checks[i].failed {
					failed.Store(true)
				}
			}
		})
	}
	workers.Wait()

	var all, active int
	for _, c := range checks {
		if c.forbidden {
			f.add("webhooks", "warning", "not checked: this needs a key that may read")
			return
		}
		*f = append(*f, c.found...)
		all += c.all
		active += c.active
	}

	switch unchecked := len(checks) - int(next.Load()); {
	case failed.Load() && unchecked > 0:
		f.add("webhooks", "failed", "%d more tenants were not checked", unchecked)
	case failed.Load():
	case len(checks) > 1:
		f.add("webhooks", "ok", "%d of %d are active, in %d tenants", active, all, len(checks))
	default:
		f.add("webhooks", "ok", "%d of %d are active", active, all)
	}
}

// tenantChecks returns a check for each tenant. Only an admin key can list the tenants: any
// other key has one.
func tenantChecks(ctx context.Context, s *cli.Session, r *cli.Connection) ([]*tenantCheck, error) {
	one := []*tenantCheck{{Client: s.Client, name: r.Tenant}}
	if r.Tenant != "" {
		return one, nil
	}
	transport, err := r.Transport()
	if err != nil {
		return nil, err
	}
	transport.MaxIdleConnsPerHost = tenantsAtOnce
	var checks []*tenantCheck
	for tenant, err := range s.ListTenants(ctx) {
		if forbidden(err) {
			return one, nil
		}
		if err != nil {
			return nil, err
		}
		c, err := r.Client(tenant.Name, client.Options{HTTP: &http.Client{Transport: transport}})
		if err != nil {
			return nil, err
		}
		checks = append(checks, &tenantCheck{Client: c, name: tenant.Name})
	}
	return checks, nil
}

func (c *tenantCheck) run(ctx context.Context) {
	c.webhooks(ctx)
	if !c.forbidden && !c.failed {
		c.attention(ctx)
		c.scripts(ctx)
	}
}

// add adds a finding. It names the tenant unless it is the default one.
func (c *tenantCheck) add(check, status, format string, values ...any) {
	if c.name != "" && c.name != relay.DefaultTenant.Name {
		check += " of tenant " + c.name
	}
	c.found.add(check, status, format, values...)
}

// webhooks counts the webhooks, and notes their plugins.
func (c *tenantCheck) webhooks(ctx context.Context) {
	c.plugins = map[string]bool{}
	for w, err := range c.ListWebhooks(ctx) {
		if forbidden(err) {
			c.forbidden = true
			return
		}
		if err != nil {
			c.failed = true
			c.add("webhooks", "failed", "cannot be listed: %v", cli.Explain(err))
			return
		}
		c.all++
		if w.IsActive && c.isPlain != nil {
			c.encryption(w)
		}
		for _, use := range w.Plugins {
			c.plugins[use.Name] = true
		}
		if w.State.Summary == "active" {
			c.active++
		}
	}
}
