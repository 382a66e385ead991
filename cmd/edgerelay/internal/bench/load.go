package bench

import (
	"bytes"
	"context"
	"encoding/base64"
	"encoding/json"
	"fmt"
	"math/rand/v2"
	"net/url"
	"os"
	"slices"
	"strconv"
	"strings"
	"sync/atomic"
	"time"

	"github.com/valyala/fasthttp"

	"github.com/omnisales/edgerelay/relay"
	"github.com/omnisales/edgerelay/relay/events/catalogue"
	"github.com/omnisales/edgerelay/sdk/client"
	"github.com/omnisales/edgerelay/sdk/webhook"
)

// loadCmd is the load generator of bench, a separate process. In a closed loop each connection publishes the next
// event when the previous one was accepted. In an open loop (--rate) events are due at fixed times, and any delay
// counts towards the latency, whatever its cause.
type loadCmd struct {
	Target string
	Also   []string `help:"Other nodes (HOST:PORT,…). Requests go to all nodes in turn."`
	Bare   string   `help:"Signing secret. With it, the target is a receiver instead of a node."`
	Event  string   `default:"order.created"`
	Events int      `required:""`
	Batch  int      `default:"1"`
	Conns  int      `default:"64"`
	Rate   float64  `help:"Events per second. 0: closed loop."`

	For  time.Duration `help:"Start no request after this time, even if events are left. 0: no limit."`
	Data string        `enum:"orders,stock," default:"" help:"Publish varied events with random ids, not a sample."`
	Seed uint64        `help:"Seed of --data."`

	Updates  int    `help:"Events of each ordering key. 0: events have no key."`
	Customer string `help:"Customer of all events."`
	Channels int    `help:"Number of channels. Each event gets one, by a Zipf distribution. 0: none."`
	Pad      int    `help:"Random bytes in the data of each event, which do not compress."`
	Kilobyte bool   `help:"Publish an order of 1 KB instead of the sample of 0.5 KB."`
	Client   string `enum:"single,collect," default:"" help:"Publish with the Go client, from --conns goroutines in a closed loop."`
}

// kilobyteOrder is the data of an event of 1 KB.
var kilobyteOrder = `{"order_id":"ord_789",` + SampleText + `,"currency":"EUR","total":412.65,"paid":false,` +
	`"customer":{"id":"cus_4711","name":"Ada Lovelace","email":"ada@example.com","phone":"+44 20 7946 0958"},` +
	`"shipping":{"street":"12 St James's Square","city":"London","postal_code":"SW1Y 4JH","country":"GB"},"items":[` +
	strings.Repeat(`{"sku":"SKU-20481","title":"Stoneware mug, blue","quantity":2,"price":21.95},`, 8) +
	`{"sku":"SKU-31007","title":"Linen tablecloth","quantity":1,"price":61.45}],"note":"Please ring twice."}`

// LoadResult is the result of the load generator, printed as JSON.
type LoadResult struct {
	StartUS  int64 // unix microseconds of the first request
	Seconds  float64
	Refused  int64 // requests that were repeated because they were refused or had an unknown outcome
	P50MS    float64
	P99MS    float64 // response times, of accepted events or of the receiver
	Accepted int64
	CPU      time.Duration `json:"-"` // of the load generator's process
}

type loadGenerator struct {
	cmd     *loadCmd
	nodes   []*fasthttp.HostClient
	api     *client.Client // only with --client
	path    string
	data    []byte
	secret  *webhook.Secret
	next    atomic.Int64
	start   time.Time
	refused atomic.Int64
	took    [][]uint32   // microseconds, by connection
	zipf    []*rand.Zipf // by connection
	pads    []*rand.ChaCha8
}

