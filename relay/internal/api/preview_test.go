package api

import (
	"slices"
	"testing"

	"github.com/omnisales/edgerelay/relay"
)

func TestPreviewsInProgressAreLimitedForEachTenant(t *testing.T) {
	p := previewer{request: testRequest(t)}
	p.opt.Partitions = noPartitions{}
	busy := p.owner()
	for p.previews.Enter(busy, previewLimit) {
	}
	if _, err := p.compareAll(t.Context(), nil, nil); err != errTooManyPreviews {
		t.Errorf("the busy tenant: %v", err)
	}
	p.tenant++
	for range previewLimit.Total {
		if _, err := p.compareAll(t.Context(), nil, nil); err != nil {
			t.Fatalf("another tenant: %v", err)
		}
	}
}

func TestPreviewReadsOnlyTheTypesThatAPatternMatches(t *testing.T) {
	p := previewer{request: testRequest(t)}
	types := p.typesOf(&relay.Webhook{Events: []string{"order.*"}}, &relay.Webhook{Events: []string{"ticket.closed"}})
	if !slices.Contains(types, "order.created") || !slices.Contains(types, "ticket.closed") || slices.Contains(types, "ticket.created") {
		t.Errorf("%q", types)
	}
}
