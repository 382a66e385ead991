package bench

import (
	"bytes"
	"context"
	"crypto/aes"
	"encoding/binary"
	"encoding/hex"
	"encoding/json"
	"errors"
	"fmt"
	"net"
	"os"
	"slices"
	"strconv"
	"strings"
	"sync/atomic"
	"time"

	"github.com/valyala/fasthttp"

	"github.com/omnisales/edgerelay/sdk/webhook"
)

// receiverCmd is the receiver of bench, a separate process. It checks both signatures of every request, and
// records which events arrived, how often and how late. Requests to /bare are checked too, but not recorded, and those
// to /any are not checked. Four paths simulate failing receivers: /f fails one first attempt in ten, /poor fails nine
// attempts in ten, /500 always fails, and /hang doesn't respond.
type receiverCmd struct{}

// hangTime is longer than the default timeout of an attempt.
const hangTime = 35 * time.Second

// PhaseSpec is what the receiver has to expect. POST /phase starts a phase.
type PhaseSpec struct {
	Secrets  []string
	Events   int
	Contains string        // text that every body has to contain; {webhook} stands for the webhook's number
	Delay    time.Duration // before each answer
	Arrays   bool          // bodies are arrays of events
	Keys     KeyLayout     // the zero value: events may arrive in any order
	Untimed  bool          // latencies are not recorded, so a delivery takes only one bit of memory
}

// ReceiverResult is what the receiver got in a phase. GET /phase returns it.
type ReceiverResult struct {
	Received int64 // deliveries to all webhooks, without duplicates
	Doubled  int64
	Early    int64 // arrived before the previous event of their ordering key
	Forged   int64 // wrongly signed, or malformed
	LastUS   int64 // unix microseconds of the last delivery that was not a duplicate
	P50MS    float64
	P99MS    float64
}

type receiver struct {
	phase atomic.Pointer[PhaseState]
	poor  atomic.Int64 // requests to /poor
}

type PhaseState struct {
	secrets []*webhook.Secret
	Events  int
	says    [][]byte // by webhook
	delay   time.Duration
	arrays  bool
	Keys    KeyLayout
	Seen    [][]uint32 // bitmaps of events, by webhook
	late    []uint32   // latencies in microseconds, in order of arrival; nil: not recorded

	received, doubled, early, forged, last atomic.Int64
}

// Run serves until ctx ends.
func (receiverCmd) Run(ctx context.Context) error {
	r := &receiver{}
	r.phase.Store(&PhaseState{})
	return Listen(ctx, r.server().Serve)
}

func (r *receiver) server() *fasthttp.Server {
	return &fasthttp.Server{Handler: r.serve, NoDefaultServerHeader: true, NoDefaultDate: true}
}

// Listen serves on a free port until ctx ends. It logs the address for the process that started this one.
func Listen(ctx context.Context, serve func(net.Listener) error) error {
	l, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		return err
	}
	defer l.Close()
	failed := make(chan error, 1)
	go func() { failed <- serve(l) }()
	fmt.Fprintf(os.Stderr, "{\"api\":\"http://%s\"}\n", l.Addr())
	select {
	case err := <-failed:
		return err
	case <-ctx.Done():
		return nil
	}
}

func (r *receiver) serve(c *fasthttp.RequestCtx) {
	p := r.phase.Load()
	path := c.Path()
	hook, ok := bytes.CutPrefix(path, []byte("/h/"))
	if rest, flaky := bytes.CutPrefix(path, []byte("/f/")); flaky {
		if seq, _, _ := ParseEventID(string(c.Request.Header.Peek("webhook-id"))); seq%10 == 0 && string(c.Request.Header.Peek("X-Webhook-Attempt")) == "1" {
			c.SetStatusCode(fasthttp.StatusInternalServerError)
			return
		}
		hook, ok = rest, true
	}
	if ok {
		n, err := strconv.Atoi(string(hook))
		if err != nil || n >= len(p.secrets) || !p.valid(n, &c.Request) {
			p.forged.Add(1)
			c.SetStatusCode(fasthttp.StatusUnauthorized)
			return
		}
		time.Sleep(p.delay)
		if p.arrays {
			p.countArray(n, c.Request.Body())
		} else {
			p.Count(n, string(c.Request.Header.Peek("webhook-id")))
		}
		return
	}
	switch {
	case string(path) == "/any":
	case string(path) == "/500", string(path) == "/poor" && r.poor.Add(1)%10 != 0:
		c.SetStatusCode(fasthttp.StatusInternalServerError)
	case string(path) == "/poor":
	case string(path) == "/hang":
		<-time.After(hangTime)
	case string(path) == "/bare":
		if len(p.secrets) == 0 || !p.valid(0, &c.Request) {
			c.SetStatusCode(fasthttp.StatusUnauthorized)
		}
	case string(path) == "/https":
		if started, err := r.serveHTTPS(); err != nil {
			c.Error(err.Error(), fasthttp.StatusInternalServerError)
		} else {
			_ = json.NewEncoder(c).Encode(started) // into memory
		}
	case c.IsPost():
		if err := r.startPhase(c.PostBody()); err != nil {
			c.Error(err.Error(), fasthttp.StatusBadRequest)
		}
	default:
		_ = json.NewEncoder(c).Encode(p.Result()) // into memory
	}
}

