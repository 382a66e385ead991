package nodetest_test

import (
	"cmp"
	"fmt"
	"math/rand/v2"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/omnisales/edgerelay/cluster/longtest"
	"github.com/omnisales/edgerelay/cluster/testseed"
	"github.com/omnisales/edgerelay/relay/server/servertest"
)

// jobTrial is a job of one webhook, and what its receiver had got before it.
type jobTrial struct {
	*marketplace
	route, request string
	eventType      string // "": the job selects any
	count          jobCount
	id             string
	cancelled      bool
	before         map[string][]update
}

// makeHistory publishes updates, of which each webhook refuses or misses some. Some end paused, with a backlog.
func (s *updateStream) makeHistory() {
	const steps = 8
	for step := range steps {
		if step == steps/2 && s.random.IntN(3) > 0 {
			s.until("POST", "/api/cluster/partitions", `{"partitions":4}`)
			<-time.After(10 * time.Second)
		}

		for _, m := range s.receivers {
			m.respond([]int{200, 200, 422}[s.random.IntN(3)])
			s.until("PATCH", m.path, s.oneOf(`{"is_active":true}`, `{"is_active":true}`, `{"is_active":false}`))
		}
		s.publish()
		<-time.After(20 * time.Second)
	}

	for _, m := range s.receivers {
		m.respond(200)
		s.until("PATCH", m.path, `{"is_active":true}`)
		m.drain(s.t, s.node())
		s.until("PATCH", m.path, s.oneOf(`{"paused":true}`, `{"paused":false}`))
	}
	s.publish()
	<-time.After(30 * time.Second)
}

func (s *updateStream) drawJob(m *marketplace) *jobTrial {
	j := &jobTrial{marketplace: m, eventType: s.oneOf("", "", stockChanged, refunded)}
	route, selection, _ := strings.Cut(s.oneOf(
		`/resend "since":1`,
		`/resend "since":1,"missing":true`,
		`/resend "since":1,"missing":true,"waiting":true`,
		`/resend "missing":true,"while_switched_off":true`,
		`/replay "since":1`,
		`/skip "since":1`,
	), " ")

	j.route = m.path + route
	j.request = fmt.Sprintf(`{%s,"until":%d`, selection, time.Now().Unix()-s.random.Int64N(2)*100-2)
	if j.eventType != "" {
		j.request += fmt.Sprintf(`,"event":%q`, j.eventType)
	}
	if route != "/skip" {
		j.request += s.oneOf("", `,"per_second":2`, `,"per_second":20`)
	}
	return j
}

func (s *updateStream) start(j *jobTrial) {
	_, j.before = j.received()
	s.node().Must(s.t, 200, "POST", j.route, j.request+`,"dry_run":true}`).Into(s.t, &j.count)
	j.id = startJob(s.t, s.node(), j.route, j.request+"}")

	servertest.Eventually(s.t, "the count of the job", func() bool { return getJob(s.t, s.node(), j.id).Count != nil })
	if j.skips() {
		awaitJob(s.t, s.node(), j.id)
	}
}

func (j *jobTrial) skips() bool { return strings.HasSuffix(j.route, "/skip") }

// cancel cancels a job, unless nothing is left of it. A node may be unavailable, so it may take several requests.
func (s *updateStream) cancel(j *jobTrial) {
	servertest.Eventually(s.t, "the cancellation", func() bool {
		status := s.node().Ask(s.t, "DELETE", "/api/jobs/"+j.id, "").Status
		j.cancelled = j.cancelled || status == 200
		return status == 200 || status == 409
	})
}

