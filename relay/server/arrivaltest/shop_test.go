//go:build e2e

package arrivaltest

import (
	"cmp"
	"encoding/json"
	"fmt"
	"io"
	"net/http"
	"slices"
	"strconv"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/omnisales/edgerelay/relay/server/servertest"
)

// shop plays a scenario: it is the publisher, the operator, the receiver and the identity provider of one webhook.
type shop struct {
	*scenario
	t     *testing.T
	node  servertest.API
	path  string // of the webhook
	began time.Time

	mu        sync.Mutex
	published int
	capacity  capacity
	requests  []*request // by their start
}

// request is what the receiver got at once.
type request struct {
	period
	events   []*event
	answer   answer
	inOutage bool
	noRoom   bool // it was over the receiver's limit, or has timed out in its queue
}

func (r *request) accepted() bool { return r.answer == 200 || r.answer == refusesItem }

type object = map[string]any

func encode(o any) string {
	b, _ := json.Marshal(o)
	return string(b)
}

const (
	batchWait     = time.Second
	retryAfter    = 10 * time.Second
	tokenLifetime = time.Minute
)

func openShop(t *testing.T, node servertest.API, sc *scenario) *shop {
	s := &shop{scenario: sc, t: t, node: node, capacity: unlimited(sc.Latency)}
	if s.Limit > 0 {
		s.capacity = leakyBucket(float64(s.Limit), s.Limit, s.Latency)
	} else if s.Workers > 0 {
		s.capacity = workers(s.Workers, true, s.Latency)
	}

	mux := http.NewServeMux()
	mux.HandleFunc("/", s.receive)
	mux.HandleFunc("/token", issueToken)

	var created servertest.Created
	node.Must(t, 201, "POST", "/api/webhooks", encode(s.webhook(servertest.NewServer(t, mux).URL))).Into(t, &created)
	s.path = "/api/webhooks/" + created.ID
	return s
}

func (s *shop) name() string { return fmt.Sprint("shop-", s.number) }

func (s *shop) webhook(url string) object {
	delay := s.RetryDelay.Milliseconds()
	w := object{
		"name":            s.name(),
		"url":             url,
		"events":          []string{"order.*", "product.*"},
		"channels":        []string{s.name()},
		"ordered":         s.Ordered,
		"fair_by":         s.FairBy,
		"auto_replay":     s.AutoReplay,
		"max_in_flight":   s.MaxInFlight,
		"max_retries":     s.Attempts,
		"timeout_seconds": timeout.Seconds(),
		"retry":           object{"initial_delay_ms": delay, "max_delay_ms": delay, "multiplier": 1},
	}

	if s.RetryDelay == 0 {
		w["retry"] = object{"preset": "3d"}
		delete(w, "max_retries")
	}
	if s.Rate > 0 {
		w["rate_limit"] = object{"per_second": s.Rate, "burst": s.Burst}
	}
	if s.Plugin {
		w["plugins"] = []object{{"name": "echo"}}
	}
	if s.Batch > 0 {
		batch := object{"max_events": s.Batch, "max_wait_ms": batchWait.Milliseconds()}
		if s.ItemRule {
			batch["item_success"] = "body[index]"
		}
		w["batch"] = batch
	}
	if s.Grant != "" {
		auth := object{
			"type": "oauth2", "grant": s.Grant, "token_url": url + "/token", "client_id": "shop", "client_secret": "s3cret",
		}
		if s.Grant == "refresh_token" {
			auth["refresh_token"] = "refresh-" + s.name()
		}
		w["auth"] = auth
	}
	return w
}

func (s *shop) now() time.Duration { return time.Since(s.began) }

func (s *shop) eventID(n int) string { return fmt.Sprint(s.name(), "-", n) }

// takeDueEvents returns the events to publish now.
func (s *shop) takeDueEvents() (events []string) {
	s.mu.Lock()
	defer s.mu.Unlock()

	for ; s.published < len(s.events) && s.events[s.published].at <= s.now(); s.published++ {
		e := s.events[s.published]
		e.at = s.now()

		o := object{"event": e.kind, "id": s.eventID(s.published), "channels": []string{s.name()}}
		o["data"] = object{"n": s.published, "shop": e.shop}
		if e.key != "" {
			o["ordering_key"] = e.key
		}
		events = append(events, encode(o))
	}
	return events
}

