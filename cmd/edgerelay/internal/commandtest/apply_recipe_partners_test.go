package commandtest_test

import (
	"crypto/sha1"
	"encoding/json"
	"fmt"
	"net/http"
	"slices"
	"strconv"
	"strings"
	"testing"
	"time"

	"github.com/omnisales/edgerelay/cmd/edgerelay/internal/cli/clitest"
	"github.com/omnisales/edgerelay/relay/server/servertest"
)

// The statuses of an order at BigCommerce.
const (
	incomplete          = 0
	shipped             = 2
	awaitingPayment     = 7
	awaitingFulfillment = 11
)

// bigCommerce is a mock of the Orders V2 API, and of an ERP that stores orders.
type bigCommerce struct {
	*service
	dir     string
	notices servertest.Inbound
	orders  map[string]object
}

func withBigCommerce(t *testing.T, test func(b *bigCommerce)) {
	withService(t, func(s *service) {
		b := &bigCommerce{service: s, orders: map[string]object{}}
		s.mux.HandleFunc("/stores/BIGCOMMERCE_STORE_HASH/v2/orders/{id}", b.serveOrder)
		serve(s, "PUT /{id}", "Content-Type: application/json", func(r *http.Request, order object) (int, any) {
			id := r.PathValue("id")
			s.stored = append(s.stored, fmt.Sprint("ERP ", id, " ", order["status_id"], order["consignments"]))
			return 200, object{"number": "SO-" + id}
		})

		b.dir = s.apply("bigcommerce", nil)
		var endpoints []servertest.Inbound
		s.node.Must(s, 200, "GET", "/api/inbound", "").Into(s, &endpoints)
		b.notices = endpoints[0]
		test(b)
	})
}

func (b *bigCommerce) serveOrder(w http.ResponseWriter, r *http.Request) {
	b.mu.Lock()
	defer b.mu.Unlock()

	order := b.orders[r.PathValue("id")]
	var change object
	_ = json.NewDecoder(r.Body).Decode(&change) // a GET has no body

	switch {
	case r.Header.Get("X-Auth-Token") != "BIGCOMMERCE_ACCESS_TOKEN":
		w.WriteHeader(401)
	case r.Header.Get("Accept") != "application/json":
		w.WriteHeader(406)
	case order == nil:
		w.WriteHeader(404)
	case r.Method == "PUT" && change["external_order_id"] != nil && len(change) == 1:
		order["external_order_id"] = change["external_order_id"]
		b.stored = append(b.stored, fmt.Sprint("shop ", order["id"], " ", change["external_order_id"]))
	case r.Method == "GET" && change == nil:
		order["consignments"] = " as a link"
		if r.FormValue("include") == "consignments.line_items" {
			order["consignments"] = " with lines"
		}
	default:
		w.WriteHeader(400)
	}
	_ = json.NewEncoder(w).Encode(order)
}

// setStatus creates or changes an order, sends the notice, and waits for its effects.
func (b *bigCommerce) setStatus(id, status int) {
	b.mu.Lock()
	scope := "statusUpdated"
	key := strconv.Itoa(id)
	if b.orders[key] == nil {
		scope = "created"
		b.orders[key] = object{"id": id, "billing_address": object{"email": "shopper" + key + "@example.com"}}
	}
	b.orders[key]["status_id"] = status
	b.mu.Unlock()

	notice := fmt.Sprintf(`{"scope":"store/order/%s","data":{"type":"order","id":%d},"hash":"%x","created_at":%d}`,
		scope, id, sha1.Sum([]byte(key)), time.Now().Unix())
	b.notices.Send(b, 200, notice, "X-Notice-Token: BIGCOMMERCE_NOTICE_TOKEN")
	<-time.After(10 * time.Second)
}

// wantInOrder waits for as many requests as are wanted.
func (s *service) wantInOrder(want ...string) {
	s.Helper()
	var got []string
	servertest.Eventually(s, fmt.Sprintf("the requests %q", want), func() bool {
		s.mu.Lock()
		defer s.mu.Unlock()
		got = slices.Clone(s.stored)
		return len(got) >= len(want)
	})

	if !slices.Equal(got, want) {
		s.Errorf("the requests are %q, want %q", got, want)
	}
}

