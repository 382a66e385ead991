package stream

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"io"
	"math/rand/v2"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"github.com/cockroachdb/pebble/v2/vfs"

	"github.com/omnisales/edgerelay/cluster/longtest"
	"github.com/omnisales/edgerelay/cluster/testseed"
	"github.com/omnisales/edgerelay/relay"
	"github.com/omnisales/edgerelay/relay/internal/api/webtest"
	"github.com/omnisales/edgerelay/relay/internal/query"
	"github.com/omnisales/edgerelay/relay/internal/replica/replicatest"
	"github.com/omnisales/edgerelay/relay/internal/state"
	"github.com/omnisales/edgerelay/relay/internal/state/partitionstate"
)

func always() bool { return true }

func unchanged(*Options) {}

// wanderer is a client that disconnects after some messages and resumes with the last id, again and again.
type wanderer struct {
	q   Request
	rng *rand.Rand
	got []message
}

// wander continues until w has n messages in total.
func (w *wanderer) wander(s *stack, n int) error {
	for len(w.got) < n {
		l := s.listen(w.q)
		some, err := l.messages(min(1+w.rng.IntN(60), n-len(w.got)))
		l.close()
		for _, m := range some {
			if m.event != "dropped" {
				w.got, w.q.After = append(w.got, m), m.id
			}
		}
		if err != nil {
			return err
		}
	}
	return nil
}

// Two tenants publish while clients read, disconnect and resume, with filters and across a restart. Each client gets
// exactly the messages of its tenant's feed, in order and once.
func TestResumedStreamsMissAndRepeatNothing(t *testing.T) {
	longtest.Skip(t)
	seed := testseed.New(t)
	fs := vfs.NewMem()
	small := func(o *Options) { o.RingBytes = 24 << 10 } // so small that some clients resume too late for the ring
	s := openStack(t, fs, small)
	requests := []Request{
		{}, {}, {Kind: KindEvent}, {Kind: KindAttempt}, {Webhook: 2}, {Webhook: 3, Kind: KindEvent},
		{Type: func(name string) bool { return strings.HasPrefix(name, "order.") }},
	}
	var readers []*wanderer
	for tenant := uint32(1); tenant <= 2; tenant++ {
		for i, q := range requests {
			q.Tenant = tenant
			q.Allowed = always
			q.After = string((idCodec{names.codec, tenant}).append(nil, cursor{{}}))
			readers = append(readers, &wanderer{q: q, rng: rand.New(rand.NewPCG(seed, uint64(tenant)<<8|uint64(i)))})
		}
	}
	const batches = 80
	types := []string{"order.created", "cart.updated"}
	for round := range 2 {
		if round == 1 {
			s.close()
			s = openStack(t, fs, small)
		}
		var wg sync.WaitGroup
		for _, w := range readers {
			n := 0 // messages per batch of each type
			for _, eventType := range types {
				for _, l := range []filterKey{{kind: KindEvent, targets: []relay.Target{{Webhook: 2}, {Webhook: 3}}}, {kind: KindAttempt, webhook: 2}, {kind: KindAttempt, webhook: 3}} {
					if l.eventType = eventType; passes(&w.q, &l) {
						n += 3
					}
				}
			}
			wg.Go(func() {
				if err := w.wander(s, (round+1)*n*batches/2); err != nil {
					t.Error(err)
				}
			})
		}
		for i := range batches {
			for tenant := uint32(1); tenant <= 2; tenant++ {
				id := func(n int) string { return fmt.Sprintf("%d-%d-%d-%d", round, tenant, i, n) }
				s.publish(tenant, types[i%2], []string{id(1), id(2), id(3)}, 2, 3)
			}
		}
		wg.Wait()
	}
	defer s.close()
	for i, w := range readers {
		want := s.history(&w.q)
		var got []string
		for _, m := range w.got {
			got = append(got, m.What)
			if m.Store != w.q.Tenant {
				t.Fatalf("store %d sees %+v", w.q.Tenant, m)
			}
		}
		if !slices.Equal(got, want) {
			t.Errorf("reader %d has %d messages of %d, first difference: %v", i, len(got), len(want), firstDifference(got, want))
		}
	}
}

