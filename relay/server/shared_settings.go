package server

import (
	"cmp"
	"fmt"
	"net/url"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/omnisales/edgerelay/relay/webhooks/retry"
)

// notSet is the value of a shared setting whose flag is empty.
const notSet = "not set"

// sharedSettings returns the settings in use that must be the same on all nodes.
func (n *Node) sharedSettings() map[string]string { return n.live.Load().sharedSettings() }

// sharedSettings returns the settings that must be the same on all nodes, by flag. Equal settings have equal texts,
// however they were written. The texts must not change between releases, because doctor compares them.
func (c *Config) sharedSettings() map[string]string {
	retentionBytes := notSet
	if c.RetentionBytes > 0 {
		retentionBytes = strconv.FormatInt(int64(c.RetentionBytes), 10)
	}

	return map[string]string{
		"public-url":            publicURLText(c.PublicURL),
		"max-event-bytes":       strconv.Itoa(c.eventLimit()),
		"strict-numbers":        strconv.FormatBool(c.StrictNumbers),
		"retention":             durationText(time.Duration(c.Retention)),
		"retention-bytes":       retentionBytes,
		"max-backlog":           strconv.Itoa(c.MaxBacklog),
		"evidence-bytes":        strconv.Itoa(c.EvidenceBytes),
		"default-retry":         scheduleText(retry.Schedule(c.DefaultRetry)),
		"max-retry-after":       durationText(c.MaxRetryAfter),
		"require-https":         strconv.FormatBool(c.RequireHTTPS),
		"allow-destinations":    networksText(c.AllowDestinations),
		"egress-proxy-resolves": strconv.FormatBool(c.EgressResolves),
		"aws-roles":             cmp.Or(strings.Join(slices.Sorted(slices.Values(c.AWSRoles)), ","), notSet),
		"smtp-from":             cmp.Or(c.SMTPFrom, notSet),
		"replace-dead-after":    durationText(time.Duration(c.ReplaceDead)),
		"plugin-module-bytes":   strconv.Itoa(c.PluginModuleBytes),
		"plugin-memory-bytes":   strconv.FormatInt(c.PluginMemoryBytes, 10),
		"plugin-fuel":           strconv.FormatInt(c.PluginFuel, 10),

		"allow-unencrypted":           strconv.FormatBool(c.AllowUnencrypted),
		"allow-rsa-key-exchange":      strconv.FormatBool(c.AllowRSAKeyExchange),
		"allow-customer-destinations": networksText(c.AllowCustomerDestinations),

		"oidc-issuer":       publicURLText(c.issuer()),
		"oidc-client-id":    cmp.Or(c.OIDCClientID, notSet),
		"oidc-roles":        c.grantsText(),
		"oidc-groups-claim": c.OIDCGroupsClaim,
		"oidc-scopes":       cmp.Or(strings.Join(slices.Sorted(slices.Values(c.OIDCScopes)), ","), notSet),

		// These URLs may contain passwords, and each zone may have its own server.
		"egress-proxy": whetherSet(c.EgressProxy),
		"smtp-url":     whetherSet(c.SMTPURL),
	}
}

func whetherSet(value string) string {
	if value == "" {
		return notSet
	}
	return "set"
}

// publicURLText returns a URL without the parts that may hold credentials.
func publicURLText(value string) string {
	u, err := url.Parse(value)
	if value == "" || err != nil {
		return notSet
	}
	return u.Scheme + "://" + strings.ToLower(u.Host) + strings.TrimRight(u.Path, "/")
}

func durationText(d time.Duration) string {
	const day = 24 * time.Hour

	switch {
	case d > day && d%day == 0:
		return fmt.Sprintf("%dd", d/day)
	case d > 0 && d%time.Hour == 0:
		return fmt.Sprintf("%dh", d/time.Hour)
	}
	return d.String()
}

func scheduleText(s retry.Schedule) string {
	return fmt.Sprintf("max_retries=%d,initial_delay_ms=%d,max_delay_ms=%d,multiplier=%g,jitter=%g",
		s.MaxRetries, s.Retry.InitialDelayMS, s.Retry.MaxDelayMS, s.Retry.Multiplier, s.Retry.Jitter)
}

func networksText(n networks) string {
	var ranges []string
	for _, r := range n.ranges {
		ranges = append(ranges, r.Masked().String())
	}

	slices.Sort(ranges)
	return cmp.Or(strings.Join(slices.Compact(ranges), ","), notSet)
}
