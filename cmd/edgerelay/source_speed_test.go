//go:build slow

package main

import (
	"encoding/base64"
	"encoding/json"
	"flag"
	"fmt"
	"io"
	"math/rand/v2"
	"net/http"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"github.com/omnisales/edgerelay/cmd/edgerelay/internal/bench"
	"github.com/omnisales/edgerelay/cmd/edgerelay/internal/child"
	"github.com/omnisales/edgerelay/cmd/edgerelay/internal/source/dbtest"
	"github.com/omnisales/edgerelay/relay/server/servertest"
)

var outboxRows = flag.Int("outbox.rows", 200_000, "rows of the outbox in TestLoad_OutboxThroughput")

// withEachDatabase runs a test with each kind of database, and a node.
func withEachDatabase(t *testing.T, test func(*testing.T, *outboxDatabase, *child.Process)) {
	run := func(start func(testing.TB) *dbtest.Server) func(*testing.T) {
		return func(t *testing.T) {
			test(t, newOutboxDatabase(t, start(t)), startNode(t, t.TempDir(), "--log-level", "info"))
		}
	}
	t.Run("PostgreSQL", run(dbtest.Postgres))
	t.Run("MariaDB", run(dbtest.MariaDB))
}

// TestLoad_OutboxThroughput compares a reader with `edgerelay publish --file`, which also keeps the order of events. That
// command publishes half of the events before the reader's turn and half after it, because a node slows down as it fills.
func TestLoad_OutboxThroughput(t *testing.T) {
	data := make([]string, *outboxRows)
	for i := range data {
		data[i] = strings.TrimSuffix(strings.TrimPrefix(orderOf1KB(i), `{"event":"order.created","data":`), "}")
	}
	for webhooks := range 2 {
		t.Run(fmt.Sprint("webhooks=", webhooks), func(t *testing.T) {
			withEachDatabase(t, func(t *testing.T, o *outboxDatabase, n *child.Process) {
				var delivered atomic.Int64
				for range webhooks {
					apiOf(n).Subscribe(t, servertest.NewServer(t, http.HandlerFunc(func(_ http.ResponseWriter, r *http.Request) {
						io.Copy(io.Discard, r.Body)
						delivered.Add(1)
					})).URL, "")
				}
				settle := func(events int) {
					servertest.Eventually(t, "all deliveries", func() bool { return int(delivered.Load()) >= events*webhooks })
				}
				o.fill(t, data)
				half := len(data) / 2
				publishing := publishAsFile(t, n, data, 0, half)
				settle(half)
				draining := o.drain(t, n)
				settle(half + len(data))
				publishing += publishAsFile(t, n, data, half, len(data))
				settle(2 * len(data))
				began := time.Now()
				if err := bench.NewSeeder(n).Publish(half, func(i int) string { return orderEvent(data, i) }); err != nil {
					t.Fatal(err)
				}
				t.Logf("for comparison, concurrent batches, which lose the order: %.0f/s", float64(half)/time.Since(began).Seconds())
				rate := func(d time.Duration) float64 { return float64(len(data)) / d.Seconds() }
				ratio := rate(draining) / rate(publishing)
				t.Logf("reader %.0f/s, publish --file %.0f/s, ratio %.2f", rate(draining), rate(publishing), ratio)
				if ratio < 0.7 {
					t.Errorf("the ratio is %.2f, want 0.70", ratio)
				}
			})
		})
	}
}

func TestLoad_OutboxOfLargeRowsNeedsLittleMemory(t *testing.T) {
	random, data := rand.NewChaCha8([32]byte{}), make([]string, 3000)
	for i := range data {
		file := make([]byte, 90_000*3/4)
		random.Read(file)
		data[i] = `{"invoice":"` + base64.StdEncoding.EncodeToString(file) + `"}`
	}
	withEachDatabase(t, func(t *testing.T, o *outboxDatabase, n *child.Process) {
		o.fill(t, data)
		t.Logf("%.0f rows of 90 KB a second", float64(len(data))/o.drain(t, n).Seconds())
	})
}

