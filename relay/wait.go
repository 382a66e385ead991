package relay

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
	// EventID is the event that blocks OrderingKey, or the last one on which the filter failed.
	EventID, OrderingKey string `json:",omitempty"`
	// Plugin is the Ref of a plugin that fails, OnError the webhook's setting for it, and Last the time of its last error.
	Plugin, OnError string `json:",omitempty"`
	Last            int64  `json:",omitempty"`
}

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