func (s *updateStream) checkJob(j *jobTrial) {
	name := fmt.Sprintf("%s %s with %s", j.route[len(j.path):], j.request, s.markets[j.marketplace])

	// A cancellation may have started another job.
	for _, id := range s.node().Must(s.t, 200, "GET", j.path+"/jobs", "").IDs(s.t) {
		awaitJob(s.t, s.node(), id)
	}
	job := getJob(s.t, s.node(), j.id)
	j.drain(s.t, s.node())

	// A waiting delivery is not queued again, and may arrive by itself before the job has come to it.
	queued := j.count.Count - j.count.ByStatus.Waiting
	isDone := queued <= job.Done && job.Done <= j.count.Count
	isExact := *job.Count == j.count.Count && isDone && job.Replayed+job.Skipped == queued
	if !isExact && !j.cancelled {
		s.t.Errorf("%s: the dry run has counted %+v, and the job %d; it is %+v", name, j.count, *job.Count, job)
	}

	latestOnly := strings.Contains(s.markets[j.marketplace], "latest_only")
	_, byKey := j.received()
	for key, all := range byKey {
		inOrderFrom := len(j.before[key])
		if j.cancelled { // new events are no longer held, and are repeated if they pass the old ones
			inOrderFrom = len(all)
		}

		if problem := checkOrder(all, inOrderFrom, latestOnly); problem != "" {
			s.t.Errorf("%s: %s: %s has got %v before, and then %v",
				name, problem, key, j.before[key], all[len(j.before[key]):])
		}
	}
}

// checkOrder says what is wrong with the updates of a key, which must be ascending from an index on.
func checkOrder(all []update, inOrderFrom int, latestOnly bool) string {
	byNumber := func(a, b update) int { return cmp.Compare(a.N, b.N) }
	if !slices.IsSortedFunc(all[inOrderFrom:], byNumber) {
		return "the order is wrong"
	}
	if all[len(all)-1] != slices.MaxFunc(all, byNumber) && !latestOnly {
		return "it ends in an old state"
	}

	newest := map[string]int{}
	for _, u := range all {
		if latestOnly && u.Type != refunded && u.N < newest[u.Type] {
			return "a state goes back"
		}
		newest[u.Type] = max(newest[u.Type], u.N)
	}
	return ""
}

func TestJobsDoWhatTheyCountAndKeysEndWithTheirNewestEvent(t *testing.T) {
	longtest.Skip(t)
	servertest.Run(t, func(t *testing.T) {
		s := newUpdateStream(t, servertest.StartCluster(t, 3), 3, rand.New(rand.NewPCG(testseed.New(t), 0)))
		s.node().Pushed(t, "probe", "probe")
		for range 16 {
			s.add(`,"max_retries":1` + s.oneOf("", "", latestOnly("")) +
				s.oneOf("", `,"rate_limit":{"per_second":10}`) +
				s.oneOf("", `,"batch":{"max_events":4,"max_wait_ms":200}`) +
				s.oneOf("", `,"plugins":[{"name":"probe","config":{"do":"return","code":0}}]`))
		}
		s.makeHistory()

		var jobs []*jobTrial
		for _, m := range s.receivers {
			jobs = append(jobs, s.drawJob(m))
		}
		for _, j := range jobs {
			s.start(j)
		}

		const steps = 10
		for step := range steps {
			if step == 2 {
				s.until("POST", "/api/cluster/partitions", `{"partitions":5}`)
			}
			if step%3 == 1 {
				i := s.random.IntN(s.size)
				s.cluster.Node(i).Kill()
				<-time.After(3 * time.Second)
				s.cluster.Restart(i)
			}

			s.publish()
			if step%2 == 0 {
				s.cancel(jobs[s.random.IntN(len(jobs))])
			}
			s.until("PATCH", s.receivers[s.random.IntN(len(s.receivers))].path, `{"paused":false}`)
			<-time.After(time.Duration(s.random.IntN(2000)) * time.Millisecond)
		}

		s.node().Settled(t, 3)
		for _, j := range jobs {
			s.until("PATCH", j.path, `{"paused":false}`)
		}
		for _, j := range jobs {
			s.checkJob(j)
		}

		// Whatever the jobs have done, a resend of all that is missing leaves nothing out.
		for _, m := range s.receivers {
			awaitJob(t, s.node(), startJob(t, s.node(), m.path+"/resend", allMissing+"}"))
			m.drain(t, s.node())
			for key, published := range s.published {
				if got := m.numbers(key); len(got) == 0 || slices.Max(got) != len(published) {
					t.Errorf("%s: %s has got %v of %d", s.markets[m], key, got, len(published))
				}
			}
		}
	})
}