// TestLoad_OutboxLatency measures from the start of an INSERT, which commits by itself, to the receiver.
func TestLoad_OutboxLatency(t *testing.T) {
	withEachDatabase(t, func(t *testing.T, o *outboxDatabase, n *child.Process) {
		const rows, interval = 500, 10 * time.Millisecond
		arrived := make(chan time.Duration, 2*rows)
		apiOf(n).Subscribe(t, servertest.NewServer(t, http.HandlerFunc(func(_ http.ResponseWriter, r *http.Request) {
			var event struct{ Data struct{ Due time.Time } }
			if err := json.NewDecoder(r.Body).Decode(&event); err != nil {
				t.Error(err)
			}
			arrived <- time.Since(event.Data.Due)
		})).URL, `,"ordered":true`)
		o.startReader(t, n.URL)
		measure := func(rows int) (took []time.Duration) {
			for i, due := 0, time.Now(); i < rows; i, due = i+1, due.Add(interval) {
				<-time.After(time.Until(due))
				o.exec(t, fmt.Sprintf(`INSERT INTO edgerelay_outbox (event, ordering_key, data)
					VALUES ('order.created', 'order-%d', '{"due":"%s"}')`, i/4, due.Format(time.RFC3339Nano)))
			}
			servertest.Eventually(t, "all deliveries", func() bool { return len(arrived) >= rows })
			for range rows {
				took = append(took, <-arrived)
			}
			slices.Sort(took)
			return took
		}
		measure(1) // waits for the reader to start
		took := measure(rows)
		t.Logf("p50 %v, p99 %v", took[rows/2], took[rows*99/100])
		if took[rows/2] > 100*time.Millisecond {
			t.Errorf("the median is %v, want 100 ms", took[rows/2])
		}
	})
}

// fill inserts a row for each element of data. Every four consecutive rows have the same ordering key.
func (o *outboxDatabase) fill(t *testing.T, data []string) {
	var values []string
	for i, text := range data {
		values = append(values, fmt.Sprintf("('order.created', 'order-%d', '%s')", i/4, text))
		if len(values)*len(text) > 1<<20 || i == len(data)-1 {
			o.exec(t, "INSERT INTO edgerelay_outbox (event, ordering_key, data) VALUES "+strings.Join(values, ","))
			values = values[:0]
		}
	}
}

// drain returns the time from the start of a reader until the outbox is empty. It checks the reader's peak memory.
func (o *outboxDatabase) drain(t *testing.T, n *child.Process) time.Duration {
	last := fmt.Sprint("SELECT count(*) FROM edgerelay_outbox WHERE position = ", o.number("SELECT max(position) FROM edgerelay_outbox"))
	began := time.Now()
	reader := o.startReader(t, n.URL)
	defer reader.Stop()
	for o.number(last) != 0 {
		if <-time.After(20 * time.Millisecond); time.Since(began) > servertest.Timeout {
			t.Fatal("timed out waiting for an empty outbox")
		}
	}
	took, usage := time.Since(began), weigh(t, reader)
	if left := o.number("SELECT (SELECT count(*) FROM edgerelay_outbox) + (SELECT count(*) FROM edgerelay_outbox_refused)"); left != 0 {
		t.Fatalf("%d rows are left or were refused", left)
	}
	t.Logf("the reader took %v, with %v of CPU time and at most %d MB", took, usage.CPU, usage.PeakRSS/1e6)
	if usage.PeakRSS >= 100e6 {
		t.Errorf("the reader used %d MB, want less than 100", usage.PeakRSS/1e6)
	}
	return took
}

// orderEvent returns the event of the row that fill inserts for data[i].
func orderEvent(data []string, i int) string {
	return fmt.Sprintf(`{"event":"order.created","ordering_key":"order-%d","data":%s}`, i/4, data[i])
}

// publishAsFile returns how long `edgerelay publish --file` takes for the events of data[from:to].
func publishAsFile(t *testing.T, n *child.Process, data []string, from, to int) time.Duration {
	var lines []byte
	for i := from; i < to; i++ {
		lines = fmt.Appendln(lines, orderEvent(data, i))
	}
	file := filepath.Join(t.TempDir(), "events.ndjson")
	if err := os.WriteFile(file, lines, 0o600); err != nil {
		t.Fatal(err)
	}
	began := time.Now()
	// command would put a proxy in between.
	if out, err := exec.Command(os.Args[0], "publish", "--server", n.URL, "--file", file).CombinedOutput(); err != nil {
		t.Fatalf("%v\n%s", err, out)
	}
	return time.Since(began)
}
