package deliver

import (
	"context"
	"fmt"
	"net/http"
	"slices"
	"strings"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"github.com/cockroachdb/pebble/v2/vfs"

	"github.com/omnisales/edgerelay/cluster/longtest"
	"github.com/omnisales/edgerelay/relay"
	"github.com/omnisales/edgerelay/relay/internal/deliver/wire"
	"github.com/omnisales/edgerelay/relay/internal/replica/replicatest"
	"github.com/omnisales/edgerelay/relay/internal/state/partitionstate"
	"github.com/omnisales/edgerelay/sdk/webhook"
)

// batchNode is a node in virtual time, with a webhook that has batches, and its receiver.
type batchNode struct {
	*testNode
	webhook    *relay.Webhook
	status     func(ids []string) int // nil: 200; timesOut: no response
	retryAfter string                 // with each status

	mu       sync.Mutex
	requests []batchRequest
}

type batchRequest struct {
	ids          []string
	header       http.Header
	method, path string
	body         string
	at           time.Time
}

// withBatches runs a test after the slow start. change may set more than the limits of the batches.
func withBatches(t *testing.T, limits relay.Batch, change func(*relay.Webhook), test func(*testing.T, *batchNode)) {
	synctest.Test(t, func(t *testing.T) {
		n := &batchNode{testNode: closedNode(t, vfs.NewMem())}
		n.client = n
		n.open()
		defer n.Close(t)
		n.webhook = n.subscribe("http://127.0.0.1:1000", func(w *relay.Webhook) {
			if w.Batch = &limits; change != nil {
				change(w)
			}
		})
		n.rampUp()
		test(t, n)
	})
}

func (n *batchNode) rampUp() {
	n.engine.mu.Lock()
	defer n.engine.mu.Unlock()
	rampUp(n.engine, n.webhook)
}

const (
	timesOut     = -1
	dialTimesOut = -2
)

var tenAtOnce = relay.Batch{MaxEvents: 10, MaxBytes: 1 << 20, MaxWaitMs: 5000}

// Do implements sender.Client. Its response quotes the request.
func (n *batchNode) Do(req *wire.Request, resp *wire.Response) *relay.AttemptError {
	header := readHead(req.HeaderLines)
	r := batchRequest{eventsOf(header, req.Body), header, req.Method, req.Path, string(req.Body), time.Now()}
	n.mu.Lock()
	n.requests = append(n.requests, r)
	n.mu.Unlock()
	if *resp = (wire.Response{Status: 200, Body: []byte(r.body)}); n.status != nil {
		resp.Status = n.status(r.ids)
	}
	resp.RetryAfter = n.retryAfter
	resp.Duration = time.Since(r.at)
	if resp.Status == timesOut || resp.Status == dialTimesOut {
		*resp = wire.Response{DialFailed: resp.Status == dialTimesOut, Duration: resp.Duration}
		return &relay.AttemptError{Code: relay.AttemptTimeout, Detail: "the time ran out"}
	}
	return nil
}

// after lets time pass, and returns the requests so far.
func (n *batchNode) after(d time.Duration) []batchRequest {
	<-time.After(d)
	synctest.Wait()
	n.mu.Lock()
	defer n.mu.Unlock()
	return slices.Clone(n.requests)
}

// wantSizes checks how many events each request has had after some time.
func (n *batchNode) wantSizes(d time.Duration, want ...int) {
	n.t.Helper()
	var sizes []int
	for _, r := range n.after(d) {
		sizes = append(sizes, len(r.ids))
	}
	if slices.Sort(sizes); !slices.Equal(sizes, slices.Sorted(slices.Values(want))) {
		n.t.Errorf("the requests have %v events, want %v", sizes, want)
	}
}

func (n *batchNode) wantStates(want relay.State, attempts int, ids ...string) {
	n.t.Helper()
	for _, id := range ids {
		if d := n.states(id)[0]; d.State != want || d.Attempts != attempts {
			n.t.Errorf("%s is %v after %d attempts, want %v after %d", id, d.State, d.Attempts, want, attempts)
		}
	}
}

// refuses returns a receiver that answers with a status if a request has an event.
func refuses(id string, status int) func([]string) int {
	return func(ids []string) int {
		if slices.Contains(ids, id) {
			return status
		}
		return 200
	}
}

func TestFullBatchIsSentAtOnceAndTheRestAfterTheWait(t *testing.T) {
	t.Parallel()
	withBatches(t, tenAtOnce, nil, func(_ *testing.T, n *batchNode) {
		ids := n.publish(23, n.webhook)
		n.wantSizes(4*time.Second, 10, 10)
		n.wantSizes(2*time.Second, 10, 10, 3)
		n.wantStates(relay.Succeeded, 1, ids...)
	})
}