// Run sends every event once, and prints the result.
func (c *loadCmd) Run(ctx context.Context) error {
	u, err := url.Parse(c.Target)
	if err != nil {
		return err
	}
	sample, _ := catalogue.BuiltIn("order.created")
	l := &loadGenerator{cmd: c, path: c.Target, data: sample.Sample, took: make([][]uint32, c.Conns), start: time.Now()}
	for _, address := range append(c.Also, u.Host) {
		l.nodes = append(l.nodes, &fasthttp.HostClient{Addr: address, MaxConns: c.Conns, ReadTimeout: time.Minute})
	}
	if c.Kilobyte {
		l.data = []byte(kilobyteOrder)
	}
	if c.Bare != "" {
		if l.secret, err = webhook.ParseSecret(c.Bare); err != nil {
			return err
		}
	}
	for i := range c.Conns {
		l.pads = append(l.pads, rand.NewChaCha8([32]byte{byte(i), byte(i >> 8)}))
		if c.Channels > 0 {
			l.zipf = append(l.zipf, rand.NewZipf(rand.New(rand.NewPCG(1, uint64(i))), 1.1, 1, uint64(c.Channels-1)))
		}
	}
	work := l.work
	if c.Client != "" {
		l.api, err = client.New(client.Options{Server: "http://" + u.Host, Retries: 4, Collect: c.Client == "collect"})
		if err != nil {
			return err
		}
		work = l.workWithClient
	}
	if err := Parallel(c.Conns, func(i int) error { return work(ctx, i) }); err != nil {
		return err
	}
	all := slices.Concat(l.took...)
	slices.Sort(all)
	accepted := min(l.next.Load(), int64(c.Events))
	out := LoadResult{StartUS: l.start.UnixMicro(), Seconds: time.Since(l.start).Seconds(), Refused: l.refused.Load(), Accepted: accepted}
	if n := len(all); n > 0 {
		out.P50MS, out.P99MS = float64(all[n/2])/1000, float64(all[n*99/100])/1000
	}
	return json.NewEncoder(os.Stdout).Encode(out)
}

// retryableCodes has the error codes of a batch's events that the load generator retries with the same ids, as a client
// would.
var retryableCodes = []string{`"code":"` + relay.CodeOverloaded, `"code":"` + relay.CodeUnavailable, `"code":"` + relay.CodeOutcomeUnknown}

func (l *loadGenerator) work(ctx context.Context, conn int) error {
	req, resp := fasthttp.AcquireRequest(), fasthttp.AcquireResponse()
	req.SetRequestURI(l.path)
	req.Header.SetMethod("POST")
	req.Header.SetContentType("application/json")

	// A connection takes all batches that share ordering keys, so that they are accepted in order.
	span := l.keys().span()
	for first := 0; ctx.Err() == nil; first += l.cmd.Batch {
		if first%span == 0 {
			first = int(l.next.Add(int64(span))) - span
		}
		if first >= l.cmd.Events {
			return nil
		}
		count := min(l.cmd.Batch, l.cmd.Events-first)
		due := l.due(first + count - 1)
		time.Sleep(time.Until(due))
		l.fill(req, first, count, due, conn)
		before := time.Now()
		if l.cmd.Rate > 0 {
			before = due
		}
		node := l.nodes[first/l.cmd.Batch%len(l.nodes)]
		for {
			if err := node.Do(req, resp); err != nil {
				return err
			}
			code := resp.StatusCode()
			if code == 429 || code == 503 || code == 202 && slices.ContainsFunc(retryableCodes, func(e string) bool { return bytes.Contains(resp.Body(), []byte(e)) }) {
				l.refused.Add(1)
				time.Sleep(10 * time.Millisecond)
				continue
			}
			if code >= 300 || bytes.Contains(resp.Body(), []byte(`"error"`)) {
				return fmt.Errorf("%d: %s", code, resp.Body())
			}
			l.took[conn] = append(l.took[conn], uint32(time.Since(before).Microseconds()))
			break
		}

		if l.cmd.For > 0 && time.Since(l.start) >= l.cmd.For {
			return nil
		}
	}
	return ctx.Err()
}

func (l *loadGenerator) keys() KeyLayout {
	return KeyLayout{Batch: l.cmd.Batch, Updates: l.cmd.Updates}
}