func (s *service) typesWithReference(value string) []string {
	var events []struct{ Event string }
	s.node.Must(s, 200, "GET", "/api/events?ref="+value, "").Into(s, &events)

	var types []string
	for _, e := range events {
		types = append(types, e.Event)
	}
	return slices.Sorted(slices.Values(types))
}

func TestBigCommerceRecipesFetchAnOrderAndWriteItsNumberBack(t *testing.T) {
	withBigCommerce(t, func(b *bigCommerce) {
		b.applyIn(b.dir, "bigcommerce-write-back", nil)
		b.setStatus(250, incomplete)
		b.setStatus(250, awaitingFulfillment)
		b.setStatus(250, shipped)
		b.wantInOrder("ERP 250 11 with lines", "shop 250 SO-250", "ERP 250 2 with lines")

		found := slices.Compact(b.typesWithReference("shopper250@example.com"))
		if want := []string{"erp.order.saved", "shop.order.fetched"}; !slices.Equal(found, want) {
			t.Errorf("the shopper's address finds %q, want %q", found, want)
		}
		clitest.Run(b, b.node.URL, "apply", "-f", b.dir).Want(b, 0, noChanges)
	})
}

func TestReminderRecipeSkipsAnOrderThatIsPaidByThen(t *testing.T) {
	type checked struct {
		Data struct{ Body struct{ ID int } }
	}

	withBigCommerce(t, func(b *bigCommerce) {
		const header = "X-Webhook-Event: shop.order.checked"
		serve(b.service, "POST /{$}", header, func(_ *http.Request, e checked) (int, any) {
			b.stored = append(b.stored, fmt.Sprint("reminder ", e.Data.Body.ID))
			return 200, nil
		})
		b.applyIn(b.dir, "bigcommerce-reminder", nil)

		b.setStatus(1, awaitingPayment)
		b.setStatus(2, awaitingPayment)
		<-time.After(118 * time.Minute)
		b.setStatus(1, awaitingFulfillment)
		sentToERP := []string{"ERP 1 7 with lines", "ERP 2 7 with lines", "ERP 1 11 with lines"}
		b.wantInOrder(sentToERP...)

		<-time.After(3 * time.Minute)
		b.wantInOrder(append(sentToERP, "reminder 2")...)
	})
}

func TestLineItemsRecipeSendsEachItemOnce(t *testing.T) {
	type ordered struct {
		Data struct{ Item struct{ SKU string } }
	}

	withService(t, func(s *service) {
		serve(s, "POST /", "X-Webhook-Event: items.ordered", func(_ *http.Request, e ordered) (int, any) {
			s.stored = append(s.stored, e.Data.Item.SKU)
			return 200, nil
		})

		secret := "whsec_" + strings.Repeat("abcd", 8)
		items := s.node.AddInbound(s, `{"name":"items","provider":"standard-webhooks","secret":"`+secret+`"}`)
		s.Setenv("ITEMS_SECRET", secret)
		s.Setenv("ITEMS_URL", items.URL)
		s.Setenv("WAREHOUSE_URL", s.url)

		dir := s.TempDir()
		clitest.Run(s, "", "recipe", "line-items", "--dir", dir).Want(s, 0, "inbound create items")
		clitest.Run(s, s.node.URL, "apply", "-f", dir).Want(s, 0, "created webhook")

		s.node.Must(s, 202, "POST", "/api/events",
			`{"id":"o1","event":"order.created","data":{"order_id":1001,"items":[{"sku":"TEA"},{"sku":"CUP"}]}}`)
		s.wantInOrder("TEA", "CUP")

		clitest.Run(s, s.node.URL, "webhooks", "resend", "Split orders", "o1").Want(s, 0)
		clitest.Run(s, s.node.URL, "webhooks", "test", "Split orders").Want(s, 0)
		<-time.After(time.Minute)
		s.wantInOrder("TEA", "CUP")

		want := []string{"items.ordered", "items.ordered", "order.created"}
		if found := s.typesWithReference("1001"); !slices.Equal(found, want) {
			t.Errorf("the order's number finds %q, want %q", found, want)
		}
	})
}
