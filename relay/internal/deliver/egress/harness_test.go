package egress

import (
	"context"
	"log/slog"
	"strconv"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"github.com/omnisales/edgerelay/relay"
	"github.com/omnisales/edgerelay/relay/internal/deliver/mail"
	"github.com/omnisales/edgerelay/relay/internal/deliver/sender"
	"github.com/omnisales/edgerelay/relay/internal/deliver/wire"
	"github.com/omnisales/edgerelay/relay/webhooks/destination"
)

// world has the nodes a, b and c. Node a makes the attempts and can't connect to the receivers of tenant 1.
type world struct {
	nodes    map[string]*node
	webhooks map[uint32]*relay.Webhook // 1 and 2 belong to tenant 1, and 3 belongs to tenant 2

	mu          sync.Mutex                     // guards the fields below
	faults      map[string]*relay.AttemptError // by node
	callError   error
	stopped     string   // a node that answers no calls
	others      []string // the nodes that a may call
	loseAnswers bool
	paused      bool
	sendTakes   time.Duration
	connects    int
	prepared    map[*relay.Webhook]bool // those that have sent a request
}

var (
	errNoRoute    = wire.NewError(relay.AttemptConnectionFailed, "no route")
	errForbidden  = wire.NewError(relay.AttemptDestinationRefused, "the address is private")
	errWrongLogin = wire.NewError("smtp_535", "wrong password")
)

func inWorld(t *testing.T, fn func(t *testing.T, w *world)) {
	synctest.Test(t, func(t *testing.T) {
		w := &world{
			nodes:    map[string]*node{},
			webhooks: map[uint32]*relay.Webhook{},
			faults:   map[string]*relay.AttemptError{"a": errNoRoute},
			others:   []string{"b", "c"},
			prepared: map[*relay.Webhook]bool{},
		}
		for i, tenant := range []uint32{1, 1, 2} {
			ordinal := uint32(i + 1)
			w.webhooks[ordinal] = &relay.Webhook{
				Ordinal: ordinal, ID: strconv.Itoa(i), Tenant: tenant, Active: true, TimeoutSeconds: 60,
			}
		}
		for _, name := range []string{"a", "b", "c"} {
			n := &node{world: w, name: name}
			n.router = New(Options{Peers: n, Registry: w, Preparer: n, Logger: slog.New(slog.DiscardHandler)})
			w.nodes[name] = n
			defer n.router.Close()
		}

		fn(t, w)
		time.Sleep(time.Minute) // lets the requests end
	})
}

func (w *world) locked(fn func()) {
	w.mu.Lock()
	defer w.mu.Unlock()
	fn()
}

func (w *world) setFault(node string, err *relay.AttemptError) {
	w.locked(func() { w.faults[node] = err })
}
func (w *world) stop(node string) { w.locked(func() { w.stopped = node }) }

// send makes an attempt on node a.
func (w *world) send(webhook uint32) Result {
	a := w.nodes["a"]
	ready, _ := a.Prepare(w.webhooks[webhook])
	return a.router.Send(ready, sender.Message{EventID: "e"}, new(sender.Buffers), true)
}

func (w *world) Webhook(ordinal uint32) *relay.Webhook { return w.webhooks[ordinal] }
func (w *world) Tenants() []uint32                     { return []uint32{1, 2} }
func (w *world) OtherNodes() []string                  { return w.others }
func (w *world) Majority() int                         { return 2 }

func (w *world) OfTenant(tenant uint32) relay.WebhookSet {
	return relay.WebhookSet{Ordinals: map[uint32][]uint32{1: {1, 2}, 2: {3}}[tenant]}
}

func (w *world) Paused() (paused bool) {
	w.locked(func() { paused = w.paused })
	return paused
}

func (w *world) Call(ctx context.Context, to string, request []byte) (answer []byte, err error) {
	w.locked(func() {
		err = w.callError
		if to == w.stopped {
			err = errRestarting
		}
	})
	if err != nil {
		return nil, err
	}

	answer, err = w.nodes[to].router.serve(request)
	w.locked(func() {
		if w.loseAnswers || ctx.Err() != nil {
			err = &relay.Error{Code: relay.CodeOutcomeUnknown}
		}
	})
	return answer, err
}

type node struct {
	*world
	name   string
	router *Router
}

func (n *node) Self() string                       { return n.name }
func (*node) Serve(func([]byte) ([]byte, error))   {}
func (*node) Current(*sender.Webhook, uint64) bool { return true }

func (n *node) Prepare(w *relay.Webhook) (*sender.Webhook, error) {
	own := *w
	return &sender.Webhook{Webhook: w, Sender: fakeSender{n, &own}}, nil
}

type fakeSender struct {
	*node
	webhook *relay.Webhook
}

func (s fakeSender) Connect(time.Duration) *relay.AttemptError {
	s.mu.Lock()
	defer s.mu.Unlock()

	s.connects++
	if s.webhook.Tenant != 1 {
		return nil
	}
	return s.faults[s.name]
}

func (s fakeSender) Send(m sender.Message, _ *sender.Buffers) sender.Result {
	if err := s.Connect(0); err != nil {
		if err == errWrongLogin {
			return sender.Result{Error: *err, StatusCode: 535, SetupFailed: true}
		}
		return sender.Result{Error: *err, Busy: err == wire.ErrBusy}
	}

	var takes time.Duration
	s.locked(func() {
		takes = s.sendTakes
		s.prepared[s.webhook] = true
	})

	limit := s.Longest()
	time.Sleep(min(takes, limit))
	if takes > limit {
		return sender.Result{Error: relay.AttemptError{Code: relay.AttemptTimeout}, Duration: limit}
	}
	if wire.Ended(m.Lease) {
		return sender.Result{Error: *wire.ErrNoLease, NoLease: true}
	}
	return sender.Result{StatusCode: 200}
}

func (s fakeSender) Longest() time.Duration {
	if destination.KindOf(s.webhook.URL) == destination.Mail {
		return s.webhook.Timeout() + mail.FinalWait
	}
	return s.webhook.Timeout()
}
