package token

import (
	"time"

	"github.com/omnisales/edgerelay/relay"
)

// TryNow ends the pause that a webhook's identity provider has asked for.
func (c *Cache) TryNow(w *relay.Webhook) {
	var own []*client
	c.mu.Lock()
	for key, s := range c.sources {
		sameProvider := key.url == w.Auth.TokenURL || s.role != nil && key.role.arn == w.Auth.RoleARN
		if key.tenant == w.Tenant && key.id == w.Auth.User && sameProvider {
			own = append(own, s)
		}
	}
	c.mu.Unlock()

	for _, s := range own {
		s.mu.Lock()
		s.notBefore = time.Time{}
		s.askedUntil = time.Time{}
		s.mu.Unlock()
	}
}
