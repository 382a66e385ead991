package sender

import (
	"cmp"

	"github.com/omnisales/edgerelay/relay"
)

// headerNames are the names of the headers that start with the prefix from the tenant's settings.
type headerNames struct{ id, timestamp, signature, nextSignature, event, delivery, attempt, test string }

var defaultNames = newHeaderNames(relay.DefaultHeaderPrefix)

func newHeaderNames(prefix string) *headerNames {
	return &headerNames{
		id:            prefix + "ID",
		timestamp:     prefix + "Timestamp",
		signature:     prefix + "Signature",
		nextSignature: prefix + "Signature-Next",
		event:         prefix + "Event",
		delivery:      prefix + "Delivery",
		attempt:       prefix + "Attempt",
		test:          prefix + "Test",
	}
}

// namesOf returns the names for a tenant. Tenants without a prefix of their own share them.
func namesOf(s *relay.Settings) *headerNames {
	if cmp.Or(s.HeaderPrefix, relay.DefaultHeaderPrefix) == relay.DefaultHeaderPrefix {
		return defaultNames
	}
	return newHeaderNames(s.HeaderPrefix)
}
