package nodetest_test

import (
	"encoding/json"
	"fmt"
	"slices"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/omnisales/edgerelay/cluster/disktest"
	"github.com/omnisales/edgerelay/relay/server/servertest"
)

const keptAddress = "ada.lovelace@shop.example"

func pushWayIn(t *testing.T, node servertest.API, source string) {
	t.Helper()
	node.Must(t, 201, "POST", "/api/plugins?name=way-in", source, "Content-Type: text/javascript")
}

func addKeepingShop(t *testing.T, node servertest.API) servertest.Inbound {
	t.Helper()
	pushWayIn(t, node, `export default ({body}) => { throw Error(body.email) }`)
	shop := node.AddShop(t)
	node.Must(t, 200, "PATCH", "/api/inbound/shop", `{"plugin":{"name":"way-in"}}`)
	return shop
}

// sendUntilAccepted repeats a request as Shopify does.
func sendUntilAccepted(t *testing.T, node servertest.API, shop servertest.Inbound, number int) {
	t.Helper()
	body := fmt.Sprintf(`{"id":%d,"number":%d,"email":%q}`, number%3, number, keptAddress)
	headers := servertest.ShopifyHeaders(servertest.ShopSecret, "orders/updated", fmt.Sprint(number), body)

	servertest.Eventually(t, "the request to be kept", func() bool {
		response, _ := node.Fetch(t, "POST", "/in/"+shop.ID, body, headers...)
		return response.StatusCode == 200
	})
}

func TestKeptRequestsArriveOnceAndInOrderWhileTheClusterGrowsAndLosesLeaders(t *testing.T) {
	servertest.Run(t, func(t *testing.T) {
		const requests = 100
		c := servertest.StartCluster(t, 3)
		shop := addKeepingShop(t, c.Node(0).API)
		erp := servertest.Receive(t, servertest.OK)
		c.Node(0).Must(t, 201, "POST", "/api/webhooks", `{"name":"erp","url":"`+erp.URL+`","events":["shop.*"],"ordered":true}`)

		// Every node is killed once, so the leader of the requests is among them.
		for i := range requests {
			if i == 25 {
				c.Grow(5)
			}
			if i < 50 || i%10 != 0 {
				sendUntilAccepted(t, c.Node(i%3).API, shop, i)
				continue
			}

			victim := i / 10 % 5
			killed := make(chan struct{})
			time.AfterFunc(time.Millisecond, func() {
				c.Node(victim).Kill()
				close(killed)
			})
			sendUntilAccepted(t, c.Node((victim+1)%5).API, shop, i)
			<-killed
			c.Restart(victim)
		}

		// Two operators retry at once, and a node is killed meanwhile.
		pushWayIn(t, c.Node(0).API, `export default ({body}) => { delete body.email }`)
		c.SetDelay(20 * time.Millisecond)
		var retries sync.WaitGroup
		for node := range 2 {
			retries.Go(func() { retryUntilDone(t, c.Node(node).API) })
		}
		erp.Wait(t, requests/4)
		c.Node(4).Kill()
		retries.Wait()

		numbers := map[int][]int{}
		servertest.Eventually(t, "all events to arrive", func() bool {
			numbers = firstArrivals(t, erp)
			return len(numbers[0])+len(numbers[1])+len(numbers[2]) >= requests
		})
		for order, arrived := range numbers {
			if !slices.IsSorted(arrived) || len(slices.Compact(slices.Clone(arrived))) != len(arrived) {
				t.Errorf("order %d has arrived as %v", order, arrived)
			}
		}
		if kept := c.Node(0).Must(t, 200, "GET", "/api/inbound/shop", "").Object(t)["kept_requests"]; kept != 0.0 {
			t.Errorf("%v requests are still kept", kept)
		}
	})
}

// firstArrivals returns the numbers of the events by order. A new leader may deliver an event again, with the same id.
func firstArrivals(t *testing.T, rc *servertest.Receiver) map[int][]int {
	numbers := map[int][]int{}
	seen := map[string]bool{}
	for _, delivery := range rc.Wait(t, 0) {
		var event struct {
			ID   string
			Data struct{ ID, Number int }
		}
		if err := json.Unmarshal(delivery.Body, &event); err != nil {
			t.Fatal(err)
		}

		if !seen[event.ID] {
			seen[event.ID] = true
			numbers[event.Data.ID] = append(numbers[event.Data.ID], event.Data.Number)
		}
	}
	return numbers
}

func retryUntilDone(t *testing.T, node servertest.API) {
	body := []byte("{}")
	servertest.Eventually(t, "the retry to end", func() bool {
		response := node.Ask(t, "POST", "/api/inbound/shop/retry", string(body))
		if response.Status != 200 {
			return false
		}

		cursor := response.Object(t)["next_cursor"]
		body, _ = json.Marshal(map[string]any{"cursor": cursor})
		return cursor == nil
	})
}

func TestKeptRequestOutlastsTheRetentionInAClosedPartition(t *testing.T) {
	servertest.Run(t, func(t *testing.T) {
		n := servertest.Start(t, "--retention", "1h")
		sendUntilAccepted(t, n.API, addKeepingShop(t, n.API), 1)
		n.Ask(t, "POST", "/api/cluster/partitions", `{"partitions":2}`)
		<-time.After(8 * time.Hour)

		pushWayIn(t, n.API, `export default () => {}`)
		if result := n.Must(t, 200, "POST", "/api/inbound/shop/retry", "").Object(t); result["events"] != 1.0 {
			t.Errorf("the retry gives %v", result)
		}
	})
}

