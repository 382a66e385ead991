package webhookcmd

import (
	"maps"
	"slices"

	"github.com/omnisales/edgerelay/cmd/edgerelay/internal/cli"
	"github.com/omnisales/edgerelay/sdk/client"
)

// lossesOf returns what an update removes from a webhook although no flag names it.
func lossesOf(w *client.Webhook, f client.WebhookFields) (losses cli.Losses) {
	if f.Headers != nil {
		removed := withoutHeaders(w.Headers, slices.Collect(maps.Keys(f.Headers))...)
		losses.Add("headers", slices.Sorted(maps.Keys(removed)), "--add-header and --remove-header keep the others")
	}

	losses.AddList("events", w.Events, f.Events)
	losses.AddList("channels", w.Channels, f.Channels)
	losses.AddList("ip_whitelist", w.IPWhitelist, f.IPWhitelist)
	losses.AddList("signing", w.Signing, f.Signing)
	if w.LatestOnly != nil && f.LatestOnly != nil {
		losses.AddList("latest_only.events", w.LatestOnly.Events, f.LatestOnly.Events)
	}
	losses.AddObject("tls", w.TLS, f.TLS)
	losses.AddObject("auth", w.Auth, f.Auth)
	losses.AddObject("signature", w.Signature, f.Signature)
	losses.AddBurst("--burst", w.RateLimit, f.RateLimit)
	losses.AddPlugins("the webhook", "--plugin", w.Plugins, f.Plugins)
	return losses
}
