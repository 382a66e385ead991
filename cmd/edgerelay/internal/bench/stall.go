package bench

import (
	"bytes"
	"context"
	"encoding/json"
	"fmt"
	"io"
	"os"
	"os/exec"
	"runtime/debug"
	"sort"
	"time"
)

// StallDetector measures how long the whole machine stands still during open loops. This happens to virtual machines
// that get less CPU time than they use. No program on such a machine can have a lower latency.
type StallDetector struct {
	Watched   time.Duration `json:"watched_ns"`
	Stood     time.Duration `json:"stood_ns"`
	LongestMS float64       `json:"longest_ms"`
	// P99MS is the p99 latency that the stalls of the last open loop would cause in a program that takes no time.
	P99MS  float64 `json:"last_p99_ms"`
	stalls []time.Duration
}

// stallCmd watches for stalls until its stdin is closed, and prints the result as JSON. It is a separate process
// that does nothing else and never collects garbage. A goroutine whose stack is being scanned spins, and a real-time
// thread that spins keeps the scanner and everything else off its core. That caused stalls of 158 ms.
type stallCmd struct{}

// Run prints the stalls that it found.
func (stallCmd) Run(context.Context) error {
	debug.SetGCPercent(-1)
	var s StallDetector
	over := make(chan struct{})
	go func() {
		defer close(over)
		_, _ = io.Copy(io.Discard, os.Stdin) // until stdin is closed, for whatever reason
	}()
	s.run(over)
	s.P99MS = s.p99().Seconds() * 1000
	return json.NewEncoder(os.Stdout).Encode(s)
}

// Watch measures stalls until the returned function is called. If the measurement can't run, it finds no stalls.
func (s *StallDetector) Watch() (end func()) {
	s.P99MS = 0
	self, err := os.Executable()
	if err != nil {
		return func() {}
	}
	cmd := exec.Command(self, "bench-still")
	var out bytes.Buffer
	cmd.Stdout = &out
	stdin, err := cmd.StdinPipe()
	if err != nil || cmd.Start() != nil {
		return func() {}
	}
	return func() {
		stdin.Close()
		var found StallDetector
		if cmd.Wait() == nil && json.Unmarshal(out.Bytes(), &found) == nil {
			s.Watched, s.Stood, s.LongestMS = s.Watched+found.Watched, s.Stood+found.Stood, max(s.LongestMS, found.LongestMS)
			s.P99MS = found.P99MS
		}
	}
}

func (s *StallDetector) add(step time.Duration) {
	s.Watched += step
	if step > time.Millisecond {
		s.Stood, s.LongestMS = s.Stood+step, max(s.LongestMS, step.Seconds()*1000)
		s.stalls = append(s.stalls, step)
	}
}

// p99 returns the wait that 1 % of the watched time exceeds. An event that is due during a stall waits for its end.
func (s *StallDetector) p99() time.Duration {
	const step = 10 * time.Microsecond
	return step * time.Duration(sort.Search(int(s.Stood/step), func(steps int) bool {
		var longer time.Duration
		for _, stall := range s.stalls {
			longer += max(stall-step*time.Duration(steps), 0)
		}
		return longer <= s.Watched/100
	}))
}

// Print prints the stalls, if there were any.
func (s *StallDetector) Print() {
	if s.Stood > 0 {
		fmt.Printf("\nThe machine itself stalled for %.1f %% of the open loops, at most for %.1f ms.\n", 100*s.Stood.Seconds()/s.Watched.Seconds(), s.LongestMS)
	}
}
