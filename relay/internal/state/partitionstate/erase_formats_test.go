package partitionstate

import (
	"bytes"
	"maps"
	"testing"

	"github.com/omnisales/edgerelay/relay"
	"github.com/omnisales/edgerelay/relay/internal/state"
)

// withReplayedFailure returns a partition with one event. It was given up, failed with a quote, and then arrived.
func withReplayedFailure(t *testing.T) *rig {
	r := newRig(t)
	r.accept(r.event("a", 2))
	r.record(1, r.outcome(1, 2, relay.Dead, 0))
	replay := (&Replay{Stamp: r.stamp, Webhook: 2, Failures: []string{r.failures(2)[0].ID}}).Encode()

	refused := withRow(r.outcome(1, 2, relay.Dead, 1))
	refused.Error = "plugin: redact@3: marker"
	refused.Details = []byte(`{}`)
	refused.RequestVersion = 4
	for _, o := range []*relay.Outcome{refused, withRow(r.outcome(1, 2, relay.Succeeded, 1))} {
		r.apply(replay)
		r.record(1, o)
	}
	return r
}

// eraseFirst applies an erasure of the first event. It returns the spans, and the version of the oldest attempt.
func (r *rig) eraseFirst(command []byte) (spans [][2][]byte, requestVersion uint32) {
	r.t.Helper()
	result := r.apply(command)
	spans, err := SpansToPurge(r.rows, []uint64{1})
	if err != nil {
		r.t.Fatal(err)
	}
	if result.Erased != nil {
		spans = result.Erased.Spans
	}

	err = Attempts(r.rows, 2, 0, 0, func(a *relay.Attempt) bool {
		requestVersion = a.RequestVersion
		return true
	})
	if err != nil {
		r.t.Fatal(err)
	}
	return spans, requestVersion
}

func TestErasureChangesOnlyWithFormat10(t *testing.T) {
	first := []EventToErase{{Sequence: 1}}
	for name, c := range map[string]struct {
		current, older []byte
		olderFailures  int
	}{
		"by id": {
			current:       (&Erase{Sequence: 1, MailReplies: true, ReplayedFailures: true, KeepRequestVersion: true}).Encode(),
			older:         []byte{1, kindErase, 0, 1, 1},
			olderFailures: 1,
		},
		"by reference": {
			current: (&EraseEvents{Events: first, PurgeReplayed: true, KeepRequestVersion: true}).Encode(),
			older:   []byte{1, kindEraseEvents, 0, 1, 1, 0},
		},
	} {
		t.Run(name, func(t *testing.T) {
			r := withReplayedFailure(t)
			before := maps.Clone(r.rows.Rows)
			spans, version := r.eraseFirst(c.current)
			r.checkErased(before, spans, "marker")
			if version != 4 {
				t.Errorf("the attempt has request version %d", version)
			}

			sent, needs, err := Check(c.current, state.Format9)
			if err != nil || needs.Format > state.Format9 || !bytes.Equal(sent, c.older) {
				t.Fatalf("older nodes get %x, which needs %+v: %v", sent, needs, err)
			}

			r = withReplayedFailure(t)
			olderSpans, version := r.eraseFirst(sent)
			if version != 0 || len(r.failures(2)) != c.olderFailures || len(olderSpans) != len(spans)-1 {
				t.Errorf("unlike older nodes: version %d, failures %v, spans %x", version, r.failures(2), olderSpans)
			}
		})
	}
}