func TestKeptRequestThatIsErasedDuringARetryStaysErased(t *testing.T) {
	servertest.Run(t, func(t *testing.T) {
		c := servertest.StartCluster(t, 3)
		node := c.Node(0).API
		shop := addKeepingShop(t, node)
		for i := range 20 {
			sendUntilAccepted(t, node, shop, i)
		}
		const last = `{"id":1,"email":"bob@shop.example"}`
		shop.Send(t, 200, last, servertest.ShopifyHeaders(servertest.ShopSecret, "orders/updated", "last", last)...)

		pushWayIn(t, node, `export default () => {}`)
		c.SetDelay(20 * time.Millisecond)
		var retry sync.WaitGroup
		retry.Go(func() { retryUntilDone(t, node) })
		<-time.After(300 * time.Millisecond) // the retry has read all requests, and has stored the first ones

		node.Must(t, 200, "POST", "/api/events/erase", `{"ref":"bob@shop.example"}`)
		retry.Wait()
		if ids := node.Must(t, 200, "GET", "/api/events?text=bob@", "").IDs(t); len(ids) > 0 {
			t.Errorf("the events %v have the address", ids)
		}
	})
}

func TestFailedKeptRequestHoldsBackItsOrderInAllStepsOfARetry(t *testing.T) {
	servertest.Run(t, func(t *testing.T) {
		c := servertest.StartCluster(t, 3)
		node := c.Node(0).API
		shop := addKeepingShop(t, node)
		for i := range 150 {
			sendUntilAccepted(t, node, shop, i)
		}

		pushWayIn(t, node, `export default ({body}) => { if (body.number === 0) throw 1 }`)
		c.SetDelay(40 * time.Millisecond)
		retryUntilDone(t, node)

		if kept := node.Must(t, 200, "GET", "/api/inbound/shop", "").Object(t)["kept_requests"]; kept != 50.0 {
			t.Errorf("%v requests are kept, want those of one order in three", kept)
		}
	})
}

func TestKeptRequestOfADeletedTenantExpires(t *testing.T) {
	servertest.Run(t, func(t *testing.T) {
		n := servertest.Start(t, "--retention", "1h")
		const in = "?tenant=tea"
		n.Must(t, 201, "POST", "/api/tenants", `{"name":"tea"}`)
		n.Must(t, 201, "POST", "/api/plugins"+in+"&name=p", `export default () => { throw 1 }`, "Content-Type: text/javascript")

		var shop servertest.Inbound
		n.Must(t, 201, "POST", "/api/inbound"+in, `{"name":"shop","provider":"shopify","secret":"`+servertest.ShopSecret+
			`","plugin":{"name":"p"}}`).Into(t, &shop)
		sendUntilAccepted(t, n.API, shop, 4711)
		n.Must(t, 200, "DELETE", "/api/tenants/tea", "")

		count := func() any {
			return n.Must(t, 200, "POST", "/api/events/erase"+in, `{"ref":"4711","anywhere":true,"dry_run":true}`).Object(t)["events"]
		}
		before := count()
		<-time.After(4 * time.Hour)
		if after := count(); before != 1.0 || after != 0.0 {
			t.Errorf("%v events at first, and %v after the retention", before, after)
		}
	})
}

func TestOnlyTheRoleManageCanReadAKeptRequest(t *testing.T) {
	servertest.Run(t, func(t *testing.T) {
		c := servertest.StartCluster(t, 3)
		node := c.Node(0)
		shop := addKeepingShop(t, node.API)
		alerts := servertest.Receive(t, servertest.OK)
		node.Must(t, 201, "POST", "/api/webhooks", `{"name":"a","url":"`+alerts.URL+`","events":["*","delivery.*"]}`)
		sendUntilAccepted(t, node.API, shop, 1)
		pushWayIn(t, node.API, `export default ({body}) => { throw TypeError(body.email) }`)

		shown := string(alerts.Wait(t, 1)[0].Body) + node.Log()
		id := node.Must(t, 200, "GET", "/api/events", "").IDs(t)[0]
		for _, path := range []string{
			"/api/events", "/api/events/" + id, "/api/inbound", "/api/inbound/shop/requests", "/api/plugins/way-in",
			"/api/attention", "/api/audit",
		} {
			shown += node.Must(t, 200, "GET", path, "").Raw
		}
		if strings.Contains(shown, "lovelace") || len(disktest.FilesWith(node.LiveDisk(), "/", "lovelace")) > 0 {
			t.Errorf("the address is on the disk, or in %s", shown)
		}
		for _, search := range []string{"text", "ref"} {
			if ids := node.Must(t, 200, "GET", "/api/events?"+search+"="+keptAddress, "").IDs(t); len(ids) > 0 {
				t.Errorf("a search by %s confirms the address", search)
			}
		}

		if test := node.Must(t, 200, "POST", "/api/inbound/shop/test", `{"kept":true}`); !strings.Contains(test.Raw, keptAddress) {
			t.Errorf("the test shows %s", test.Raw)
		}
		admin := node.Must(t, 201, "POST", "/api/keys", `{"name":"admin","role":"admin"}`).Object(t)["key"]
		asAdmin := fmt.Sprint("Authorization: Bearer ", admin)
		key := node.Must(t, 201, "POST", "/api/keys", `{"name":"support","role":"support"}`, asAdmin).Object(t)["key"]
		for _, path := range []string{"/api/inbound/shop/test", "/api/inbound/shop/retry", "/api/events/erase"} {
			node.Must(t, 403, "POST", path, `{"kept":true}`, fmt.Sprint("Authorization: Bearer ", key))
		}
	})
}
