//go:build e2e

package main

import (
	"bytes"
	"context"
	"database/sql"
	"encoding/json"
	"flag"
	"fmt"
	"io"
	"maps"
	"math/rand/v2"
	"net/http"
	"slices"
	"sync"
	"sync/atomic"
	"syscall"
	"testing"
	"time"

	"github.com/omnisales/edgerelay/cluster/testseed"
	"github.com/omnisales/edgerelay/cmd/edgerelay/internal/child"
	"github.com/omnisales/edgerelay/cmd/edgerelay/internal/source/dbtest"
	"github.com/omnisales/edgerelay/relay/server/servertest"
)

var outboxRounds = flag.Int("outbox.rounds", 2, "faults for each database in TestE2E_OutboxSurvivesFaults")

// The steps of a batch at which a fault happens.
const (
	stepRead       = "after the read"      // a proxy holds the request
	stepPublishing = "during the publish"  // the request has just left the proxy
	stepAccepted   = "after the 202"       // a proxy holds the response
	stepDeleting   = "during the deletion" // the DELETE waits for a lock
)

// The faults of TestE2E_OutboxSurvivesFaults.
const (
	killReader    = "kill the reader"
	suspendReader = "suspend the reader"
	killDatabase  = "kill the database"
	killLeader    = "kill a leader"
)

const outboxOrders = 24 // enough ordering keys for all partitions, few enough for writers to wait for each other

// TestE2E_OutboxSurvivesFaults writes to an outbox in transactions that overlap or are rolled back, while readers, the
// database and leaders fail. Every committed row is accepted once and delivered in the order of its key.
//
// The databases share one list of all faults at all steps. With 16 rounds, each gets the whole list.
func TestE2E_OutboxSurvivesFaults(t *testing.T) {
	t.Parallel()
	seed := testseed.New(t)
	rng := rand.New(rand.NewPCG(seed, 0))
	faults := []string{killReader, suspendReader, killDatabase, killLeader}
	steps := []string{stepRead, stepPublishing, stepAccepted, stepDeleting}
	rng.Shuffle(len(faults), func(i, j int) { faults[i], faults[j] = faults[j], faults[i] })
	rng.Shuffle(len(steps), func(i, j int) { steps[i], steps[j] = steps[j], steps[i] })
	var all sync.WaitGroup // they mostly wait for leases and elections, so all run at once, whatever -parallel says
	for i, database := range []string{"PostgreSQL", "PgBouncer", "MariaDB"} {
		all.Go(func() {
			t.Run(database, func(t *testing.T) {
				l := newOutboxLab(t, database, rand.New(rand.NewPCG(seed, uint64(i+1))))
				stopWriters := l.startWriters()
				l.waitForProgress()
				for round := range *outboxRounds {
					n := i**outboxRounds + round
					l.inject(faults[n%4], steps[(n+n/4)%4]) // any four rounds have every fault
				}
				stopWriters()
				l.judge()
			})
		})
	}
	all.Wait()
}

// outboxLab is a database, two readers and a cluster with an ordered webhook. Each reader has a proxy for each node.
type outboxLab struct {
	*outboxDatabase
	t        *testing.T
	rng      *rand.Rand // only for the test's goroutine
	cluster  *trio
	receiver *servertest.Receiver
	webhook  servertest.Created
	readers  [2]*child.Process
	proxies  [2][]string

	active     atomic.Int64 // the reader that published last
	trap       atomic.Pointer[batchTrap]
	serial     atomic.Int64 // numbers the inserted rows, also those that are rolled back
	rolledBack atomic.Int64
}

// batchTrap catches the next batch at a step.
type batchTrap struct {
	step    string
	caught  chan int // gets the batch's reader
	release <-chan struct{}
}

func newOutboxLab(t *testing.T, database string, rng *rand.Rand) *outboxLab {
	start := dbtest.Postgres
	if database == "MariaDB" {
		start = dbtest.MariaDB
	}
	l := &outboxLab{outboxDatabase: newOutboxDatabase(t, start(t)), t: t, rng: rng, receiver: servertest.Receive(t, servertest.OK)}
	if database == "PgBouncer" {
		l.dsn = dbtest.PgBouncer(t, l.dsn)
	}
	l.db.SetMaxIdleConns(10)
	l.exec(t, `CREATE TABLE orders (id int PRIMARY KEY, version int NOT NULL);
		CREATE TABLE history (order_id int, version int, serial int, PRIMARY KEY (order_id, version))`)
	for order := range outboxOrders {
		l.exec(t, fmt.Sprintf("INSERT INTO orders VALUES (%d, 0)", order))
	}
	l.cluster = startTrio(t)
	l.webhook = apiOf(l.cluster.at(0)).Subscribe(t, l.receiver.URL, `,"ordered":true,"max_retries":50`)
	for reader := range l.readers {
		for node := range l.cluster.nodes {
			l.proxies[reader] = append(l.proxies[reader], servertest.NewServer(t, l.proxy(reader, node)).URL)
		}
		l.readers[reader] = l.startReader(t, l.proxies[reader]...)
	}
	return l
}

