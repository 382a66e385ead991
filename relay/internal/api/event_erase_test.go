package api

import (
	"context"
	"encoding/json"
	"fmt"
	"testing"
	"testing/synctest"
	"time"

	"github.com/valyala/fasthttp"

	"github.com/omnisales/edgerelay/relay"
	"github.com/omnisales/edgerelay/relay/internal/state"
)

// slowErasure finds one event in each of three steps. Two steps take the time of a request.
type slowErasure struct{ EventStore }

func (slowErasure) ReadLinearizable(context.Context) ([]state.Reader, error) { return nil, nil }

func (slowErasure) EraseReference(_ context.Context, q state.ReferenceErasure) (*state.ErasureStep, error) {
	time.Sleep(erasureTime / 2)

	step := &state.ErasureStep{Events: 1}
	if len(q.Cursor) < 2 {
		step.Next = make([]uint64, len(q.Cursor)+1)
	}
	return step, nil
}

func TestLongErasureContinuesOnlyWithItsOwnCursor(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		r := testRequest(t)
		r.opt.Partitions = slowErasure{}
		r.route = &route{body: smallBody, types: asJSON}

		var response struct {
			Data     erasureJSON
			Warnings []relay.Warning
		}
		send := func(fields, cursor string) error {
			h := eventHandler{&request{Server: r.Server, route: r.route, RequestCtx: &fasthttp.RequestCtx{}}}
			h.Request.Header.SetContentType("application/json")
			h.Request.SetBodyString(fmt.Sprintf(`{%s,"cursor":%q}`, fields, cursor))
			if err := h.eraseReference(); err != nil {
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

		for _, other := range []string{`"ref":"a"`, `"ref":"b","dry_run":true`, count + `,"field":"email"`} {
			if e, ok := relay.AsError(send(other, cursor)); !ok || e.Field != "cursor" {
				t.Errorf("the cursor with %s: %v", other, e)
			}
		}

		if err := send(count, cursor); err != nil || response.Data.Events != 1 || response.Data.NextCursor != nil {
			t.Errorf("the second request: %+v, %v", response, err)
		}
	})
}
