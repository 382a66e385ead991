package routetest_test

import (
	"testing"

	"github.com/omnisales/edgerelay/relay/server/servertest"
)

func TestSkipEndsOnlyTheSelectedDeliveries(t *testing.T) {
	servertest.Run(t, func(t *testing.T) {
		n := servertest.Start(t)
		path := "/api/webhooks/" + n.Subscribe(t, servertest.Respond(t, 200, ""), `,"paused":true`).ID
		publishWithKey(t, n, "wrong", "right")

		if got := n.Must(t, 200, "POST", path+"/skip", `{"since":1,"dry_run":true}`).Object(t); got["count"] != 2.0 {
			t.Errorf("the dry run is %v", got)
		}
		if got := n.Must(t, 200, "POST", path+"/skip", `{"event_id":"wrong"}`).Object(t); got["skipped"] != 1.0 {
			t.Errorf("the skip is %v", got)
		}

		n.Must(t, 200, "PATCH", path, `{"paused":false}`)
		waitForStatus(t, n, "right", "succeeded")
		waitForStatus(t, n, "wrong", "cancelled")
	})
}

func TestSkipNamesTheFieldOfBadInput(t *testing.T) {
	servertest.Run(t, func(t *testing.T) {
		n := servertest.Start(t)
		path := "/api/webhooks/" + n.Subscribe(t, servertest.Respond(t, 200, ""), "").ID + "/skip"

		for body, field := range map[string]string{
			`{}`:                             "event_id",
			`{"event_id":"a","since":1}`:     "event_id",
			`{"since":1,"ordering_key":"k"}`: "ordering_key",
			`{"since":2,"until":1}`:          "until",
			`{"since":32503680000}`:          "since",
			`{"since":1,"missing":true}`:     "missing",
		} {
			if r := n.Must(t, 400, "POST", path, body); r.Body.Error.Field != field {
				t.Errorf("%s: %s", body, r.Raw)
			}
		}
	})
}
