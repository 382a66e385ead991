package nodetest_test

import (
	"fmt"
	"slices"
	"testing"
	"time"

	"github.com/omnisales/edgerelay/relay/server/servertest"
)

type jobCount struct {
	Count, Repeated, Replaced int
	ByStatus                  struct{ Waiting int } `json:"by_status"`
}

type jobReport struct {
	ID, Status              string
	Count                   *int
	Done, Replayed, Skipped int
	Results                 struct{ Succeeded, Dropped, Waiting int }
}

func startJob(t *testing.T, api servertest.API, route, request string) (id string) {
	t.Helper()
	var started struct{ Job jobReport }
	api.Must(t, 200, "POST", route, request).Into(t, &started)
	return started.Job.ID
}

func getJob(t *testing.T, api servertest.API, id string) (job jobReport) {
	t.Helper()
	api.Must(t, 200, "GET", "/api/jobs/"+id, "").Into(t, &job)
	return job
}

func awaitJob(t *testing.T, api servertest.API, id string) (job jobReport) {
	t.Helper()
	for range 600 {
		if job = getJob(t, api, id); job.Status != "running" {
			return job
		}
		<-time.After(time.Second)
	}
	t.Fatalf("the job is still running: %+v", job)
	return job
}

// missWhileOff publishes updates that a webhook doesn't get.
func (m *marketplace) missWhileOff(t *testing.T, api servertest.API, updates ...update) {
	t.Helper()
	api.Must(t, 200, "PATCH", m.path, `{"is_active":false}`)
	publishUpdates(t, api, updates...)
	api.Must(t, 200, "PATCH", m.path, `{"is_active":true}`)
}

func TestResentEventsGoBeforeTheWaitingOnesOfTheirKey(t *testing.T) {
	for name, request := range map[string]string{"job": allMissing + "}", "by id": `{"event_id":"a-2"}`} {
		t.Run(name, func(t *testing.T) {
			whileWaiting(t, "", func(t *testing.T, api servertest.API, m *marketplace) {
				updates := history(refunded, refunded, refunded)
				publishUpdates(t, api, updates[0])
				m.missWhileOff(t, api, updates[1])
				publishUpdates(t, api, updates[2])

				api.Must(t, 200, "POST", m.path+"/resend", request)
				m.drain(t, api)
				m.want(t, 1, 2, 3)
			})
		})
	}
}

func TestResentEventDoesNotWaitForTheRetryOfALaterOne(t *testing.T) {
	servertest.Run(t, func(t *testing.T) {
		api := servertest.Start(t).API
		m := newMarketplace(t, api, `,"retry":{"initial_delay_ms":3600000,"max_delay_ms":3600000}`)
		updates := history(refunded, refunded)
		m.missWhileOff(t, api, updates[0])
		m.respond(422)
		publishUpdates(t, api, updates[1])
		<-time.After(time.Second)

		m.respond(200)
		api.Must(t, 200, "POST", m.path+"/resend", `{"since":1,"missing":true}`)
		<-time.After(5 * time.Second)
		m.want(t, 1)

		<-time.After(2 * time.Hour)
		m.want(t, 1, 2)
	})
}

func TestJobAttemptsTheRetryThatItsEventsWaitFor(t *testing.T) {
	servertest.Run(t, func(t *testing.T) {
		api := servertest.Start(t).API
		m := newMarketplace(t, api, `,"retry":{"initial_delay_ms":3600000,"max_delay_ms":3600000}`)
		updates := history(refunded, refunded)
		m.respond(422)
		publishUpdates(t, api, updates[0])
		<-time.After(time.Second)
		m.missWhileOff(t, api, updates[1])

		m.respond(200)
		api.Must(t, 200, "POST", m.path+"/resend", `{"since":1,"missing":true}`)
		<-time.After(5 * time.Second)
		m.want(t, 1, 2)
	})
}

func TestNewerEventsThatHaveArrivedFollowTheResentOnes(t *testing.T) {
	for name, route := range map[string]func(*marketplace) (path, request string){
		"resend":       func(m *marketplace) (string, string) { return m.path + "/resend", allMissing },
		"replay":       func(m *marketplace) (string, string) { return m.path + "/replay", `{"all":true` },
		"all webhooks": func(*marketplace) (string, string) { return "/api/failures/replay", `{"all":true` },
	} {
		for _, grows := range []bool{false, true} {
			t.Run(fmt.Sprintf("%s, grows %v", name, grows), func(t *testing.T) {
				servertest.Run(t, func(t *testing.T) {
					api := servertest.Start(t).API
					m := newMarketplace(t, api, `,"max_retries":1`)
					updates := history(refunded, refunded, refunded, refunded)
					for i, u := range updates {
						m.respond([]int{200, 422, 200, 200}[i])
						if grows && i == 3 {
							addPartitions(t, api)
						}
						publishUpdates(t, api, u, update{Type: refunded, Key: fmt.Sprint("other", i)})
						m.drain(t, api)
					}

					path, request := route(m)
					var count jobCount
					dryRun := api.Must(t, 200, "POST", path, request+`,"dry_run":true}`)
					dryRun.Into(t, &count)
					if count.Count != 4 || count.Repeated != 2 || len(dryRun.Body.Warnings) != 1 {
						t.Errorf("the dry run is %+v with the warnings %v", count, dryRun.Body.Warnings)
					}

					awaitJob(t, api, startJob(t, api, path, request+"}"))
					m.drain(t, api)
					m.want(t, 1, 3, 4, 2, 3, 4)
					if got := m.numbers("other3"); len(got) != 1 {
						t.Errorf("a key without a resent event has got %v", got)
					}
				})
			})
		}
	}
}

