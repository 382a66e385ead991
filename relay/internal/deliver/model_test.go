package deliver

import (
	"fmt"
	"maps"
	"os"
	"regexp"
	"slices"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/omnisales/edgerelay/relay"
	"github.com/omnisales/edgerelay/relay/internal/state"
	"github.com/omnisales/edgerelay/relay/internal/state/partitionstate"
)

// rules is the table of states in relay/doc.go: which states may follow a state. The first states of a delivery are
// under accepted.
type rules map[relay.State]map[relay.State]bool

const accepted relay.State = 255

var stateNames = map[string]relay.State{
	"-":         accepted,
	"Pending":   relay.Pending,
	"Succeeded": relay.Succeeded,
	"Retrying":  relay.Retrying,
	"Dead":      relay.Dead,
	"Filtered":  relay.Filtered,
	"Cancelled": relay.Cancelled,
	"Backlog":   relay.Backlog,
	"Replaying": relay.Replaying,

	"Superseded": relay.Superseded,
}

// readRules reads the rules from relay/doc.go, so that the documentation is what is tested.
func readRules(t *testing.T) rules {
	text, err := os.ReadFile("../../doc.go")
	if err != nil {
		t.Fatal(err)
	}
	r := rules{}
	rows := regexp.MustCompile(`(?m)^//\t(-|[A-Z]\w+) +(?:like (\w+)|\S.*?)(?:; .*?)?(?:  +([A-Z]\w+))?$`)
	for _, row := range rows.FindAllStringSubmatch(string(text), -1) {
		from := stateNames[row[1]]
		if r[from] == nil {
			r[from] = map[relay.State]bool{}
		}
		if like, ok := stateNames[row[2]]; ok {
			maps.Copy(r[from], r[like])
		}
		if row[3] != "" {
			r[from][stateNames[row[3]]] = true
		}
	}
	if len(r) != len(stateNames) || len(r[relay.Replaying]) != 7 || len(r[relay.Filtered]) != 1 {
		t.Fatalf("cannot read the table of states in relay/doc.go")
	}
	return r
}

// leads reports whether one state can lead to another, in any number of steps.
func (r rules) leads(from, to relay.State) bool {
	seen := map[relay.State]bool{from: true}
	for queue := []relay.State{from}; len(queue) > 0; queue = queue[1:] {
		if queue[0] == to {
			return true
		}
		for next := range r[queue[0]] {
			if !seen[next] {
				seen[next] = true
				queue = append(queue, next)
			}
		}
	}
	return false
}

// modelDelivery is what the model knows about a delivery from committed entries, and from its requests since the node
// started.
type modelDelivery struct {
	state            relay.State
	attempts         int   // used up
	due              int64 // earliest time of the next attempt, in unix ms
	resent           bool  // it was resent, so it is in an ordering group of its own
	startedUnordered bool  // in flight when its webhook became ordered
	inFlight         bool
	notes            []string  // everything that happened, for error messages
	respond          int       // status of the last attempt if its outcome is not committed; 0: none
	answered         time.Time // time of that answer
}

// subscription is a webhook with what the model expects of it.
type subscription struct {
	*relay.Webhook
	changing  bool // the old or the new version may apply
	deleted   bool
	drops     bool // its plugin drops some events, or fails on a node that does not have it yet
	receiver  string
	inFlight  int
	started   []time.Time // start times since the rate limit was set
	mostTried int         // highest max_retries so far
}

// model checks everything that a node commits and sends.
type model struct {
	t         *testing.T
	rules     rules
	retention time.Duration

	mu         sync.Mutex
	node       int // counts the starts of the node
	stopped    time.Time
	deliveries map[deliveryKey]*modelDelivery
	webhooks   map[uint32]*subscription
	events     map[uint64]*relay.Event
	ids        map[string]uint64
	erased     map[uint64]bool
	promised   []string // ids that were acknowledged
	came       map[string]bool
}

func newModel(t *testing.T, retention time.Duration) *model {
	return &model{
		t:          t,
		rules:      readRules(t),
		retention:  retention,
		deliveries: map[deliveryKey]*modelDelivery{},
		webhooks:   map[uint32]*subscription{},
		events:     map[uint64]*relay.Event{},
		ids:        map[string]uint64{},
		erased:     map[uint64]bool{},
		came:       map[string]bool{},
	}
}

func (m *model) fail(format string, args ...any) {
	m.t.Helper()
	m.t.Errorf("%s: "+format, append([]any{time.Now().UTC().Format("15:04:05.000")}, args...)...)
}

func (m *modelDelivery) note(what string, args ...any) {
	m.notes = append(
		m.notes,
		fmt.Sprintf("%s "+what, append([]any{time.Now().UTC().Format("15:04:05.000")}, args...)...),
	)
}

