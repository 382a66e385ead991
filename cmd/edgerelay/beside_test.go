//go:build slow

package main

import (
	"bytes"
	"context"
	"encoding/binary"
	"fmt"
	"net/http"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"github.com/omnisales/edgerelay/cmd/edgerelay/internal/bench"
	"github.com/omnisales/edgerelay/cmd/edgerelay/internal/child"
	"github.com/omnisales/edgerelay/relay/server/servertest"
	"github.com/omnisales/edgerelay/sdk/client"
)

// Slow or hostile plugins delay only their own webhooks. Floods of uploads and dry runs delay no deliveries either, and
// the node survives all of it.
func TestLoad_BadPluginsDelayNoOtherDeliveries(t *testing.T) {
	n := startNode(t, t.TempDir(), "--log-level", "info")
	rc := servertest.Receive(t, servertest.OK)
	bad := servertest.Receive(t, servertest.OK)
	apiOf(n).Pushed(t, "probe", "probe")
	apiOf(n).Pushed(t, "set", "set_field")
	if a := apiOf(n).Push(t, "name=slow", spinning(20_000_000)); a.Status != 201 {
		t.Fatal(a.Raw)
	}
	apiOf(n).Subscribe(t, rc.URL, "")
	apiOf(n).Subscribe(t, rc.URL, `,"plugins":[{"name":"set"}]`)
	const tickets = `{"name":"bad","url":"%s","events":["ticket.created"],"max_retries":2,"retry":{"initial_delay_ms":1},"plugins":[{"name":"%s","config":%s}]}`
	var slow, hostile servertest.Created
	hostiles := map[string]servertest.Created{}
	apiOf(n).Must(t, 201, "POST", "/api/webhooks", fmt.Sprintf(tickets, bad.URL, "slow", "null")).Into(t, &slow)
	for _, config := range []string{`{"do":"spin"}`, `{"do":"recurse"}`, `{"do":"fill"}`, `{"do":"trap"}`, `{"do":"bulk","size":1000000}`, `{"do":"log","size":9999,"count":99999}`, `{"do":"headers","count":9999}`, `{"do":"grow","pages":65000}`} {
		apiOf(n).Must(t, 201, "POST", "/api/webhooks", fmt.Sprintf(tickets, bad.URL, "probe", config)).Into(t, &hostile)
		hostiles[config] = hostile
	}
	// trips publishes one order after the other, and measures when both webhooks receive it.
	trips := func(phase string, count int) (took []time.Duration) {
		for i := range count {
			before, began := len(rc.Wait(t, 0)), time.Now()
			apiOf(n).Must(t, 202, "POST", "/api/events", fmt.Sprintf(`{"event":"order.created","data":{"status":"new"},"id":"%s-%d"}`, phase, i))
			rc.Wait(t, before+2)
			took = append(took, time.Since(began))
		}
		slices.Sort(took)
		return took
	}
	trips("warm", 20)
	before := trips("before", 100)
	memory, now := measure(t, n).memory, 0
	for range 20 {
		apiOf(n).Must(t, 202, "POST", "/api/events", `{"event":"ticket.created","data":{"n":1}}`)
	}
	var stops []func()
	for _, f := range floods(t, n) {
		stops = append(stops, f.start(t.Context()))
	}
	after := trips("after", 100)
	began := time.Now()
	servertest.Eventually(t, "a dry run among the others", func() bool {
		return apiOf(n).Ask(t, "POST", "/api/plugins/probe/test", `{"config":{"do":"spin"}}`).Status == 200
	})
	spin := time.Since(began)
	for _, stop := range stops {
		stop()
	}
	pending := apiOf(n).Must(t, 200, "GET", "/api/webhooks/"+slow.ID+"/stats", "").Object(t)["pending"].(float64)
	t.Logf("p50 %v, then %v, p95 %v, then %v; a dry run took %v; %v slow deliveries were left", before[50], after[50], before[95], after[95], spin, pending)
	// A call of slow takes 20 ms or more, a call of spin 250 ms, and an upload seconds, so waiting for any of them
	// would show in the median. On a busy machine everything takes longer, a dry run too. BenchmarkBesidePlugins is
	// more precise, but needs a quiet machine.
	if after[50] > max(before[50]+100*time.Millisecond, spin/10) {
		t.Errorf("p50 was %v, and %v beside bad plugins", before[50], after[50])
	}
	for config, w := range hostiles {
		breaks := strings.Contains("spin recurse fill trap", strings.Split(config, `"`)[3])
		servertest.Eventually(t, config, func() bool {
			if breaks && strings.Contains(apiOf(n).Must(t, 200, "GET", "/api/webhooks/"+w.ID, "").Raw, `"quarantined":[{"plugin":"probe@1"`) {
				return true
			}
			// On a busy machine, calls that exceed the time limit don't count as failures of the plugin.
			return (!breaks || strings.Contains(config, "spin") || strings.Contains(config, "fill")) && apiOf(n).Must(t, 200, "GET", "/api/webhooks/"+w.ID+"/stats", "").Object(t)["pending"] == 0.0
		})
	}
	defer func() { t.Logf("resident %d MiB, then %d MiB", memory>>20, now>>20) }()
	servertest.Eventually(t, "the memory to be as it was", func() bool {
		now = measure(t, n).memory
		return now < memory+160<<20 // the limit for malformed requests, and some garbage
	})
	n.Stop()
	if bytes.Contains(n.Log, []byte("panic")) {
		t.Errorf("the node's log:\n%s", n.Log)
	}
}

