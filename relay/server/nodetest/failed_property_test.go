package nodetest_test

import (
	"fmt"
	"io"
	"math/rand/v2"
	"net/http"
	"regexp"
	"slices"
	"sync"
	"testing"
	"time"

	"github.com/omnisales/edgerelay/cluster/testseed"
	"github.com/omnisales/edgerelay/relay"
	"github.com/omnisales/edgerelay/relay/health/concern"
	"github.com/omnisales/edgerelay/relay/server/servertest"
)

// drawnFault is what is wrong with a webhook for one round of orders.
type drawnFault struct {
	settings string
	status   int  // of the receiver
	failsOdd bool // an odd order fails at once
}

const repaired = `{"filter":"!has(data.unwanted)","plugins":[]}`

var drawnFaults = []drawnFault{
	{repaired, 200, false},
	{repaired, 422, false},
	{repaired, 500, false},
	{`{"filter":"!has(data.unwanted) && data.address.country != ''","plugins":[]}`, 200, true},
	{`{"filter":"!has(data.unwanted)"` + withFailingPlugin + `}`, 200, true},
	{`{"filter":"!has(data.unwanted)","plugins":[{"name":"probe","config":{"do":"return","code":3}}]}`, 200, false},
}

var drawnSettings = []string{
	`,"max_retries":1`,
	`,"max_retries":1,"ordered":true`,
	`,"max_retries":1,"batch":{"max_wait_ms":100}`,
	`,"max_retries":5,"retry":{"initial_delay_ms":3600000,"max_delay_ms":3600000}`,
}

// faultyWebhook is a webhook with its receiver.
type faultyWebhook struct {
	repeats int // in the last dry run
	id      string
	drawn   []string

	mu      sync.Mutex
	status  int
	arrived map[string]int
}

var orderIDs = regexp.MustCompile(`order-\d+-\w+`)

func (w *faultyWebhook) ServeHTTP(response http.ResponseWriter, r *http.Request) {
	body, _ := io.ReadAll(r.Body)

	w.mu.Lock()
	defer w.mu.Unlock()
	response.WriteHeader(w.status)
	if w.status == 200 {
		for _, id := range orderIDs.FindAllString(string(body), -1) {
			w.arrived[id]++
		}
	}
}

func (w *faultyWebhook) set(t *testing.T, api servertest.API, f drawnFault) {
	w.drawn = append(w.drawn, fmt.Sprint(f))
	api.Must(t, 200, "PATCH", "/api/webhooks/"+w.id, f.settings, servertest.Confirmed)

	w.mu.Lock()
	defer w.mu.Unlock()
	w.status = f.status
}

const allMissing = `{"since":1,"missing":true,"waiting":true`

// failedEverywhere returns the number of failed events, after checking that all pages and commands have the same.
func (w *faultyWebhook) failedEverywhere(t *testing.T, next func() servertest.API, wanted int) int {
	path := "/api/webhooks/" + w.id

	var failures []struct {
		EventID string `json:"event_id"`
	}
	next().Must(t, 200, "GET", path+"/replay?limit=100&status=dead", "").Into(t, &failures)
	var failed []string
	for _, f := range failures {
		failed = append(failed, f.EventID)
	}

	listed := next().Must(t, 200, "GET", "/api/events?limit=100&summary=failed&webhook_id="+w.id, "").IDs(t)
	if !slices.Equal(slices.Sorted(slices.Values(failed)), slices.Sorted(slices.Values(listed))) {
		t.Errorf("%q: the failures are %v, and the failed events %v", w.drawn, failed, listed)
	}

	var stats struct{ Failed, Pending int }
	var dryRun struct {
		ByStatus relay.ResendCounts `json:"by_status"`
		Repeated int
	}
	var problems []struct {
		Failed int `json:"failed_deliveries"`
	}
	next().Must(t, 200, "GET", path+"/stats", "").Into(t, &stats)
	next().Must(t, 200, "POST", path+"/resend", allMissing+`,"dry_run":true}`).Into(t, &dryRun)
	next().Must(t, 200, "GET", "/api/problems?webhook_id="+w.id, "").Into(t, &problems)

	overview := 0
	for _, p := range problems {
		overview += p.Failed
	}

	w.mu.Lock()
	defer w.mu.Unlock()
	want := relay.ResendCounts{Failed: len(failed), Waiting: wanted - len(failed) - len(w.arrived)}
	want.Delivered = dryRun.Repeated
	w.repeats = dryRun.Repeated

	statsAgree := stats.Failed == want.Failed && stats.Pending == want.Waiting
	if !statsAgree || overview != want.Failed || dryRun.ByStatus != want {
		t.Errorf("%q: want %+v; the statistics have %+v, the overview %d, and the dry run %+v",
			w.drawn, want, stats, overview, dryRun.ByStatus)
	}
	return len(failed)
}