// history returns the messages of a stream that starts at the beginning.
func (s *stack) history(q *Request) (out []string) {
	r := replicatest.Readers(s.Service.Partitions)[0]
	status, err := partitionstate.LoadStatus(r)
	if err != nil {
		s.t.Fatal(err)
	}
	all := partitionstate.FeedFilter{Tenant: func(tenant uint32) bool { return tenant == q.Tenant }, Webhook: func(uint32) bool { return true }}
	for at := (partitionstate.FeedPosition{}); at != status.FeedEnd(); {
		var steps []partitionstate.FeedRecord
		if steps, at, err = partitionstate.ReadFeed(r, at, status.FeedEnd(), 100, all); err != nil {
			s.t.Fatal(err)
		}
		for i := range steps {
			l := filterKeyOf(&steps[i])
			switch a := steps[i].Attempt; {
			case steps[i].Event.Tenant != q.Tenant || !passes(q, &l):
			case a != nil:
				out = append(out, fmt.Sprintf("%s at %d", a.EventID, a.Webhook))
			default:
				out = append(out, steps[i].Event.ID)
			}
		}
	}
	return out
}

func firstDifference(a, b []string) []string {
	for i := range min(len(a), len(b)) {
		if a[i] != b[i] {
			return []string{fmt.Sprint(i), a[i], b[i]}
		}
	}
	return []string{"the end"}
}

// A client that the ring has left behind gets a "dropped" message and its stream ends. It resumes without a loss, and
// other clients notice nothing.
func TestSlowClientIsDroppedAndResumes(t *testing.T) {
	synctest.Test(t, slowClientIsDroppedAndResumes) // on a busy machine, writeTimeout would end the stream before
}

func slowClientIsDroppedAndResumes(t *testing.T) {
	s := openStack(t, vfs.NewMem(), func(o *Options) { o.RingBytes = 16 << 10 })
	defer s.close()
	q := Request{Tenant: 1, Kind: KindEvent, Allowed: always}
	slow, quick := s.listen(q).begun(t), s.listen(q).begun(t)
	const n = 300
	var ids []string
	var got []message
	for i := range n {
		ids = append(ids, fmt.Sprint("evt-", i))
		s.publish(1, "order.created", ids[i:])
		if m, err := quick.messages(1); err != nil || len(m) != 1 || m[0].What != ids[i] {
			t.Fatalf("the quick one has %v: %v", m, err)
		}
		if i == 0 { // after its first message, the slow one reads from the ring, no longer from disk
			if got, _ = slow.messages(1); len(got) != 1 {
				t.Fatal("the slow one has no first message")
			}
		}
	}
	more, err := slow.messages(n - 1)
	got = append(got, more...)
	last := len(got) - 1
	if err != nil || last < 1 || last > n/2 || got[last].event != "dropped" || !strings.Contains(got[last].Reason, "too slow") {
		t.Fatalf("the slow one got %d messages: %v", len(got), err)
	}
	<-slow.done
	if st := s.hub.Stats(); st.Dropped != 1 || st.Open != 1 || st.RingBytes > 16<<10 {
		t.Errorf("%+v", st)
	}
	q.After = got[last-1].id
	again := s.listen(q)
	rest, err := again.messages(n - last)
	if err != nil {
		t.Fatal(err)
	}
	for i, m := range append(got[:last], rest...) {
		if m.What != ids[i] {
			t.Fatalf("message %d is %+v", i, m)
		}
	}
	again.close()
	quick.close()
	if st := s.hub.Stats(); st != (Stats{Dropped: 1}) {
		t.Errorf("%+v when all are gone", st)
	}
}

// In virtual time: a silent stream gets keep-alive messages with its position. A client that accepts no data is
// disconnected, and so is one whose key was revoked.
func TestKeepAliveAndWriteTimeout(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		s := openStack(t, vfs.NewMem(), unchanged)
		defer s.close()
		var allowed atomic.Bool
		allowed.Store(true)
		l := s.listen(Request{Tenant: 1, Type: func(name string) bool { return name == "a" }, Allowed: allowed.Load}).begun(t)
		if _, err := l.next(); err != nil {
			t.Fatal(err)
		}
		s.publish(1, "b", []string{"1", "2", "3"})
		for range 2 {
			before := time.Now()
			m, err := l.next()
			if want := string(names.append(nil, cursor{{Sequence: 3}})); err != nil || m.event != "" || m.id != want || time.Since(before) != keepAliveEvery {
				t.Errorf("after %v came %+v: %v", time.Since(before), m, err)
			}
		}
		stuck := s.listen(Request{Tenant: 1, Allowed: always})
		before := time.Now()
		<-stuck.done
		if took := time.Since(before); took != writeTimeout || s.hub.Stats().Dropped != 1 {
			t.Errorf("a reader that takes nothing was dropped after %v", took)
		}
		allowed.Store(false)
		if m, err := l.messages(1); len(m) > 0 || err != nil {
			t.Errorf("a reader whose key is gone got %v: %v", m, err)
		}
		<-l.done
	})
}

