//go:build slow

package main

import (
	"bytes"
	"flag"
	"fmt"
	"io"
	"math/rand/v2"
	"net/http"
	"net/http/httptest"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"github.com/omnisales/edgerelay/cmd/edgerelay/internal/child"
	"github.com/omnisales/edgerelay/relay/server/servertest"
)

var largeEvents = flag.Int("large.events", 1536, "events of 1 MiB that each case of TestLoad_MemoryWithLargeEvents sends")

func TestLoad_MemoryWithLargeEvents(t *testing.T) {
	t.Setenv("GOGC", "") // the nodes would inherit it

	t.Run("plain", func(t *testing.T) {
		largeLoad{request: publishProduct}.run(t, startNode(t, t.TempDir()))
	})

	t.Run("schema and filter", func(t *testing.T) {
		n := startNode(t, t.TempDir())
		apiOf(n).Must(t, 200, "PUT", "/api/event-types/product.updated",
			`{"sample":{},"schema":{"properties":{"variants":{"items":{"required":["sku"]}}}}}`)
		largeLoad{request: publishProduct, settings: `,"filter":"data.variants.all(v, v.sku != '')"`}.run(t, n)
	})

	t.Run("slow receiver", func(t *testing.T) {
		largeLoad{request: publishProduct, delay: 2 * time.Second}.run(t, startNode(t, t.TempDir()))
	})
}

func publishProduct(_ int, data []byte) (string, http.Header, []byte) {
	return "/api/events", http.Header{}, fmt.Appendf(nil, `{"event":"product.updated","data":%s}`, data)
}

// largeLoad sends events of 1 MiB on 256 connections, and checks that the node delivers them with less than 1 GB.
type largeLoad struct {
	// request returns the POST request for the i-th event.
	request  func(i int, data []byte) (path string, header http.Header, body []byte)
	settings string        // further fields of the webhook, each after a comma
	delay    time.Duration // of the receiver's responses
}

func (l largeLoad) run(t *testing.T, n *child.Process) {
	const connections = 256

	var next, refusals, delivered atomic.Int64
	receiver := httptest.NewServer(http.HandlerFunc(func(_ http.ResponseWriter, r *http.Request) {
		size, _ := io.Copy(io.Discard, r.Body)
		<-time.After(l.delay)
		if size > 1_000_000 {
			delivered.Add(1)
		}
	}))
	defer receiver.Close()
	apiOf(n).Must(t, 201, "POST", "/api/webhooks",
		`{"name":"ERP","events":["*"],"max_in_flight":256,"url":"`+receiver.URL+`"`+l.settings+`}`)

	client := &http.Client{Transport: &http.Transport{MaxIdleConnsPerHost: connections}, Timeout: time.Minute}
	defer client.CloseIdleConnections()

	started := time.Now()
	total := int64(*largeEvents)
	var senders sync.WaitGroup
	for range connections {
		senders.Go(func() {
			for i := next.Add(1); i <= total && !t.Failed(); i = next.Add(1) {
				refused, err := l.send(client, n.URL, int(i))
				if err != nil {
					t.Error(err)
				}
				refusals.Add(refused)
			}
		})
	}
	senders.Wait()
	took := time.Since(started)
	if t.Failed() {
		return
	}

	for seen := int64(0); seen < total; seen = delivered.Load() {
		servertest.Eventually(t, "further deliveries", func() bool { return delivered.Load() > seen })
	}

	peakMB := weigh(t, n).PeakRSS / 1e6
	t.Logf("%d events, %.0f/s, %d times 429: at most %d MB",
		total, float64(total)/took.Seconds(), refusals.Load(), peakMB)
	if peakMB >= 1000 {
		t.Errorf("the node had %d MB, want less than 1 GB", peakMB)
	}
}

// send repeats the request of the i-th event until it is accepted, and returns how often it got 429.
func (l largeLoad) send(client *http.Client, server string, i int) (refused int64, err error) {
	path, header, body := l.request(i, largeProduct(i))
	header.Set("Content-Type", "application/json")

	for ; refused < 100; refused++ {
		request, err := http.NewRequest("POST", server+path, bytes.NewReader(body))
		if err != nil {
			return refused, err
		}
		request.Header = header

		response, err := client.Do(request)
		if err != nil {
			return refused, err
		}
		answer, _ := io.ReadAll(response.Body)
		_ = response.Body.Close()

		switch response.StatusCode {
		case http.StatusOK, http.StatusAccepted:
			return refused, nil
		case http.StatusTooManyRequests:
			<-time.After(time.Second)
		default:
			return refused, fmt.Errorf("event %d: %s %s", i, response.Status, answer)
		}
	}
	return refused, fmt.Errorf("event %d was refused %d times", i, refused)
}

// generating keeps senders that make up data from starving those that have already opened a connection.
var generating sync.Mutex

// largeProduct returns data of nearly 1 MiB. Its random values keep the databases from compressing it away.
func largeProduct(id int) []byte {
	const variant = `{"id":%d,"sku":"%x","title":"Größe %d","price":"%d.99","image":"https://cdn.example.com/%x%x.jpg",` +
		`"taxable":true,"options":[{"name":"Color","value":"#%06x"}],"updated_at":"2025-01-16T10:30:00Z"},`

	generating.Lock()
	defer generating.Unlock()

	r := rand.New(rand.NewPCG(1, uint64(id)))
	data := fmt.Appendf(make([]byte, 0, 1<<20), `{"id":%d,"variants":[`, id)
	for len(data) < 1<<20-1000 {
		data = fmt.Appendf(data, variant,
			r.Uint32(), r.Uint64(), r.IntN(60), r.IntN(500), r.Uint64(), r.Uint64(), r.IntN(1<<24))
	}
	return append(data[:len(data)-1], "]}"...)
}
