package resend

import (
	"github.com/omnisales/edgerelay/relay"
	"github.com/omnisales/edgerelay/relay/internal/state"
	"github.com/omnisales/edgerelay/relay/internal/state/partitionstate"
	"github.com/omnisales/edgerelay/relay/webhooks/registry"
)

// Options say which part of a job a Reader reads.
type Options struct {
	Registry *registry.Registry
	IsUnsent func(state.Reader, *relay.Webhook, *relay.Event) (bool, error)

	Job      *relay.ReplayJob
	Webhooks []uint32 // ascending
	Set      uint32   // of the partition

	Bound, Last uint64 // see partitionstate.JobProgressRow
	Done        uint64 // the job has passed the events up to this one; 0 if that is not known
	// RestoresFrom is a log index from before the cancelled job: see relay.ReplayJob.RestoresSince.
	RestoresFrom uint64
	Resumed      bool // it may have sent events already

	// InOrder lets the job look at the other events of ordering keys.
	InOrder bool
	// OnlySends is set before format 12. The job then repeats no events, and leaves replaced ones as they are.
	OnlySends bool
	Order     Order // what is known from other partitions
}

// Reader reads the deliveries that a job acts on in one partition, in the order of their events.
type Reader struct {
	Options
	Through  uint64 // the last event that was read
	Complete bool

	selection *Selection
	repeats   *Selection
	failures  failureList
	// selectedOnly leaves out the events that follow the selected ones.
	selectedOnly bool
	// lastOfKey has the last event that the job may queue, for each key in Order.Resent. nil: it is not needed.
	lastOfKey map[Key]uint64
	outdated  bool // an event was picked before a newer one of its subject was known
}

// NewReader returns a reader of the events after Options.Done.
func NewReader(opt Options) *Reader {
	opt.Order = opt.Order.Clone()
	opt.Resumed = opt.Resumed || opt.Job.RestoresSince != 0
	opt.InOrder = opt.InOrder && KeepsOrder(opt.Job)
	r := &Reader{
		Options:   opt,
		selection: SelectionOf(opt.Job),
		repeats:   &Selection{Statuses: Delivered, Customer: opt.Job.Customer},
	}

	if opt.Job.Automatic { // nobody has agreed to duplicates
		r.repeats = &Selection{}
	}
	if !opt.InOrder { // otherwise the events that are done tell which keys were resent
		r.Through = opt.Done
	}
	return r
}

// eventsPerRead bounds the work of one call of Read.
const eventsPerRead = 500

// Read returns the picks among the next events, which may be none. After an error, the reader must not be used.
func (r *Reader) Read(s state.Reader) (picks []Pick, err error) {
	w := &window{Options: &r.Options, state: s}
	w.partition, err = partitionstate.LoadStatus(s)
	if err != nil {
		return nil, err
	}

	followed := r.follows()
	events, through, err := r.nextEvents(w)
	if err != nil {
		return nil, err
	}
	deliveries, err := partitionstate.DeliveriesTo(s, events, r.Webhooks)
	if err != nil {
		return nil, err
	}

	for i, e := range events {
		for _, c := range w.candidates(e, deliveries[i]) {
			if pick := r.decide(&c); pick.Action != Leave {
				picks = append(picks, pick)
			}
		}

		if r.follows() && !followed { // from here on, the events between the selected ones matter too
			through = e.Sequence
			break
		}
	}

	r.Through = through
	r.Complete = through >= r.Last
	return picks, w.err
}

// follows reports whether later events can depend on those that were read.
func (r *Reader) follows() bool {
	return !r.selectedOnly && len(r.Order.Resent)+len(r.Order.Newest) > 0
}

// nextEvents returns the next events that can matter, and up to which sequence there are no others.
func (r *Reader) nextEvents(w *window) (events []*relay.Event, through uint64, err error) {
	first := r.Through + 1
	through = r.Last

	if r.selection.Basis == ByFailure {
		if err := r.failures.readFrom(first, r, w.state); err != nil {
			return nil, 0, err
		}
		through = min(through, r.failures.through)
	} else if r.Through == 0 {
		first, err = r.firstEvent(w.state)
		if err != nil {
			return nil, 0, err
		}
	}

	if r.selection.Basis == ByFailure && !r.follows() {
		sequences, more := r.failures.sequences(eventsPerRead)
		if more {
			through = sequences[len(sequences)-1]
		}
		events, err = partitionstate.LoadHeaders(w.state, sequences, 0)
		return events, through, err
	}

	events, err = partitionstate.HeadersBetween(w.state, max(first, 1), through, eventsPerRead)
	if len(events) == 0 {
		return nil, through, err
	}

	newest := events[len(events)-1]
	isPastRange := r.selection.Until != 0 && newest.AcceptedAt > r.selection.Until
	if r.follows() || !isPastRange {
		through = newest.Sequence
	}
	return events, through, err
}

// firstEvent returns an event before which the selection has none.
func (r *Reader) firstEvent(s state.Reader) (uint64, error) {
	first, err := partitionstate.FirstEventSince(s, r.selection.Since)
	if err != nil || r.selection.Basis != ByDelivery {
		return first, err
	}

	unfinished, err := partitionstate.FirstUnfinished(s)
	return max(first, unfinished), err
}

// candidates returns the webhooks to which the job may send an event.
func (w *window) candidates(e *relay.Event, deliveries []partitionstate.Delivery) (all []candidate) {
	add := func(ordinal uint32, d *partitionstate.Delivery) {
		if webhook := w.Registry.Webhook(ordinal); webhook != nil {
			all = append(all, candidate{w, e, d, webhook, statusOf(d)})
		}
	}

	for i, d := range deliveries {
		add(d.Webhook, &deliveries[i])
	}
	if len(deliveries) == 0 && e.Tenant == w.Job.Tenant && !w.Job.AllWebhooks {
		add(w.Job.Webhook, nil)
	}
	return all
}
