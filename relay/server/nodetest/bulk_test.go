package nodetest_test

import (
	"encoding/json"
	"fmt"
	"net/http"
	"slices"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/omnisales/edgerelay/relay/server/servertest"
)

// bulkAPI takes {"records":[…]}, and responds with a result for each event.
type bulkAPI struct {
	status  func(n, arrivals int) int // by the event's data.n
	padding int                       // of each result, in bytes

	mu       sync.Mutex
	sizes    []int
	arrivals map[int]int
}

// With one slot, only the first batch is small.
const bulkSettings = `,"max_in_flight":1,"headers":{"X-Key":"the-secret-key"},` +
	`"batch":{"body":"{\"records\":{items}}",` +
	`"item_success":"body[index].code == 200","item_give_up":"body[index].code == 400"}`

func (b *bulkAPI) ServeHTTP(w http.ResponseWriter, r *http.Request) {
	var body struct {
		Records []struct{ Data struct{ N int } }
	}
	_ = json.NewDecoder(r.Body).Decode(&body) // after an error, there are no results

	b.mu.Lock()
	var results []any
	b.sizes = append(b.sizes, len(body.Records))
	for _, record := range body.Records {
		n := record.Data.N
		b.arrivals[n]++
		note := fmt.Sprintf("product %d for %s%*s", n, r.Header.Get("X-Key"), b.padding, "")
		results = append(results, map[string]any{"code": b.status(n, b.arrivals[n]), "note": note})
	}
	b.mu.Unlock()
	_ = json.NewEncoder(w).Encode(results)
}

// deliver publishes events with the ids p0, p1 and so on, and waits for their end. It returns the webhook's path.
func (b *bulkAPI) deliver(t *testing.T, n *servertest.Node, events, failures int) string {
	b.arrivals = map[int]int{}
	path := "/api/webhooks/" + n.Subscribe(t, servertest.NewServer(t, b).URL, bulkSettings).ID
	id := func(i int) string { return fmt.Sprintf(`,"id":"p%d"`, i) }
	n.Must(t, 202, "POST", "/api/events/batch", servertest.Batch(events, id))

	awaitText(t, n, path+"/stats", fmt.Sprintf(`"succeeded":%d,`, events-failures))
	awaitText(t, n, path, fmt.Sprintf(`"pending":0,"failed_deliveries":%d,`, failures))
	return path
}

func awaitText(t *testing.T, n *servertest.Node, path, text string) {
	t.Helper()
	servertest.Eventually(t, text, func() bool { return strings.Contains(n.Must(t, 200, "GET", path, "").Raw, text) })
}

func TestThousandProductsWithThreeBadOnesTakeElevenRequests(t *testing.T) {
	servertest.OnOneNode(t, servertest.BatchPerPartition)
	servertest.Run(t, func(t *testing.T) {
		n := servertest.Start(t)
		api := &bulkAPI{padding: 1000, status: func(n, _ int) int {
			if n%400 == 0 {
				return 400
			}
			return 200
		}}
		path := api.deliver(t, n, 1000, 3)
		same(t, "requests", api.sizes, slices.Concat([]int{4}, slices.Repeat([]int{100}, 9), []int{96}))
		same(t, "products", len(api.arrivals), 1000)

		awaitText(t, n, "/api/failures", "product 400 for ***")
		log := path + "/logs?event_id=p400"
		awaitText(t, n, log, "product 400 for ***")
		awaitText(t, n, log, `"rule":"item_give_up"`)
		awaitText(t, n, log, `"body":"{\"records\":[{`)

		n.Must(t, 200, "DELETE", "/api/events/p400/data", "")
		awaitText(t, n, log, `the rule item_success is false"`)
	})
}

func TestItemIsGivenUpWithoutARuleForSuccess(t *testing.T) {
	servertest.Run(t, func(t *testing.T) {
		n := servertest.Start(t)
		api := &bulkAPI{arrivals: map[int]int{}, status: func(n, _ int) int { return []int{200, 400}[n%2] }}
		settings := strings.Replace(bulkSettings, `"item_success":"body[index].code == 200",`, "", 1)
		path := "/api/webhooks/" + n.Subscribe(t, servertest.NewServer(t, api).URL, settings).ID
		n.Must(t, 202, "POST", "/api/events/batch", servertest.Batch(4, func(int) string { return "" }))

		awaitText(t, n, path, `"pending":0,"failed_deliveries":2,`)
		awaitText(t, n, path+"/stats", `"succeeded":2,`)
		awaitText(t, n, path+"/logs", `"rule":"item_give_up"`)
	})
}

func TestBadItemsAtTheEndOfABatchLeaveTheWebhookActive(t *testing.T) {
	servertest.OnOneNode(t, servertest.BatchPerPartition)
	servertest.Run(t, func(t *testing.T) {
		n := servertest.Start(t)
		api := &bulkAPI{status: func(n, _ int) int { return []int{200, 400}[n/30] }}
		path := api.deliver(t, n, 60, 30)
		awaitText(t, n, path, `"name":"active"`)

		n = n.Restart()
		time.Sleep(time.Minute) // the node reads its attempt log in the background
		awaitText(t, n, path, `"name":"active"`)
	})
}