func checkFailedMeansOneThing(t *testing.T, nodes ...servertest.API) {
	random := rand.New(rand.NewPCG(testseed.New(t), 0))
	next := func() servertest.API { return nodes[random.IntN(len(nodes))] }
	next().Pushed(t, "probe", "probe")

	webhooks := make([]*faultyWebhook, 10*len(drawnSettings))
	for i := range webhooks {
		w := &faultyWebhook{drawn: []string{drawnSettings[i%len(drawnSettings)]}, arrived: map[string]int{}}
		w.id = next().Subscribe(t, servertest.NewServer(t, w).URL, `,"auto_replay":false`+w.drawn[0]).ID
		webhooks[i] = w
	}

	const rounds = 3
	atOnce := 0
	for round := range rounds {
		for _, w := range webhooks {
			f := drawnFaults[random.IntN(len(drawnFaults))]
			w.set(t, next(), f)
			if f.failsOdd && round == 0 { // later ones may wait behind earlier faults
				atOnce++
			}
		}

		<-time.After(time.Second)
		orders := map[string]string{"even": `"address":{"country":"DE"}`, "odd": "", "other": `"unwanted":1`}
		for name, data := range orders {
			const event = `{"id":"order-%d-%s","event":"order.created","ordering_key":%[2]q,"data":{%s}}`
			next().Must(t, 202, "POST", "/api/events", fmt.Sprintf(event, round, name, data))
		}
		<-time.After(20 * time.Second)
	}

	failed := 0
	for _, w := range webhooks {
		failed += w.failedEverywhere(t, next, 2*rounds)
	}
	var totals struct{ Attention concern.Attention }
	next().Must(t, 200, "GET", "/api/stats?window=1h", "").Into(t, &totals)
	if totals.Attention.Failed != failed || totals.Attention.Unsent != 0 || failed < atOnce {
		t.Errorf("%d events have failed, %d must have, and the overview has %+v", failed, atOnce, totals.Attention)
	}

	for _, w := range webhooks {
		w.set(t, next(), drawnFaults[0])
		next().Must(t, 200, "POST", "/api/webhooks/"+w.id+"/resend", allMissing+"}")
	}
	<-time.After(20 * time.Second)

	for _, w := range webhooks {
		duplicates := 0
		for _, n := range w.arrived {
			duplicates += n - 1
		}
		if duplicates != w.repeats {
			t.Errorf("%q: the dry run has %d repeats, and these have arrived: %v", w.drawn, w.repeats, w.arrived)
		}

		left := w.failedEverywhere(t, next, 2*rounds)
		if left != 0 || len(w.arrived) != 2*rounds {
			t.Errorf("%q: after the resend, %d events have failed, and these have arrived: %v", w.drawn, left, w.arrived)
		}
	}
}

func TestFailedMeansOneThingAndAResendRepairsAll(t *testing.T) {
	t.Run("one node", func(t *testing.T) {
		servertest.Run(t, func(t *testing.T) { checkFailedMeansOneThing(t, servertest.Start(t).API) })
	})
	t.Run("grown cluster", func(t *testing.T) {
		servertest.Run(t, func(t *testing.T) { checkFailedMeansOneThing(t, servertest.GrowCluster(t, 5).APIs()...) })
	})
}
