package relay

import (
	"slices"
	"strings"

	"github.com/omnisales/edgerelay/relay/webhooks/setting"
)

// Limits of a header that a tenant or a plugin sets, in bytes.
const (
	MaxHeaderName  = 100
	MaxHeaderValue = setting.LimitHeadersElement
)

// ValidHeaderName reports whether s is a valid header name, a token of RFC 9110.
func ValidHeaderName(s string) bool { return matchesAlphabet(s, MaxHeaderName, "!#$%&'*+-.^_`|~") }

// ValidHeaderValue reports whether s is short enough and has no control characters except tabs.
func ValidHeaderValue(s string) bool {
	return len(s) <= MaxHeaderValue && !strings.ContainsFunc(s, func(r rune) bool { return r < ' ' && r != '\t' || r == 0x7f })
}

// OwnHeaders are set by the gateway or belong to the connection. The names are in lower case.
var OwnHeaders = []string{
	"host", "user-agent", "content-type", "content-length", "content-encoding", "transfer-encoding", "connection",
	"keep-alive", "proxy-connection", "te", "trailer", "upgrade", "expect",
}

// ReservedHeader reports whether a webhook can't have a header, because the gateway sets it.
func ReservedHeader(name string) bool {
	low := strings.ToLower(name)
	return slices.Contains(OwnHeaders, low) || strings.HasPrefix(low, "x-webhook-") || strings.HasPrefix(low, "webhook-")
}
