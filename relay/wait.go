package relay

import "time"

// Wait is a reason why the events of a webhook don't arrive now. Nodes exchange the values. The API has a state and a
// sentence for each of them, which a test there enforces.
type Wait string

// The reasons, the most important first.
const (
	WaitSwitchedOff   Wait = "switched_off"
	WaitPluginStopped Wait = "plugin_stopped"
	WaitLogin         Wait = "login_needed"
	WaitPaused        Wait = "paused"
	WaitAllPaused     Wait = "all_paused"
	WaitOnHold        Wait = "on_hold"
	WaitRetryAfter    Wait = "retry_after"
	WaitPluginFailing Wait = "plugin_failing"
	WaitFailing       Wait = "failing"
	WaitKeyBlocked    Wait = "key_blocked"
	WaitFilterFailing Wait = "filter_failing"
	WaitOwner         Wait = "no_owner"  // a node can't reach the owner of the webhook's quota
	WaitLeader        Wait = "no_leader" // no node may make the attempts of a partition
	WaitRetry         Wait = "retrying"
	WaitLimit         Wait = "limited"
	WaitSlowReceiver  Wait = "slow_receiver"
	WaitSlowPlugins   Wait = "slow_plugins"
	WaitBatch         Wait = "batching"
	WaitTurn          Wait = "active" // nothing is in the way
)

// Obstacle is a Wait with its details.
type Obstacle struct {
	Wait         Wait
	Since, Until int64 `json:",omitempty"` // unix ms; 0: not known
	// Limit is set with WaitLimit. Share means that the tenant may use only a part of LimitHost and LimitNode, because
	// other tenants exist.
	Limit Limit `json:",omitempty"`
	Share bool  `json:",omitempty"`
	// Node and Owner are set with WaitOwner. Node can't reach Owner.
	Node, Owner string `json:",omitempty"`
	// Pace may be set with WaitSlowReceiver.
	Pace Pace `json:",omitzero"`
	// Delivered is how many deliveries succeed on the node per second, while they wait for a limit or the receiver.
	Delivered float64 `json:",omitempty"`
	// Ineffective may be set with WaitTurn.
	Ineffective IneffectiveSetting `json:",omitempty"`
	// EventID is the event that blocks OrderingKey, or the last one on which the filter failed.
	EventID, OrderingKey string `json:",omitempty"`
	// Plugin is the Ref of a plugin that fails, OnError the webhook's setting for it, and Last the time of its last error.
	Plugin, OnError string `json:",omitempty"`
	Last            int64  `json:",omitempty"`
}

// IneffectiveSetting names a setting that can't work with the events that its webhook gets. Nodes exchange the values.
type IneffectiveSetting string

// The settings that depend on the events.
const (
	IneffectiveLatestOnly IneffectiveSetting = "latest_only" // the events have no ordering keys
	IneffectiveFairBy     IneffectiveSetting = "fair_by"     // the expression finds no group
)

// HeldBy returns which of its settings makes the webhook's pending deliveries wait, or "".
func (w *Webhook) HeldBy() Wait {
	switch {
	case !w.Active:
		return WaitSwitchedOff
	case len(w.Quarantined) > 0:
		return WaitPluginStopped
	case w.NeedsLogin():
		return WaitLogin
	case w.Paused:
		return WaitPaused
	}
	return ""
}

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

// SlowDown is the way in which a receiver shows that it gets too many requests. Nodes exchange the numbers.
type SlowDown int

// The values of SlowDown. The zero value is any other result.
const (
	SlowDownRateLimit   SlowDown = 1 + iota // the status 429
	SlowDownUnavailable                     // the status 503, the rule back_off, or a busy mail server
	SlowDownTimeout                         // no answer in time, or the status 504
	SlowDownBadGateway                      // the status 502
)

// Pace has the limits that the gateway has found for a receiver, below those of its webhook.
type Pace struct {
	PerSecond float64 // 0: the rate is not lowered
	InFlight  int     // 0: the concurrency is not lowered
	Cause     SlowDown
}

// Pauses says whether all deliveries of the cluster are paused, and when they were before. A stored value is
// immutable.
type Pauses struct {
	Since int64   `json:"since"` // unix ms; 0: deliveries are not paused
	Past  []Pause `json:"past,omitempty"`
}

// Pause is a period, in unix ms, in which nothing was delivered.
type Pause struct {
	From int64 `json:"from"`
	To   int64 `json:"to"`
}

// Paused reports whether deliveries are paused now.
func (p *Pauses) Paused() bool { return p != nil && p.Since != 0 }

// Back returns the time that is d before now, not counting pauses. So a pause doesn't make waiting deliveries older.
func (p *Pauses) Back(now time.Time, d time.Duration) time.Time {
	if p == nil {
		return now.Add(-d)
	}
	if p.Paused() {
		now = earlier(now, time.UnixMilli(p.Since))
	}
	for i := len(p.Past) - 1; i >= 0; i-- {
		from, to := time.UnixMilli(p.Past[i].From), time.UnixMilli(p.Past[i].To)
		if now.Sub(to) >= d {
			break
		}
		d -= max(now.Sub(to), 0)
		now = earlier(now, from)
	}
	return now.Add(-d)
}

func earlier(a, b time.Time) time.Time {
	if a.Before(b) {
		return a
	}
	return b
}

// GroupBacklog counts the deliveries of one group that wait for their first attempt: see Webhook.FairBy.
type GroupBacklog struct {
	Name    string // "": the events for which the expression has no value, and those of groups beyond the limit
	Waiting int
}
