package failures

import (
	"fmt"
	"slices"
	"sort"
	"strings"

	"github.com/omnisales/edgerelay/relay"
	"github.com/omnisales/edgerelay/relay/catalogue"
	"github.com/omnisales/edgerelay/relay/internal/api/eventtypes"
	"github.com/omnisales/edgerelay/relay/internal/api/web"
	"github.com/omnisales/edgerelay/relay/internal/state"
	"github.com/omnisales/edgerelay/relay/internal/state/partitionstate"
)

// maxErrorFilter limits the error in a filter, in bytes. The text of a plugin's error has at most 1 KiB.
const maxErrorFilter = 2000

// failureFilter selects failed deliveries.
type failureFilter struct {
	status, event string // event is a type or a pattern
	cause         relay.FailureCause
	since, until  int64
}

func readFailureFilter(r *web.Request) (f failureFilter, err error) {
	p := web.Params{Request: r}
	f.status = p.DeliveryStatus("failed", "replaying", "replayed", "dismissed")
	f.cause.Error = p.Get("error")
	if len(f.cause.Error) > maxErrorFilter {
		p.Err = relay.Invalid("error", fmt.Sprintf("must be at most %d bytes long", maxErrorFilter))
	}
	f.cause.Error = r.ShownError(f.cause.Error) // otherwise a customer could confirm a guess of the hidden text
	f.cause.ResponseCode = p.ResponseCode()
	f.event = p.Get("event")
	if !strings.Contains(f.event, "*") {
		f.event = eventtypes.Param(&p)
	}

	f.since, f.until = p.TimeRange()
	return f, p.Err
}

func (f *failureFilter) passes(x *relay.Failure) bool {
	return (f.status == "" || failureStatus(x) == f.status) && x.FailedAt >= f.since && x.FailedAt <= f.until &&
		(f.event == "" || catalogue.PatternMatches(f.event, x.EventType)) && f.cause.Matches(x)
}

// newest returns at most limit failures of some webhooks in a partition that pass the filter, newest first. It begins
// below the position before, or at the newest failure if before is 0. If rows are left, they are below rest.
func (f *failureFilter) newest(reader state.Reader, webhooks []uint32, before uint64, limit int) (rows []relay.Failure, rest uint64, err error) {
	// No two failures of a partition have the same position, also if their webhooks differ.
	indexOf := func(position uint64) int {
		return sort.Search(len(rows), func(i int) bool { return rows[i].QueueIndex < position })
	}
	rest, err = partitionstate.ScanFailures(reader, webhooks, before, f.until, web.ScanLimit, func(x *relay.Failure) bool {
		i := indexOf(x.QueueIndex)
		if i <= limit && f.passes(x) {
			rows = slices.Insert(rows[:min(limit, len(rows))], i, *x) // one more than limit shows that rows are left
		}
		return i <= limit
	})
	if len(rows) > limit {
		rest = max(rest, rows[limit].QueueIndex+1)
	}
	return rows[:indexOf(rest)], rest, err
}