func (m *model) transition(p deliveryKey, next relay.State) *modelDelivery {
	f := m.deliveries[p]
	was := accepted
	if f != nil {
		was = f.state
	} else {
		f = &modelDelivery{}
		m.deliveries[p] = f
	}
	if !m.rules[was][next] {
		m.fail("delivery %v went from state %d to %d", p, was, next)
	}
	f.state = next
	f.note("state %d", next)
	return f
}

// committed checks the effects of a log entry.
func (m *model) committed(r *partitionstate.Result) {
	for _, e := range r.Events {
		m.learn(e)
		for _, target := range e.Targets {
			m.transition(deliveryKey{e.Sequence, target.Webhook}, relay.Pending)
		}
	}
	if r.Erased != nil {
		m.erased[r.Erased.Event.Sequence] = true
	}
	replaced := map[deliveryKey]bool{} // by a job, in the step that has queued them
	for _, o := range r.Outcomes {
		switch p := (deliveryKey{o.Sequence, o.Webhook}); {
		case len(r.Resent) > 0 && o.State == relay.Cancelled: // its delay has ended
			m.transition(p, o.State)
		case len(r.Resent) > 0 && o.State == relay.Superseded:
			m.transition(p, relay.Replaying)
			m.transition(p, o.State)
			replaced[p] = true
		case !o.Test:
			m.outcomeCommitted(o)
		}
	}
	for _, t := range r.Timers {
		p := deliveryKey{t.Sequence, t.Webhook}
		switch {
		case replaced[p]:
		case len(r.Resent) > 0:
			f := m.transition(p, relay.Replaying)
			*f = modelDelivery{state: f.state, resent: true, inFlight: f.inFlight, notes: f.notes}
		case r.Erased != nil:
			m.transition(p, relay.Retrying)
		case r.TryNow != nil: // the end of a hold returns an attempt
			m.deliveries[p].attempts = max(0, m.deliveries[p].attempts-1)
		}
		m.deliveries[p].due = t.Due
	}
}

func (m *model) learn(e *relay.Event) {
	m.events[e.Sequence], m.ids[e.ID] = e, e.Sequence
}

// outcomeCommitted checks that an outcome has a cause.
func (m *model) outcomeCommitted(o *relay.Outcome) {
	p := deliveryKey{o.Sequence, o.Webhook}
	f := m.transition(p, o.State)
	h := m.webhooks[o.Webhook]
	if o.State == relay.Backlog {
		return // an attempt may be in flight
	}
	expired := strings.HasPrefix(o.Error, "expired")
	if o.Attempt > 0 && !expired && o.State != relay.Cancelled && o.Attempt != f.attempts+1 {
		m.fail("delivery %v: the outcome of attempt %d follows that of attempt %d", p, o.Attempt, f.attempts)
	}
	failed := f.respond >= 300 || h.drops && f.respond == 0 && relay.ParseAttemptError(o.Error).InPlugin()
	because := false
	switch o.State {
	case relay.Succeeded:
		because = f.respond/100 == 2
	case relay.Retrying:
		because = failed
	case relay.Dead:
		tried := failed && !o.UncountedForDelivery && o.Attempt > 0 && o.Attempt <= h.mostTried
		if o.Batch.Shared() { // any other failure may be due to another event of the batch
			// So may a 404, but only if this node has seen the receiver accept other events meanwhile.
			tried = tried && slices.Contains([]int{404, 410, 429, 503}, f.respond)
		}
		because = tried || expired && time.Since(time.UnixMilli(o.AcceptedAt)) >= m.retention
	case relay.Filtered:
		because = h.drops && f.respond == 0
	case relay.Cancelled:
		because = h.deleted || m.erased[o.Sequence]
	case relay.Superseded:
		newer, older := m.events[m.ids[o.SupersededBy]], m.events[o.Sequence]
		isNewer := newer != nil && newer.Sequence > older.Sequence && slices.Contains(replaceable, older.Type) &&
			newer.Type == older.Type && older.OrderingKey != "" && newer.OrderingKey == older.OrderingKey
		because = isNewer && f.respond == 0 && (f.resent || !f.inFlight && m.follows(newer, older, o.Webhook))
	}
	if !because {
		m.fail("delivery %v is %v without a cause: outcome %+v of %+v", p, o.State, o, f)
	}
	if !o.UncountedForDelivery {
		f.attempts = max(f.attempts, o.Attempt)
	}
	f.respond = 0
}

// replaceable are the event types that a life's webhooks may get only the latest of.
var replaceable = []string{"order.updated", "stock.updated"}

