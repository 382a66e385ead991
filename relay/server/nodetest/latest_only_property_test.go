package nodetest_test

import (
	"fmt"
	"math/rand/v2"
	"slices"
	"testing"
	"time"

	"github.com/omnisales/edgerelay/cluster/longtest"
	"github.com/omnisales/edgerelay/cluster/testseed"
	"github.com/omnisales/edgerelay/relay/health/concern"
	"github.com/omnisales/edgerelay/relay/server/servertest"
)

// updateStream is a cluster that gets updates of a few products while things go wrong.
type updateStream struct {
	t         *testing.T
	random    *rand.Rand
	cluster   *servertest.Cluster
	size      int
	receivers []*marketplace
	markets   map[*marketplace]string // with their settings
	published map[string][]update     // by key
	erased    map[string]bool         // by id
}

func newUpdateStream(t *testing.T, cluster *servertest.Cluster, size int, random *rand.Rand) *updateStream {
	return &updateStream{
		t:         t,
		random:    random,
		cluster:   cluster,
		size:      size,
		markets:   map[*marketplace]string{},
		published: map[string][]update{},
		erased:    map[string]bool{},
	}
}

// add creates a webhook with its receiver.
func (s *updateStream) add(settings string) *marketplace {
	m := newMarketplace(s.t, s.node(), settings)
	s.receivers = append(s.receivers, m)
	s.markets[m] = settings
	return m
}

func (s *updateStream) node() servertest.API { return s.cluster.Node(s.random.IntN(s.size)).API }

func (s *updateStream) oneOf(choices ...string) string { return choices[s.random.IntN(len(choices))] }

// until repeats a request until it succeeds, because a partition may have no leader.
func (s *updateStream) until(method, path, body string) {
	s.t.Helper()
	servertest.Eventually(s.t, method+" "+path, func() bool {
		r := s.node().Ask(s.t, method, path, body)
		return r.Body.Success
	})
}

func (s *updateStream) subscribe() {
	settings := latestOnly(s.oneOf("", `,"wait_ms":1500`, `,"by":"created_at"`)) +
		s.oneOf("", `,"rate_limit":{"per_second":2,"burst":1}`, `,"rate_limit":{"per_second":10}`) +
		s.oneOf("", `,"batch":{"max_events":4,"max_wait_ms":200}`) +
		s.oneOf("", `,"plugins":[{"name":"probe","config":{"do":"return","code":0}}]`)
	s.add(settings)
}

func (s *updateStream) publish() {
	for range 1 + s.random.IntN(30) {
		key := fmt.Sprint("sku", s.random.IntN(12))
		u := update{Key: key, N: len(s.published[key]) + 1}
		u.Type = s.oneOf(stockChanged, stockChanged, stockChanged, stockChanged, priceChanged, priceChanged, refunded)

		batch := batchOfUpdates([]update{u})
		s.until("POST", "/api/events", batch[1:len(batch)-1])
		s.published[key] = append(s.published[key], u)
	}
}

func (s *updateStream) disturb() {
	switch s.random.IntN(6) {
	case 0:
		i := s.random.IntN(s.size)
		s.cluster.Node(i).Kill()
		<-time.After(time.Duration(s.random.IntN(3000)) * time.Millisecond)
		s.cluster.Restart(i)
	case 1, 2:
		for m := range s.markets {
			s.until("PATCH", m.path, s.oneOf(`{"paused":true}`, `{"paused":false}`, `{"paused":false}`))
		}
	case 3:
		if all := s.published[fmt.Sprint("sku", s.random.IntN(12))]; len(all) > 0 {
			id := all[len(all)-1].id()
			s.erased[id] = true
			s.until("DELETE", "/api/events/"+id+"/data", "")
		}
	}
}

// checkKey checks what a receiver has got of a key.
func (s *updateStream) checkKey(m *marketplace, key string) {
	got := slices.Compact(m.numbers(key)) // a kill may repeat the last request
	published := s.published[key]
	if !slices.IsSorted(got) {
		s.t.Errorf("%s: %s has got %v", s.markets[m], key, got)
	}

	// An event may only be missing if a later one of its type has arrived, with no unlisted event between them. If that
	// one was erased after it had won, nothing is sent.
	covered := map[string]bool{}
	for _, u := range slices.Backward(published) {
		arrived := slices.Contains(got, u.N)
		switch {
		case u.Type == refunded && arrived:
			clear(covered)
		case arrived || s.erased[u.id()]:
			covered[u.Type] = u.Type != refunded
		case !covered[u.Type]:
			s.t.Errorf("%s: %s has got %v, without %+v", s.markets[m], key, got, u)
		}
	}
}

func TestEveryKeyEndsWithItsNewestStateThroughFaults(t *testing.T) {
	longtest.Skip(t)
	servertest.Run(t, func(t *testing.T) {
		s := newUpdateStream(t, servertest.GrowCluster(t, 5), 5, rand.New(rand.NewPCG(testseed.New(t), 0)))
		s.node().Pushed(t, "probe", "probe")
		for range 12 {
			s.subscribe()
		}

		const steps = 40
		for step := range steps {
			if step == steps/2 {
				s.until("POST", "/api/cluster/partitions", `{"partitions":7}`)
			}
			s.publish()
			s.disturb()
			<-time.After(time.Duration(s.random.IntN(1000)) * time.Millisecond)
		}

		s.node().Settled(t, 3)
		for m := range s.markets {
			s.until("PATCH", m.path, `{"paused":false}`)
		}

		skipped := 0
		for m, settings := range s.markets {
			skipped += m.drain(t, s.node()).Superseded
			for key := range s.published {
				s.checkKey(m, key)
			}

			var resend struct{ Replayed int }
			s.node().Must(t, 200, "POST", m.path+"/resend", allMissing+"}").Into(t, &resend)
			if resend.Replayed != 0 {
				t.Errorf("%s: a resend of missing events has sent %d", settings, resend.Replayed)
			}
		}
		if skipped == 0 {
			t.Error("nothing was skipped")
		}

		<-time.After(time.Minute)
		wantAttention(t, s.cluster.Node(0), concern.Attention{})
	})
}
