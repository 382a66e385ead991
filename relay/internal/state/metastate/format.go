package metastate

import (
	"github.com/omnisales/edgerelay/cluster/codec"
	"github.com/omnisales/edgerelay/relay"
	"github.com/omnisales/edgerelay/relay/internal/state"
)

// RaiseFormat records that commands of a format are used from now on. It precedes the first such command. After it, no
// node of an older format can join: that node would stop at commands in the log, or drop fields from rows.
type RaiseFormat struct {
	Format int `json:"format"`
}

// Encode writes the command.
func (r *RaiseFormat) Encode() ([]byte, error) { return encodeJSON(kindRaiseFormat, r) }

var rowFormat = []byte{tableMeta, 'f'}

func raiseFormat(w state.Batch, index uint64, c *RaiseFormat) (*Result, error) {
	used, err := UsedFormat(w)
	if err != nil || c.Format <= used {
		return &Result{Format: used}, err
	}
	older := ""
	if err := Nodes(w, func(n *relay.Node) {
		if n.CommandFormat < c.Format {
			older = n.ID
		}
	}); err != nil {
		return nil, err
	}
	if older != "" {
		message := "node " + older + " has just joined with an older version of edgerelay; upgrade it first"
		return nil, relay.TryAgain(1, message)
	}

	result := &Result{Format: c.Format}
	if used < state.Format12 && c.Format >= state.Format12 {
		if result.Refreshed, err = adoptDefaultsOfFormat12(w, index); err != nil {
			return nil, err
		}
	}
	return result, w.Set(rowFormat, []byte{0, byte(c.Format)})
}

// adoptDefaultsOfFormat12 switches AutoReplay on for webhooks with the schedule guide, and lets the time of creation
// decide for those with LatestOnly. It returns the webhooks that it has changed.
func adoptDefaultsOfFormat12(w state.Batch, index uint64) (changed []*relay.Webhook, err error) {
	// The schedule is written out, because the result of a command must not change with the defaults of a later release.
	const guideAttempts = 3
	guide := relay.Retry{InitialDelayMS: 1000, MaxDelayMS: 60_000, Multiplier: 2}

	err = Webhooks(w, func(webhook *relay.Webhook) {
		getsAutoReplay := !webhook.AutoReplay && webhook.MaxRetries == guideAttempts && webhook.Retry == guide
		if getsAutoReplay {
			webhook.AutoReplay = true
		}

		getsCreatedAt := webhook.LatestOnly != nil && webhook.LatestOnly.By == ""
		if getsCreatedAt {
			webhook.LatestOnly.By = relay.LatestByCreatedAt
		}

		if getsAutoReplay || getsCreatedAt {
			changed = append(changed, webhook)
		}
	})
	if err != nil {
		return nil, err
	}

	for _, webhook := range changed {
		webhook.Version = index // a change that was made from the earlier version must not undo this one
		if err := setJSON(w, keyWebhook(webhook.Tenant, webhook.Ordinal), webhook); err != nil {
			return nil, err
		}
	}
	return changed, nil
}

// UsedFormat returns the newest format that RaiseFormat has recorded, or 0. Formats up to state.FormatDeleteReplayed are
// older than RaiseFormat.
func UsedFormat(r state.Reader) (int, error) {
	v, ok, err := r.Get(rowFormat)
	if err != nil || !ok {
		return 0, err
	}
	if len(v) != 2 || v[0] != 0 {
		return 0, codec.ErrMalformed
	}
	return int(v[1]), nil
}
