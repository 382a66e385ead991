//go:build slow

package main

import (
	"os"
	"os/exec"
	"slices"
	"strconv"
	"testing"
	"time"

	"github.com/omnisales/edgerelay/cmd/edgerelay/internal/bench"
	"github.com/omnisales/edgerelay/cmd/edgerelay/internal/child"
	"github.com/omnisales/edgerelay/relay/server/servertest"
)

// BenchmarkSlowDisk delays every sync of one node by 300 ms, and publishes to the two others. Their p99 must be under
// twice its normal value within 30 s. It needs strace, and a machine that does nothing else.
func BenchmarkSlowDisk(b *testing.B) {
	r := startTrio(b)
	apiOf(r.at(0)).Balanced(r)
	apiOf(r.at(0)).Subscribe(b, servertest.Receive(b, servertest.OK).URL, "")
	healthy := r.Nodes[:2]
	publishP99(b, healthy) // warms up
	normal := publishP99(b, healthy)

	delaySyncs(b, r.at(2), 300*time.Millisecond)
	began := time.Now()
	for since := time.Duration(0); since < 30*time.Second; since = time.Since(began) {
		p99 := publishP99(b, healthy)
		b.Logf("from %v on, the p99 is %v", since.Round(time.Second), p99)
		if p99 < 2*normal && since > 0 {
			b.ReportMetric(normal.Seconds()*1000, "normal-p99-ms")
			b.ReportMetric(p99.Seconds()*1000, "recovered-p99-ms")
			b.ReportMetric(since.Seconds(), "recovery-s")
			return
		}
	}
	b.Errorf("the p99 has not come back under twice %v", normal)
}

// publishP99 publishes 100 events per second for 5 s, without waiting for responses. It returns the p99 of the time
// until an event was accepted. The events have ids, so they go to all partitions.
func publishP99(b *testing.B, nodes []*child.Process) time.Duration {
	const events = 500
	took := make(chan time.Duration, events)
	tick := time.NewTicker(10 * time.Millisecond)
	defer tick.Stop()

	for i := range events {
		began := <-tick.C
		go func() {
			publishUntilAccepted(b, nodes[i%len(nodes)], "e"+strconv.FormatInt(began.UnixNano(), 10), "")
			took <- time.Since(began)
		}()
	}

	all := make([]time.Duration, events)
	for i := range all {
		all[i] = <-took
	}
	slices.Sort(all)
	return all[events*99/100]
}

// delaySyncs slows the disk of a node until the benchmark ends.
func delaySyncs(b *testing.B, n *child.Process, delay time.Duration) {
	inject := "inject=fsync,fdatasync:delay_enter=" + strconv.FormatInt(delay.Microseconds(), 10)
	strace := exec.CommandContext(b.Context(), "strace", "-f", "-qq", "-o", os.DevNull,
		"-e", "trace=fsync,fdatasync", "-e", inject, "-p", strconv.Itoa(n.Cmd.Process.Pid))
	strace.Stderr = os.Stderr
	if err := strace.Start(); err != nil {
		b.Fatal(err)
	}

	b.Cleanup(func() {
		if err := strace.Wait(); strace.ProcessState.Exited() { // and was not killed
			b.Errorf("strace has ended early: %v", err)
		}
	})
}

// BenchmarkFitUnderFullLoad loads three nodes fully for -benchtime, with single events and batches in turns. No node
// may become unfit.
func BenchmarkFitUnderFullLoad(b *testing.B) {
	const events = 20_000
	run, err := bench.NewRunner(b.Context(), &bench.Command{Conns: 64, Deliveries: events})
	if err != nil {
		b.Fatal(err)
	}
	b.Cleanup(run.Close)

	r := startTrio(b)
	apiOf(r.at(0)).Balanced(r)
	loads, err := run.Prepare(b.Context(), r.Cluster, 1, 1)
	if err != nil {
		b.Fatal(err)
	}

	for b.Loop() {
		for _, batch := range []int{1, 100} {
			if _, _, err := run.Run(b.Context(), r.Cluster, loads[0], events, batch, 0); err != nil {
				b.Fatal(err)
			}

			// A node reports a problem for at least 30 s, which is longer than a run.
			for _, n := range r.cluster(0).Nodes {
				if len(n.Problems) > 0 {
					b.Fatalf("%s reports %+v", n.ID, n.Problems)
				}
			}
		}
	}
}
