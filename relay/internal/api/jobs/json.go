package jobs

import (
	"github.com/omnisales/edgerelay/relay"
	"github.com/omnisales/edgerelay/relay/internal/api/web"
	"github.com/omnisales/edgerelay/relay/internal/state/partitionstate"
)

// maxLeftOutNames limits the webhooks that a response names for each reason.
const maxLeftOutNames = 20

type leftOutJSON struct {
	Reason     string             `json:"reason"`
	Deliveries int                `json:"deliveries"`
	Count      int                `json:"webhook_count"`
	Webhooks   []namedWebhookJSON `json:"webhooks"`
}

type namedWebhookJSON struct {
	ID   string `json:"id"`
	Name string `json:"name"`
}

func (h Handler) leftOut(j *relay.ReplayJob) (all []leftOutJSON) {
	for _, out := range j.LeftOut {
		named := []namedWebhookJSON{}
		for _, ordinal := range out.Webhooks[:min(maxLeftOutNames, len(out.Webhooks))] {
			if w := h.Node.Registry.Webhook(ordinal); w != nil {
				named = append(named, namedWebhookJSON{w.ID, w.Name})
			}
		}
		all = append(all, leftOutJSON{out.Reason, out.Deliveries, len(out.Webhooks), named})
	}
	return all
}

type jobJSON struct {
	ID            string  `json:"id"`
	Webhook       *string `json:"webhook_id"` // nil: all webhooks
	Kind          string  `json:"kind"`
	Status        string  `json:"status"`
	Count         *int    `json:"count"`
	Done          int     `json:"done"`
	Replayed      int     `json:"replayed"`
	Skipped       *int    `json:"skipped,omitempty"`
	RestoresOrder bool    `json:"restores_order,omitempty"`
	StartedBy     string  `json:"started_by,omitempty"`
	Since         any     `json:"since"`
	Until         any     `json:"until"`
	Event         string  `json:"event,omitempty"`
	Code          int     `json:"response_code,omitempty"`
	Error         string  `json:"error,omitempty"`
	AsAccepted    bool    `json:"as_accepted"`
	Automatic     bool    `json:"automatic"`
	Delivered     bool    `json:"delivered,omitempty"`
	Dismissed     bool    `json:"dismissed,omitempty"`
	Waiting       bool    `json:"waiting,omitempty"`
	PerSecond     *int    `json:"per_second"`
	CreatedAt     any     `json:"created_at"`
	EndedAt       any     `json:"ended_at"`

	Results *relay.JobResults `json:"results"` // nil: not known
	LeftOut []leftOutJSON     `json:"left_out,omitempty"`
}

func (h Handler) loadJSON(j *relay.ReplayJob) (*jobJSON, error) {
	statuses, err := h.Jobs.Statuses(j)
	if err != nil {
		return nil, err
	}
	return h.newJSON(j, statuses[0]), nil
}

func (h Handler) newJSON(j *relay.ReplayJob, status partitionstate.JobStatus) *jobJSON {
	p := status.Progress
	s := &jobJSON{
		ID: j.ID, Kind: j.Kind, Status: "running", Done: p.Done, Replayed: p.Replayed, Since: web.TimeOfMS(j.Since),
		Until:      web.TimeOfMS(j.Until),
		Event:      j.Event,
		Code:       j.ResponseCode,
		Error:      h.ShownError(relay.WithoutQuotes(j.Error)),
		AsAccepted: j.AsAccepted, Automatic: j.Automatic, PerSecond: web.OrNull(j.PerSecond),
		Delivered: j.Delivered,
		Dismissed: j.Dismissed,
		Waiting:   j.Waiting,
		CreatedAt: web.TimeOfMS(j.CreatedAt),
		EndedAt:   web.TimeOfMS(max(j.CancelledAt, j.EndedAt)),
		LeftOut:   h.leftOut(j),
	}
	s.RestoresOrder = j.RestoresSince != 0
	if j.Kind == relay.JobSkip {
		s.Replayed = 0
		s.Skipped = &p.Replayed
	}
	if h.Principal.Customer == "" {
		s.StartedBy = j.StartedBy
	}

	if j.Kind != relay.JobSkip && status.Results.Total() >= p.Replayed {
		s.Results = &status.Results
	}
	if w := h.Node.Registry.Webhook(j.Webhook); w != nil {
		s.Webhook = &w.ID
	}
	if status.Counted {
		s.Count = &p.Count
	}
	switch {
	case j.CancelledAt != 0:
		s.Status = "cancelled"
	case j.EndedAt != 0:
		s.Status = "finished"
	}
	return s
}
