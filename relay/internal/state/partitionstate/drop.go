package partitionstate

import (
	"bytes"

	"github.com/omnisales/edgerelay/relay"
	"github.com/omnisales/edgerelay/relay/internal/state"
)

// Drop says why plugins or a user have dropped a delivery. It is part of the delivery's final outcome. Only releases
// before 0.6.0 drop after an error, and AdoptErrors turns such a drop into a failure.
type Drop struct {
	Cause DropCause
	At    int64  // unix ms; only with DropAfterError
	By    string `json:",omitempty"` // the name of a key or person; only with DropByUser
}

// DropCause is the cause of a Drop. Its numbers are stored.
type DropCause byte

// The causes of drops.
const (
	NoDrop DropCause = iota // also stored for all drops before format 10
	DropDeliberate
	DropAfterError // of a plugin with relay.OnErrorDrop
	DropByUser     // the delivery is relay.Cancelled
)

// dropCauseShift puts the cause into the two high bits of a final outcome's state.
const dropCauseShift = 6

// dropOf returns the Drop to store with a final outcome.
func (a *applier) dropOf(stamp int64, o *relay.Outcome) Drop {
	if o.State != relay.Filtered || !a.dropCauses {
		return Drop{}
	}
	return dropIn(o.Details, stamp)
}

// LoadDrop returns the Drop of an event's delivery to one of its targets. For a drop from before format 10, it reads
// the details of the attempt, and returns the time of the event.
func LoadDrop(r state.Reader, e *relay.Event, webhook uint32) (Drop, error) {
	delivery, err := deliveryTo(r, e, webhook)
	if err != nil || delivery.State != relay.Filtered || delivery.Drop.Cause != NoDrop {
		return delivery.Drop, err
	}

	newest, err := LatestDetails(r, e.Sequence)
	if err != nil {
		return Drop{}, err
	}

	details, err := LoadDetails(r, newest[webhook])
	if details == nil {
		return Drop{}, err
	}
	return dropIn(details, e.AcceptedAt), err
}

func dropIn(details []byte, at int64) Drop {
	if endsWithPluginError(details) {
		return Drop{Cause: DropAfterError, At: at}
	}
	return Drop{Cause: DropDeliberate}
}

// endsWithPluginError reports whether the last plugin in encoded relay.AttemptDetails has failed. It doesn't decode
// them, because it runs for every dropped delivery. No text in them can match, since its quotes are escaped.
// Replicas store the result, so a change needs a new format.
func endsWithPluginError(details []byte) bool {
	const field = `"decision":"`
	i := bytes.LastIndex(details, []byte(field))
	return i >= 0 && bytes.HasPrefix(details[i+len(field):], []byte(relay.DecisionError))
}
