// Package expiry finds the API keys and the certificates of webhooks that expire soon or have expired. The API, and so
// doctor and the admin UI, and the metrics all report its result. Each node reports its own certificates itself.
package expiry

import (
	"cmp"
	"fmt"
	"math"
	"slices"
	"time"

	"github.com/omnisales/edgerelay/relay"
	"github.com/omnisales/edgerelay/relay/input/certs"
	"github.com/omnisales/edgerelay/relay/internal/access"
	"github.com/omnisales/edgerelay/relay/webhooks/registry"
)

const (
	day = 24 * time.Hour

	// minNotice applies however short the lifetime is, because people replace these keys and certificates by hand.
	minNotice = 14 * day
	// idleTime is how long a key counts as used after its last request. It covers monthly jobs.
	idleTime = 35 * day
	// aftermath is how long something that has expired is reported if nothing shows that it is still needed.
	aftermath = 7 * day
)

// Kind says what expires. It is a label of metrics.
type Kind string

// The kinds of things that expire.
const (
	APIKey            Kind = "api_key"
	ClientCertificate Kind = "client_certificate"
	CACertificate     Kind = "ca_certificate"
)

// Item is a key or a certificate that should be replaced.
type Item struct {
	certs.Validity
	Kind     Kind
	Tenant   uint32 // 0 for a key of the cluster
	ID, Name string // of the key or the webhook
}

// Position returns a text that sorts in the order of Find.
func (i Item) Position() string {
	return fmt.Sprintf("%s %s %s", relay.FormatTime(i.Until.Unix()), i.ID, i.Kind)
}

// Find returns what should be replaced in the selected tenants, starting with the item that expires first. The keys of
// the cluster have the tenant 0.
func Find(keys *access.KeyStore, webhooks *registry.Registry, selected func(tenant uint32) bool, now time.Time) []Item {
	own := slices.DeleteFunc(keys.Keys("", math.MaxInt), func(k *relay.Key) bool { return !selected(k.Tenant) })
	items := dueKeys(own, now)

	for _, c := range webhooks.Certificates(selected) {
		if c.Client != nil && isDue(*c.Client, now) {
			items = append(items, Item{*c.Client, ClientCertificate, c.Tenant, c.WebhookID, c.WebhookName})
		}
		if ca, ok := dueCA(c.CAs, now); ok {
			items = append(items, Item{ca, CACertificate, c.Tenant, c.WebhookID, c.WebhookName})
		}
	}

	slices.SortFunc(items, func(a, b Item) int {
		return cmp.Or(a.Until.Compare(b.Until), cmp.Compare(a.ID, b.ID), cmp.Compare(a.Kind, b.Kind))
	})
	return items
}

func isDue(v certs.Validity, now time.Time) bool {
	return v.Until.Sub(now) <= max(v.Notice(), minNotice)
}

// dueCA returns the first CA of a bundle that should be replaced. The receiver may need any of them, but not one that
// expired long ago while the bundle has a later one.
func dueCA(bundle []certs.Validity, now time.Time) (certs.Validity, bool) {
	for i, ca := range bundle {
		isLeftOver := now.Sub(ca.Until) > aftermath && i < len(bundle)-1
		if isDue(ca, now) && !isLeftOver {
			return ca, true
		}
	}
	return certs.Validity{}, false
}

// dueKeys returns the keys that should be replaced. keys must start with the newest.
func dueKeys(keys []*relay.Key, now time.Time) (items []Item) {
	type user struct {
		tenant uint32
		name   string
	}
	newerUse := map[user]int64{} // the last use of the keys that were seen so far

	for _, k := range keys {
		u := user{k.Tenant, k.Name}
		v := certs.Validity{From: time.Unix(k.CreatedAt, 0), Until: time.Unix(k.ExpiresAt, 0)}
		if k.ExpiresAt != 0 && isDue(v, now) && isInUse(k, newerUse[u], now) {
			items = append(items, Item{v, APIKey, k.Tenant, k.ID, k.Name})
		}
		newerUse[u] = max(newerUse[u], k.LastUsedAt)
	}
	return items
}

// isInUse reports whether a client still depends on a key. Requests that were refused because of the expiry count as
// uses. successorUsedAt is the last use of a newer key with the same name, in unix seconds.
func isInUse(k *relay.Key, successorUsedAt int64, now time.Time) bool {
	lastUse := time.Unix(k.LastUsedAt, 0)
	isReplaced := time.Unix(successorUsedAt, 0).Sub(lastUse) > day
	if isReplaced {
		return false
	}

	if k.Expired(now.Unix()) {
		return now.Sub(lastUse) <= aftermath
	}
	return now.Sub(lastUse) <= idleTime
}
