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
		if !sleep.For(ctx, 20*time.Millisecond) {
			return errors.Join(errors.New("timed out"), ctx.Err())
		}
	}
}
