// Package remedy writes the command lines that concerns, log lines and doctor recommend.
package remedy

import (
	"slices"
	"strings"

	"github.com/omnisales/edgerelay/relay"
)

// Command returns a command line of edgerelay for a tenant, which is "" if the key decides. The words must need no
// quotes.
func Command(tenant string, words ...string) string {
	if tenant != "" && tenant != relay.DefaultTenant.Name {
		endOfFlags := slices.Index(words, "--")
		if endOfFlags < 0 {
			endOfFlags = len(words)
		}
		words = slices.Insert(slices.Clone(words), endOfFlags, "--tenant", tenant)
	}
	return "edgerelay " + strings.Join(words, " ")
}

// Resend returns the command line that resends what a flag selects, from a time on (unix ms). With --failed, that is
// when the first delivery failed. Otherwise it is when the first event was accepted.
func Resend(tenant, webhookID, flag string, since int64) string {
	return Command(tenant, "webhooks resend", webhookID, flag, "--since", relay.FormatTime(since/1000))
}
