package routetest_test

import (
	"encoding/json"
	"errors"
	"testing"

	"github.com/omnisales/edgerelay/relay/server/servertest"
	"github.com/omnisales/edgerelay/sdk/client"
)

func TestBatchWithoutAStoredEventFails(t *testing.T) {
	const first = `{"id":"a","event":"order.created","data":{}}`
	const refused = `{"event":"order.craeted","data":{}},{"id":"a","event":"order.created","data":{"other":1}}`

	servertest.Run(t, func(t *testing.T) {
		n := servertest.Start(t)
		n.Must(t, 202, "POST", "/api/events", first)

		var answer struct {
			Data []struct{ Error struct{ Code, Field string } }
		}
		raw := n.Must(t, 400, "POST", "/api/events/batch", "["+refused+"]").Raw
		err := json.Unmarshal([]byte(raw), &answer)
		if err != nil || len(answer.Data) != 2 || answer.Data[0].Error.Field != "event" ||
			answer.Data[1].Error.Code != "id_conflict" {
			t.Errorf("%s, %v", raw, err)
		}

		n.Must(t, 202, "POST", "/api/events/batch", "["+refused+","+first+"]") // a duplicate is stored
		n.Must(t, 202, "POST", "/api/events/batch", "["+refused+"]", "User-Agent: edgerelay-client-python")

		c, err := client.New(client.Options{Server: n.URL})
		if err != nil {
			t.Fatal(err)
		}
		results, err := c.PublishBatch(t.Context(), []client.NewEvent{
			{Event: "order.craeted", Data: struct{}{}},
			{ID: "a", Event: "order.created", Data: map[string]int{"other": 1}},
		})
		if _, ok := errors.AsType[*client.BatchError](err); !ok || results[0].Err.Field != "event" ||
			results[1].Err.Code != client.CodeIDConflict {
			t.Errorf("%+v, %v", results, err)
		}
	})
}