// workWithClient publishes one event at a time, as an application does.
func (l *loadGenerator) workWithClient(ctx context.Context, _ int) error {
	for {
		seq := int(l.next.Add(1)) - 1
		if seq >= l.cmd.Events {
			return nil
		}
		id := string(appendEventID(nil, seq, time.Now().UnixMicro()))
		if _, err := l.api.Publish(ctx, client.NewEvent{ID: id, Event: l.cmd.Event, Data: json.RawMessage(l.data)}); err != nil {
			return err
		}
	}
}

// due returns when an event has to be sent: now in a closed loop, otherwise the time that --rate sets.
func (l *loadGenerator) due(seq int) time.Time {
	if l.cmd.Rate == 0 {
		return time.Now()
	}
	return l.start.Add(time.Duration(float64(seq) / l.cmd.Rate * float64(time.Second)))
}

// fill writes the request for count events, starting with number first. All of them are due at the same time.
func (l *loadGenerator) fill(req *fasthttp.Request, first, count int, due time.Time, conn int) {
	if l.secret != nil {
		l.fillBare(req, first)
		return
	}
	b := req.SwapBody(nil)[:0]
	for i := range count {
		b = append(b, "[,"[min(i, 1)])
		b = append(append(append(b, `{"event":"`...), l.cmd.Event...), `","id":"`...)
		b = l.appendIDAndData(b, first+i, due)
		if l.cmd.Pad > 0 {
			pad := make([]byte, l.cmd.Pad)
			_, _ = l.pads[conn].Read(pad) // never fails
			b = base64.StdEncoding.AppendEncode(append(b[:len(b)-1], `,"pad":"`...), pad)
			b = append(b, `"}`...)
		}
		if l.cmd.Updates > 0 {
			b = fmt.Appendf(b, `,"ordering_key":"product-%d"`, l.keys().Key(first+i))
		}
		if l.cmd.Customer != "" {
			b = fmt.Appendf(b, `,"customer":%q`, l.cmd.Customer)
		}
		if l.zipf != nil {
			b = fmt.Appendf(b, `,"channels":["c%d"]`, l.zipf[conn].Uint64())
		}
		b = append(b, '}')
	}
	if l.cmd.Batch == 1 {
		req.SwapBody(slices.Delete(b, 0, 1))
		return
	}
	req.SwapBody(append(b, ']'))
}

// appendIDAndData continues an event after the opening quote of its id.
func (l *loadGenerator) appendIDAndData(b []byte, seq int, due time.Time) []byte {
	if l.cmd.Data == "" {
		b = appendEventID(b, seq, due.UnixMicro())
		return append(append(b, `","data":`...), l.data...)
	}

	b = AppendRandomID(b, seq, due.UnixMicro())
	random := rand.New(rand.NewPCG(l.cmd.Seed, Scatter(seq)))
	return ShopEvents[l.cmd.Data].appendData(append(b, `","data":`...), random)
}

// fillBare writes a request that looks like a delivery, with its headers, body and signatures.
func (l *loadGenerator) fillBare(req *fasthttp.Request, seq int) {
	now := time.Now()
	id := string(appendEventID(nil, seq, now.UnixMicro()))
	b := fmt.Appendf(nil, `{"id":"%s","event":"order.created","created_at":"%s","data":%s}`, id, now.UTC().Format("2006-01-02T15:04:05Z"), l.data)
	req.SetBody(b)
	h := &req.Header
	h.SetUserAgent("OmniSales-Webhook/1.0")
	h.Set("X-Webhook-ID", "550e8400-e29b-41d4-a716-446655440000")
	h.Set("X-Webhook-Timestamp", strconv.FormatInt(now.Unix(), 10))
	h.SetBytesV("X-Webhook-Signature", l.secret.AppendHex(nil, b))
	h.Set("webhook-id", id)
	h.Set("webhook-timestamp", strconv.FormatInt(now.Unix(), 10))
	h.SetBytesV("webhook-signature", l.secret.AppendV1(nil, id, now.Unix(), b))
	h.Set("X-Webhook-Event", "order.created")
	h.Set("X-Webhook-Delivery", "dlv_0123456789abcdef")
	h.Set("X-Webhook-Attempt", "1")
}
