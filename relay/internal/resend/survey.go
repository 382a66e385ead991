package resend

import (
	"github.com/omnisales/edgerelay/relay"
	"github.com/omnisales/edgerelay/relay/internal/state"
)

// Survey reads a partition's part of a job ahead, to count it and to find the ordering keys that must wait for it.
type Survey struct {
	Count    relay.JobCount
	Hold     *Hold // nil: any key may have to wait
	Complete bool
	// Options are those for the job's Reader, once the survey is complete.
	Options Options

	reader *Reader
}

// NewSurvey returns a survey that has read nothing yet.
func NewSurvey(opt Options) *Survey {
	s := &Survey{Options: opt}
	s.restart()

	// Failures are found without reading the events between them, so other keys need not wait while those are read.
	s.reader.selectedOnly = s.reader.selection.Basis == ByFailure
	return s
}

// firstSequence is that of a partition's first event.
const firstSequence = 1

func (s *Survey) restart() {
	s.Count = relay.JobCount{OutOfOrder: map[uint32]bool{}}
	s.reader = NewReader(s.Options)

	s.reader.lastOfKey = map[Key]uint64{}
	for key := range s.Options.Order.Resent {
		s.reader.lastOfKey[key] = firstSequence // the job passes it only after the older partitions have finished
	}
}

// Continue reads the next events. After an error, the survey must not be used.
func (s *Survey) Continue(from state.Reader) error {
	r := s.reader
	picks, err := r.Read(from)
	for _, pick := range picks {
		s.count(pick)
	}
	if err != nil || !r.Complete {
		return err
	}

	if r.selectedOnly && len(r.Order.Resent)+len(r.Order.Newest) > 0 {
		s.Hold = r.Order.HoldAllOf()
		s.restart()
		return nil
	}

	s.Hold = &Hold{Last: r.lastOfKey, Passed: r.Done}
	s.Options.Order.Newest = r.Order.Newest
	s.Complete = !r.outdated
	if r.outdated {
		s.restart()
	}
	return nil
}

func (s *Survey) count(pick Pick) {
	n := &s.Count
	n.Count++

	switch pick.Status {
	case Waiting:
		n.ByStatus.Waiting++
	case AwaitsResend, Failed, Dismissed:
		n.ByStatus.Failed++
	case Delivered:
		n.ByStatus.Delivered++
	default:
		n.ByStatus.Skipped++
	}

	if pick.Action == Replace {
		n.Replaced++
	}
	if pick.OutOfOrder {
		n.OutOfOrder[pick.Webhook] = true
	}

	switch {
	case pick.OutOfOrder && pick.Action == Repeat:
		n.Repeated++
	case pick.IsState && pick.Status == Delivered && s.reader.InOrder:
		n.NewestStates++
	}
}
