package dryrun

import (
	"slices"
	"testing"

	"github.com/omnisales/edgerelay/relay"
	"github.com/omnisales/edgerelay/relay/internal/api/webtest"
)

func TestPreviewsInProgressAreLimitedForEachTenant(t *testing.T) {
	p := Previewer{Runner: new(Service).For(webtest.NewRequest(t))}
	busy := p.Owner()
	for p.Previews.Enter(busy, previewLimit) {
	}
	if _, err := p.CompareAll(t.Context(), nil, nil); err != ErrTooManyPreviews {
		t.Errorf("the busy tenant: %v", err)
	}
	p.Tenant++
	for range previewLimit.Total {
		if _, err := p.CompareAll(t.Context(), nil, nil); err != nil {
			t.Fatalf("another tenant: %v", err)
		}
	}
}

func TestPreviewReadsOnlyTheTypesThatAPatternMatches(t *testing.T) {
	p := Previewer{Runner: new(Service).For(webtest.NewRequest(t))}
	types := p.typesOf(&relay.Webhook{Events: []string{"order.*"}}, &relay.Webhook{Events: []string{"ticket.closed"}})
	if !slices.Contains(types, "order.created") || !slices.Contains(types, "ticket.closed") || slices.Contains(types, "ticket.created") {
		t.Errorf("%q", types)
	}
}