func (r *receiver) startPhase(body []byte) error {
	var phase PhaseSpec
	if err := json.Unmarshal(body, &phase); err != nil {
		return err
	}
	p := &PhaseState{Events: phase.Events, delay: phase.Delay, arrays: phase.Arrays, Keys: phase.Keys}
	if !phase.Untimed {
		p.late = make([]uint32, phase.Events*len(phase.Secrets))
	}

	for n, text := range phase.Secrets {
		s, err := webhook.ParseSecret(text)
		if err != nil {
			return err
		}
		p.secrets = append(p.secrets, s)
		p.says = append(p.says, []byte(strings.ReplaceAll(phase.Contains, "{webhook}", strconv.Itoa(n))))
		p.Seen = append(p.Seen, make([]uint32, (phase.Events+31)/32))
	}
	r.phase.Store(p)
	return nil
}

// valid reports whether both signatures are valid and the body is the expected one.
func (p *PhaseState) valid(n int, req *fasthttp.Request) bool {
	h, body, s := &req.Header, req.Body(), p.secrets[n]
	at, err := strconv.ParseInt(string(h.Peek("webhook-timestamp")), 10, 64)
	if err != nil {
		return false
	}
	var plain, v1 [96]byte
	return bytes.Contains(body, p.says[n]) && bytes.Equal(s.AppendHex(plain[:0], body), h.Peek("X-Webhook-Signature")) &&
		bytes.Equal(s.AppendV1(v1[:0], string(h.Peek("webhook-id")), at, body), h.Peek("webhook-signature"))
}

// countArray records the arrival of each event in a JSON array. It only searches for the ids, because a parser would
// take much of the CPU time that the node needs.
func (p *PhaseState) countArray(n int, body []byte) {
	body, opened := bytes.CutPrefix(body, []byte(`[{"id":"`))
	if !opened || !bytes.HasSuffix(body, []byte("}]")) {
		p.forged.Add(1)
		return
	}
	for event := range bytes.SplitSeq(body, []byte(`},{"id":"`)) {
		if id, rest, _ := bytes.Cut(event, []byte(`"`)); bytes.Contains(rest, p.says[n]) {
			p.Count(n, string(id))
		} else {
			p.forged.Add(1)
		}
	}
}

// Count records the arrival of an event at a webhook.
func (p *PhaseState) Count(n int, id string) {
	seq, sent, err := ParseEventID(id)
	if err != nil || seq < 0 || seq >= p.Events {
		p.forged.Add(1)
		return
	}
	bit := uint32(1) << (seq % 32)
	if atomic.OrUint32(&p.Seen[n][seq/32], bit)&bit != 0 {
		p.doubled.Add(1)
		return
	}

	if before, ok := p.Keys.Previous(seq); ok && atomic.LoadUint32(&p.Seen[n][before/32])&(1<<(before%32)) == 0 {
		p.early.Add(1)
	}

	now := time.Now().UnixMicro()
	i := p.received.Add(1) - 1
	if p.late != nil {
		atomic.StoreUint32(&p.late[i], uint32(min(max(now-sent, 0), 1<<32-1)))
	}
	p.last.Store(now)
}

func (p *PhaseState) Result() ReceiverResult {
	n := p.received.Load()
	out := ReceiverResult{
		Received: n, Doubled: p.doubled.Load(), Early: p.early.Load(), Forged: p.forged.Load(), LastUS: p.last.Load(),
	}
	if int(n) == len(p.late) && n > 0 { // sorted only once, when everything has arrived
		late := slices.Clone(p.late)
		slices.Sort(late)
		out.P50MS, out.P99MS = float64(late[n/2])/1000, float64(late[n*99/100])/1000
	}
	return out
}

// appendEventID appends the id of an event. It contains the event's number and the time at which the event was due, in
// unix microseconds.
func appendEventID(dst []byte, seq int, at int64) []byte {
	dst = append(dst, "bench-"...)
	dst = strconv.AppendInt(dst, int64(seq), 10)
	return strconv.AppendInt(append(dst, '-'), at, 10)
}

// idCipher scrambles ids. Its key is not a secret, and has a valid length.
var idCipher, _ = aes.NewCipher(make([]byte, 16))

// AppendRandomID does the same as appendEventID, but encrypts the two numbers. To a node, such an id is as random as a
// UUID, and the receiver can still read it.
func AppendRandomID(dst []byte, seq int, at int64) []byte {
	var block [aes.BlockSize]byte
	binary.BigEndian.PutUint64(block[:], uint64(seq))
	binary.BigEndian.PutUint64(block[8:], uint64(at))
	idCipher.Encrypt(block[:], block[:])

	return hex.AppendEncode(append(dst, "evt_"...), block[:])
}

// ParseEventID returns the numbers in an id from appendEventID or appendRandomID.
func ParseEventID(id string) (seq int, at int64, err error) {
	if digits, random := strings.CutPrefix(id, "evt_"); random {
		block, err := hex.DecodeString(digits)
		if err != nil || len(block) != aes.BlockSize {
			return 0, 0, errors.New("not an id of bench")
		}

		idCipher.Decrypt(block, block)
		return int(binary.BigEndian.Uint64(block)), int64(binary.BigEndian.Uint64(block[8:])), nil
	}

	rest, ok := bytes.CutPrefix([]byte(id), []byte("bench-"))
	number, stamp, both := bytes.Cut(rest, []byte("-"))
	if !ok || !both {
		return 0, 0, errors.New("not an id of bench")
	}
	if seq, err = strconv.Atoi(string(number)); err != nil {
		return 0, 0, err
	}
	at, err = strconv.ParseInt(string(stamp), 10, 64)
	return seq, at, err
}