// operate pauses the webhook and starts the job.
func (s *shop) operate() {
	at := func(when time.Duration, method, path string, body object) {
		time.Sleep(when - s.now())
		if r := s.node.Ask(s.t, method, s.path+path, encode(body)); r.Status >= 300 {
			s.t.Errorf("%s: %s %s: %s", s.name(), method, path, r.Raw)
		}
	}

	if s.Pause.to > 0 {
		at(s.Pause.from, "PATCH", "", object{"paused": true})
		at(s.Pause.to, "PATCH", "", object{"paused": false})
	}
	if s.Job != "" {
		job := object{"since": s.began.Add(-time.Minute).Format(time.RFC3339)}
		if s.JobRate > 0 {
			job["per_second"] = s.JobRate
		}
		s.JobAt = max(s.JobAt, s.now())
		at(s.JobAt, "POST", "/"+s.Job, job)
	}
}

// issueToken answers with an access token that is its own expiry.
func issueToken(w http.ResponseWriter, _ *http.Request) {
	expires := time.Now().Add(tokenLifetime).UnixMilli()
	fmt.Fprintf(w, `{"access_token":"%d","expires_in":%v}`, expires, tokenLifetime.Seconds())
}

func (s *shop) receive(w http.ResponseWriter, r *http.Request) {
	expires, _ := strconv.ParseInt(strings.TrimPrefix(r.Header.Get("Authorization"), "Bearer "), 10, 64)
	if s.Grant != "" && expires < time.Now().UnixMilli() {
		w.WriteHeader(http.StatusUnauthorized)
		return
	}

	body, _ := io.ReadAll(r.Body)
	got := s.record(body)
	time.Sleep(got.to - got.from)

	switch got.answer {
	case hangs:
		time.Sleep(time.Second) // beyond the timeout
	case closesConnection:
		panic(http.ErrAbortHandler)
	case asksToWait:
		w.Header().Set("Retry-After", fmt.Sprint(retryAfter.Seconds()))
		w.WriteHeader(http.StatusTooManyRequests)
	case 200, refusesItem:
		var results []bool
		for _, e := range got.events {
			results = append(results, !e.bad)
		}
		fmt.Fprint(w, encode(results))
	default:
		w.WriteHeader(int(got.answer))
	}
}

// record decides the answer to a request.
func (s *shop) record(body []byte) *request {
	if s.Batch == 0 {
		body = fmt.Appendf(nil, "[%s]", body)
	}
	var items []struct{ Data struct{ N int } }
	if err := json.Unmarshal(body, &items); err != nil {
		s.t.Errorf("%s: %v", body, err)
	}

	s.mu.Lock()
	defer s.mu.Unlock()

	now := s.now()
	hasRoom, took := s.capacity(now)
	r := &request{period: period{now, now + took}, answer: 200, inOutage: s.Outage.has(now)}
	for _, item := range items {
		e := s.events[item.Data.N]
		e.requests = append(e.requests, r)
		r.events = append(r.events, e)
	}

	bad := slices.ContainsFunc(r.events, func(e *event) bool { return e.bad })
	r.inOutage = r.inOutage && !(bad && s.Validates)
	switch {
	case r.inOutage && took < timeout:
		r.answer = s.Down
	case !hasRoom || took >= timeout:
		r.answer = cmp.Or(s.TooMany, hangs)
		r.noRoom = true
	case bad:
		r.answer = s.Bad
	}
	if r.answer == hangs {
		r.to = now + timeout
	}

	s.requests = append(s.requests, r)
	return r
}

// failures returns the ids of the events that have failed for good.
func (s *shop) failures() map[string]bool {
	listed := map[string]bool{}
	for query := ""; ; {
		var page []struct {
			EventID    string `json:"event_id"`
			WillResend bool   `json:"will_resend"`
		}
		r := s.node.Must(s.t, 200, "GET", s.path+"/replay?limit=100"+query, "")
		r.Into(s.t, &page)
		for _, f := range page {
			listed[f.EventID] = !f.WillResend
		}

		if r.Body.Next == nil {
			return listed
		}
		query = "&cursor=" + *r.Body.Next
	}
}
