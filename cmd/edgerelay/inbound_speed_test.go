//go:build slow

package main

import (
	"bufio"
	"bytes"
	"flag"
	"fmt"
	"math/rand/v2"
	"net"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/valyala/fasthttp"

	"github.com/omnisales/edgerelay/cmd/edgerelay/internal/bench"
	"github.com/omnisales/edgerelay/cmd/edgerelay/internal/child"
	"github.com/omnisales/edgerelay/relay/server/servertest"
)

var (
	inboundTurn   = flag.Int("inbound.turn", 1000, "events in each turn of TestLoad_InboundRate")
	inboundStored = flag.Int("inbound.stored", 50_000, "events that TestLoad_InboundRate stores before its second half")
)

// There is no webhook, because the cost of deliveries would hide a difference.
func TestLoad_InboundRate(t *testing.T) {
	// A compaction slows whichever turn it meets, so the ratio on one node scatters by about four points.
	const nodes = 5

	var c rateComparison // with the current node
	whenNew := c.newInboundLoads()
	withEvents := c.newInboundLoads()
	for i := range nodes {
		t.Run(fmt.Sprint("node ", i+1), func(t *testing.T) {
			n := startNode(t, t.TempDir(), "--log-level", "info")
			c = rateComparison{node: n, shop: apiOf(n).AddShop(t), random: rand.New(rand.NewPCG(1, uint64(i)))}
			c.measure(t, &rateLoad{request: c.signed, status: 200}) // creates the type, and warms the node up

			c.measureAll(t, whenNew.all()...)
			c.storeEvents(t)
			c.measureAll(t, withEvents.all()...)
		})
	}

	t.Run("new nodes", whenNew.compare)
	t.Run("nodes with events", withEvents.compare)
}

func (c *rateComparison) storeEvents(t *testing.T) {
	seeder := bench.NewSeeder(c.node)
	for range *inboundStored / 500 {
		// One batch at a time, because the generator of random numbers is not safe for concurrent use.
		if err := seeder.Publish(500, func(int) string { return orderWithID(c.random) }); err != nil {
			t.Fatal(err)
		}
	}
}

// maskingScript reads a header, removes a field and returns the whole order.
const maskingScript = `export default ({headers, body}) => {
  delete body.email
  body.topic = headers['x-shopify-topic']
  return {events: [{data: body}]}
}`

func TestLoad_InboundPluginRate(t *testing.T) {
	n := startNode(t, t.TempDir(), "--log-level", "info")
	api := apiOf(n)
	plain := rateComparison{node: n, shop: api.AddShop(t), random: rand.New(rand.NewPCG(1, 1))}

	api.Must(t, 201, "POST", "/api/plugins?name=mask", maskingScript, "Content-Type: text/javascript")
	masked := plain
	masked.shop = api.AddInbound(t,
		`{"name":"masked","provider":"shopify","secret":"`+servertest.ShopSecret+`","plugin":{"name":"mask"}}`)

	without := &rateLoad{name: "without a plugin", request: plain.signed, status: 200}
	with := &rateLoad{name: "with a script", request: masked.signed, status: 200}
	plain.measure(t, new(*without)) // both create their types, and warm the node up
	plain.measure(t, new(*with))
	plain.measureAll(t, without, with)
	logRates(t, without, with)

	if with.rate() < 0.55*without.rate() {
		t.Error("the endpoint with a script has less than 55 % of the rate without one")
	}
}

type rateComparison struct {
	node   *child.Process
	shop   servertest.Inbound
	random *rand.Rand
}

// rateLoad is a kind of request, with the sums of its turns.
type rateLoad struct {
	name    string
	request func() []byte
	status  int
	forged  bool // each request is accompanied by a wrongly signed one, on other connections

	events    int
	took, cpu time.Duration
}

func (l *rateLoad) rate() float64 { return float64(l.events) / l.took.Seconds() }

type inboundLoads struct{ withoutIDs, withIDs, inbound, flooded *rateLoad }

func (c *rateComparison) newInboundLoads() inboundLoads {
	return inboundLoads{
		withoutIDs: &rateLoad{name: "publishes without ids", request: c.publishWithoutID, status: 202},
		withIDs:    &rateLoad{name: "publishes with ids", request: c.publishWithID, status: 202},
		inbound:    &rateLoad{name: "inbound", request: c.signed, status: 200},
		flooded:    &rateLoad{name: "inbound beside wrong signatures", request: c.signed, status: 200, forged: true},
	}
}

func (l inboundLoads) all() []*rateLoad {
	return []*rateLoad{l.withoutIDs, l.withIDs, l.inbound, l.flooded}
}

