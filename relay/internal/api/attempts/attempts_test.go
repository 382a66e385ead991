package attempts

import (
	"slices"
	"strings"
	"testing"

	"github.com/omnisales/edgerelay/relay"
	"github.com/omnisales/edgerelay/relay/internal/api/webtest"
	"github.com/omnisales/edgerelay/relay/internal/state"
)

// logged is a partition's log: its attempts in the order in which they ended.
type logged struct {
	state.Reader
	attempts []relay.Attempt
}

// A slow attempt is listed at its end. So it does not push the quick attempts that its partition logged meanwhile
// behind older ones of other partitions.
func TestSlowAttemptDoesNotHideNewerOnes(t *testing.T) {
	quick := func(at int64) relay.Attempt { return relay.Attempt{StartedAt: at, DurationUS: 1000} }
	a := logged{attempts: []relay.Attempt{quick(20_000), quick(40_000), {StartedAt: 11_000, DurationUS: 30_000_000}}}
	b := logged{attempts: []relay.Attempt{quick(10_000), quick(30_000), quick(50_000)}}
	list := webtest.List[relay.Attempt]{
		Read: func(reader state.Reader, _ uint64, _ int) (rows []relay.Attempt, rest uint64, err error) {
			for i, row := range reader.(logged).attempts {
				row.LogIndex = uint64(i) + 1
				rows = append(rows, row)
			}
			slices.Reverse(rows)
			return rows, 0, nil
		},
		Position: placeOfAttempt,
		Show:     func(_ state.Reader, row *relay.Attempt) (any, error) { return row.StartedAt / 1000, nil },
	}
	r := webtest.NewRequest(t)
	r.Node.Partitions = webtest.Readers{a, b}
	r.Request.SetRequestURI("/list")
	if err := list.Respond(r); err != nil {
		t.Fatal(err)
	}
	if got := string(r.Response.Body()); !strings.Contains(got, "[50,11,40,30,20,10]") {
		t.Errorf("the log is %s", got)
	}
}
