package bench

import (
	"context"
	"fmt"
	"time"

	"github.com/omnisales/edgerelay/cmd/edgerelay/internal/child"
	"github.com/omnisales/edgerelay/sdk/client"
)

// pair is a demanding load, and the easier base that it is compared with.
type pair struct {
	title    string
	webhooks int    // each gets every event
	https    bool   // the receivers use HTTPS, on many addresses
	client   string // of the base, as in workload; with a client, the rate is that of accepted events
	// Change turns the base into the load, before the webhooks are created.
	Change func(ctx context.Context, s *Side) error
}

// Pairs has the loads of --loads, except plain and orders.
var Pairs = map[string]pair{
	"script": {
		title: "delivered/s with a script on each of 10 webhooks, against no plugin", webhooks: 10,
		Change: func(ctx context.Context, s *Side) error {
			s.Expect.Contains = `"region":"region-{webhook}","source":"source-{webhook}"`
			s.configure = func(fields *client.WebhookFields, n int) {
				// Webhooks with the same configuration would share one result.
				config := fmt.Appendf(nil, `{"region":"region-%d","source":"source-%[1]d"}`, n)
				fields.Plugins = []client.PluginUse{{Name: "label", Config: config}}
			}
			_, err := s.Nodes.Nodes[0].Client().PushPlugin(ctx, "label", []byte(labelScript), client.PushOptions{MediaType: "text/javascript"})
			return err
		},
	},
	"slow": {
		title: "delivered/s to 1,000 HTTPS webhooks that answer after 100 ms, against at once", webhooks: 1000, https: true,
		Change: func(_ context.Context, s *Side) error {
			s.Expect.Delay = 100 * time.Millisecond
			return nil
		},
	},
	"batches": {
		title: "events delivered/s in batches of 100 to 10 webhooks, against single deliveries", webhooks: 10,
		Change: func(_ context.Context, s *Side) error {
			s.Expect.Arrays = true
			s.configure = func(fields *client.WebhookFields, _ int) {
				// Each slice ends with batches that are not full. The default wait would add an idle second to it.
				fields.Batch = &client.BatchFields{MaxEvents: 100, MaxBytes: 256 << 10, MaxWaitMS: new(50)}
			}
			return nil
		},
	},
	"publishers": {
		title: "accepted/s from 256 goroutines with the collecting Go client, against single requests", webhooks: 1, client: "single",
		Change: func(_ context.Context, s *Side) error {
			s.client = "collect"
			return nil
		},
	},
}

const labelScript = `export default function transform(event, ctx) {
  event.data.region = ctx.config.region;
  event.data.source = ctx.config.source;
  return event;
}`

// pairRounds is the number of measured slices of each side.
const pairRounds = 4

// Side is the base or the load of a pair. Each has its own nodes, so that its memory and profile are its own.
type Side struct {
	Workload
	Nodes     *child.Cluster
	configure func(fields *client.WebhookFields, n int) // changes the nth webhook; may be nil
	Ordered   bool                                      // its webhooks are ordered
}

type pairResult struct {
	Name  string     `json:"name"`
	Base  sideResult `json:"base"`
	Load  sideResult `json:"load"`
	Ratio float64    `json:"ratio"` // Load.PerS ÷ Base.PerS
}

type sideResult struct {
	PerS             float64 `json:"per_s"`
	CPUPerDeliveryUS float64 `json:"node_cpu_us_per_delivery"`
	PeakRSSMB        float64 `json:"node_peak_rss_mb"`
}

