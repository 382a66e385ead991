package nodetest_test

import (
	"crypto/rand"
	"flag"
	"fmt"
	"net/http"
	"regexp"
	"slices"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"github.com/omnisales/edgerelay/relay/server/servertest"
)

var wholeWeek = flag.Bool("week.whole", false, "simulate every hour of a week, instead of a few hours")

// busyShop is a shop with steady traffic and ordinary noise. Its product updates come through an inbound endpoint.
type busyShop struct {
	*shop
	flags   []string
	inbound servertest.Inbound
	search  string // path of the webhook for product updates

	// Faults change these.
	ordersStopped bool
	secret        string
}

func openBusyShop(t *testing.T) *busyShop {
	b := &busyShop{secret: servertest.ShopSecret}
	b.flags = append([]string{"--admin-key-file", servertest.AdminKeyFile(t), "--max-event-bytes", "4096",
		"--log-level", "info"}, servertest.AllowLoopback...)
	b.shop = openShop(t, servertest.Start(t, b.flags...), "busy")
	b.inbound = b.node.AddShop(t, asOperator, b.tenant)

	var requests atomic.Int32
	moody := servertest.NewServer(t, http.HandlerFunc(func(w http.ResponseWriter, _ *http.Request) {
		switch requests.Add(1) % 100 {
		case 30:
			w.Header().Set("Retry-After", "30")
			w.WriteHeader(429)
		case 70:
			w.WriteHeader(503)
		}
	}))

	works := servertest.Respond(t, 200, "")
	b.search = b.subscribe("Search", works, "shop.products.update", "")
	b.subscribe("Moody", moody.URL, "shop.products.update", "")
	b.subscribe("Import", works, "product.created", `,"rate_limit":{"per_second":0.1,"burst":1}`)
	b.subscribe("Dead", servertest.Respond(t, 500, ""), "order.*", `,"customer":"dead"`)
	b.subscribe("Paused", works, "order.*", `,"customer":"paused","paused":true`)

	b.post(b.inbound, b.secret) // adds the event type
	return b
}

func (b *busyShop) subscribe(name, url, eventType, more string) (path string) {
	settings := fmt.Sprintf(`{"name":%q,"url":%q,"events":[%q]%s}`, name, url, eventType, more)
	return "/api/webhooks/" + b.admin(201, "POST", "/api/webhooks", settings).Object(b.t)["id"].(string)
}

func (b *busyShop) send(count int, eventType, more string) {
	if count == 0 || b.ordersStopped && eventType == "order.created" {
		return
	}

	events := slices.Repeat([]string{`{"event":"` + eventType + `","data":{"total":150}` + more + `}`}, count)
	b.node.Must(b.t, 202, "POST", "/api/events/batch", "["+strings.Join(events, ",")+"]", b.key.Header())
}

func (b *busyShop) post(in servertest.Inbound, secret string) {
	const body = `{"currency":"EUR"}`
	headers := servertest.ShopifyHeaders(secret, "products/update", rand.Text(), body)
	b.node.Fetch(b.t, "POST", "/in/"+in.ID, body, headers...)
}

// eventsAt returns the events of each flow in a minute. The shop closes abruptly, and earlier on Saturdays.
func eventsAt(now time.Time) int {
	closes := 18
	switch now.Weekday() {
	case time.Saturday:
		closes = 16
	case time.Sunday:
		closes = 0
	}

	switch {
	case now.Hour() >= 8 && now.Hour() < closes:
		return 3 + now.Minute()%3
	case now.Minute() == 40 && now.Hour()%3 == 0:
		return 1
	}
	return 0
}

// minute sends the traffic and the noise of a minute, and waits for its end.
func (b *busyShop) minute() {
	now := time.Now().UTC()
	b.send(eventsAt(now), "order.created", "")
	for range eventsAt(now) {
		b.post(b.inbound, b.secret)
	}

	switch now.Minute() {
	case 21:
		b.send(1, "order.created", `,"customer":"dead"`)
		b.send(1, "order.created", `,"customer":"paused"`)
	case 33:
		b.node.Must(b.t, 401, "POST", "/api/events", servertest.Order)
		b.node.Fetch(b.t, "POST", "/in/"+b.inbound.ID, "{}")
		b.post(b.inbound, "the-secret-of-a-stranger")
	}

	// The import takes 25 minutes to publish, and its webhook needs twice as long.
	if now.Weekday() == time.Friday && now.Hour() == 17 && now.Minute() >= 20 && now.Minute() < 45 {
		b.send(12, "product.created", "")
	}
	<-time.After(time.Until(now.Truncate(time.Minute).Add(time.Minute)))
}

// alarms returns the series of the metric without their size, and the system events that have arrived.
func (b *busyShop) alarms() (series, events []string) {
	size := regexp.MustCompile(`size="[^"]*"|\} .*\n`)
	for line := range strings.Lines(b.node.Metrics(b.t, asOperator)) {
		if strings.HasPrefix(line, "edgerelay_attention_alarm{") {
			series = append(series, size.ReplaceAllString(line, ""))
		}
	}

	b.mu.Lock()
	defer b.mu.Unlock()
	return series, slices.Clone(b.alerts)
}

