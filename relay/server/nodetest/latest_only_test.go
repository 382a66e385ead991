package nodetest_test

import (
	"slices"
	"testing"
	"time"

	"github.com/omnisales/edgerelay/relay/server/servertest"
)

func TestSkippedEventsNameTheirSuccessorAndUseNoAttempt(t *testing.T) {
	whileWaiting(t, "", func(t *testing.T, api servertest.API, m *marketplace) {
		publishUpdates(t, api, history(stockChanged, priceChanged, stockChanged, priceChanged, stockChanged)...)
		stats := m.drain(t, api)

		m.want(t, 4, 5)
		if want := (updateStats{Deliveries: 6, Succeeded: 3, Superseded: 3, Attempts: 3}); stats != want {
			t.Errorf("the statistics are %+v, want %+v", stats, want)
		}
		for id, by := range map[string]string{"a-1": "a-5", "a-2": "a-4", "a-3": "a-5"} {
			if d := deliveryOfUpdate(t, api, id); d != (skippedDelivery{Status: "superseded", SupersededBy: by}) {
				t.Errorf("%s is %+v, want it replaced by %s", id, d, by)
			}
		}
	})
}

func TestUnlistedTypeIsNeverSkippedOrPassed(t *testing.T) {
	whileWaiting(t, "", func(t *testing.T, api servertest.API, m *marketplace) {
		publishUpdates(t, api, history(stockChanged, stockChanged, refunded, refunded, stockChanged, stockChanged)...)
		m.drain(t, api)
		m.want(t, 2, 3, 4, 6)
	})
}

func TestEventsOfDifferentCustomersAreNotCombined(t *testing.T) {
	whileWaiting(t, "", func(t *testing.T, api servertest.API, m *marketplace) {
		updates := history(stockChanged, stockChanged, stockChanged, stockChanged)
		updates[0].more = `,"customer":"red"`
		updates[1].more = `,"customer":"blue"`
		updates[2].more = `,"customer":"red"`
		publishUpdates(t, api, updates...)
		m.drain(t, api)
		m.want(t, 2, 3, 4)
	})
}

func TestEventsWithoutAKeyAreNotCombined(t *testing.T) {
	whileWaiting(t, "", func(t *testing.T, api servertest.API, m *marketplace) {
		for range 3 {
			api.Must(t, 202, "POST", "/api/events", `{"event":"`+stockChanged+`","data":{"key":"a","n":1}}`)
		}
		m.drain(t, api)
		m.want(t, 1, 1, 1)
	})
}

func TestTimeOfTheSourceDecidesWithByCreatedAt(t *testing.T) {
	whileWaiting(t, `,"by":"created_at"`, func(t *testing.T, api servertest.API, m *marketplace) {
		updates := history(slices.Repeat([]string{stockChanged}, 5)...)
		for i, at := range []string{"10:00:00", "10:00:01.9", "10:00:01.9", "10:00:01.1", "09:00:00"} {
			updates[i].more = `,"created_at":"1999-05-01T` + at + `Z"`
		}
		publishUpdates(t, api, updates...)
		m.drain(t, api)
		m.want(t, 3)
	})
}

func TestErasedEventReplacesNoOther(t *testing.T) {
	whileWaiting(t, "", func(t *testing.T, api servertest.API, m *marketplace) {
		publishUpdates(t, api, history(stockChanged, stockChanged, stockChanged)...)
		<-time.After(time.Second) // a paused webhook has written its rows
		api.Must(t, 200, "DELETE", "/api/events/a-3/data", "")
		m.drain(t, api)
		m.want(t, 2)
	})
}

func TestEventOnWhichTheFilterFailsReplacesNoOther(t *testing.T) {
	whileWaiting(t, "", func(t *testing.T, api servertest.API, m *marketplace) {
		api.Must(t, 200, "PATCH", m.path, `{"filter":"data.n < 3 || data.missing"}`)
		publishUpdates(t, api, history(stockChanged, stockChanged, stockChanged)...)
		m.drain(t, api)
		m.want(t, 2)
	})
}

func TestWaitingEventsAreAllSentAfterTheSettingIsRemoved(t *testing.T) {
	whileWaiting(t, `,"wait_ms":5000`, func(t *testing.T, api servertest.API, m *marketplace) {
		publishUpdates(t, api, history(stockChanged, stockChanged, stockChanged)...)
		api.Must(t, 200, "PATCH", m.path, `{"latest_only":null}`)
		m.drain(t, api)
		m.want(t, 1, 2, 3)
	})
}

func TestLongHistoryOfOneKeyNeedsOneRequest(t *testing.T) {
	whileWaiting(t, "", func(t *testing.T, api servertest.API, m *marketplace) {
		publishUpdates(t, api, history(slices.Repeat([]string{stockChanged}, 2500)...)...)
		m.drain(t, api)
		m.want(t, 2500)
	})
}
