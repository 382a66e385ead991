package events

import (
	"cmp"

	"github.com/omnisales/edgerelay/relay"
	"github.com/omnisales/edgerelay/relay/internal/api/decode"
	"github.com/omnisales/edgerelay/relay/internal/api/jobs"
	"github.com/omnisales/edgerelay/relay/internal/resend"
)

// skipRequest is the body of POST .../skip.
type skipRequest struct {
	Ref
	jobs.Fields
}

func (c *skipRequest) read(key string, raw []byte) error {
	switch key {
	case "event_id", "ordering_key":
		return c.Ref.Read(key, raw)
	case "since", "until", "event", "per_second", "dry_run":
		_, err := c.Fields.Read(key, raw)
		return err
	}
	return decode.UnknownField(key)
}

func (c *skipRequest) check() error {
	if many := c.Ranged || c.Event != ""; many == c.Single {
		return relay.InvalidBecause("event_id", "choose what to skip: send either event_id, or since, until or event")
	}
	return cmp.Or(c.Ref.Check(), c.Fields.Check(""))
}

type skippedJSON struct {
	jobs.ReplayedJSON
	Replayed *int `json:"replayed,omitempty"` // hides that of a resend
	Skipped  int  `json:"skipped"`
}

// Skip serves POST /api/webhooks/{id}/skip.
func (h Handler) Skip(w *relay.Webhook) error {
	var c skipRequest
	if err := h.ReadFields(c.read); err != nil {
		return err
	}
	if err := c.check(); err != nil {
		return err
	}

	selection := c.Selection(resend.ByDelivery, resend.Skippable)
	if c.Single {
		f, err := c.Ref.Find(h.Partitions, h.Tenant)
		if err != nil {
			return err
		}

		selection.EventID = f.Event.ID
		selection.Since = f.Event.AcceptedAt
		selection.Until = f.Event.AcceptedAt
	}

	started, warnings, err := h.Jobs.For(h.Request).StartOrCount(&c.Fields, w, selection)
	if err != nil {
		return err
	}

	s := skippedJSON{ReplayedJSON: started}
	if started.Job != nil {
		s.Skipped = *started.Job.Skipped
	}
	return h.Succeed(200, s, warnings...)
}