func TestCloseEndsAllStreams(t *testing.T) {
	s := openStack(t, vfs.NewMem(), func(o *Options) { o.MaxStreams = 2 })
	q := Request{Tenant: 1, Allowed: always}
	gone, blocked := s.listen(q).begun(t), s.listen(q)
	_, err := s.hub.Subscribe(q)
	if e, ok := relay.AsError(err); !ok || e.Code != relay.CodeUnavailable || e.RetryAfter == 0 {
		t.Errorf("one stream too many: %v", err)
	}
	gone.close() // returns when the server's side has ended
	idle := s.listen(q).begun(t)
	q.After = "nonsense"
	var e *relay.Error
	if _, err := s.hub.Subscribe(q); !errors.As(err, &e) || e.Field != "Last-Event-ID" {
		t.Errorf("nonsense: %v", err)
	}
	s.close()
	<-idle.done
	<-blocked.done
	late := s.listen(Request{Tenant: 1, Allowed: always})
	if m, err := late.messages(1); len(m) > 0 || err != nil {
		t.Errorf("after the end came %v: %v", m, err)
	}
}

// If an id is ahead of the state, for example after a restore, the stream starts at the end of the state.
func TestIDAheadOfTheStateStartsAtItsEnd(t *testing.T) {
	s := openStack(t, vfs.NewMem(), unchanged)
	defer s.close()
	s.publish(1, "a", []string{"1", "2"})
	l := s.listen(Request{Tenant: 1, Allowed: always, After: string(names.append(nil, cursor{{Sequence: 900, Number: 5}}))}).begun(t)
	defer l.close()
	s.publish(1, "a", []string{"3"})
	if m, err := l.messages(1); err != nil || len(m) != 1 || m[0].What != "3" {
		t.Errorf("got %v: %v", m, err)
	}
}

// A client that loses the connection before the first message resumes where the stream began.
func TestResumeBeforeTheFirstMessage(t *testing.T) {
	s := openStack(t, vfs.NewMem(), unchanged)
	defer s.close()
	s.publish(1, "a", []string{"1", "2"})
	q := Request{Tenant: 1, Allowed: always}
	l := s.listen(q)
	first, err := l.next()
	if err != nil {
		t.Fatal(err)
	}
	l.close()
	s.publish(1, "a", []string{"3"})
	q.After = first.id // as a client does
	l = s.listen(q).begun(t)
	defer l.close()
	s.publish(1, "a", []string{"4"})
	if m, err := l.messages(1); err != nil || len(m) != 1 || m[0].What != "3" {
		t.Errorf("after a lost connection came %+v: %v", m, err)
	}
}

// behind is a replica that lags: while frozen it returns an old status.
type behind struct {
	state.Reader
	mu         sync.Mutex
	key, value []byte // the last row that was read
	frozen     bool
}

func (b *behind) Get(key []byte) ([]byte, bool, error) {
	b.mu.Lock()
	defer b.mu.Unlock()
	if b.frozen && bytes.Equal(key, b.key) {
		return b.value, true, nil
	}
	v, ok, err := b.Reader.Get(key)
	if !b.frozen {
		b.key, b.value = bytes.Clone(key), bytes.Clone(v)
	}
	return v, ok, err
}

// A new stream on a node that lags after a disconnection does not start with the events that the node missed.
func TestNewStreamOnALaggingNodeStartsNow(t *testing.T) {
	var late *behind
	s := openStack(t, vfs.NewMem(), func(o *Options) {
		o.Partitions = runFunc(func(ctx context.Context, q query.Runner, args any, scope query.Scope) (query.Results[any], error) {
			if scope.Wait > 0 {
				late.mu.Lock()
				late.frozen = false
				late.mu.Unlock()
			}
			return webtest.Readers{late}.Run(ctx, q, args, scope)
		})
	})
	defer s.close()
	s.publish(1, "a", []string{"before"})
	late = &behind{Reader: replicatest.Readers(s.Service.Partitions)[0]}
	if _, err := partitionstate.LoadStatus(late); err != nil {
		t.Fatal(err)
	}
	late.frozen = true
	s.publish(1, "a", []string{"hours ago"})
	l := s.listen(Request{Tenant: 1, Allowed: always}).begun(t)
	defer l.close()
	late.mu.Lock()
	late.frozen = false
	late.mu.Unlock()
	s.publish(1, "a", []string{"now"})
	if m, err := l.messages(1); err != nil || len(m) != 1 || m[0].What != "now" {
		t.Errorf("a stream that begins now has %+v: %v", m, err)
	}
}

