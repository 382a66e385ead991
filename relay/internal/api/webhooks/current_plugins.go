package webhooks

import (
	"context"

	"github.com/omnisales/edgerelay/relay"
	"github.com/omnisales/edgerelay/relay/internal/api/decode"
	"github.com/omnisales/edgerelay/relay/internal/api/web"
	"github.com/omnisales/edgerelay/relay/internal/query"
	"github.com/omnisales/edgerelay/relay/internal/state/partitionstate"
)

// waitingJSON describes a webhook's waiting deliveries before they are moved to its current plugins.
type waitingJSON struct {
	Pending      int64 `json:"pending"`
	OlderPlugins bool  `json:"older_plugins"`
}

// UseCurrentPlugins serves POST /api/webhooks/{id}/use-current-plugins.
func (h Handler) UseCurrentPlugins(w *relay.Webhook) error {
	dryRun := false
	if err := h.ReadOptionalFields(decode.OnlyBool("dry_run", &dryRun)); err != nil {
		return err
	}

	waiting, warnings, err := h.summarizeWaiting(w)
	if err != nil {
		return err
	}

	if !dryRun {
		if err := h.MoveToCurrentPlugins(h.Request); err != nil {
			return err
		}
	}
	return h.Succeed(200, waiting, warnings...)
}

// MoveToCurrentPlugins implements events.Chains.
func (s *Service) MoveToCurrentPlugins(r *web.Request) error {
	_, err := s.For(r).change(func(w *relay.Webhook) error {
		w.MinRevision++ // the state machine replaces a raised value with a new revision
		return nil
	})
	return err
}

// HasOlderPlugins implements events.Chains. It skips partitions that it can't read.
func (s *Service) HasOlderPlugins(r *web.Request, w *relay.Webhook) bool {
	waiting, _, _ := s.For(r).summarizeWaiting(w)
	return waiting.OlderPlugins
}

// summarizeWaiting counts a webhook's waiting deliveries, and looks for one with older plugins.
func (h Handler) summarizeWaiting(w *relay.Webhook) (waiting waitingJSON, _ []relay.Warning, _ error) {
	results, err := waitingQuery.All(context.Background(), h.Node.Partitions, waitingArgs{w.Ordinal, w.MinRevision})
	for part := range results.Values {
		waiting.Pending += part.Pending
		if part.Pending > 0 && !waiting.OlderPlugins {
			_, waiting.OlderPlugins = h.Node.Registry.Replaced(w.Ordinal, part.LowestRevision)
		}
	}
	return waiting, results.Warnings, err
}

type waitingArgs struct{ Webhook, MinRevision uint32 }

type waitingPart struct {
	Pending        int64
	LowestRevision uint32
}

var waitingQuery = query.Define("deliveries.revision", func(s query.Source, args waitingArgs) (waitingPart, error) {
	summary, err := partitionstate.SummarizePending(s, args.Webhook)
	if err != nil || summary.Pending == 0 {
		return waitingPart{}, err
	}

	w := &relay.Webhook{Ordinal: args.Webhook, MinRevision: args.MinRevision}
	revision, err := partitionstate.LowestRevision(s, w, summary.First)
	return waitingPart{summary.Pending, revision}, err
})