func TestOnlyFailedItemsAreRetried(t *testing.T) {
	servertest.OnOneNode(t, servertest.BatchPerPartition)
	servertest.Run(t, func(t *testing.T) {
		api := &bulkAPI{status: func(n, arrivals int) int {
			if n == 0 || n%2 == 0 && arrivals == 1 {
				return 429
			}
			return 200
		}}
		api.deliver(t, servertest.Start(t), 4, 1)

		same(t, "requests", api.sizes, []int{4, 2, 1})
		same(t, "arrivals", api.arrivals, map[int]int{0: 3, 1: 1, 2: 2, 3: 1})
	})
}

func TestRuleFindsAnItemByWhatThePluginHasSent(t *testing.T) {
	servertest.Run(t, func(t *testing.T) {
		n := servertest.Start(t)
		n.Must(t, 201, "POST", "/api/plugins?name=member", "export default e => ({login: 'user' + e.data.n})",
			"Content-Type: text/javascript")
		url := servertest.Respond(t, 200, `{"errors":[{"login":"user1","why":"has unsubscribed"}]}`)
		path := "/api/webhooks/" + n.Subscribe(t, url, `,"max_retries":1,"plugins":[{"name":"member"}],`+
			`"batch":{"item_success":"!body.errors.exists(e, e.login == item.login)"}`).ID

		id := func(i int) string { return fmt.Sprintf(`,"id":"p%d"`, i) }
		n.Must(t, 202, "POST", "/api/events/batch", servertest.Batch(3, id))

		awaitText(t, n, path+"/stats", `"succeeded":2,`)
		awaitText(t, n, path+"/logs?event_id=p1", "has unsubscribed")
	})
}

func TestBatchShrinksIfItsResponseIsTooLong(t *testing.T) {
	servertest.OnOneNode(t, servertest.BatchPerPartition)
	servertest.Run(t, func(t *testing.T) {
		n := servertest.Start(t)
		api := &bulkAPI{padding: 150_000, status: func(int, int) int { return 200 }}
		path := api.deliver(t, n, 4+9, 0) // the first batch is small

		same(t, "requests", len(api.sizes), 1+4)
		awaitText(t, n, path+"/logs", "the limit is 1 MiB")
	})
}

func TestLinesJoinEventsAndRawBodies(t *testing.T) {
	servertest.OnOneNode(t, servertest.BatchPerPartition)
	servertest.Run(t, func(t *testing.T) {
		n := servertest.Start(t)
		for i, c := range []struct{ result, envelope, contentType, body string }{
			{"e.data", "", "application/x-ndjson", "{\"n\":0}\n{\"n\":1}\n"},
			{"ctx.raw('text/csv', e.data.n + ',{items}\\r\\n')", "n,text\r\n{items}", "text/csv",
				"n,text\r\n0,{items}\r\n1,{items}\r\n"},
		} {
			name := fmt.Sprint("line", i)
			n.Must(t, 201, "POST", "/api/plugins?name="+name, "export default (e, ctx) => "+c.result,
				"Content-Type: text/javascript")
			rc := servertest.Receive(t, servertest.OK)
			n.Subscribe(t, rc.URL, fmt.Sprintf(`,"plugins":[{"name":%q}],"batch":{"format":"lines","body":%q}`, name, c.envelope))

			n.Must(t, 202, "POST", "/api/events/batch", servertest.Batch(2, func(int) string { return "" }))
			got := rc.Wait(t, 1)[0]
			same(t, "type", got.Header.Get("Content-Type"), c.contentType)
			same(t, "body", string(got.Body), c.body)
		}
	})
}

func TestIDWithASlashNeedsTheSettingAndItsGoneDisablesNothing(t *testing.T) {
	servertest.Run(t, func(t *testing.T) {
		n := servertest.Start(t)
		n.Must(t, 201, "POST", "/api/plugins?name=sku",
			"export default (e, ctx) => { ctx.setPath(encodeURIComponent(e.data.sku ?? 'a')) }", "Content-Type: text/javascript")
		rc := servertest.Receive(t, func(r *http.Request) int {
			same(t, "target", r.RequestURI, "/allowed/A%2FB")
			return 410
		})

		const settings = `,"max_retries":2,"plugins":[{"name":"sku"}]`
		allowed := "/api/webhooks/" + n.Subscribe(t, rc.URL+"/allowed", settings+`,"allow_encoded_slashes":true`).ID
		refused := "/api/webhooks/" + n.Subscribe(t, rc.URL, settings).ID
		n.Must(t, 202, "POST", "/api/events", `{"event":"order.created","data":{"sku":"A/B"}}`)

		rc.Wait(t, 2)
		awaitText(t, n, allowed, `"is_active":true`)
		awaitText(t, n, refused+"/logs", "set allow_encoded_slashes")
	})
}
