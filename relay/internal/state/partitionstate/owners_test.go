package partitionstate

import (
	"bytes"
	"fmt"
	"math/rand/v2"
	"slices"
	"testing"

	"github.com/omnisales/edgerelay/cluster/compression"
	"github.com/omnisales/edgerelay/relay"
)

// eventsOfTenants returns events whose ids and data name their tenants.
func eventsOfTenants(r *rig, n int) (events []NewEvent) {
	random := rand.New(rand.NewPCG(1, 1))
	for i := range n {
		tenant := 1 + random.Uint32N(3)
		e := r.event(fmt.Sprintf("tenant%d-%d", tenant, i), tenant)
		e.Event.Tenant = tenant
		e.Event.Data = fmt.Appendf(nil, `{"of":"tenant%d"}`, tenant)
		events = append(events, e)
	}
	return events
}

func TestEachEventOfACommandBelongsToItsTenant(t *testing.T) {
	events := eventsOfTenants(newRig(t), 100)

	var want compression.Spans
	var message []byte
	for i, e := range events {
		message = append([]byte("head"), (&Accept{Events: events[:i+1]}).Encode()...)
		want.Add(len(message), compression.Owner(e.Event.Tenant))
	}

	if got := CommandSpans(message, len("head")); !slices.Equal(got, want) {
		t.Errorf("got %v, want %v", got, want)
	}
}

func TestEventRowsBelongToTheirTenantAndAnswersToNobody(t *testing.T) {
	r := newRig(t)
	events := eventsOfTenants(r, 2*headersAhead+10)
	r.accept(events...)

	failed := r.outcome(1, events[0].Event.Tenant, relay.Dead, 1)
	failed.Details = []byte("secret")
	failed.Error = "secret"
	r.record(0, failed)
	if spans := CommandSpans((&RecordOutcomes{Outcomes: []*relay.Outcome{failed}}).Encode(), 0); spans != nil {
		t.Errorf("outcomes have the owners %v", spans)
	}

	owners := NewRowOwners(r.rows)
	var owned, secrets int
	err := r.rows.Scan(nil, nil, false, func(key, value []byte) bool {
		row := slices.Concat(key, value)
		isSecret := bytes.Contains(row, []byte("secret"))
		if isSecret {
			secrets++
		}

		owner, err := owners.Of(key, value)
		if owner != compression.NoOwner {
			owned++
			if isSecret || !bytes.Contains(row, fmt.Appendf(nil, "tenant%d", owner)) {
				t.Fatalf("%q belongs to %d", row, owner)
			}
		}
		return err == nil
	})
	if err != nil || owned != 3*len(events) || secrets == 0 {
		t.Errorf("%d rows have an owner, and %d a secret: %v", owned, secrets, err)
	}
}

func TestSystemEventsHaveNoOwner(t *testing.T) {
	e := &relay.Event{Tenant: 1, ID: "a", Type: "webhook.failing", Data: make([]byte, 1000)}
	command := (&Accept{Events: []NewEvent{{Event: e}}}).Encode()

	if block := compression.Append(nil, command, CommandSpans(command, 0)); !bytes.Contains(block, command) {
		t.Error("the command is compressed")
	}
	if owner := ownerOfHeader(appendHeader(nil, e)); owner != compression.NoOwner {
		t.Errorf("the rows belong to %d", owner)
	}
}

func FuzzCommandSurvivesCompression(f *testing.F) {
	event := &relay.Event{Tenant: 1, ID: "a", Data: make([]byte, 100)}
	command := (&Accept{Events: []NewEvent{{Event: event}, {Event: &relay.Event{Tenant: 2}}}}).Encode()
	f.Add(command)
	f.Add(command[:50])
	f.Fuzz(func(t *testing.T, command []byte) {
		block := compression.Append(nil, command, CommandSpans(command, 0))
		if got, err := compression.Decode(block, len(command)); err != nil || !bytes.Equal(got, command) {
			t.Errorf("got %q: %v", got, err)
		}
	})
}
