package partitionstate

import (
	"testing"

	"github.com/omnisales/edgerelay/relay"
	"github.com/omnisales/edgerelay/relay/internal/state"
	"github.com/omnisales/edgerelay/relay/internal/state/statetest"
)

// Events with a trace lose it while some node does not know traces. Events without one cost nothing for that.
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
	}
}

func TestFieldsNameTheirFormat(t *testing.T) { statetest.CheckFields(t, stored()) }

func TestKindsNameTheirFormat(t *testing.T) {
	samples := formats(t)
	statetest.CheckKinds(t, Check, samples, kindDeleteReplayed, introducedIn)
}

func TestOfferedFormatsGetNoAdditions(t *testing.T) {
	statetest.CheckOffered(t, stored(), introducedIn)
}
