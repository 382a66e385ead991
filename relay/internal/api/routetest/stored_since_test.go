package routetest_test

import (
	"encoding/json"
	"strings"
	"testing"
	"time"

	"github.com/omnisales/edgerelay/relay"
	"github.com/omnisales/edgerelay/relay/server/servertest"
)

// storedSince returns that field of an empty list. It is zero for null.
func storedSince(t *testing.T, n *servertest.Node, path string, headers ...string) (since time.Time) {
	t.Helper()
	raw := n.Must(t, 200, "GET", path, "", headers...).Raw

	var page map[string]json.RawMessage
	if json.Unmarshal([]byte(raw), &page) != nil || json.Unmarshal(page["stored_since"], &since) != nil {
		t.Fatalf("%s: %s", path, raw)
	}
	return since
}

func publishAndGetTime(t *testing.T, n *servertest.Node, id string, headers ...string) time.Time {
	t.Helper()
	n.Must(t, 202, "POST", "/api/events", `{"id":"`+id+`","event":"order.created","data":{}}`, headers...)

	var e struct {
		AcceptedAt time.Time `json:"accepted_at"`
	}
	n.Must(t, 200, "GET", "/api/events/"+id, "", headers...).Into(t, &e)
	return e.AcceptedAt
}

func TestEmptySearchSaysHowFarBackItCouldLook(t *testing.T) {
	servertest.Run(t, func(t *testing.T) {
		n := servertest.Start(t, "--retention", "1h")
		webhook := "/api/webhooks/" + n.Subscribe(t, servertest.Receive(t, servertest.OK).URL, "").ID
		expect := func(when string, want time.Time) {
			t.Helper()
			paths := []string{"/api/events?event_id=x", "/api/events?ref=x", "/api/events?text=nowhere"}
			paths = append(paths, webhook+"/logs?event_id=x", webhook+"/replay", "/api/failures")
			for _, path := range paths {
				if got := storedSince(t, n, path); !got.Equal(want) {
					t.Errorf("%s, %s: %v, want %v", when, path, got, want)
				}
			}

			text := relay.FormatTime(want.Add(time.Second - time.Millisecond).Unix())
			if want.IsZero() {
				text = "no recent events"
			}
			if got := n.Must(t, 404, "GET", "/api/events/x", "").Body.Error.Message; !strings.Contains(got, text) {
				t.Errorf("%s: %q lacks %q", when, got, text)
			}
		}

		expect("without events", time.Time{})
		expect("in a young cluster", publishAndGetTime(t, n, "first"))

		time.Sleep(3 * time.Hour)
		second := publishAndGetTime(t, n, "second")
		expect("after the retention", second)

		n = n.Restart("--retention", "100h")
		expect("with a longer retention", second)
	})
}

func TestEmptySearchDoesNotClaimWhatWasDeletedForSpace(t *testing.T) {
	servertest.Run(t, func(t *testing.T) {
		n := servertest.Start(t)
		publishAndGetTime(t, n, "first")
		time.Sleep(time.Minute)
		last := publishAndGetTime(t, n, "last")

		n.ExceedSizeLimit()
		time.Sleep(5 * time.Minute)

		for _, path := range []string{"/api/events?text=total", "/api/events?ref=1"} {
			if got := storedSince(t, n, path); got.Before(last) {
				t.Errorf("%s claims %v, but data of %v is gone", path, got, last)
			}
		}
	})
}

func TestEmptySearchRevealsNoEventOfAnotherTenant(t *testing.T) {
	servertest.Run(t, func(t *testing.T) {
		n, mine, theirs := servertest.StartWithTenants(t)
		publishAndGetTime(t, n, "a", theirs)
		time.Sleep(time.Minute)
		own := publishAndGetTime(t, n, "b", mine)

		if got := storedSince(t, n, "/api/events?event_id=a", mine); !got.Equal(own) {
			t.Errorf("%v, want %v", got, own)
		}
	})
}
