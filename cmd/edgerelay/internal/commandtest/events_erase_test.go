package commandtest_test

import (
	"strings"
	"testing"

	"github.com/omnisales/edgerelay/cmd/edgerelay/internal/cli/clitest"
	"github.com/omnisales/edgerelay/relay/server/servertest"
)

func TestFindAndEraseByReference(t *testing.T) {
	servertest.Run(t, func(t *testing.T) {
		n := servertest.Start(t)
		run := func(line string) clitest.Result { return clitest.RunUnattended(t, n.URL, strings.Split(line, " ")...) }
		run("event-types put note").Want(t, 0)
		run(`publish note --id older -d {"author":7}`).Want(t, 0)
		run("events erase --ref 7").Want(t, 0, "found 0 events", "have no references: note")

		run("event-types put note --references author,topic").Want(t, 0, "author,topic")
		run("event-types put note --description Note").Want(t, 0, "author,topic")
		run("events list --ref 7").Want(t, 0, "--text instead of --ref")
		run(`publish note --id newer -d {"topic":7}`).Want(t, 0)
		run("events list --ref 7").Want(t, 0, "newer")

		for _, mistake := range []string{
			"list --ref ", "erase --yes --ref ", "erase", "erase older --ref 7", "erase older --dry-run",
			"erase --yes --ref 6 --ref 7", "list --ref 6 --ref 7", "erase --yes --ref 6,7", "erase older ",
			"erase older --ordering-key ", "erase older --ordering-key a --ordering-key b", "erase older --anywhere",
			"erase --ref 7 --field ", "erase --ref 7 --field author --field topic", "erase --ref 7 --field topic --anywhere",
		} {
			run("events "+mistake).Want(t, 2)
		}
		run("events erase --ref 7").Want(t, 1, "found 2 events", "1 author, 1 topic", "add --yes")
		run("events erase --ref 7 --dry-run --yes -o json").Want(t, 0, `{"dry_run":true,"events":2,`)
		run("events erase --ref 7 --field author --yes").Want(t, 0, "erased 1 event ", "events list --text")
		run("events get older").Want(t, 0, "the data was erased")

		run("event-types put note -o json --references ").Want(t, 0, `"references":[]`)
	})
}

func TestEraseTellsAnOrderFromACustomerWithTheSameID(t *testing.T) {
	servertest.Run(t, func(t *testing.T) {
		n := servertest.Start(t)
		run := func(line string) clitest.Result { return clitest.RunUnattended(t, n.URL, strings.Split(line, " ")...) }
		run(`publish order.created -d {"id":900}`).Want(t, 0)
		run(`publish customer.created -d {"id":900}`).Want(t, 0)

		run("events erase --ref 900 --dry-run").Want(t, 0, "1 customer_id, 1 order_id", "different people")
		run("events erase --ref 900 --field customer_id --yes").Want(t, 0, "erased 1 event ", "1 customer.created")
	})
}

func TestEraseByCustomerIDAtAProvider(t *testing.T) {
	servertest.Run(t, func(t *testing.T) {
		n := servertest.Start(t)
		run := func(line string) clitest.Result { return clitest.RunUnattended(t, n.URL, strings.Split(line, " ")...) }
		run("event-types put shop.customers.create --references id").Want(t, 0)
		run("event-types put shop.orders.create --references id,customer.id").Want(t, 0)
		run(`publish shop.customers.create -d {"id":7}`).Want(t, 0)
		run(`publish shop.orders.create -d {"id":1,"customer":{"id":7}}`).Want(t, 0)
		run(`publish shop.orders.create -d {"id":7,"customer":{"id":2}}`).Want(t, 0)

		run("events erase --ref 7 --field customer_id --yes").Want(t, 0, "erased 2 events", "other references: 1 order_id")
	})
}

func TestEraseOfAnAddressShowsTypesAndDeliveriesFirst(t *testing.T) {
	servertest.Run(t, func(t *testing.T) {
		n := servertest.Start(t)
		run := func(line string) clitest.Result { return clitest.RunUnattended(t, n.URL, strings.Split(line, " ")...) }
		paused := n.Subscribe(t, "https://erp.example/", `,"paused":true`)
		broken := n.Subscribe(t, servertest.Respond(t, 500, ""), `,"max_retries":1`)
		run(`publish order.created -d {"gift_for":"ann@example.com"}`).Want(t, 0)
		servertest.Eventually(t, "the failure", func() bool {
			return len(n.Must(t, 200, "GET", "/api/webhooks/"+broken.ID+"/replay", "").IDs(t)) == 1
		})

		const erase = "events erase --ref ann@example.com"
		run(erase).Want(t, 1, "1 order.created", "add --yes",
			"cancels 1 waiting delivery of order.created", paused.ID, "discards 1 failed delivery", broken.ID)
		run(erase+" --yes").Want(t, 0, "erased 1 event ", "cancels 1 waiting")
		run(erase).Want(t, 0, "found 0 events")
	})
}

func TestEraseAsksAfterTheCount(t *testing.T) {
	servertest.Run(t, func(t *testing.T) {
		n := servertest.Start(t)
		n.Must(t, 202, "POST", "/api/events", `{"id":"e","event":"order.created","data":{"order_id":7}}`)
		isErased := func() bool { return n.Must(t, 200, "GET", "/api/events/e", "").Object(t)["data"] == nil }
		erase := []string{"events", "erase", "--ref", "7"}

		no := clitest.RunAnswering(t, n.URL, "n\n", erase...).Want(t, 1, "found 1 event ", "[y/N]")
		if isErased() {
			t.Errorf("the answer no has erased the event:\n%s", no.Out)
		}

		yes := clitest.RunAnswering(t, n.URL, "y\n", erase...).Want(t, 0)
		if !isErased() {
			t.Errorf("the answer yes has not erased the event:\n%s", yes.Out)
		}
	})
}

func TestEraseCountsTheEventsWithTheValueElsewhere(t *testing.T) {
	servertest.Run(t, func(t *testing.T) {
		n := servertest.Start(t)
		run := func(line string) clitest.Result { return clitest.RunUnattended(t, n.URL, strings.Split(line, " ")...) }
		run(`publish order.created -d {"customer_id":900}`).Want(t, 0)
		run(`publish order.created -d {"order_id":900}`).Want(t, 0)
		run(`publish order.created -d {"referred_by":900}`).Want(t, 0)

		run("events erase --ref 900 --dry-run").Want(t, 0, "found 2 events", "1 other event has the value")
		run("events erase --ref 900 --field customer_id --yes -o json").
			Want(t, 0, `"events":1,`, `"elsewhere":2`, "2 other events have the value")
		run("events erase --ref 900 --anywhere --dry-run -o json").Want(t, 0, `"events":2,`, `"elsewhere":0`)
	})
}
