package intake

import (
	"fmt"

	"github.com/omnisales/edgerelay/relay"
)

// MaxEventBytes is the default of --max-event-bytes, and its highest value.
const MaxEventBytes = 1 << 20

// checkSize returns an error if the event would be delivered with too many bytes.
func (i *Intake) checkSize(e *relay.Event) *relay.Error {
	size := bodySize(e)
	limit := i.opt.MaxEventBytes
	if size <= limit {
		return nil
	}

	remedy := "; shorten data, or raise --max-event-bytes"
	if limit >= MaxEventBytes {
		remedy = ", the most that --max-event-bytes allows; shorten data, or send a link to the rest"
	}

	message := fmt.Sprintf("the event would be delivered with %d bytes, more than the limit of %d%s", size, limit, remedy)
	return &relay.Error{Code: relay.CodeTooLarge, Field: "data", Message: message}
}
