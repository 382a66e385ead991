package failures

import (
	"cmp"
	"context"
	"maps"
	"slices"

	"github.com/omnisales/edgerelay/relay"
	"github.com/omnisales/edgerelay/relay/internal/api/attempts"
	"github.com/omnisales/edgerelay/relay/internal/api/web"
	"github.com/omnisales/edgerelay/relay/internal/query"
)

// maxCauses limits the causes in a response. Errors of plugins may contain any text.
const maxCauses = 100

type causeJSON struct {
	ResponseCode    *int    `json:"response_code"`
	Error           *string `json:"error"`
	ResponseExcerpt *string `json:"response_excerpt"`
	Count           int     `json:"count"`
	WillResend      int     `json:"will_resend_count"`
	Webhooks        int     `json:"webhook_count"`
	WebhookName     string  `json:"webhook_name,omitempty"` // if there is only one
	FirstFailedAt   any     `json:"first_failed_at"`
	LastFailedAt    any     `json:"last_failed_at"`
}

// ListCauses groups failed deliveries by cause, the largest group first. It counts the newest web.ScanLimit failures of
// a webhook in each partition.
func (h Handler) ListCauses(w *relay.Webhook) error {
	filter, err := readFailureFilter(h.Request, h.ordinals(w))
	if err != nil {
		return err
	}
	filter.Status = cmp.Or(filter.Status, "dead")
	args := causesArgs{Filter: filter, ForCustomer: h.Principal.Customer != ""}
	results, err := causesQuery.All(context.Background(), h.Node.Partitions, args)
	if err != nil {
		return err
	}

	groups := failureGroups{}
	partial := false
	for part := range results.Values {
		for _, g := range part.Groups {
			sum := groups.add(g.Partition, &g.Newest, g.Count, g.First)
			sum.WillResend += g.WillResend
			maps.Copy(sum.Webhooks, g.Webhooks)
		}
		partial = partial || part.Partial
	}

	causes, err := h.newCausesJSON(groups)
	if err != nil {
		return err
	}
	partial = partial || len(causes) < len(groups)
	return h.WriteEnvelope(200, web.Envelope{Success: true, Data: causes, AtLeast: partial, Warnings: results.Warnings})
}

func (h Handler) newCausesJSON(groups failureGroups) ([]causeJSON, error) {
	sorted := slices.SortedFunc(maps.Values(groups), func(a, b *failureGroup) int {
		return cmp.Or(b.Count-a.Count, cmp.Compare(b.Newest.FailedAt, a.Newest.FailedAt), cmp.Compare(a.Newest.ID, b.Newest.ID))
	})
	sorted = sorted[:min(maxCauses, len(sorted))]

	keys := make([]query.Key[attempts.DetailsKey], len(sorted))
	for i, g := range sorted {
		keys[i].Partition = g.Partition
		keys[i].Key = attempts.DetailsOfFailure(&g.Newest)
	}
	excerpts, err := attempts.LoadExcerpts(h.Request, keys)
	if err != nil {
		return nil, err
	}

	causes := []causeJSON{}
	for i, g := range sorted {
		name := ""
		if w := h.Node.Registry.Webhook(g.Newest.Webhook); w != nil && len(g.Webhooks) == 1 {
			name = w.Name
		}
		causes = append(causes, causeJSON{
			web.OrNull(g.Newest.StatusCode), web.OrNull(g.Newest.Error), excerpts[i], g.Count, g.WillResend,
			len(g.Webhooks), name, web.TimeOfMS(g.First), web.TimeOfMS(g.Newest.FailedAt),
		})
	}
	return causes, nil
}