// BenchmarkBesidePlugins measures how the plugins of some stores affect other stores. It publishes 1,000 events per
// second to a webhook without plugins, alone and during each kind of load, in turns on one node. It needs a machine
// that does nothing else.
func BenchmarkBesidePlugins(b *testing.B) {
	ctx := b.Context()
	run, err := bench.NewRunner(ctx, &bench.Command{Conns: 64, Deliveries: 20_000})
	if err != nil {
		b.Fatal(err)
	}
	b.Cleanup(run.Close)
	n := &child.Cluster{Nodes: []*child.Process{startNode(b, b.TempDir(), "--log-level", "info")}}
	stream, err := run.Prepare(ctx, n, 1, 1)
	if err != nil {
		b.Fatal(err)
	}
	attacks := besides(b, n.Nodes[0])
	publish, deliver := make([][]float64, len(attacks)), make([][]float64, len(attacks))
	for b.Loop() {
		for i, a := range attacks {
			stop := a.start(ctx)
			sent, seen, err := run.Run(ctx, n, stream[0], 4000, 1, 1000)
			stop()
			if err != nil {
				b.Fatal(err)
			}
			b.Logf("%s: p99 of publishes %.1f ms, of deliveries %.1f ms", a.name, sent.P99MS, seen.P99MS)
			publish[i], deliver[i] = append(publish[i], sent.P99MS), append(deliver[i], seen.P99MS)
		}
	}
	for i, a := range attacks { // medians, because the disk stalls now and then
		slices.Sort(publish[i])
		slices.Sort(deliver[i])
		b.ReportMetric(publish[i][b.N/2], a.name+"-publish-p99-ms")
		b.ReportMetric(deliver[i][b.N/2], a.name+"-deliver-p99-ms")
	}
	run.Stalls.Print()
}

// beside is a load by other clients during the measurement.
type beside struct {
	name    string
	clients int
	do      func(ctx context.Context, client int)
}

// start runs the clients repeatedly until stop is called. They pause for 20 ms after each request. Otherwise the
// benchmark would measure how many requests the node can refuse, and not the effect of their plugins.
func (a *beside) start(ctx context.Context) (stop func()) {
	ctx, cancel := context.WithCancel(ctx)
	var clients sync.WaitGroup
	for i := range a.clients {
		clients.Go(func() {
			for ctx.Err() == nil {
				a.do(ctx, i)
				select {
				case <-ctx.Done():
				case <-time.After(20 * time.Millisecond):
				}
			}
		})
	}
	return func() {
		cancel()
		clients.Wait()
	}
}

// post sends a request once, and ignores the response.
func post(ctx context.Context, n *child.Process, path, mediaType, body string) {
	req, err := http.NewRequestWithContext(ctx, "POST", n.URL+path, strings.NewReader(body))
	if err != nil {
		return
	}
	req.Header.Set("Content-Type", mediaType)
	if resp, err := http.DefaultTransport.RoundTrip(req); err == nil {
		resp.Body.Close()
	}
}

// floods returns loads of uploads, and of dry runs of the plugin probe that never end by themselves.
func floods(t testing.TB, n *child.Process) []beside {
	var salt atomic.Int32
	return []beside{
		{"uploads", 10, func(ctx context.Context, i int) {
			hostile := [...]string{bomb(700, 700, int(salt.Add(1))), spinning(1<<30 + int(salt.Add(1))), servertest.Module(t, "probe") + "x", bomb(300, 300, int(salt.Add(1)))}
			post(ctx, n, fmt.Sprintf("%s?name=bad-%d", "/api/plugins", i), "application/wasm", hostile[i%len(hostile)])
		}},
		{"dry-runs", 10, func(ctx context.Context, _ int) {
			post(ctx, n, "/api/plugins/probe/test", "application/json", `{"config":{"do":"spin"}}`)
		}},
	}
}

func besides(b *testing.B, n *child.Process) []beside {
	api := n.Client()
	for name, module := range map[string]string{"probe": servertest.Module(b, "probe"), "slow": spinning(20_000_000)} {
		if _, err := api.PushPlugin(b.Context(), name, []byte(module), client.PushOptions{}); err != nil {
			b.Fatal(err)
		}
	}
	for i, plugin := range []string{`{"name":"slow"}`, `{"name":"probe","config":{"do":"spin"}}`, `{"name":"probe","config":{"do":"fill"}}`} {
		apiOf(n).Must(b, 201, "POST", "/api/webhooks", fmt.Sprintf(`{"name":"%d","url":"http://127.0.0.1:1/","events":["ticket.created"],"max_retries":1,"plugins":[%s]}`, i, plugin))
	}
	return append(append([]beside{{"alone", 0, nil}}, floods(b, n)...), beside{"slow-chains", 1, func(ctx context.Context, _ int) {
		post(ctx, n, "/api/events/batch", "application/x-ndjson", `{"event":"ticket.created","data":{}}`)
	}})
}

// spinning returns a module that counts up to a number for every event, and delivers the event unchanged.
func spinning(to int) string {
	count := []byte{0x03, 0x40, 0x20, 1, 0x41, 1, 0x6a, 0x22, 1, 0x41} // loop: n = n + 1
	for ; to > 63; to >>= 7 {
		count = append(count, byte(to)|0x80)
	}
	return servertest.Guest(1, 0, append(count, byte(to), 0x49, 0x0d, 0, 0x0b)...) // again if n < to
}

// bomb returns a module in which every loop changes every local. The work of the compiler grows with the product of
// both.
func bomb(loops, locals, salt int) string {
	var body []byte
	for i := range loops {
		body = binary.AppendUvarint(append(body, 0x03, 0x40, 0x20, 0, 0x21), uint64(1+i%locals)) // loop: local = parameter
	}
	return servertest.Guest(locals, salt, append(body, bytes.Repeat([]byte{0x0b}, loops)...)...)
}
