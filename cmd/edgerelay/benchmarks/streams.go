package main

import (
	"context"
	"fmt"
	"strconv"
	"time"

	"github.com/omnisales/edgerelay/cmd/edgerelay/internal/bench"
	"github.com/omnisales/edgerelay/cmd/edgerelay/internal/child"
	"github.com/omnisales/edgerelay/cmd/edgerelay/internal/cli"
	"github.com/omnisales/edgerelay/cmd/edgerelay/internal/poll"
)

// streamsCmd measures event streams with many readers at a steady publishing rate. Some readers are stalled: they
// read nothing until everything is published, then resume with their last id. The benchmark fails if any reader misses
// a message or gets one twice.
type streamsCmd struct {
	Streams int         `default:"1000" help:"Open streams."`
	Stalled int         `default:"20" help:"Streams that read nothing until everything is published."`
	Rate    float64     `default:"1000" help:"Events per second."`
	For     cli.Seconds `default:"20s" help:"Duration of publishing."`
	DataDir string      `help:"Data directory. It is deleted at the end. Default: a temporary directory."`
}

type streamsReport struct {
	Streams       int     `json:"streams"`
	Stalled       int     `json:"stalled"`
	Events        int     `json:"events"`
	Messages      int64   `json:"messages"`
	MessagesPerS  float64 `json:"messages_per_s"`
	MBPerS        float64 `json:"mb_per_s"`
	P50MS         float64 `json:"lag_p50_ms"` // from when the event was due until a healthy reader received it
	P99MS         float64 `json:"lag_p99_ms"`
	AnswerP99MS   float64 `json:"answer_p99_ms"`
	NodeCPU       float64 `json:"node_cpu_cores"`
	RSSStartMB    float64 `json:"node_rss_start_mb"` // with all streams open
	RSSMostMB     float64 `json:"node_rss_most_mb"`
	RSSEndMB      float64 `json:"node_rss_end_mb"` // when everything was read, with all streams still open
	Reconnected   int64   `json:"reconnected"`
	ResumeSeconds float64 `json:"resume_seconds"` // until the stalled readers had received everything
}

// Run measures once.
func (c *streamsCmd) Run(ctx context.Context) error {
	nodes, err := bench.StartNodes(ctx, "", c.DataDir, 1, "--max-streams", strconv.Itoa(c.Streams))
	if err != nil {
		return err
	}
	defer bench.Remove(nodes)
	node := nodes.Nodes[0]
	events := int(c.Rate * float64(c.For))
	readers, err := child.Start(ctx, "listen", "--target", node.URL, "--streams", strconv.Itoa(c.Streams), "--stalled", strconv.Itoa(c.Stalled), "--events", strconv.Itoa(events))
	if err != nil {
		return err
	}
	defer readers.Stop()
	report := streamsReport{Streams: c.Streams, Stalled: c.Stalled, Events: events}
	if err := c.publish(ctx, node, readers, &report); err != nil {
		return err
	}
	if err := c.resume(ctx, node, readers, &report); err != nil {
		return err
	}
	return bench.PrintJSON(report)
}

// publish runs the load generator, and waits until the healthy readers have received everything.
func (c *streamsCmd) publish(ctx context.Context, node, readers *child.Process, report *streamsReport) error {
	before, err := node.Usage()
	if err != nil {
		return err
	}
	report.RSSStartMB = float64(before.RSS) / (1 << 20)
	begun := time.Now()
	sent := make(chan error, 1)
	go func() {
		s, err := bench.Publish(ctx, []*child.Process{node}, 16, 1, "--events", strconv.Itoa(report.Events), "--rate", strconv.FormatFloat(c.Rate, 'f', 1, 64))
		if err == nil {
			report.AnswerP99MS = s.P99MS
		}
		sent <- err
	}()
	seen, err := c.until(ctx, node, readers, report, int64(c.Streams-c.Stalled)*int64(report.Events))
	if err != nil {
		return err
	}
	if err := <-sent; err != nil {
		return err
	}
	after, err := node.Usage()
	if err != nil {
		return err
	}
	took := time.Since(begun).Seconds()
	report.Messages, report.MessagesPerS, report.MBPerS = seen.Messages, float64(seen.Messages)/took, float64(seen.Bytes)/took/1e6
	report.P50MS, report.P99MS = seen.P50MS, seen.P99MS
	report.NodeCPU = (after.CPU - before.CPU).Seconds() / took
	return nil
}

// resume lets the stalled readers read, and waits until they have received everything.
func (c *streamsCmd) resume(ctx context.Context, node, readers *child.Process, report *streamsReport) error {
	begun := time.Now()
	if err := bench.Call(ctx, "POST", readers.URL, nil, nil); err != nil {
		return err
	}
	seen, err := c.until(ctx, node, readers, report, int64(c.Streams)*int64(report.Events))
	if err != nil {
		return err
	}
	report.ResumeSeconds, report.Reconnected = time.Since(begun).Seconds(), seen.Reconnected
	u, err := node.Usage()
	report.RSSEndMB = float64(u.RSS) / (1 << 20)
	return err
}

// until waits until the readers have received that many messages in total. It fails if none arrives for 30 s.
func (c *streamsCmd) until(ctx context.Context, node, readers *child.Process, report *streamsReport, messages int64) (*listenSeen, error) {
	var seen listenSeen
	progress := time.Now()
	err := poll.Until(ctx, func() (bool, error) {
		before := seen.Messages
		if err := bench.Call(ctx, "GET", readers.URL, nil, &seen); err != nil {
			return false, err
		}
		u, err := node.Usage()
		if err != nil {
			return false, err
		}
		report.RSSMostMB = max(report.RSSMostMB, float64(u.RSS)/(1<<20))
		if seen.Messages > before {
			progress = time.Now()
		}
		if seen.Failure != "" || seen.Doubled > 0 || time.Since(progress) > 30*time.Second {
			return false, fmt.Errorf("received %d of %d messages, %d of them twice; %s", seen.Messages, messages, seen.Doubled, seen.Failure)
		}
		return seen.Messages == messages, nil
	})
	return &seen, err
}
