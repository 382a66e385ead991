package routetest_test

import (
	"encoding/json"
	"errors"
	"fmt"
	"net/http"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"github.com/omnisales/edgerelay/relay/server/servertest"
	"github.com/omnisales/edgerelay/sdk/client"
)

// heldRequests is a transport that holds all requests until open is closed.
type heldRequests struct {
	open    chan struct{}
	batches atomic.Int32
}

func (h *heldRequests) RoundTrip(r *http.Request) (*http.Response, error) {
	<-h.open
	if r.URL.Path == "/api/events/batch" {
		h.batches.Add(1)
	}
	return http.DefaultTransport.RoundTrip(r)
}

// publishTogether publishes the events in one collected batch, without retries, and returns what each call returned.
func publishTogether(t *testing.T, a servertest.API, events ...client.NewEvent) []string {
	held := &heldRequests{open: make(chan struct{})}
	c, _ := client.New(client.Options{Server: a.URL, Retries: -1, Collect: true, HTTP: &http.Client{Transport: held}})
	events = append(make([]client.NewEvent, 8), events...) // the first calls are sent alone
	results := make([]string, len(events))
	var wg sync.WaitGroup
	for i, e := range events {
		wg.Go(func() { results[i] = describePublish(c.Publish(t.Context(), e)) })
		synctest.Wait()
	}
	close(held.open)
	wg.Wait()
	if n := held.batches.Load(); n != 1 {
		t.Errorf("%d batches were sent", n)
	}
	return results[8:]
}

func describePublish(r *client.Receipt, err error) string {
	if e, ok := errors.AsType[*client.Error](err); ok {
		return fmt.Sprintln(e.Status, e.Code, e.Field, e.Message, e.ID, e.RetryAfter, e.RequestID != "")
	}
	var raw map[string]any
	_ = json.Unmarshal(r.Raw, &raw)
	return fmt.Sprintln(r.ID, r.Event, r.CreatedAt, r.Matched, r.Duplicate, r.Warnings, r.Answer.Warnings, raw,
		r.RequestID != "", r.Date.IsZero())
}

func collectedOrder(id, customer string, data any) client.NewEvent {
	return client.NewEvent{ID: id, Event: "order.created", Data: data, Customer: customer, CreatedAt: time.Unix(1e9, 0)}
}

func TestCollectedCallReturnsTheSameAsASingleOne(t *testing.T) {
	servertest.Run(t, func(t *testing.T) {
		start := func() *servertest.Node {
			n := servertest.Start(t, "--max-backlog", "1000", "--max-event-bytes", "20000")
			for range 50 {
				n.Subscribe(t, nowhere, `,"customer":"full","paused":true`)
			}
			for range 5 {
				n.Must(t, 202, "POST", "/api/events", `{"event":"order.created","data":{},"customer":"full","ordering_key":"k"}`)
			}
			n.Must(t, 202, "POST", "/api/events",
				`{"id":"old","event":"order.created","data":{},"created_at":"2001-01-01T00:00:00Z"}`)
			return n
		}
		none := struct{}{}
		padded := func(n int) any { return map[string]string{"pad": strings.Repeat("x", n)} }
		throttled, otherKey := collectedOrder("throttled", "full", none), collectedOrder("twice", "", none)
		throttled.OrderingKey, otherKey.OrderingKey = "k", "other"
		cases := []struct {
			event client.NewEvent
			want  string
		}{
			{collectedOrder("lines", "", json.RawMessage("{\n}")), "duplicate:false"},
			{collectedOrder("old", "", none), "duplicate:true"},
			{collectedOrder("old", "", padded(1)), "409 id_conflict id"},
			{collectedOrder("twice", "", none), "duplicate:false"},
			{collectedOrder("twice", "", none), "duplicate:true"},
			{collectedOrder("twice", "", padded(1)), "409 id_conflict id"},
			{otherKey, "409 id_conflict id"},
			{collectedOrder("bad id", "", none), "400 invalid id"},
			{collectedOrder("array", "", []int{1}), "400 invalid data"},
			{collectedOrder("func", "", func() {}), "0 invalid"},
			{collectedOrder("warned", "", padded(19_000)), "large_body"},
			{collectedOrder("large", "", padded(30_000)), "413 too_large data"},
			{collectedOrder("huge", "", padded(200_000)), "413 too_large"},
			{throttled, "429 overloaded"},
			{collectedOrder("last", "", none), "duplicate:false"},
		}
		var events []client.NewEvent
		for _, c := range cases {
			events = append(events, c.event)
		}
		together := publishTogether(t, start().API, events...)
		single, _ := client.New(client.Options{Server: start().URL, Retries: -1})
		for i, c := range cases {
			alone := describePublish(single.Publish(t.Context(), c.event))
			if together[i] != alone || !strings.Contains(alone, c.want) {
				t.Errorf("event %d should have %q\ncollected: %salone:     %s", i, c.want, together[i], alone)
			}
		}
	})
}

// lossyBatches is a transport that loses the response to every batch.
type lossyBatches struct{ lost atomic.Int32 }

func (l *lossyBatches) RoundTrip(r *http.Request) (*http.Response, error) {
	resp, err := http.DefaultTransport.RoundTrip(r)
	if err != nil || r.URL.Path != "/api/events/batch" {
		<-time.After(time.Millisecond)
		return resp, err
	}
	l.lost.Add(1)
	resp.Body.Close()
	return nil, errors.New("connection reset by peer")
}

func TestCollectedEventsArriveOnceAndInEachCallersOrder(t *testing.T) {
	servertest.Run(t, func(t *testing.T) {
		n, rc, lossy := servertest.Start(t), servertest.Receive(t, servertest.OK), &lossyBatches{}
		n.Subscribe(t, rc.URL, `,"ordered":true`)
		c, _ := client.New(client.Options{Server: n.URL, Collect: true, HTTP: &http.Client{Transport: lossy}})
		type step struct{ Caller, Step int }
		const callers, steps = 8, 4
		var wg sync.WaitGroup
		for caller := range callers {
			wg.Go(func() {
				for i := range steps {
					e := client.NewEvent{Event: "order.created", OrderingKey: fmt.Sprint(caller), Data: step{caller, i}}
					if _, err := c.Publish(t.Context(), e); err != nil {
						t.Error(err)
					}
				}
			})
		}
		wg.Wait()
		var got [callers][]int
		for _, d := range rc.Wait(t, callers*steps) {
			var e struct{ Data step }
			_ = json.Unmarshal([]byte(d.Body), &e)
			got[e.Data.Caller] = append(got[e.Data.Caller], e.Data.Step)
		}
		wrong := func(s []int) bool { return !slices.Equal(s, []int{0, 1, 2, 3}) }
		if slices.ContainsFunc(got[:], wrong) || lossy.lost.Load() == 0 {
			t.Errorf("received %v after %d lost responses", got, lossy.lost.Load())
		}
	})
}