// proxy forwards a reader's requests to a node. Like a slow network, it does so even if the reader has died meanwhile.
func (l *outboxLab) proxy(reader, node int) http.HandlerFunc {
	return func(w http.ResponseWriter, r *http.Request) {
		must := func(err error) {
			if err != nil {
				panic(http.ErrAbortHandler) // closes the connection
			}
		}
		reach := func(step string) {
			trap := l.trap.Load()
			if trap != nil && trap.step == step && r.URL.Path == "/api/events/batch" && l.trap.CompareAndSwap(trap, nil) {
				trap.caught <- reader
				if step != stepPublishing {
					<-trap.release
				}
			}
		}
		body, err := io.ReadAll(r.Body)
		must(err)
		l.active.Store(int64(reader))
		reach(stepRead)
		request, err := http.NewRequestWithContext(l.t.Context(), r.Method, l.cluster.at(node).URL+r.RequestURI, bytes.NewReader(body))
		must(err)
		request.Header = r.Header
		reach(stepPublishing)
		response, err := http.DefaultTransport.RoundTrip(request)
		must(err)
		defer response.Body.Close()
		body, err = io.ReadAll(response.Body)
		must(err)
		if response.StatusCode == http.StatusAccepted {
			reach(stepAccepted)
		}
		maps.Copy(w.Header(), response.Header)
		w.WriteHeader(response.StatusCode)
		w.Write(body)
	}
}

// startWriters changes orders from several goroutines until stop is called.
func (l *outboxLab) startWriters() (stop func()) {
	ctx, cancel := context.WithCancel(l.t.Context())
	var writers sync.WaitGroup
	for range 4 {
		rng := rand.New(rand.NewPCG(l.rng.Uint64(), 0))
		writers.Go(func() {
			for ctx.Err() == nil {
				if err := l.changeOrder(rng); err != nil {
					<-time.After(refusalPause) // the database is down
				}
			}
		})
	}
	l.t.Cleanup(writers.Wait)
	return func() { cancel(); writers.Wait() }
}

// changeOrder runs a transaction of the store. The table history says afterwards what was committed, even if the
// database died before it answered.
func (l *outboxLab) changeOrder(rng *rand.Rand) error {
	tx, err := l.db.Begin()
	if err != nil {
		return err
	}
	defer tx.Rollback()
	order := rng.IntN(outboxOrders)
	for range 1 + rng.IntN(2) {
		serial, id := l.serial.Add(1), "NULL"
		if rng.IntN(4) == 0 {
			id = fmt.Sprintf("'change-%d'", serial)
		}
		_, err := tx.Exec(fmt.Sprintf(`UPDATE orders SET version = version + 1 WHERE id = %[1]d;
			INSERT INTO history SELECT id, version, %[2]d FROM orders WHERE id = %[1]d;
			INSERT INTO edgerelay_outbox (event, data, ordering_key, id)
			VALUES ('order.updated', '{"order":%[1]d,"serial":%[2]d}', 'order-%[1]d', %[3]s)`, order, serial, id))
		if err != nil {
			return err
		}
	}
	// Some transactions stay open for several polls, so that rows with higher positions are published before theirs.
	<-time.After([]time.Duration{0, 5, 10, 20, 50, 150}[rng.IntN(6)] * time.Millisecond)
	if rng.IntN(5) == 0 {
		l.rolledBack.Add(1)
		return nil
	}
	return tx.Commit()
}

// inject causes a fault at a step, and repairs it when the events flow again.
func (l *outboxLab) inject(fault, step string) {
	began := time.Now()
	leader := l.cluster.leader(0, 1+l.rng.IntN(3))
	reader, release := l.holdAt(step)
	defer release()
	switch fault {
	case killReader, suspendReader:
		if fault == killReader {
			l.readers[reader].Kill()
			l.readers[reader] = l.startReader(l.t, l.proxies[reader]...)
		} else {
			_ = l.readers[reader].Cmd.Process.Signal(syscall.SIGSTOP)
		}
		if step == stepDeleting {
			release()
		}
		l.waitForProgress() // another reader overtakes the held batch
		release()
		_ = l.readers[reader].Cmd.Process.Signal(syscall.SIGCONT)
	case killDatabase:
		l.Kill()
		release()
		l.Start(l.t)
	case killLeader:
		l.cluster.at(leader).Kill()
		release()
		l.waitForProgress()
		l.cluster.again(leader)
	}
	l.waitForProgress()
	l.t.Logf("%s %s: %v", fault, step, time.Since(began).Round(100*time.Millisecond))
}

// holdAt waits until a reader is at a step, and keeps it there until release is called.
func (l *outboxLab) holdAt(step string) (reader int, release func()) {
	ctx, release := context.WithCancel(l.t.Context())
	if step == stepDeleting {
		return l.holdDeletion(ctx), release
	}
	trap := &batchTrap{step: step, caught: make(chan int, 1), release: ctx.Done()}
	l.trap.Store(trap)
	select {
	case reader = <-trap.caught:
	case <-time.After(servertest.Timeout):
		l.t.Fatalf("no batch was caught %s", step)
	}
	if step == stepPublishing {
		<-time.After(time.Duration(l.rng.Int64N(int64(3 * time.Millisecond))))
	}
	return reader, release
}

