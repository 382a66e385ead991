package clustercmd

import (
	"net"
	"slices"

	urls "github.com/omnisales/edgerelay/relay/webhooks/destination"
	"github.com/omnisales/edgerelay/sdk/client"
)

// allowsUnencrypted reports whether the operator accepts URLs that cross the internet without TLS. c may be nil.
func allowsUnencrypted(c *client.Cluster) bool {
	return c != nil && slices.ContainsFunc(c.Nodes, func(n client.Node) bool {
		return n.Settings["allow-unencrypted"] == "true"
	})
}

// encryption warns of a webhook whose requests cross the internet as plain text. The node refuses new ones, but stored
// ones keep delivering.
func (c *tenantCheck) encryption(w *client.Webhook) {
	addresses := []string{w.URL}
	if w.Auth != nil && w.Auth.TokenURL != "" {
		addresses = append(addresses, w.Auth.TokenURL)
	}

	for _, url := range addresses {
		origin := urls.OriginOf(url)
		if _, known := c.isPlain[origin]; !known {
			c.isPlain[origin] = urls.PlainOverInternet(url, net.DefaultResolver)
		}

		if c.isPlain[origin] {
			c.add("webhook "+w.ID, "warning", "%s sends to %s, which is not encrypted: change the URL to %s://",
				w.Name, origin, urls.KindOf(url).TLSScheme)
		}
	}
}
