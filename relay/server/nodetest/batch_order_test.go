package nodetest_test

import (
	"encoding/json"
	"fmt"
	"net/http"
	"slices"
	"testing"

	"github.com/omnisales/edgerelay/relay/server/servertest"
	"github.com/omnisales/edgerelay/sdk/client"
)

func TestCostlyBatchKeepsTheOrderOfAKey(t *testing.T) {
	servertest.Run(t, func(t *testing.T) {
		n := servertest.Start(t)
		definitions := `"d0":{}`
		for i := range 10 {
			definitions += fmt.Sprintf(`,"d%d":{"allOf":[{"$ref":"#/$defs/d%d"},{"$ref":"#/$defs/d%[2]d"}]}`, i+1, i)
		}
		n.Must(t, 200, "PUT", "/api/event-types/order.created",
			`{"schema":{"properties":{"items":{"items":{"$ref":"#/$defs/d10"}}},"$defs":{`+definitions+`}}}`)

		rc := servertest.Receive(t, servertest.OK)
		n.Subscribe(t, rc.URL, `,"ordered":true`)

		// Every second event is cheap enough to be checked when the batch's time is used up.
		events := make([]client.NewEvent, 40)
		for i := range events {
			data := map[string]any{"n": i, "items": slices.Repeat([]int{0}, i%2*32)}
			events[i] = client.NewEvent{Event: "order.created", OrderingKey: "k", Data: data}
		}

		c, err := client.New(client.Options{Server: n.URL, HTTP: http.DefaultClient})
		if err != nil {
			t.Fatal(err)
		}
		if _, err := c.PublishBatch(t.Context(), events); err != nil {
			t.Fatal(err)
		}

		for i, request := range rc.Wait(t, len(events)) {
			var e struct{ Data struct{ N int } }
			if err := json.Unmarshal(request.Body, &e); err != nil || e.Data.N != i {
				t.Fatalf("request %d has %s", i, request.Body)
			}
		}
	})
}