// A remote partition without a leader does not stop messages from the others, also for new streams.
func TestPartitionWithoutALeaderDoesNotBlockOthers(t *testing.T) {
	var lost atomic.Bool
	var s *stack
	s = openStack(t, vfs.NewMem(), func(o *Options) {
		o.Partitions = runFunc(func(ctx context.Context, q query.Runner, args any, scope query.Scope) (query.Results[any], error) {
			here := replicatest.Readers(s.Service.Partitions)[0]
			if lost.Load() {
				return webtest.Readers{here, nil}.Run(ctx, q, args, scope)
			}
			return webtest.Readers{here, here}.Run(ctx, q, args, scope)
		})
	})
	defer s.close()
	first := s.listen(Request{Tenant: 1, Allowed: always}).begun(t)
	defer first.close()
	lost.Store(true)
	second := s.listen(Request{Tenant: 1, Allowed: always}).begun(t)
	defer second.close()
	s.publish(1, "a", []string{"now"})
	for _, l := range []*listener{first, second} {
		if m, err := l.messages(1); err != nil || len(m) != 1 || m[0].What != "now" {
			t.Errorf("%+v: %v", m, err)
		}
	}
}

func TestStreamGetsNothingAfterKeyRevocation(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		s := openStack(t, vfs.NewMem(), unchanged)
		defer s.close()
		var allowed atomic.Bool
		allowed.Store(true)
		l := s.listen(Request{Tenant: 1, Allowed: allowed.Load}).begun(t)
		s.publish(1, "a", []string{"1"})
		if m, err := l.messages(1); err != nil || len(m) != 1 {
			t.Fatalf("%v: %v", m, err)
		}
		allowed.Store(false)
		s.publish(1, "a", []string{"2"})
		if m, err := l.messages(1); len(m) > 0 || err != nil {
			t.Errorf("after the key was revoked came %v: %v", m, err)
		}
		l.close()
	})
}

func TestIdleStreamEndsAfterKeyRevocation(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		s := openStack(t, vfs.NewMem(), unchanged)
		defer s.close()
		var allowed atomic.Bool
		allowed.Store(true)
		l := s.listen(Request{Tenant: 1, Allowed: allowed.Load}).begun(t)
		defer l.close()
		if _, err := l.next(); err != nil {
			t.Fatal(err)
		}
		allowed.Store(false)
		time.Sleep(recheckKeyEvery)
		if synctest.Wait(); s.hub.Stats().Open != 0 {
			t.Error("the stream is still open")
		}
	})
}

// sizes is an encoder that writes how many bytes of data an event has.
type sizes struct{ plain }

func (sizes) Event(dst []byte, e *relay.Event) ([]byte, error) {
	return fmt.Appendf(dst, `{"store":%d,"what":"%s %d"}`, e.Tenant, e.ID, len(e.Data)), nil
}

// The ring still has the data, but a resumed stream does not read it there.
func TestErasedDataIsNotStreamed(t *testing.T) {
	synctest.Test(t, erasedDataIsNotStreamed)
}

func erasedDataIsNotStreamed(t *testing.T) {
	s := openStack(t, vfs.NewMem(), func(o *Options) { o.Encoder = sizes{} })
	defer s.close()
	q := Request{Tenant: 1, Kind: KindEvent, Allowed: always}
	first := s.listen(q).begun(t)
	defer first.close()
	s.publish(1, "a", []string{"1"})
	before, err := first.messages(1)
	if err != nil || len(before) != 1 {
		t.Fatalf("%v: %v", before, err)
	}
	s.publish(1, "a", []string{"2"})
	if m, err := first.messages(1); err != nil || m[0].What == "2 0" {
		t.Fatalf("%v: %v", m, err)
	}
	_ = first.conn.SetReadDeadline(time.Time{})
	go func() { _, _ = io.Copy(io.Discard, first.in) }() // the client continues to read
	if err := s.Service.Events.Erase(t.Context(), 0, 2); err != nil {
		t.Fatal(err)
	}
	q.After = before[0].id
	second := s.listen(q)
	defer second.close()
	if m, err := second.messages(1); err != nil || len(m) != 1 || m[0].What != "2 0" {
		t.Errorf("after it was erased: %v: %v", m, err)
	}
}
