package failures

import (
	"cmp"
	"slices"

	"github.com/omnisales/edgerelay/relay"
	"github.com/omnisales/edgerelay/relay/internal/api/attempts"
	"github.com/omnisales/edgerelay/relay/internal/api/web"
	"github.com/omnisales/edgerelay/relay/internal/state"
	"github.com/omnisales/edgerelay/relay/internal/state/partitionstate"
)

// maxCauses limits the causes in a response. Errors of plugins may contain any text.
const maxCauses = 100

type causeJSON struct {
	ResponseCode    *int    `json:"response_code"`
	Error           *string `json:"error"`
	ResponseExcerpt *string `json:"response_excerpt"`
	Count           int     `json:"count"`
	Webhooks        int     `json:"webhook_count"`
	WebhookName     string  `json:"webhook_name,omitempty"` // if there is only one
	FirstFailedAt   any     `json:"first_failed_at"`
	LastFailedAt    any     `json:"last_failed_at"`
}

// failureGroup has the failures with the same cause.
type failureGroup struct {
	count       int
	webhooks    map[uint32]bool
	first, last int64         // unix ms
	newest      relay.Failure // an example
	reader      state.Reader  // of the example's partition
}

func (g *failureGroup) add(reader state.Reader, f *relay.Failure) {
	g.webhooks[f.Webhook] = true
	if g.count++; g.count == 1 || f.FailedAt < g.first {
		g.first = f.FailedAt
	}
	if g.count == 1 || f.FailedAt > g.last {
		g.last = f.FailedAt
		g.newest = *f
		g.reader = reader
	}
}

// ListCauses groups failed deliveries by cause, the largest group first. It counts the newest web.ScanLimit failures of
// a webhook in each partition.
func (h Handler) ListCauses(w *relay.Webhook) error {
	filter, err := readFailureFilter(h.Request)
	if err != nil {
		return err
	}
	filter.status = cmp.Or(filter.status, "dead")
	readers, warnings, err := h.Readers()
	if err != nil {
		return err
	}
	groups, partial := map[relay.FailureCause]*failureGroup{}, false
	webhooks := h.ordinals(w)
	for _, reader := range readers {
		rest, err := partitionstate.ScanFailures(reader, webhooks, 0, filter.until, web.ScanLimit, func(f *relay.Failure) bool {
			if !filter.passes(f) {
				return true
			}
			f.Error = h.ShownError(f.Error)
			cause := relay.FailureCause{ResponseCode: f.StatusCode, Error: relay.CommonError(f.Error)}
			if groups[cause] == nil {
				groups[cause] = &failureGroup{webhooks: map[uint32]bool{}}
			}
			groups[cause].add(reader, f)
			return true
		})
		if err != nil {
			return err
		}
		partial = partial || rest > 1
	}
	causes, err := h.newCausesJSON(groups)
	if err != nil {
		return err
	}
	return h.WriteEnvelope(200, web.Envelope{Success: true, Data: causes, AtLeast: partial || len(causes) < len(groups), Warnings: warnings})
}

func (h Handler) newCausesJSON(groups map[relay.FailureCause]*failureGroup) ([]causeJSON, error) {
	sorted := make([]*failureGroup, 0, len(groups))
	for _, g := range groups {
		sorted = append(sorted, g)
	}
	slices.SortFunc(sorted, func(a, b *failureGroup) int {
		return cmp.Or(cmp.Compare(b.count, a.count), cmp.Compare(b.last, a.last), cmp.Compare(a.newest.ID, b.newest.ID))
	})
	causes := []causeJSON{}
	for _, g := range sorted[:min(maxCauses, len(sorted))] {
		excerpt, err := attempts.FailureExcerpt(h.Request, g.reader, &g.newest)
		if err != nil {
			return nil, err
		}

		name := ""
		if w := h.Node.Registry.Webhook(g.newest.Webhook); w != nil && len(g.webhooks) == 1 {
			name = w.Name
		}
		causes = append(causes, causeJSON{
			web.OrNull(g.newest.StatusCode), web.OrNull(g.newest.Error), excerpt, g.count, len(g.webhooks), name,
			web.TimeOfMS(g.first), web.TimeOfMS(g.last),
		})
	}
	return causes, nil
}