func TestOnlyTheKeysOfASlowJobWaitForIt(t *testing.T) {
	servertest.Run(t, func(t *testing.T) {
		api := servertest.Start(t).API
		m := newMarketplace(t, api, "")
		updates := history(refunded, refunded)
		m.missWhileOff(t, api, append(rounds(1, 60), updates[0])...)

		id := startJob(t, api, m.path+"/resend", allMissing+`,"per_second":1}`)
		publishUpdates(t, api, updates[1], update{Type: refunded, Key: "new", N: 1})
		<-time.After(2 * time.Second)
		if got := m.numbers("new"); len(got) != 1 || slices.Contains(m.numbers("a"), 2) && len(m.numbers("a")) == 1 {
			t.Errorf("during the job, another key has got %v, and its own %v", got, m.numbers("a"))
		}

		awaitJob(t, api, id)
		m.drain(t, api)
		m.want(t, 1, 2)
	})
}

func TestKeysOfAJobWaitInPartitionsThatAreAddedWhileItRuns(t *testing.T) {
	servertest.Run(t, func(t *testing.T) {
		const products = 60
		api := servertest.Start(t).API
		m := newMarketplace(t, api, "")
		updates := rounds(2, products)
		m.missWhileOff(t, api, updates[:products]...)

		id := startJob(t, api, m.path+"/resend", allMissing+`,"per_second":1}`)
		addPartitions(t, api)
		publishUpdates(t, api, updates[products:]...)

		awaitJob(t, api, id)
		m.drain(t, api)
		m.wantNewest(t, 2, products, 2*products)
	})
}

func TestJobSendsOnlyTheNewestOfItsOwnEvents(t *testing.T) {
	servertest.Run(t, func(t *testing.T) {
		const products = 10
		api := servertest.Start(t).API
		m := newMarketplace(t, api, latestOnly(""))
		m.missWhileOff(t, api, rounds(100, products)...)

		var count jobCount
		api.Must(t, 200, "POST", m.path+"/resend", allMissing+`,"dry_run":true}`).Into(t, &count)
		if count.Count != 100*products || count.Replaced != 99*products {
			t.Errorf("the dry run is %+v", count)
		}

		startJob(t, api, m.path+"/resend", allMissing+`,"per_second":2}`)
		<-time.After(10 * time.Second) // replaced events use none of the rate
		m.wantNewest(t, 100, products, products)
	})
}

func TestNewWebhookGetsThePastAndThenLiveEvents(t *testing.T) {
	servertest.Run(t, func(t *testing.T) {
		const products, past, live = 40, 30, 30
		cluster := servertest.StartCluster(t, 3)
		api := cluster.Node(0).API
		updates := rounds(past+live, products)
		publishUpdates(t, api, updates[:past*products]...)

		published := make(chan struct{})
		go func() {
			defer close(published)
			for batch := range slices.Chunk(updates[past*products:], 5) {
				publishUpdates(t, cluster.Node(1).API, batch...)
				<-time.After(10 * time.Millisecond)
			}
		}()

		<-time.After(500 * time.Millisecond)
		m := newMarketplace(t, api, `,"since":1`)
		<-published
		<-time.After(time.Minute)

		for i := range products {
			got := m.numbers(fmt.Sprint("sku", i))
			if len(slices.Compact(slices.Clone(got))) != past+live || len(got) != past+live || !slices.IsSorted(got) {
				t.Fatalf("product %d has got %v", i, got)
			}
		}
	})
}

func TestEachJobKeepsItsOwnRate(t *testing.T) {
	servertest.Run(t, func(t *testing.T) {
		api := servertest.Start(t).API
		m := newMarketplace(t, api, "")
		var updates []update
		for n := range 300 {
			updates = append(updates, update{Type: refunded, Key: fmt.Sprint("order", n)})
		}
		m.missWhileOff(t, api, append(rounds(1, 200), updates...)...)

		slow := startJob(t, api, m.path+"/resend", allMissing+`,"event":"product.*","per_second":2}`)
		fast := startJob(t, api, m.path+"/resend", allMissing+`,"event":"order.*","per_second":50}`)
		<-time.After(8 * time.Second)

		if job := getJob(t, api, fast); job.Results.Succeeded != 300 {
			t.Errorf("the fast job is %+v", job)
		}
		if job := getJob(t, api, slow); job.Results.Succeeded < 15 || job.Results.Succeeded > 25 {
			t.Errorf("the slow job is %+v", job)
		}
	})
}