func TestBatchIsSignedAndLoggedWithItsID(t *testing.T) {
	t.Parallel()
	withBatches(t, tenAtOnce, nil, func(t *testing.T, n *batchNode) {
		ids := n.publish(10, n.webhook)
		r := n.after(time.Second)[0]
		secret, _ := webhook.ParseSecret(secretA)
		verifier := webhook.Verifier{Secrets: []*webhook.Secret{secret}}
		if err := verifier.Verify(r.header, []byte(r.body)); err != nil || !slices.Equal(r.ids, ids) {
			t.Errorf("events %v, signature: %v", r.ids, err)
		}
		log, _ := n.log(n.webhook)
		for _, a := range log {
			if *a.Batch != (relay.SentBatch{ID: r.header.Get("webhook-id"), Size: 10}) || a.HasDetails {
				t.Errorf("logged %+v in %+v", a, a.Batch)
			}
		}
		if len(log) != 10 || r.header.Get("X-Webhook-Event") != "batch" {
			t.Errorf("%d attempts, headers %v", len(log), r.header)
		}
	})
}

func TestBatchHasAtMostMaxBytesAfterPlugins(t *testing.T) {
	t.Parallel()
	withBatches(t, relay.Batch{MaxEvents: 10, MaxBytes: 1024, MaxWaitMs: 100}, nil, func(t *testing.T, n *batchNode) {
		n.plugins["pad"] = func(in *relay.ChainInput, _ []byte) relay.ChainResult {
			size := 340 // three elements with commas and brackets have 1,024 bytes
			if in.EventID == "evt_8" {
				size = 2000
			}
			return relay.ChainResult{Body: fmt.Appendf(nil, "%-*s", size, fmt.Sprintf(`{"id":%q}`, in.EventID))}
		}
		n.attach(n.webhook, "pad")
		ids := n.publish(9, n.webhook) // from evt_2
		n.wantSizes(200*time.Millisecond, 3, 3, 1, 2)
		n.wantStates(relay.Succeeded, 1, ids...)
	})
}

func TestEventsOfABatchAgreeInPathAndRawBodiesAreSentAlone(t *testing.T) {
	t.Parallel()
	withBatches(t, tenAtOnce, nil, func(t *testing.T, n *batchNode) {
		n.plugins["route"] = func(in *relay.ChainInput, _ []byte) relay.ChainResult {
			return map[string]relay.ChainResult{
				"evt_3": {Verdict: relay.ChainDrop},
				"evt_4": {Verdict: relay.ChainFail},
				"evt_6": {Path: "/a"},
				"evt_7": {Path: "/a"},
				"evt_8": {Body: []byte("<xml/>"), ContentType: "text/xml"},
			}[in.EventID]
		}
		n.attach(n.webhook, "route")
		n.publish(8, n.webhook)
		var got []string
		for _, r := range n.after(time.Minute) {
			got = append(got, fmt.Sprint(r.ids, r.path, r.body[:1]))
		}
		slices.Sort(got)
		if want := []string{"[evt_2 evt_5][", "[evt_6 evt_7]/a[", "[evt_8]<", "[evt_9]["}; !slices.Equal(got, want) {
			t.Errorf("got %q", got)
		}
		n.wantStates(relay.Filtered, 1, "evt_3")
		n.wantStates(relay.Dead, 3, "evt_4")
	})
}

func TestEventsOfABatchHaveOneAttemptTime(t *testing.T) {
	t.Parallel()
	withBatches(t, tenAtOnce, nil, func(_ *testing.T, n *batchNode) {
		n.plugins["stamp"] = func(in *relay.ChainInput, _ []byte) relay.ChainResult {
			n.clockOffset.Add(int64(time.Millisecond))
			return relay.ChainResult{Path: fmt.Sprint("?at=", in.AttemptAt), UsesAttemptAt: true}
		}
		n.attach(n.webhook, "stamp")
		n.rampUp()

		n.publish(10, n.webhook)
		n.wantSizes(time.Minute, 10)
	})
}

