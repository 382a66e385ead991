package api

import (
	"cmp"
	"slices"

	"github.com/omnisales/edgerelay/relay"
	"github.com/omnisales/edgerelay/relay/internal/state"
)

// maxCauses limits the causes in a response. Errors of plugins may contain any text.
const maxCauses = 100

type causeJSON struct {
	ResponseCode    *int    `json:"response_code"`
	Error           *string `json:"error"`
	ResponseExcerpt *string `json:"response_excerpt"`
	Count           int     `json:"count"`
	Webhooks        int     `json:"webhook_count"`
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
		g.last, g.newest, g.reader = f.FailedAt, *f, reader
	}
}

// listCauses groups failed deliveries by cause, the largest group first. It counts the newest scanLimit failures of a
// webhook in each partition.
func (h failureHandler) listCauses(w *relay.Webhook) error {
	filter, err := readFailureFilter(h.request)
	if err != nil {
		return err
	}
	filter.status = cmp.Or(filter.status, "dead")
	readers, warnings, err := h.readers()
	if err != nil {
		return err
	}
	groups, partial := map[relay.FailureCause]*failureGroup{}, false
	webhooks := h.ordinals(w)
	for _, reader := range readers {
		rest, err := state.ScanFailures(reader, webhooks, 0, filter.until, scanLimit, func(f *relay.Failure) bool {
			if !filter.passes(f) {
				return true
			}
			f.Error = h.shownError(f.Error)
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
	return h.write(200, envelope{Success: true, Data: causes, AtLeast: partial || len(causes) < len(groups), Warnings: warnings})
}

func (h failureHandler) newCausesJSON(groups map[relay.FailureCause]*failureGroup) ([]causeJSON, error) {
	sorted := make([]*failureGroup, 0, len(groups))
	for _, g := range groups {
		sorted = append(sorted, g)
	}
	slices.SortFunc(sorted, func(a, b *failureGroup) int {
		return cmp.Or(cmp.Compare(b.count, a.count), cmp.Compare(b.last, a.last), cmp.Compare(a.newest.ID, b.newest.ID))
	})
	causes := []causeJSON{}
	for _, g := range sorted[:min(maxCauses, len(sorted))] {
		excerpt, err := h.failureExcerpt(g.reader, &g.newest)
		if err != nil {
			return nil, err
		}
		causes = append(causes, causeJSON{
			orNull(g.newest.StatusCode), orNull(g.newest.Error), excerpt, g.count, len(g.webhooks), at(g.first), at(g.last),
		})
	}
	return causes, nil
}

// failureExcerpt returns the start of the response to a failure's last attempt, or nil if it is not stored.
func (r *request) failureExcerpt(reader state.Reader, f *relay.Failure) (*string, error) {
	if f.StatusCode == 0 || f.State != relay.Dead {
		return nil, nil // there was no response, or newer attempts may have another one
	}
	newest, err := state.LatestDetails(reader, f.Sequence)
	if err != nil || newest[f.Webhook] == 0 {
		return nil, err
	}
	details, err := detailsAt(reader, newest[f.Webhook])
	return r.responseExcerpt(f.Webhook, details), err
}
