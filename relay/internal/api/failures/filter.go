package failures

import (
	"fmt"
	"strings"

	"github.com/omnisales/edgerelay/relay"
	"github.com/omnisales/edgerelay/relay/events/catalogue"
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
	if f.Cause.Error != "" {
		p.Err = checkErrorFilter(f.Cause.Error)
	}
	f.Cause.Error = r.ShownError(f.Cause.Error) // otherwise a customer could confirm a guess of the hidden text
	f.Cause.ResponseCode = p.ResponseCode()
	f.Event = eventtypes.PatternParam(&p)
	f.Since, f.Until = p.TimeRange()
	return f, p.Err
}

// checkErrorFilter refuses a text that is not a code or a whole error, because it would select nothing.
func checkErrorFilter(text string) error {
	if len(text) > maxErrorFilter {
		return relay.Invalid("error", fmt.Sprintf("must be at most %d bytes long", maxErrorFilter))
	}

	// A whole error may come from another release, which has other codes.
	if strings.Contains(text, ": ") || relay.ParseAttemptError(text).HasKnownCode() {
		return nil
	}
	return relay.Invalid("error", "must be one code such as timeout, connection_refused or status_500, "+
		"or a whole error; GET /api/webhooks/{id}/replay lists the errors")
}

func (f *failureFilter) passes(x *relay.Failure) bool {
	return (f.Status == "" || failureStatus(x) == f.Status) && x.FailedAt >= f.Since && x.FailedAt <= f.Until &&
		(f.Event == "" || catalogue.PatternMatches(f.Event, x.EventType)) && f.Cause.Matches(x)
}
