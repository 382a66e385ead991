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
	FirstFailedAt   any     `json:"first_failed_at"`
	LastFailedAt    any     `json:"last_failed_at"`
}

// failureGroup has the failures of a webhook with the same cause.
type failureGroup struct {
	count       int
	first, last int64         // unix ms
	newest      relay.Failure // an example
	reader      state.Reader  // of the example's partition
}

func (g *failureGroup) add(reader state.Reader, f *relay.Failure) {
	if g.count++; g.count == 1 || f.FailedAt < g.first {
		g.first = f.FailedAt
	}
	if g.count == 1 || f.FailedAt > g.last {
		g.last, g.newest, g.reader = f.FailedAt, *f, reader
	}
}

// listCauses groups a webhook's failed deliveries by cause, the largest group first. It counts the newest scanLimit
// failures of each partition.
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
	for _, reader := range readers {
		rest, err := filter.scan(reader, w.Ordinal, 0, func(f *relay.Failure) bool {
			f.Error = h.shownError(f.Error)
			cause := relay.FailureCause{ResponseCode: f.StatusCode, Error: relay.CommonError(f.Error)}
			if groups[cause] == nil {
				groups[cause] = &failureGroup{}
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
		causes = append(causes, causeJSON{orNull(g.newest.StatusCode), orNull(g.newest.Error), excerpt, g.count, at(g.first), at(g.last)})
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