// holdDeletion locks a row of the outbox until ctx ends. It returns the reader that waits to delete the row.
func (l *outboxLab) holdDeletion(ctx context.Context) (reader int) {
	l.eventually("a locked row", func() bool {
		tx, err := l.db.BeginTx(ctx, &sql.TxOptions{Isolation: sql.LevelReadCommitted})
		if err != nil {
			return false
		}
		if tx.QueryRow("SELECT 1 FROM edgerelay_outbox LIMIT 1 FOR UPDATE SKIP LOCKED").Scan(new(int)) != nil {
			_ = tx.Rollback()
			return false
		}
		return true
	})
	waiting := map[string]string{
		"postgres": "SELECT count(*) FROM pg_stat_activity WHERE wait_event_type = 'Lock' AND query LIKE '%DELETE FROM%'",
		"mysql":    "SELECT count(*) FROM information_schema.processlist WHERE time_ms > 100 AND info RLIKE '[D]ELETE '",
	}
	l.eventually("a waiting DELETE", func() bool { return l.number(waiting[l.Kind]) > 0 })
	return int(l.active.Load())
}

// eventually waits until ready returns true. No fault is a reason for a reader to exit.
func (l *outboxLab) eventually(what string, ready func() bool) {
	l.t.Helper()
	servertest.Eventually(l.t, what, func() bool {
		for _, reader := range l.readers {
			select {
			case <-reader.Done:
				l.t.Fatal("a reader has exited")
			default:
			}
		}
		return ready()
	})
}

// orderChange is the body of a delivery.
type orderChange struct {
	ID   string
	Data struct{ Order, Serial int }
}

func (l *outboxLab) decode(d servertest.Delivery) (change orderChange) {
	if err := json.Unmarshal(d.Body, &change); err != nil {
		l.t.Fatal(err)
	}
	return change
}

// waitForProgress waits for the delivery of a row that is written several batches from now.
func (l *outboxLab) waitForProgress() {
	l.t.Helper()
	later, seen := int(l.serial.Load())+30, len(l.receiver.Wait(l.t, 0))
	l.eventually("progress", func() bool {
		news := l.receiver.Wait(l.t, 0)[seen:]
		seen += len(news)
		return slices.ContainsFunc(news, func(d servertest.Delivery) bool { return l.decode(d).Data.Serial > later })
	})
}

// judge compares the deliveries with the committed transactions.
func (l *outboxLab) judge() {
	t := l.t
	l.eventually("an empty outbox", func() bool { return l.number("SELECT count(*) FROM edgerelay_outbox") == 0 })
	if n := l.number("SELECT count(*) FROM edgerelay_outbox_refused"); n != 0 {
		t.Errorf("%d rows were refused", n)
	}
	var stats struct{ Deliveries, Pending int }
	l.eventually("every outcome", func() bool {
		l.cluster.repeat(0, "GET", "/api/webhooks/"+l.webhook.ID+"/stats", "").Into(t, &stats)
		return stats.Pending == 0
	})
	var got, want [outboxOrders][]int
	seen := map[string]bool{}
	for _, d := range l.receiver.Wait(t, 0) {
		if change := l.decode(d); !seen[change.ID] { // a new leader may repeat a delivery, with the same id
			seen[change.ID] = true
			got[change.Data.Order] = append(got[change.Data.Order], change.Data.Serial)
		}
	}
	rows, err := l.db.Query("SELECT order_id, serial FROM history ORDER BY order_id, version")
	if err != nil {
		t.Fatal(err)
	}
	committed := 0
	for ; rows.Next(); committed++ {
		var order, serial int
		if err := rows.Scan(&order, &serial); err != nil {
			t.Fatal(err)
		}
		want[order] = append(want[order], serial)
	}
	t.Logf("%d rows were committed, and %d transactions rolled back", committed, l.rolledBack.Load())
	if stats.Deliveries != committed {
		t.Errorf("%d events were accepted for %d rows", stats.Deliveries, committed)
	}
	for order := range want {
		if !slices.Equal(got[order], want[order]) {
			t.Fatalf("the rows of order %d:\ndelivered %v\ncommitted %v", order, got[order], want[order])
		}
	}
}

// repeat sends a request that may take effect twice, until its outcome is known: the leader may be lost at any time.
func (r *trio) repeat(i int, method, path, body string, headers ...string) (a *servertest.Response) {
	r.Helper()
	tries := 0
	servertest.Eventually(r, method+" "+path, func() bool {
		a = apiOf(r.at(i)).Ask(r, method, path, body, headers...)
		tries++
		return a.Status != http.StatusServiceUnavailable
	})
	deleted := method == "DELETE" && tries > 1 && a.Status == http.StatusNotFound
	if a.Status != http.StatusOK && !deleted {
		r.Fatalf("%s %s %s: %d %s", method, path, body, a.Status, a.Raw)
	}
	return a
}