func (b *busyShop) tradeWithoutAlarm(until time.Time) {
	for time.Now().Before(until) {
		b.minute()
		if time.Now().Minute()%7 != 0 {
			continue
		}

		series, events := b.alarms()
		if a := attentionOf(b.t, b.node, asOperator, b.tenant); a.Needed || len(series)+len(events) > 0 {
			b.t.Fatalf("false alarm on %s: %+v, %q, %q", time.Now().UTC().Format("Monday 15:04"), a, series, events)
		}
	}
}

// skipTo stops the node until a time, unless the whole week is simulated.
func (b *busyShop) skipTo(at time.Time) {
	if *wholeWeek {
		b.tradeWithoutAlarm(at)
		return
	}

	b.node.Stop()
	<-time.After(time.Until(at))
	b.node = b.node.Restart(b.flags...)
}

// fillStatistics sends the traffic of each five minutes at once, because a stopped node is faster to simulate.
func (b *busyShop) fillStatistics(from, to time.Time) {
	for at := from; at.Before(to); at = at.Add(5 * time.Minute) {
		b.skipTo(at)
		b.send(20, "order.created", "")
		b.send(20, "shop.products.update", "")
		<-time.After(2 * time.Second)
	}
}

// wantNewAlarm causes a fault, and trades until a new series and a new system event with some text report it.
func (b *busyShop) wantNewAlarm(text string, fault func()) {
	b.t.Helper()
	openBefore, eventsBefore := b.alarms()
	fault()

	var open, events []string
	for minutes := 1; minutes <= 15; minutes++ {
		b.minute()
		open, events = b.alarms()
		events = events[len(eventsBefore):]
		if slices.ContainsFunc(openBefore, func(s string) bool { return !slices.Contains(open, s) }) {
			b.t.Fatalf("%s: an earlier alarm has ended: %q became %q", text, openBefore, open)
		}

		if len(open) > len(openBefore) && strings.Contains(strings.Join(events, ""), text) {
			b.t.Logf("%s: after %d minutes", text, minutes)
			return
		}
	}
	b.t.Fatalf("%s: after 15 minutes, %q became %q, with the events %q", text, openBefore, open, events)
}

// breakNewWebhook applies a fault to a further webhook of the shop, which has the fault's name and its own event type.
func (b *busyShop) breakNewWebhook(fault variation) {
	eventType := "fault." + strings.ReplaceAll(fault.name, " ", "_")
	b.admin(200, "PUT", "/api/event-types/"+eventType, "{}")

	s := &shop{t: b.t, node: b.node, tenant: b.tenant, key: b.key, arrived: map[string]bool{}, oddTotal: "150"}
	s.path = b.subscribe(fault.name, servertest.NewServer(b.t, s).URL, eventType, `,"filter":"data.total > 100"`)
	fault.apply(s)

	<-time.After(time.Millisecond) // a change applies to later events
	s.publish("odd", rand.Text(), eventType, s.oddTotal)
}

func TestWeekOfNoiseRaisesNoAlarmAndEachFaultANewOne(t *testing.T) {
	servertest.OnOneNode(t, servertest.WaitsForHours)
	servertest.Run(t, func(t *testing.T) {
		const day = 24 * time.Hour
		monday := time.Now().Truncate(7 * day).Add(7 * day) // the zero time is a Monday
		at := func(days, hour, minute time.Duration) time.Time {
			return monday.Add(days*day + hour*time.Hour + minute*time.Minute)
		}

		<-time.After(time.Until(monday))
		b := openBusyShop(t)

		if !*wholeWeek {
			b.fillStatistics(at(2, 15, 0), at(2, 18, 0))
			b.fillStatistics(at(3, 15, 0), at(3, 18, 0))
		}

		// The closing times of Friday and Saturday.
		b.skipTo(at(4, 17, 20))
		b.tradeWithoutAlarm(at(4, 18, 15))
		b.skipTo(at(5, 15, 40))
		b.tradeWithoutAlarm(at(5, 16, 10))

		b.skipTo(at(7, 15, 40))
		b.tradeWithoutAlarm(at(7, 16, 0))

		b.wantNewAlarm("checkout", func() { b.publish("odd", "odd", "order.craeted", "150") })
		b.wantNewAlarm("order.created", func() { b.ordersStopped = true })
		b.wantNewAlarm("Search", func() {
			b.node.Push(t, "name=drop", servertest.Guest(0, 1, 0x41, 2, 0x0f), asOperator, b.tenant) // it returns 2
			b.admin(200, "PATCH", b.search, `{"plugins":[{"name":"drop"}]}`)
		})
		b.wantNewAlarm("outlet", func() {
			settings := `{"name":"outlet","provider":"shopify","secret":"` + b.secret + `"}`
			outlet := b.node.AddInbound(t, settings, asOperator, b.tenant)
			for range 20 {
				b.post(outlet, b.secret)
			}
		})

		for _, name := range []string{
			"filter fails on one", "plugin fails", "paused", "receiver refuses", "receiver is gone", "long retries",
		} {
			fault := faults[slices.IndexFunc(faults, func(v variation) bool { return v.name == name })]
			b.wantNewAlarm(name, func() { b.breakNewWebhook(fault) })
		}

		b.wantNewAlarm("endpoint shop", func() { b.secret = "a-secret-that-was-changed" })
	})
}
