package events

import (
	"context"
	"encoding/json"
	"fmt"
	"testing"
	"testing/synctest"
	"time"

	"github.com/omnisales/edgerelay/relay"
	"github.com/omnisales/edgerelay/relay/internal/api/web"
	"github.com/omnisales/edgerelay/relay/internal/api/webtest"
	"github.com/omnisales/edgerelay/relay/internal/state/partitionstate"
)

// slowErasure finds one event in each of three steps. Two steps take the time of a request.
type slowErasure struct{ Store }

func (slowErasure) EraseReference(_ context.Context, q partitionstate.ReferenceErasure) (*partitionstate.ErasureStep, error) {
	time.Sleep(erasureTime / 2)

	step := &partitionstate.ErasureStep{Events: 1}
	if len(q.Cursor) < 2 {
		step.Next = make([]uint64, len(q.Cursor)+1)
	}
	return step, nil
}

func TestLongErasureContinuesOnlyWithItsOwnCursor(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		s := &Service{Partitions: slowErasure{}}

		var response struct {
			Data     erasureJSON
			Warnings []relay.Warning
		}
		send := func(fields, cursor string) error {
			h := s.For(webtest.NewRequest(t))
			h.Route = web.Route{MaxBody: web.SmallBody, MediaTypes: []string{"application/json"}}
			h.Header().SetContentType("application/json")
			h.RequestCtx.Request.SetBodyString(fmt.Sprintf(`{%s,"cursor":%q}`, fields, cursor))
			if err := h.EraseReference(); err != nil {
				return err
			}
			return json.Unmarshal(h.Response.Body(), &response)
		}

		const count = `"ref":"a","dry_run":true`
		err := send(count, "")
		if err != nil || response.Data.Events != 2 || response.Data.NextCursor == nil || len(response.Warnings) != 1 {
			t.Fatalf("the first request: %+v, %v", response, err)
		}
		cursor := *response.Data.NextCursor

		for _, other := range []string{
			`"ref":"a"`, `"ref":"b","dry_run":true`, count + `,"field":"email"`, count + `,"anywhere":true`,
		} {
			if e, ok := relay.AsError(send(other, cursor)); !ok || e.Field != "cursor" {
				t.Errorf("the cursor with %s: %v", other, e)
			}
		}

		if err := send(count, cursor); err != nil || response.Data.Events != 1 || response.Data.NextCursor != nil {
			t.Errorf("the second request: %+v, %v", response, err)
		}
	})
}
