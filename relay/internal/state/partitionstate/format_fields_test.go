package partitionstate

import (
	"bytes"
	"testing"

	"github.com/omnisales/edgerelay/cluster/codec"
	"github.com/omnisales/edgerelay/relay"
	"github.com/omnisales/edgerelay/relay/internal/state"
	"github.com/omnisales/edgerelay/relay/internal/state/statetest"
)

// Events with a trace lose it while some node does not know traces. Events without one cost nothing for that.
func TestOlderNodesGetNoTraces(t *testing.T) {
	c := &Accept{Events: []NewEvent{{Event: sampleEvent()}, {Event: sampleEvent()}}}
	plain := c.Encode()
	if n := testing.AllocsPerRun(100, func() {
		state.OmitNewer(c, state.Format)
		if EventNeeds(c.Events).Format != state.FirstFormat {
			t.Error("the events need a later format")
		}
	}); n != 0 {
		t.Errorf("%v allocations", n)
	}
	c.Events[1].Event.Trace = &relay.TraceContext{Flags: relay.TraceSampled}
	if state.OmitNewer(c, state.Format5); c.Events[1].Event.Trace == nil || EventNeeds(c.Events).Format != state.FirstFormat {
		t.Error("the trace is lost, or the event is refused")
	}
	if sent, _, err := Check(c.Encode(), state.FormatDeleteReplayed); err != nil || !bytes.Equal(sent, plain) {
		t.Errorf("an older node gets the trace of a checked command: %v", err)
	}
	if state.OmitNewer(c, state.FormatDeleteReplayed); !bytes.Equal(c.Encode(), plain) {
		t.Error("an older node gets the trace")
	}
	c.Events[0].Event.Customer = "blue"
	if needs := EventNeeds(c.Events); needs.Format != state.Format7 || needs.Field != "customer" {
		t.Errorf("an event of a customer needs %+v", needs)
	}
}

func TestOutcomesHaveOnlyKnownStates(t *testing.T) {
	for state := relay.Superseded + 1; state < stateNewestState; state++ {
		o := sampleOutcome()
		o.State = state
		d := codec.NewReader((&RecordOutcomes{Outcomes: []*relay.Outcome{o}}).Encode()[2:])
		if readRecordOutcomes(&d); d.End() == nil {
			t.Errorf("a finished delivery may have state %d", state)
		}
	}
	if relay.Superseded != 8 {
		t.Error("a new state of deliveries needs a command of its own, or a field that names its format: older nodes stop at it")
	}
}

func TestSupersededOutcomeNeedsFormat11(t *testing.T) {
	if _, needs, err := Check(formats(t)["command supersede"], state.Format); err != nil || needs.Format != state.Format11 {
		t.Errorf("it needs format %d: %v", needs.Format, err)
	}
}

func TestOutcomeWithAnUnknownFlagIsRefused(t *testing.T) {
	command := formats(t)["command settle"]
	command[7] |= flagJudged << 1
	if _, _, err := Check(command, state.Format); err == nil {
		t.Error("it passes")
	}
}

// stored returns the structs of all commands and rows.
func stored() []any {
	return []any{
		state.Checkpoint{}, EraseEvents{}, ConfirmPurge{}, Positions{}, Accept{}, RecordOutcomes{}, Replay{},
		Expire{}, Evict{}, PurgeWebhook{}, Erase{}, Resend{}, EvictFailures{}, AdvanceJob{}, ClosePartition{},
		DeleteReplayed{}, Status{}, idRow{}, DeliveryRow{}, BacklogEntry{}, relay.Attempt{}, relay.AttemptDetails{},
		relay.Failure{}, JobProgressRow{}, jobResultsRow{}, hourRow{}, FailureStreak{}, Recovery{}, feedRow{},
		ClosedRow{}, EndWait{}, SelectChain{}, StartTotals{}, TryNow{}, Dismiss{}, AdoptErrors{}, ReleaseKept{},
		Shed{}, JobStep{}, Withdraw{}, PreparedAccept{}, EndDelay{},
	}
}

func TestFieldsNameTheirFormat(t *testing.T) { statetest.CheckFields(t, stored()) }

func TestKindsNameTheirFormat(t *testing.T) {
	samples := formats(t)
	statetest.CheckKinds(t, Check, samples, kindDeleteReplayed, introducedIn())
}

func TestOfferedFormatsGetNoAdditions(t *testing.T) {
	statetest.CheckOffered(t, stored(), introducedIn())
}

// introducedIn returns the format of each kind of command that did not come with the first format.
func introducedIn() map[byte]int {
	formats := map[byte]int{}
	for kind, c := range commands {
		if c.since > state.FirstFormat {
			formats[byte(kind)] = c.since
		}
	}
	return formats
}
