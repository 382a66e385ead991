package main

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"math/rand/v2"
	"net"
	"net/http"
	"sync"
	"time"

	"github.com/valyala/fasthttp"

	"github.com/omnisales/edgerelay/cluster/sleep"
	"github.com/omnisales/edgerelay/cmd/edgerelay/internal/bench"
	"github.com/omnisales/edgerelay/cmd/edgerelay/internal/child"
	"github.com/omnisales/edgerelay/cmd/edgerelay/internal/poll"
	"github.com/omnisales/edgerelay/sdk/client"
)

// orderStream publishes single orders in an open loop, and is the receiver of their webhook. It shares no connection
// or listener with other loads.
type orderStream struct {
	apis     []*client.Client // one for each node
	listener net.Listener

	mu      sync.Mutex // guards the fields below
	orders  []orderTimes
	arrived int
	doubled int64
	refused int64
}

// orderTimes has the times of one order. A time is zero until its step has happened.
type orderTimes struct{ due, sent, accepted, arrived time.Time }

// orderDelays has the delays of orders, counted from the time at which each was due.
type orderDelays struct{ sent, accepted, arrived []time.Duration }

type orderResult struct {
	all, during            orderDelays
	lost, doubled, refused int64
}

// newOrderStream creates a webhook for orders and warms it up. The caller has to close the stream.
func newOrderStream(ctx context.Context, nodes []*child.Process, ownTenant bool) (_ *orderStream, err error) {
	tenant := ""
	if ownTenant {
		tenant = "orders"
		if _, err := nodes[0].Client().CreateTenant(ctx, tenant); err != nil {
			return nil, err
		}
	}

	s := &orderStream{}
	for _, node := range nodes {
		api, err := client.New(client.Options{Server: node.URL, Tenant: tenant, Retries: -1, Timeout: 5 * time.Minute})
		if err != nil {
			return nil, err
		}
		s.apis = append(s.apis, api)
	}

	s.listener, err = net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		return nil, err
	}
	go func() { _ = fasthttp.Serve(s.listener, s.receive) }() // if it fails, the orders count as lost

	if err := s.prepare(ctx); err != nil {
		s.close()
		return nil, err
	}
	return s, nil
}

func (s *orderStream) close() { s.listener.Close() }

// prepare creates the webhook, and sends a few orders to open connections.
func (s *orderStream) prepare(ctx context.Context) error {
	url := "http://" + s.listener.Addr().String()
	fields := client.WebhookFields{Name: "orders", URL: url, Events: []string{"order.created"}}
	if _, err := s.apis[0].CreateWebhook(ctx, fields); err != nil {
		return err
	}

	for range 10 * len(s.apis) {
		if err := s.publish(ctx, time.Now()); err != nil {
			return err
		}
	}
	return awaitArrivals(ctx, 10*time.Second, s.missing)
}

// publishDuring publishes rate orders per second while work runs. It returns when all of them are accepted.
func (s *orderStream) publishDuring(ctx context.Context, rate float64, work func(context.Context) error) error {
	ctx, fail := context.WithCancelCause(ctx)
	defer fail(nil)
	working, done := context.WithCancel(ctx)

	var running sync.WaitGroup
	running.Go(func() {
		defer done()
		if err := work(ctx); err != nil {
			fail(err)
		}
	})

	interval := time.Duration(float64(time.Second) / rate)
	for due := time.Now(); sleep.For(working, time.Until(due)); due = due.Add(interval) {
		running.Go(func() {
			if err := s.publish(ctx, due); err != nil {
				fail(err)
			}
		})
	}

	running.Wait()
	return context.Cause(ctx)
}

// publish publishes one order, and repeats the request while the node refuses it.
func (s *orderStream) publish(ctx context.Context, due time.Time) error {
	s.mu.Lock()
	seq := len(s.orders)
	s.orders = append(s.orders, orderTimes{due: due, sent: time.Now()})
	s.mu.Unlock()

	order := client.NewEvent{
		ID:    string(bench.AppendRandomID(nil, seq, 0)), // without a time, it differs from the ids of the load generator
		Event: "order.created",
		Data:  json.RawMessage(bench.AppendOrder(nil, rand.New(rand.NewPCG(0, bench.Scatter(seq))))),
	}
	return poll.Until(ctx, func() (bool, error) {
		_, err := s.apis[seq%len(s.apis)].Publish(ctx, order)

		s.mu.Lock()
		defer s.mu.Unlock()
		switch {
		case isRefusal(err):
			s.refused++
			return false, nil
		case err != nil:
			return false, fmt.Errorf("publish an order: %w", err)
		}
		s.orders[seq].accepted = time.Now()
		return true, nil
	})
}

func isRefusal(err error) bool {
	answer, ok := errors.AsType[*client.Error](err)
	return ok && (answer.Status == http.StatusTooManyRequests || answer.Status == http.StatusServiceUnavailable)
}

func (s *orderStream) receive(c *fasthttp.RequestCtx) {
	now := time.Now()
	seq, _, err := bench.ParseEventID(string(c.Request.Header.Peek("webhook-id")))

	s.mu.Lock()
	defer s.mu.Unlock()
	switch {
	case err != nil || seq < 0 || seq >= len(s.orders):
		c.SetStatusCode(fasthttp.StatusBadRequest)
	case s.orders[seq].arrived.IsZero():
		s.orders[seq].arrived = now
		s.arrived++
	default:
		s.doubled++
	}
}

// missing returns the number of orders that have not arrived, for awaitArrivals.
func (s *orderStream) missing() (int64, error) {
	s.mu.Lock()
	defer s.mu.Unlock()
	return int64(len(s.orders) - s.arrived), nil
}

// result returns the delays of all orders that were due from start on, and separately of those due before end.
func (s *orderStream) result(start, end time.Time) orderResult {
	s.mu.Lock()
	defer s.mu.Unlock()

	r := orderResult{lost: int64(len(s.orders) - s.arrived), doubled: s.doubled, refused: s.refused}
	for _, order := range s.orders {
		if order.due.Before(start) {
			continue
		}
		r.all.add(order)
		if order.due.Before(end) {
			r.during.add(order)
		}
	}
	return r
}

func (d *orderDelays) add(order orderTimes) {
	d.sent = append(d.sent, order.sent.Sub(order.due))
	d.accepted = append(d.accepted, order.accepted.Sub(order.due))
	if !order.arrived.IsZero() {
		d.arrived = append(d.arrived, order.arrived.Sub(order.due))
	}
}
