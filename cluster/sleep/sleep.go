// Package sleep waits for a time, but no longer than a context lasts.
package sleep

import (
	"context"
	"time"
)

// For waits until d has passed or ctx has ended. It reports whether ctx is still alive.
func For(ctx context.Context, d time.Duration) bool {
	select {
	case <-time.After(d):
	case <-ctx.Done():
	}
	return ctx.Err() == nil
}
