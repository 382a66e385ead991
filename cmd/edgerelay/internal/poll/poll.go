// Package poll waits for a condition that nothing signals.
package poll

import (
	"context"
	"errors"
	"time"

	"github.com/omnisales/edgerelay/cluster/sleep"
)

// Until calls ready every 20 ms until it returns true or an error, or ctx ends.
func Until(ctx context.Context, ready func() (bool, error)) error {
	for {
		if ok, err := ready(); ok || err != nil {
			return err
		}
		if err := Sleep(ctx, 20*time.Millisecond); err != nil {
			return errors.Join(errors.New("timed out"), err)
		}
	}
}

// Sleep waits for that long. It returns an error if ctx ends before.
func Sleep(ctx context.Context, long time.Duration) error {
	sleep.For(ctx, long)
	return ctx.Err()
}