// measurePair lets the base and the load take turns, so that other activity on the machine affects both alike.
func (r *Runner) measurePair(ctx context.Context, name string) (result pairResult, err error) {
	p := Pairs[name]
	base := &Side{}
	load := &Side{}
	receivers := []string{r.Receiver.URL}
	if p.https {
		var forget func()
		if receivers, forget, err = r.startHTTPS(ctx); err != nil {
			return result, err
		}
		defer forget()
	}

	base.Nodes, err = StartNodes(ctx, r.cmd.Program, r.cmd.DataDir, max(r.cmd.Nodes, 1))
	if err != nil {
		return result, err
	}
	defer Remove(base.Nodes)

	load.Nodes, err = r.Start(ctx) // only this side gets --debug-addr
	if err != nil {
		return result, err
	}
	defer Remove(load.Nodes)
	base.Workload = Workload{Event: "order.created", kilobyte: true, client: p.client, Row: ResultRow{Batch: r.cmd.Batch}, Expect: PhaseSpec{Contains: SampleText}}
	load.Workload = base.Workload
	if err := p.Change(ctx, load); err != nil {
		return result, err
	}
	// The warm-up opens the connections and compiles the plugins. It also gives the rates for the first round.
	events := max(r.cmd.Deliveries/p.webhooks/pairRounds, 1)
	var warm [2]Side
	for i, s := range []*Side{base, load} {
		if err := s.CreateWebhooks(ctx, receivers, p.webhooks); err != nil {
			return result, err
		}
		warm[i] = *s
		if err := r.Closed(ctx, s.Nodes, &warm[i].Workload, events); err != nil {
			return result, err
		}
	}
	r.Printf("%s: warmed up\n", name)
	result.Name, result.Ratio = name, warm[1].result().PerS/warm[0].result().PerS
	for range pairRounds {
		if err := r.Closed(ctx, base.Nodes, &base.Workload, events); err != nil {
			return result, err
		}
		// The slices of both sides take about the same time.
		if err := r.Closed(ctx, load.Nodes, &load.Workload, max(int(float64(events)*result.Ratio), 1)); err != nil {
			return result, err
		}
		result.Base, result.Load = base.result(), load.result()
		result.Ratio = result.Load.PerS / result.Base.PerS
	}
	r.Printf("%s: %.0f/s against %.0f/s\n", name, result.Load.PerS, result.Base.PerS)
	return result, nil
}

// CreateWebhooks creates n webhooks, spread evenly over the receivers.
func (s *Side) CreateWebhooks(ctx context.Context, receivers []string, n int) error {
	const workers = 10
	api := s.Nodes.Nodes[0].Client()
	s.Expect.Secrets = make([]string, n)
	return Parallel(workers, func(first int) error {
		for i := first; i < n; i += workers {
			fields := client.WebhookFields{Name: "bench", Events: []string{s.Event}, URL: fmt.Sprintf("%s/h/%d", receivers[i%len(receivers)], i)}
			fields.Ordered = &s.Ordered
			if s.configure != nil {
				s.configure(&fields, i)
			}
			h, err := api.CreateWebhook(ctx, fields)
			if err != nil {
				return err
			}
			s.Expect.Secrets[i] = h.Secret
		}
		return nil
	})
}

// result returns the figures of all slices so far.
func (s *Side) result() sideResult {
	w := s.Workload
	w.Sum()
	result := sideResult{PerS: w.Row.DeliveredPerS, CPUPerDeliveryUS: w.Row.CPUPerDeliveryUS, PeakRSSMB: w.peakMB}
	if w.client != "" {
		result.PerS = w.Row.AcceptedPerS
	}
	return result
}

func printPairs(all []pairResult) {
	if len(all) == 0 {
		return
	}
	fmt.Println("\n| events of 1 KB | per second | against | ratio | node CPU per delivery | against | peak RSS | against |")
	fmt.Println("| --- | ---: | ---: | ---: | ---: | ---: | ---: | ---: |")
	for _, p := range all {
		fmt.Printf("| %s | %.0f | %.0f | %.2f | %.0f µs | %.0f µs | %.0f MB | %.0f MB |\n", Pairs[p.Name].title, p.Load.PerS, p.Base.PerS, p.Ratio,
			p.Load.CPUPerDeliveryUS, p.Base.CPUPerDeliveryUS, p.Load.PeakRSSMB, p.Base.PeakRSSMB)
	}
}
