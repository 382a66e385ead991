package webhooks

import (
	"context"
	"net/netip"
	"slices"

	"github.com/omnisales/edgerelay/relay"
	"github.com/omnisales/edgerelay/relay/internal/api/web"
	"github.com/omnisales/edgerelay/relay/webhooks/destination"
)

func tokenURLOf(w *relay.Webhook) string {
	if w.Auth == nil {
		return ""
	}
	return w.Auth.TokenURL
}

// checkEncryption returns an error if a new host would be reached over the internet without TLS. A stored one stays
// valid, so that its webhook can still be changed.
func (in *Input) checkEncryption(was *relay.Webhook) error {
	check := func(field, before, url string) error {
		if in.AllowUnencrypted || sameOrigin(before, url) || !destination.PlainOverInternet(url, in.Resolver) {
			return nil
		}

		kind := destination.KindOf(url)
		message := "must start with " + kind.TLSScheme + "://, because " + kind.Scheme + ":// would send events and " +
			"credentials over the internet as plain text"
		if in.Principal.Customer == "" {
			message += "; if that is intended, start edgerelay with --allow-unencrypted"
		}
		return relay.Invalid(field, message)
	}

	if err := check("url", was.URL, in.Webhook.URL); err != nil {
		return err
	}
	return check("auth.token_url", tokenURLOf(was), tokenURLOf(in.Webhook))
}

// noteAddress records who has entered the webhook's address, because that decides which private addresses it can reach.
// A value that is only sent back doesn't count.
func (in *Input) noteAddress(was *relay.Webhook) {
	w := in.Webhook
	newURL := w.URL != was.URL
	newTokenURL := tokenURLOf(w) != tokenURLOf(was) && tokenURLOf(w) != ""

	switch {
	case in.Principal.Customer != "" && (newURL || newTokenURL):
		w.AddressByTenant = false
	case in.Principal.Customer == "" && w.Customer != "" && newURL:
		// A token URL that stays may be the customer's.
		w.AddressByTenant = w.AddressByTenant || newTokenURL || tokenURLOf(w) == ""
	}

	if MovesCredentials(was, w) {
		w.Local = false
	}
	if !in.IsNew && destination.IsOtherHost(was.URL, w.URL) && in.Node.Registry.HasPluginConfig(w.Ordinal) {
		w.MinRevision++ // the state machine replaces a raised value with a new revision
	}
}

// KeepLocal implements keys.Webhooks.
func (s *Service) KeepLocal(r *web.Request) error {
	if s.Policy.AllowLoopback == nil || !s.Policy.AllowLoopback() {
		return nil // --allow-destinations decides, with and without keys
	}

	isLocal := map[string]bool{} // by host
	deliversLocally := func(t *destination.Target) bool {
		if _, known := isLocal[t.Host]; !known {
			isLocal[t.Host] = slices.ContainsFunc(t.Addresses(s.Resolver), netip.Addr.IsLoopback)
		}
		return isLocal[t.Host]
	}

	for _, tenant := range r.Node.Registry.Tenants() {
		for _, ordinal := range r.Node.Registry.OfTenant(tenant).Ordinals {
			w := r.Node.Registry.Webhook(ordinal)
			if w == nil || !slices.ContainsFunc(hostsOf(w), deliversLocally) {
				continue
			}
			if err := s.markLocal(r, ordinal); err != nil {
				return err
			}
		}
	}
	return nil
}

func hostsOf(w *relay.Webhook) []*destination.Target {
	return append(destination.HostsOf(w.URL), destination.HostsOf(tokenURLOf(w))...)
}

func (s *Service) markLocal(r *web.Request, ordinal uint32) error {
	for try := 0; ; try++ {
		w := r.Node.Registry.Webhook(ordinal)
		if w == nil {
			return nil
		}

		marked := *w
		marked.Local = true
		marked.AddressByTenant = w.Customer != "" // customers have no access before the first key
		if _, err := s.Meta.PutWebhook(context.Background(), &marked); !web.ShouldRepeat(err, try) {
			return err
		}
	}
}
