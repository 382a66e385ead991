package relay

import "testing"

func TestOnlyBatchesOfTheSameEventsShareAnID(t *testing.T) {
	w := &Webhook{Tenant: 1, Ordinal: 1}
	a := BatchMember{ID: "a", OrderingKey: "k", AcceptedAt: 1}
	b := BatchMember{ID: "b"}

	batches := map[string]*SentBatch{
		"first":                NewSentBatch(w, a),
		"more events":          NewSentBatch(w, a, b),
		"another ordering key": NewSentBatch(w, BatchMember{ID: "a", OrderingKey: "l", AcceptedAt: 1}),
		"id used again":        NewSentBatch(w, BatchMember{ID: "a", OrderingKey: "k", AcceptedAt: 2}),
		"another webhook":      NewSentBatch(&Webhook{Tenant: 1, Ordinal: 2}, a),
		"another tenant":       NewSentBatch(&Webhook{Tenant: 2, Ordinal: 1}, a),
	}
	seen := map[string]string{}
	for name, batch := range batches {
		if other, taken := seen[batch.ID]; taken {
			t.Errorf("%q and %q have the same id", name, other)
		}
		seen[batch.ID] = name
	}

	if seen[NewSentBatch(w, a).ID] != "first" {
		t.Error("a retry has another id")
	}
}