func TestBatchThatIsTooLargeIsHalvedForAWhile(t *testing.T) {
	t.Parallel()
	longtest.Skip(t)
	limits := relay.Batch{MaxEvents: 16, MaxBytes: 1 << 20, MaxWaitMs: 10}
	withBatches(t, limits, func(w *relay.Webhook) { w.MaxRetries = 1 }, func(_ *testing.T, n *batchNode) {
		n.published.Store(100) // all ids have the same length
		n.status = func(ids []string) int { return map[bool]int{true: 413, false: 200}[len(ids) > 10] }
		ids := n.publish(16, n.webhook)
		n.wantSizes(time.Minute, 16, 7, 7, 2)
		n.wantStates(relay.Succeeded, 1, ids...)
		n.publish(14, n.webhook)
		n.wantSizes(shrinkFor, 16, 7, 7, 2, 7, 7)
		n.publish(10, n.webhook)
		n.wantSizes(time.Minute, 16, 7, 7, 2, 7, 7, 10)
	})
}

func TestRejectedEventsJoinBatchesAgainAfterAChangeOfTheWebhook(t *testing.T) {
	t.Parallel()
	limited := func(w *relay.Webhook) { w.RateLimit = &relay.RateLimit{PerSecond: 0.1, Burst: 1} }
	withBatches(t, tenAtOnce, limited, func(_ *testing.T, n *batchNode) {
		n.status = refuses("evt_2", 400)
		n.publish(10, n.webhook)
		n.wantSizes(time.Second, 10)
		repaired := *n.webhook
		n.status, repaired.Batch = nil, new(tenAtOnce)
		n.put(&repaired)
		n.wantSizes(time.Minute, 10, 10)
	})
}

func TestBatchIsRetriedAsAWholeAndFailsOnceWhileTheReceiverIsDown(t *testing.T) {
	t.Parallel()
	jitter := func(w *relay.Webhook) {
		w.Retry = relay.Retry{InitialDelayMS: 60_000, MaxDelayMS: 60_000, Multiplier: 1, Jitter: 1}
	}
	withBatches(t, relay.Batch{MaxEvents: 50, MaxBytes: 1 << 20, MaxWaitMs: 10}, jitter, func(t *testing.T, n *batchNode) {
		n.status = func([]string) int { return 503 }
		ids := n.publish(50, n.webhook)
		n.wantSizes(5*time.Minute, 50, 50, 50)
		n.wantStates(relay.Dead, 3, ids...)
		streak, err := partitionstate.LoadStreak(replicatest.Readers(n.Service.Partitions)[0], n.webhook.Ordinal)
		if streak.Failures != 3 || err != nil || n.engine.Quotas.Limits(n.webhook.Ordinal).Breaker().Open() {
			t.Errorf("a streak of %d failures (%v), or the breaker is open", streak.Failures, err)
		}
		if all := n.after(0); all[0].header.Get("webhook-id") != all[2].header.Get("webhook-id") {
			t.Error("the same events have another batch id")
		}
	})
}

func TestBacklogFillsBatchesThatTakeOnePermitEach(t *testing.T) {
	t.Parallel()
	withBatches(t, relay.Batch{MaxEvents: 600, MaxBytes: 1 << 20, MaxWaitMs: 1000}, pausedAndSlow, func(_ *testing.T, n *batchNode) {
		n.publish(2400, n.webhook)
		n.wantSizes(time.Second)
		n.resume()
		n.wantSizes(25*time.Second, 600, 600, 600)
	})
}

// publishOrdered publishes events whose ordering keys take turns.
func (n *batchNode) publishOrdered(keys, eventsPerKey int) {
	var events []partitionstate.NewEvent
	for i := range keys * eventsPerKey {
		e := simEvent(fmt.Sprint("evt_", i), 0)
		e.Event.OrderingKey = fmt.Sprint(i % keys)
		e.Event.Targets = []relay.Target{{Webhook: n.webhook.Ordinal}}
		events = append(events, e)
	}
	n.accept(events)
}

func TestOrderingKeyWaitsOnceAndHasOneEventInABatch(t *testing.T) {
	t.Parallel()
	withBatches(t, tenAtOnce, func(w *relay.Webhook) { w.Ordered = true }, func(t *testing.T, n *batchNode) {
		n.publishOrdered(3, 4)
		n.wantSizes(6*time.Second, 3, 3, 3, 3)
		last := slices.Sorted(slices.Values(n.after(0)[3].ids)) // different keys have no order
		if !slices.Equal(last, []string{"evt_10", "evt_11", "evt_9"}) {
			t.Errorf("the last batch has %v", last)
		}
	})
}

