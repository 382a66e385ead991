// Package attempts serves the log of a webhook's attempts, and shows an attempt with its request and response.
package attempts

import (
	"context"

	"github.com/omnisales/edgerelay/relay"
	"github.com/omnisales/edgerelay/relay/internal/api/eventtypes"
	"github.com/omnisales/edgerelay/relay/internal/api/web"
	"github.com/omnisales/edgerelay/relay/internal/query"
	"github.com/omnisales/edgerelay/relay/internal/state/partitionstate"
)

// Service has what the handlers need besides the request.
type Service struct {
	Chains Chains
}

// Handler serves the log of a webhook's attempts.
type Handler struct {
	*web.Request
	*Service
}

// For returns the handler of a request.
func (s *Service) For(r *web.Request) Handler { return Handler{r, s} }

func readLogFilter(r *web.Request, w *relay.Webhook) (logFilter, error) {
	f := logFilter{Tenant: w.Tenant, Webhook: w.Ordinal, HasPlugins: r.Node.Registry.HasPlugins(w)}
	f.ForCustomer = r.Principal.Customer != ""

	p := web.Params{Request: r}
	f.EventID = p.EventID()
	f.Status = p.Choice("status", "succeeded", "failed", "filtered")
	f.Code = p.ResponseCode()
	f.Event = eventtypes.Param(&p)
	f.Since, f.Until = p.TimeRange()
	f.Text = p.Text()
	f.SearchesBodies = f.ForCustomer && f.Text != ""
	return f, p.Err
}

// List serves GET /api/webhooks/{id}/logs.
func (h Handler) List(w *relay.Webhook) error {
	f, err := readLogFilter(h.Request, w)
	if err != nil {
		return err
	}
	bodies, err := newBodies(h, w)
	if err != nil {
		return err
	}
	defer bodies.stop()
	bodies.isSearch = f.SearchesBodies
	text := partitionstate.NewTextMatcher(f.Text)

	list := web.PagedList[relay.Attempt, evidenceKey, evidence]{
		Read: func(window web.Window) (query.Results[web.Rows[relay.Attempt]], error) {
			f.Window = window
			return logQuery.All(context.Background(), h.Node.Partitions, &f)
		},
		Position: placeOfAttempt,
		Key:      evidenceKeyOf,
		Loader:   evidenceLoader,
		Needs:    web.OfIDs,
		Show: func(a *relay.Attempt, stored evidence) (any, error) {
			s, err := bodies.newJSON(a, stored)
			if err != nil {
				return nil, err
			}

			inBody := bodies.isSearch && !a.Test && (stored.Event == nil || f.hidesData(h.Node.Registry, stored.Event))
			if inBody && !text.In([]byte(s.requestText())) {
				return nil, nil
			}
			return s.HideInternals(h.Request), nil
		},
	}
	if f.Text != "" {
		list.Needs = web.OfData
	}
	return list.Respond(h.Request)
}

// placeOfAttempt sorts attempts by their end, which is their order in a partition's log. If they were sorted by their
// start, a slow attempt would keep newer ones of its partition off the page.
func placeOfAttempt(a *relay.Attempt) (number uint64, at int64) {
	return a.LogIndex, a.StartedAt + a.DurationUS/1000
}
