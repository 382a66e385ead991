package compare

import (
	"time"

	"github.com/omnisales/edgerelay/relay/internal/state/metastate"
)

// SetStepBytes makes a comparison of little data take many steps.
func (c *Comparer) SetStepBytes(n int64) {
	c.mu.Lock()
	defer c.mu.Unlock()
	c.stepBytes = n
}

// StepWithoutRest takes a step as in the background, and returns the pause after it. If the comparison has finished, it
// starts the next one.
func (c *Comparer) StepWithoutRest() time.Duration {
	pause := c.advanceSlowly()
	if pause != idlePause {
		return pause
	}
	_, _, _ = c.advance(func(*metastate.Comparison) bool { return true })
	return minPause
}

// Suspend takes no step for a time.
func (c *Comparer) Suspend(d time.Duration) {
	c.mu.Lock()
	defer c.mu.Unlock()
	time.Sleep(d)
}
