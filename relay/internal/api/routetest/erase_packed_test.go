package routetest_test

import (
	"fmt"
	"strings"
	"testing"

	"github.com/omnisales/edgerelay/relay/server/servertest"
)

func addressOf(i int) string { return fmt.Sprintf("qxzjvk%03dwyfbmh@example.com", i) }

// The events of a large batch are compressed together.
func TestErasingOneEventOfABatchLeavesOnlyTheOthers(t *testing.T) {
	servertest.Run(t, func(t *testing.T) {
		dir := t.TempDir()
		n := servertest.StartOnDisk(t, dir)

		var events []string
		for i := range 300 {
			data := fmt.Sprintf(`{"email":%q,"note":%q}`, addressOf(i), strings.Repeat("fragile ", 100))
			events = append(events, fmt.Sprintf(`{"id":"e%d","event":"order.created","data":%s}`, i, data))
		}
		n.Must(t, 202, "POST", "/api/events/batch", "["+strings.Join(events, ",")+"]")

		erasures := []struct {
			event              int
			method, path, body string
		}{
			{0, "DELETE", "/api/events/e0/data", ""},
			{1, "DELETE", "/api/events/e1/data", ""},
			{200, "POST", "/api/events/erase", fmt.Sprintf(`{"ref":%q}`, addressOf(200))},
		}
		for _, e := range erasures {
			if len(grep(dir, addressOf(e.event))) == 0 {
				t.Fatalf("the data of event %d is in no file before it is erased", e.event)
			}
			n.Must(t, 200, e.method, e.path, e.body)
			if found := grep(dir, addressOf(e.event)); len(found) > 0 {
				t.Errorf("the data of event %d is in %v", e.event, found)
			}
		}

		for _, i := range []int{2, 100, 199, 201, 299} {
			id := fmt.Sprint("e", i)
			if shown := n.Must(t, 200, "GET", "/api/events/"+id, "").Raw; !strings.Contains(shown, addressOf(i)) {
				t.Errorf("got %s", shown)
			}
			ids := n.Must(t, 200, "GET", "/api/events?text="+addressOf(i), "").IDs(t)
			if len(ids) != 1 || ids[0] != id {
				t.Errorf("the search for %s found %v", id, ids)
			}
		}
	})
}
