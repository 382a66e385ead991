package webhooks

import (
	"fmt"
	"math"
	"net/netip"
	"slices"
	"time"

	"github.com/omnisales/edgerelay/relay"
	"github.com/omnisales/edgerelay/relay/webhooks/destination"
	"github.com/omnisales/edgerelay/relay/webhooks/retry"
)

func (in *Input) warn(code, field, message string) {
	in.Warnings = append(in.Warnings, relay.Warning{Code: code, Field: field, Message: in.ShownError(message)})
}

// addWarnings adds warnings about settings that are allowed but probably wrong. It only checks settings that the
// request contains, so changing the name does not repeat warnings about the URL.
func (in *Input) addWarnings() {
	for _, check := range []struct {
		warn   func()
		fields []string
	}{
		{in.warnAddress, []string{"url", "ip_whitelist"}},
		{in.warnTLS, []string{"url", "tls"}},
		{in.warnFormat, []string{"url", "format"}},
		{in.warnTokenURL, []string{"auth"}},
		{in.warnRetries, []string{"retry", "max_retries"}},
		{in.warnRate, []string{"rate_limit"}},
		{in.warnBatch, []string{"batch"}},
		{in.warnLatestTypes, []string{"latest_only", "events"}},
		{in.warnLatestPlugins, []string{"latest_only", "plugins"}},
		{in.warnEvents, []string{"events"}},
		{in.warnFilter, []string{"filter", "events"}},
		{in.warnChannels, []string{"channels"}},
		{in.warnPlugins, []string{"plugins"}},
	} {
		if slices.ContainsFunc(check.fields, func(f string) bool { return in.Given[f] }) {
			check.warn()
		}
	}
}

func (in *Input) warnAddress() {
	hosts := destination.HostsOf(in.Webhook.URL)
	allowed, err := destination.ParseWhitelist(in.Webhook.IPWhitelist)
	if err != nil || len(hosts) == 0 {
		return
	}

	t := hosts[0] // the other brokers of a cluster are usually in the same network
	ip := addressIn(t)
	policy := in.Policy.For(destination.ScopeOf(in.Webhook))
	for i, p := range allowed {
		if policy.AlwaysRefused(p) {
			in.warn("ip_unreachable", "ip_whitelist", "ip_whitelist contains "+in.Webhook.IPWhitelist[i]+", but edgerelay is not allowed to deliver there")
		}
	}
	switch {
	case !ip.IsValid() && in.Policy.ProxyResolves && len(allowed) > 0:
		in.warn("destination_refused", "ip_whitelist", "deliveries will fail: ip_whitelist can't be checked, because the egress proxy resolves the host of url")
	case !ip.IsValid():
	case policy.Check(ip, nil) != nil:
		in.warn("destination_refused", "url", "deliveries to url will fail: "+policy.Check(ip, nil).Error())
	case t.IP.IsValid() && policy.Check(ip, allowed) != nil:
		in.warn("destination_refused", "ip_whitelist", "deliveries will fail: ip_whitelist doesn't contain "+ip.String()+", the address in url")
	}
	if kind := destination.KindOf(in.Webhook.URL); !t.TLS && !isNear(ip) {
		in.warn("insecure_url", "url",
			"url uses "+kind.Scheme+"://, which is not encrypted; use "+kind.TLSScheme+":// in production")
	}
}

// warnFormat warns if a chat service would refuse the events, because it expects messages.
func (in *Input) warnFormat() {
	t, err := destination.ParseURL(in.Webhook.URL, false)
	if err == nil && t.Host == slackHost && in.Webhook.Format == "" && len(in.Webhook.Plugins) == 0 {
		in.warn("format_refused", "format", "deliveries will fail: Slack refuses the JSON of events; set format to slack")
	}
}

// addressIn returns the address in a URL, or an invalid one if the URL has a host name.
func addressIn(t *destination.Target) netip.Addr {
	if t.Host == "localhost" {
		return netip.AddrFrom4([4]byte{127, 0, 0, 1})
	}
	return t.IP
}

// isNear reports whether requests to an address stay in the operator's network.
func isNear(ip netip.Addr) bool { return ip.IsLoopback() || ip.IsPrivate() }

// warnRetries warns if the retries of a failing delivery take too long.
func (in *Input) warnRetries() {
	whole := retry.Schedule{MaxRetries: in.Webhook.MaxRetries, Retry: in.Webhook.Retry}.Span() + in.Webhook.Delay()
	if kept := in.Node.Retention(); whole > kept {
		in.warn("retry_exceeds_retention", "retry", fmt.Sprintf("the retry schedule is too long: "+
			"the last of %d attempts would be made after %s, but deliveries fail after %s, "+
			"the retention of events; shorten the schedule",
			in.Webhook.MaxRetries, whole.Round(time.Minute), kept))
	}
}

// warnRate warns about a burst that is too small for the rate. Attempts start at timers, which have a resolution of a
// millisecond at best.
func (in *Input) warnRate() {
	if l := in.Webhook.RateLimit; l != nil && l.PerSecond > float64(500*l.Burst) {
		in.warn("rate_unreachable", "rate_limit.burst", fmt.Sprintf("rate_limit.burst is %d, "+
			"which allows only about %d deliveries per second; set it to at least %.0f or leave it out",
			l.Burst, 500*l.Burst, math.Ceil(l.PerSecond/500)))
	}
}

// warnEvents warns if a webhook gets both events and system events. A failing receiver would not get the system event
// about its failure.
func (in *Input) warnEvents() {
	isOrdinary := func(pattern string) bool { return !relay.Reserved(pattern) }
	i := slices.IndexFunc(in.Webhook.Events, relay.Reserved)
	if i >= 0 && slices.ContainsFunc(in.Webhook.Events, isOrdinary) {
		in.warn("notices_with_events", "events",
			"events contains the system event "+in.Webhook.Events[i]+", which can't be delivered while this same "+
				"receiver is failing; create a separate webhook for system events")
	}
}
