package webhooks

import (
	"fmt"
	"time"

	"github.com/omnisales/edgerelay/relay"
	"github.com/omnisales/edgerelay/relay/internal/deliver/render"
)

// checkDelay returns an error if a new delay leaves too little of the retention for retries. was is the delay before
// the change. It may stay, so that a shorter retention doesn't prevent other changes.
func (in *Input) checkDelay(was time.Duration) error {
	delay := in.Webhook.Delay()
	longest := in.Node.Retention() / 2
	if delay == was || delay <= longest {
		return nil
	}

	return relay.Invalid("delay_ms", fmt.Sprintf("must be at most %d (%s), which is half of the retention; "+
		"shorten the delay, or raise --retention", longest.Milliseconds(), render.Duration(longest)))
}