func TestOrderingKeysOfABatchStayTogether(t *testing.T) {
	t.Parallel()
	const keys, eventsPerKey = 200, 20
	limits := relay.Batch{MaxEvents: 500, MaxBytes: 1 << 20, MaxWaitMs: 1000}

	withBatches(t, limits, func(w *relay.Webhook) { w.Ordered = true }, func(_ *testing.T, n *batchNode) {
		n.status = func([]string) int {
			time.Sleep(100 * time.Millisecond)
			return 200
		}

		n.publishOrdered(keys, eventsPerKey)
		n.wantSizes(10*time.Second, slices.Repeat([]int{keys}, eventsPerKey)...)
	})
}

func TestEventThatIsErasedWhileItsBatchFillsIsNotSent(t *testing.T) {
	t.Parallel()
	withBatches(t, tenAtOnce, nil, func(t *testing.T, n *batchNode) {
		n.plugins["erase"] = func(in *relay.ChainInput, _ []byte) relay.ChainResult {
			if in.EventID == "evt_3" {
				if err := n.Service.Events.Erase(context.Background(), 0, 1); err != nil {
					t.Error(err)
				}
			}
			return relay.ChainResult{}
		}
		n.attach(n.webhook, "erase")
		ids := n.publish(3, n.webhook)
		for _, r := range n.after(time.Minute) {
			if strings.Contains(r.body, ids[0]) {
				t.Errorf("sent %s", r.body)
			}
		}
		n.wantStates(relay.Cancelled, 0, ids[0])
		n.wantStates(relay.Succeeded, 1, ids[1:]...)
	})
}

func TestBatchThatWaitedForAPluginUsesTheCurrentWebhookAndTime(t *testing.T) {
	t.Parallel()
	for _, changed := range []bool{false, true} {
		withBatches(t, tenAtOnce, nil, func(t *testing.T, n *batchNode) {
			release := make(chan struct{})
			n.plugins["wait"] = func(in *relay.ChainInput, _ []byte) relay.ChainResult {
				if in.EventID != "evt_4" {
					return relay.ChainResult{UsesAttemptAt: true}
				}
				<-release
				return relay.ChainResult{Verdict: relay.ChainDrop}
			}
			n.attach(n.webhook, "wait")
			n.publish(3, n.webhook)
			n.after(time.Minute)
			w := *n.Registry.Webhook(n.webhook.Ordinal)
			if changed {
				w.Method, w.Version = "PUT", w.Version+1
				n.Registry.Put(&w)
			}
			close(release)
			n.wantSizes(time.Minute, 2)
			if r := n.after(0)[0]; (r.method == "PUT") != changed || r.header.Get("webhook-timestamp") != fmt.Sprint(r.at.Unix()) {
				t.Errorf("changed: %v; got %s at %d with %v", changed, r.method, r.at.Unix(), r.header)
			}
		})
	}
}

// Erasing an event finds only the details of its own attempts.
func TestDetailsHaveTheResponseOnlyToASingleEvent(t *testing.T) {
	t.Parallel()
	withBatches(t, tenAtOnce, nil, func(t *testing.T, n *batchNode) {
		n.plugins["same"] = unchanged
		n.attach(n.webhook, "same")
		n.status = func([]string) int { return 400 }
		n.publish(10, n.webhook)
		n.after(time.Minute)
		log, details := n.log(n.webhook)
		for i, a := range log {
			if kept := details[i].ResponseBody != nil; kept == a.Batch.Shared() || len(details[i].Plugins) != 1 {
				t.Errorf("a batch of %d has the details %+v", a.Batch.Size, details[i])
			}
		}
		if len(log) < 40 {
			t.Errorf("%d attempts", len(log))
		}
	})
}

func TestBatchThatWaitsDelaysNoOtherWebhook(t *testing.T) {
	t.Parallel()
	for _, waitsFor := range []string{"more events", "its plugin"} {
		t.Run(waitsFor, func(t *testing.T) {
			limits := relay.Batch{MaxEvents: 1000, MaxBytes: 1 << 20, MaxWaitMs: 30_000}
			withBatches(t, limits, nil, func(_ *testing.T, n *batchNode) {
				n.bounds = &bounds{events: 64, deliveries: 1000, bytes: 1 << 20, laneParked: 16}
				release := make(chan struct{})
				defer close(release)
				n.plugins["hang"] = func(*relay.ChainInput, []byte) relay.ChainResult {
					<-release
					return relay.ChainResult{}
				}
				if n.restart(); waitsFor == "its plugin" {
					n.attach(n.webhook, "hang")
				}
				other := n.subscribe("http://127.0.0.1:2000", nil)
				ids := n.publish(200, n.webhook, other)
				n.after(10 * time.Second)
				if d := n.states(ids[199])[1]; d.State != relay.Succeeded {
					t.Errorf("the other webhook's last delivery is %v", d.State)
				}
			})
		})
	}
}