func (l inboundLoads) compare(t *testing.T) {
	logRates(t, l.all()...)

	if l.inbound.rate() < 0.8*max(l.withIDs.rate(), l.withoutIDs.rate()) {
		t.Error("the endpoint has less than 80 % of the rate of publishes")
	}
	if l.flooded.rate() < l.inbound.rate()/2 {
		t.Error("wrong signatures take more than half of the endpoint's rate")
	}
}

// measureAll runs the loads in turns.
func (c *rateComparison) measureAll(t *testing.T, loads ...*rateLoad) {
	// Turns are short and rotate, so that the growing database and its compactions affect all loads equally.
	for round := range 24 {
		for i := range loads {
			c.measure(t, loads[(round+i)%len(loads)])
		}
	}
}

// logRates logs the rates beside that of the first load.
func logRates(t *testing.T, loads ...*rateLoad) {
	for _, l := range loads {
		t.Logf("%-31s %6.0f/s, %3.0f %%, %4d µs of the node's CPU per event",
			l.name, l.rate(), 100*l.rate()/loads[0].rate(), l.cpu.Microseconds()/int64(l.events))
	}
}

// measure runs one turn. All requests are written and signed before the clock starts.
func (c *rateComparison) measure(t *testing.T, l *rateLoad) {
	var requests, forgeries [][]byte
	for range *inboundTurn {
		requests = append(requests, l.request())
		if l.forged {
			forgeries = append(forgeries, c.signedWith("a wrong secret"))
		}
	}

	var sending sync.WaitGroup
	senders := c.connect(t, &sending, l.status)
	forgers := c.connect(t, &sending, 401)

	before := weigh(t, c.node)
	started := time.Now()
	for i, request := range requests {
		senders <- request
		if l.forged {
			forgers <- forgeries[i]
		}
	}
	close(senders)
	close(forgers)
	sending.Wait()

	l.took += time.Since(started)
	l.cpu += weigh(t, c.node).CPU - before.CPU
	l.events += len(requests)
}

// connect opens connections that send the requests from the channel until it is closed.
func (c *rateComparison) connect(t *testing.T, sending *sync.WaitGroup, status int) chan<- []byte {
	const connections = 64

	requests := make(chan []byte, connections)
	for range connections {
		conn, err := net.Dial("tcp", strings.TrimPrefix(c.node.URL, "http://"))
		if err != nil {
			t.Fatal(err)
		}

		sending.Go(func() {
			defer conn.Close()
			if err := sendRawRequests(conn, requests, status); err != nil {
				t.Error(err)
				for range requests { // lets the turn end
				}
			}
		})
	}
	return requests
}

func sendRawRequests(conn net.Conn, requests <-chan []byte, status int) error {
	_ = conn.SetDeadline(time.Now().Add(servertest.Timeout))
	reader := bufio.NewReader(conn)

	var response fasthttp.Response
	for request := range requests {
		if _, err := conn.Write(request); err != nil {
			return err
		}
		if err := response.Read(reader); err != nil {
			return err
		}
		if response.StatusCode() != status || bytes.Contains(response.Body(), []byte(`"duplicate":true`)) {
			return fmt.Errorf("%d %s, want %d and no duplicate", response.StatusCode(), response.Body(), status)
		}
	}
	return nil
}

func (c *rateComparison) publishWithoutID() []byte {
	body := `{"event":"order.created","data":` + variedOrder(c.random) + `}`
	return rawPost("/api/events", body, "Content-Type: application/json")
}

func (c *rateComparison) publishWithID() []byte {
	return rawPost("/api/events", orderWithID(c.random), "Content-Type: application/json")
}

func (c *rateComparison) signed() []byte { return c.signedWith(servertest.ShopSecret) }

func (c *rateComparison) signedWith(secret string) []byte {
	body := variedOrder(c.random)
	headers := servertest.ShopifyHeaders(secret, "orders/create", randomEventID(c.random), body)
	return rawPost("/in/"+c.shop.ID, body, headers...)
}

func rawPost(path, body string, headers ...string) []byte {
	return fmt.Appendf(nil, "POST %s HTTP/1.1\r\nHost: localhost\r\nContent-Length: %d\r\n%s\r\n\r\n%s",
		path, len(body), strings.Join(headers, "\r\n"), body)
}

func orderWithID(r *rand.Rand) string {
	return fmt.Sprintf(`{"event":"order.created","id":%q,"data":%s}`, randomEventID(r), variedOrder(r))
}

// variedOrder returns an order of the benchmarks that also has all references of Shopify's orders.
func variedOrder(r *rand.Rand) string {
	return fmt.Sprintf(`{"id":%d,"name":"#%d",%s`, r.Int64N(1e13), r.IntN(1e6), bench.AppendOrder(nil, r)[1:])
}

func randomEventID(r *rand.Rand) string { return fmt.Sprintf("evt_%016x%016x", r.Uint64(), r.Uint64()) }
