package failures

import (
	"fmt"
	"strings"

	"github.com/omnisales/edgerelay/relay"
	"github.com/omnisales/edgerelay/relay/catalogue"
	"github.com/omnisales/edgerelay/relay/internal/api/eventtypes"
	"github.com/omnisales/edgerelay/relay/internal/api/web"
)

// maxErrorFilter limits the error in a filter, in bytes. The text of a plugin's error has at most 1 KiB.
const maxErrorFilter = 2000

// failureFilter selects failed deliveries.
type failureFilter struct {
	Webhooks      []uint32 // ascending
	Status, Event string   // Event is a type or a pattern
	Cause         relay.FailureCause
	Since, Until  int64
}

func readFailureFilter(r *web.Request, webhooks []uint32) (f failureFilter, err error) {
	f.Webhooks = webhooks
	p := web.Params{Request: r}
	f.Status = p.DeliveryStatus("failed", "replaying", "replayed", "dismissed")
	f.Cause.Error = p.Get("error")
	if len(f.Cause.Error) > maxErrorFilter {
		p.Err = relay.Invalid("error", fmt.Sprintf("must be at most %d bytes long", maxErrorFilter))
	}
	f.Cause.Error = r.ShownError(f.Cause.Error) // otherwise a customer could confirm a guess of the hidden text
	f.Cause.ResponseCode = p.ResponseCode()
	f.Event = p.Get("event")
	if !strings.Contains(f.Event, "*") {
		f.Event = eventtypes.Param(&p)
	}

	f.Since, f.Until = p.TimeRange()
	return f, p.Err
}

func (f *failureFilter) passes(x *relay.Failure) bool {
	return (f.Status == "" || failureStatus(x) == f.Status) && x.FailedAt >= f.Since && x.FailedAt <= f.Until &&
		(f.Event == "" || catalogue.PatternMatches(f.Event, x.EventType)) && f.Cause.Matches(x)
}
