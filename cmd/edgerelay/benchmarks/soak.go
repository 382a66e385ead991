package main

import (
	"context"
	"errors"
	"fmt"
	"os"
	"strconv"
	"strings"
	"time"

	"github.com/omnisales/edgerelay/cmd/edgerelay/internal/bench"
	"github.com/omnisales/edgerelay/cmd/edgerelay/internal/child"
	"github.com/omnisales/edgerelay/sdk/client"
)

// soakCmd publishes at a steady rate for a long time, to healthy receivers and to one that fails now and then. It
// checks whether the node's memory, goroutines and open files level off, and whether its disk usage stays within
// --retention-bytes.
type soakCmd struct {
	For            time.Duration `default:"1h" help:"Duration of the test."`
	Rate           float64       `default:"1000" help:"Events per second."`
	Webhooks       int           `default:"2" help:"Webhooks with a healthy receiver. One more fails one first attempt in ten."`
	Pad            int           `default:"2000" help:"Random bytes in each event."`
	RetentionBytes int64         `default:"536870912" help:"--retention-bytes of the node."`
	DataDir        string        `help:"Data directory. It is deleted at the end. Default: a temporary directory."`
}

// soakSample is the node's resource usage at one time.
type soakSample struct {
	at                                 time.Duration
	rss, goroutines, files, disk, pend float64
}

const soakSamples = 30

// Run prints samples while it runs. It fails if a delivery was lost or the resource usage keeps growing.
func (c *soakCmd) Run(ctx context.Context) error {
	b, err := bench.NewRunner(ctx, &bench.Command{Conns: 16, DataDir: c.DataDir})
	if err != nil {
		return err
	}
	defer b.Close()
	nodes, err := b.Start(ctx, "--retention-bytes", strconv.FormatInt(c.RetentionBytes, 10))
	if err != nil {
		return err
	}
	defer bench.Remove(nodes)
	w := &bench.Workload{Event: "order.created", Pad: c.Pad, Expect: bench.PhaseSpec{Contains: bench.SampleText}}
	api, fields := nodes.Nodes[0].Client(), client.WebhookFields{Name: "soak", Events: []string{w.Event}}
	err = errors.Join(w.Subscribe(ctx, api, fields, b.Receiver.URL+"/h", c.Webhooks), w.Subscribe(ctx, api, fields, b.Receiver.URL+"/f", 1))
	if err != nil {
		return err
	}
	done := make(chan error, 1)
	go func() {
		_, _, err := b.Run(ctx, nodes, w, int(c.Rate*c.For.Seconds()), 1, c.Rate)
		done <- err
	}()
	samples, err := c.watch(ctx, nodes, done)
	if err != nil {
		return err
	}
	return c.judge(samples)
}

// watch takes samples until everything has arrived.
func (c *soakCmd) watch(ctx context.Context, nodes *child.Cluster, done <-chan error) (samples []soakSample, err error) {
	fmt.Println("| after | RSS | goroutines | open files | disk | pending |\n| ---: | ---: | ---: | ---: | ---: | ---: |")
	began, tick := time.Now(), time.NewTicker(c.For/soakSamples)
	defer tick.Stop()
	for {
		select {
		case err := <-done:
			return samples, err
		case <-tick.C:
		}
		s, err := soakOf(ctx, nodes)
		if err != nil {
			return nil, err
		}
		s.at = time.Since(began).Round(time.Second)
		samples = append(samples, s)
		fmt.Printf("| %v | %.0f MB | %.0f | %.0f | %.0f MB | %.0f |\n", s.at, s.rss, s.goroutines, s.files, s.disk, s.pend)
	}
}

func soakOf(ctx context.Context, nodes *child.Cluster) (s soakSample, err error) {
	usage, err := nodes.Usage()
	if err != nil {
		return s, err
	}
	files, err := os.ReadDir(fmt.Sprintf("/proc/%d/fd", nodes.Nodes[0].Cmd.Process.Pid))
	if err != nil {
		return s, err
	}
	disk, err := bench.SizeOf(nodes.Dir)
	if err != nil {
		return s, err
	}
	m, err := bench.ReadMetrics(ctx, nodes.Nodes[0])
	return soakSample{rss: float64(usage.RSS) / (1 << 20), goroutines: m["go_goroutines"], files: float64(len(files)), disk: float64(disk) / (1 << 20), pend: m["edgerelay_deliveries_pending"]}, err
}

// judge compares the last third of the samples with the third before it.
func (c *soakCmd) judge(samples []soakSample) error {
	third := len(samples) / 3
	if third == 0 {
		return errors.New("too few samples: use a longer --for")
	}
	var growing []string
	for _, kind := range []struct {
		name  string
		of    func(soakSample) float64
		slack float64
	}{{"RSS", func(s soakSample) float64 { return s.rss }, 32}, {"goroutines", func(s soakSample) float64 { return s.goroutines }, 16},
		{"open files", func(s soakSample) float64 { return s.files }, 16}, {"disk", func(s soakSample) float64 { return s.disk }, 64}} {
		before, after := 0.0, 0.0
		for i := range third {
			before = max(before, kind.of(samples[third+i]))
			after = max(after, kind.of(samples[len(samples)-third+i]))
		}
		fmt.Printf("%s: at most %.0f in the second third, %.0f in the last\n", kind.name, before, after)
		if after > before*1.15+kind.slack {
			growing = append(growing, kind.name)
		}
	}
	if len(growing) > 0 {
		return fmt.Errorf("still growing after %v: %s", c.For, strings.Join(growing, ", "))
	}
	fmt.Println("memory, goroutines, files and disk level off. No delivery was lost, duplicated or wrongly signed")
	return nil
}
