package relay

// Limit names something that keeps a webhook from starting more attempts.
type Limit string

// The limits of a webhook, and those that it shares with others.
const (
	LimitInFlight Limit = "max_in_flight"
	LimitRate     Limit = "rate_limit"
	LimitHost     Limit = "host"  // --max-in-flight-per-host, or --smtp-connections
	LimitNode     Limit = "node"  // --max-in-flight
	LimitShare    Limit = "share" // LimitHost or LimitNode, for those who must not learn where other tenants send to
)