// follows reports whether an event waits for a webhook behind an older one, with no unlisted event between them.
func (m *model) follows(newer, older *relay.Event, webhook uint32) bool {
	for sequence := older.Sequence; sequence <= newer.Sequence; sequence++ {
		f := m.deliveries[deliveryKey{sequence, webhook}]
		waits := f != nil && !f.resent && !f.state.Terminal() && !m.erased[sequence]
		if e := m.events[sequence]; waits && e.OrderingKey == older.OrderingKey && !slices.Contains(replaceable, e.Type) {
			return false
		}
	}

	f := m.deliveries[deliveryKey{newer.Sequence, webhook}]
	return f != nil && !f.state.Terminal() && !m.erased[newer.Sequence]
}

// begin takes over the state that a node finds when it starts to lead. The model may have missed the last entries, but
// each found state must be able to follow the known one.
func (m *model) begin(r state.Reader) {
	for _, h := range m.webhooks {
		h.inFlight, h.started = 0, nil // limits are reset, because their use is not known
	}

	m.eachEvent(r, m.learn) // also those without a delivery, because a resend can give them one

	found := map[deliveryKey]partitionstate.Delivery{}
	m.each(r, func(e *relay.Event, d partitionstate.Delivery) { found[deliveryKey{e.Sequence, d.Webhook}] = d })
	for p, d := range found {
		f := m.deliveries[p]
		if f == nil {
			f = &modelDelivery{state: accepted}
			m.deliveries[p] = f
		}
		if !m.rules.leads(f.state, d.State) {
			m.fail("delivery %v changed from state %d to %d over a restart", p, f.state, d.State)
		}
		// A node that stops records the attempts that ended while it drained.
		if f.respond/100 == 2 && f.answered.Before(m.stopped.Add(stopTime)) && d.State != relay.Succeeded &&
			d.State != relay.Replaying &&
			!m.erased[p.sequence] {
			m.fail(
				"delivery %v succeeded before the node stopped, but is in state %d and will be sent twice",
				p,
				d.State,
			)
		}
		*f = modelDelivery{
			state:    d.State,
			attempts: d.Attempts,
			due:      d.NextAt,
			resent:   f.resent || d.State == relay.Replaying,
			notes:    f.notes,
		}
		f.note("node %d finds state %d", m.node, d.State)
	}
}

// eachEvent calls show for every event in the state.
func (m *model) eachEvent(r state.Reader, show func(*relay.Event)) {
	status, err := partitionstate.LoadStatus(r)
	if err != nil {
		m.t.Fatal(err)
	}

	for sequence := uint64(1); sequence <= status.Sequence; sequence++ {
		e, err := partitionstate.LoadHeader(r, sequence)
		if err != nil {
			m.t.Fatal(err)
		}
		if e != nil {
			show(e)
		}
	}
}

// each calls show for every delivery in the state.
func (m *model) each(r state.Reader, show func(*relay.Event, partitionstate.Delivery)) {
	m.eachEvent(r, func(e *relay.Event) {
		all, err := partitionstate.Deliveries(r, e)
		if err != nil {
			m.t.Fatal(err)
		}
		for _, d := range all {
			show(e, d)
		}
	})
}

// compare checks the state against the model while nothing is in progress.
func (m *model) compare(r state.Reader) {
	m.mu.Lock()
	defer m.mu.Unlock()
	found := map[deliveryKey]bool{}
	there := map[string]bool{}
	m.each(r, func(e *relay.Event, d partitionstate.Delivery) {
		p := deliveryKey{e.Sequence, d.Webhook}
		found[p], there[e.ID] = true, true
		if f := m.deliveries[p]; f == nil || f.state != d.State {
			m.fail("delivery %v is in state %d, the model says %+v", p, d.State, f)
		}
	})
	for p, f := range m.deliveries {
		if old := time.Since(time.UnixMilli(m.events[p.sequence].AcceptedAt)) >= m.retention; !found[p] &&
			(!old || !f.state.Terminal()) {
			m.fail("delivery %v in state %d has disappeared", p, f.state)
		} else if !found[p] {
			delete(m.deliveries, p)
		}
	}
	for _, id := range m.promised {
		if e := m.events[m.ids[id]]; e == nil ||
			len(e.Targets) > 0 && !there[id] && time.Since(time.UnixMilli(e.AcceptedAt)) < m.retention {
			m.fail("event %s was acknowledged and has disappeared", id)
		}
	}
}

// pending returns the deliveries that are not final.
func (m *model) pending() (left []string) {
	m.mu.Lock()
	defer m.mu.Unlock()
	for p, f := range m.deliveries {
		if !f.state.Terminal() {
			left = append(left, fmt.Sprintf("%v %+v", p, *f))
		}
	}
	slices.Sort(left)
	return left
}
