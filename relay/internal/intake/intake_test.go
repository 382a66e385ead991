package intake

import (
	"bytes"
	"context"
	"errors"
	"math/rand/v2"
	"strings"
	"testing"
	"time"

	"github.com/omnisales/edgerelay/relay"
	"github.com/omnisales/edgerelay/relay/events/canonical"
	"github.com/omnisales/edgerelay/relay/events/catalogue"
	"github.com/omnisales/edgerelay/relay/internal/state/partitionstate"
	"github.com/omnisales/edgerelay/relay/webhooks/registry"
)

// acceptor records the accepted events.
type acceptor struct {
	nowhere
	webhooks *registry.Registry
	here     func(id string) bool
	got      []partitionstate.NewEvent
	err      error
}

func (a *acceptor) PrefersID(_ uint32, id string) bool { return a.here == nil || a.here(id) }

func (a *acceptor) Accept(_ context.Context, events []partitionstate.NewEvent) ([]partitionstate.Accepted, error) {
	if a.err != nil {
		return nil, a.err
	}
	a.got = append(a.got, events...)
	out := make([]partitionstate.Accepted, len(events))
	for i := range events {
		e := events[i].Event
		matched := len(a.webhooks.Match(nil, e.Tenant, e.Type, e.Channels, e.Customer))
		out[i] = partitionstate.Accepted{Sequence: uint64(i + 1), CreatedAt: e.CreatedAt, Matched: matched}
	}
	return out, nil
}

var now = time.Date(2025, 1, 16, 10, 30, 0, 500, time.UTC)

func newIntake(to *acceptor, change ...func(*Options)) *Intake {
	webhooks := registry.New()
	webhooks.Put(&relay.Webhook{Ordinal: 1, ID: "all", Tenant: 1, Active: true, Events: []string{"*"}})
	webhooks.Put(&relay.Webhook{Ordinal: 2, ID: "eu", Tenant: 1, Active: true, Events: []string{"order.*"}, Channels: []string{"eu"}})
	opt := Options{Acceptor: to, MaxEventBytes: 1000, Now: func() time.Time { return now }, Random: rand.NewChaCha8([32]byte{1}), Types: catalogue.New()}
	to.webhooks = webhooks
	for _, c := range change {
		c(&opt)
	}
	return New(opt)
}

func TestPublish(t *testing.T) {
	var to acceptor
	in := newIntake(&to)
	r, err := in.Publish(t.Context(), 1, []byte(`{"event":"order.created","data":{"b":1.50,"a":"\u003c"},"channels":["eu"],"ordering_key":"k"}`), "")
	if err != nil || !strings.HasPrefix(r.ID, "evt_") || len(r.ID) != 36 || r.Matched != 2 || r.CreatedAt != now.Unix() || len(r.Warnings) != 0 {
		t.Fatalf("%+v, %v", r, err)
	}
	e := to.got[0].Event
	if string(e.Data) != `{"b":1.5,"a":"<"}` || e.OrderingKey != "k" || e.Tenant != 1 {
		t.Errorf("accepted %+v", e)
	}
	if r, err := in.Publish(t.Context(), 2, []byte(`{"event":"order.created","data":{}}`), ""); err != nil || r.Matched != 0 {
		t.Errorf("another store's event matched: %+v, %v", r, err)
	}
}

// Generated ids sort by time, and those of the same moment are different.
func TestGeneratedIDsSortByTime(t *testing.T) {
	var to acceptor
	at := now
	in := newIntake(&to, func(o *Options) { o.Now = func() time.Time { return at } })
	last := ""
	for range 1000 {
		at = at.Add(time.Microsecond)
		a, errA := in.Publish(t.Context(), 1, []byte(`{"event":"order.created","data":{}}`), "")
		b, errB := in.Publish(t.Context(), 1, []byte(`{"event":"order.created","data":{}}`), "")
		if err := errors.Join(errA, errB); err != nil || a.ID == b.ID || min(a.ID, b.ID) <= last {
			t.Fatalf("%q and %q after %q: %v", a.ID, b.ID, last, err)
		}
		last = max(a.ID, b.ID)
	}
}

// A batch has a result for each event, at the event's position. An invalid event does not fail the others.
func TestBatchResultsKeepTheirOrder(t *testing.T) {
	const plain, inEU = `{"event":"order.created","data":{}}`, `{"event":"order.created","data":{},"channels":["eu"]}`
	results, err := newIntake(&acceptor{}).PublishBatch(t.Context(), 1, []byte(plain+"\n{}\n"+inEU), true, "")
	if err != nil || results[0].Matched != 1 || results[1].Err == nil || results[2].Matched != 2 {
		t.Errorf("%+v, %v", results, err)
	}
}

// If the partitions reject a batch, the publisher gets their error for the whole request.
func TestRejectedBatchHasNoResults(t *testing.T) {
	tooLarge := &relay.Error{Code: relay.CodeTooLarge}
	in := newIntake(&acceptor{err: tooLarge})
	results, err := in.PublishBatch(t.Context(), 1, []byte(`[{"event":"order.created","data":{}}]`), false, "")
	if err != error(tooLarge) || results != nil {
		t.Errorf("%+v, %v", results, err)
	}
}

// The digest depends on type, data and ordering key, but not on how the JSON was formatted.
func TestDigestIgnoresFormatting(t *testing.T) {
	digests := map[[partitionstate.DigestSize]byte]string{}
	same := 0
	for _, body := range []string{
		`{"event":"order.created","data":{"a":1}}`, `{"data":{ "a" : 1.0 },"event":"order.created","created_at":"2020-01-01t00:00:00z"}`,
		`{"event":"order.updated","data":{"a":1}}`, `{"event":"order.created","data":{"a":2}}`, `{"event":"order.created","data":{"a":1},"ordering_key":"k"}`,
	} {
		var to acceptor
		if _, err := newIntake(&to).Publish(t.Context(), 1, []byte(body), "id"); err != nil {
			t.Fatal(err)
		}
		if _, ok := digests[to.got[0].Digest]; ok {
			same++
		}
		digests[to.got[0].Digest] = body
	}
	if len(digests) != 4 || same != 1 {
		t.Errorf("%d digests: %v", len(digests), digests)
	}
}

func TestStrictNumbers(t *testing.T) {
	var to acceptor
	in := newIntake(&to, func(o *Options) { o.StrictNumbers = true })
	_, err := in.Publish(t.Context(), 1, []byte(`{"event":"order.created","data":{"n":[1e400]}}`), "")
	if e, ok := relay.AsError(err); !ok || e.Code != relay.CodeInvalid || e.Field != "data.n[0]" || len(to.got) != 0 {
		t.Errorf("%v, %d kept", err, len(to.got))
	}
}

// An unknown outcome is reported with the event's id. Internal errors are not shown to users.
func TestErrorsForUsers(t *testing.T) {
	unknown := &acceptor{err: &relay.Error{Code: relay.CodeOutcomeUnknown, Message: "send it again"}}
	_, err := newIntake(unknown).Publish(t.Context(), 1, []byte(`{"event":"order.created","data":{},"id":"mine"}`), "")
	if e, ok := relay.AsError(err); !ok || e.Code != relay.CodeOutcomeUnknown || e.EventID != "mine" {
		t.Errorf("%v", err)
	}
	rs, err := newIntake(unknown).PublishBatch(t.Context(), 1, []byte(`[{"event":"order.created","data":{},"id":"mine"},{}]`), false, "")
	if err != nil || rs[0].Err.EventID != "mine" || rs[1].Err.Field != "event" {
		t.Errorf("%+v, %v", rs, err)
	}
	busy := &acceptor{err: &relay.Error{Code: relay.CodeOverloaded, RetryAfter: 7}}
	rs, err = newIntake(busy).PublishBatch(t.Context(), 1, []byte(`[{"event":"order.created","data":{},"id":"mine"},{}]`), false, "")
	if e, ok := relay.AsError(err); !ok || e.Code != relay.CodeOverloaded || e.RetryAfter != 7 || rs != nil {
		t.Errorf("%+v, %v: a batch of which nothing is accepted is refused as a whole", rs, err)
	}
	inner := &acceptor{err: errors.New("disk /dev/sda1 is gone")}
	if _, err := newIntake(inner).Publish(t.Context(), 1, []byte(`{"event":"order.created","data":{}}`), ""); strings.Contains(err.Error(), "sda1") {
		t.Errorf("%v", err)
	}
}

// Strings are read like in any JSON, whether they have escape sequences or not.
func TestStringsAreDecoded(t *testing.T) {
	for raw, want := range map[string]string{
		`"käse 1"`:       "käse 1",
		`"k\u00e4se\t1"`: "käse\t1",
		`"\""`:           `"`,
		`""`:             "",
		`null`:           "",
	} {
		var got string
		if err := readString([]byte(raw), "id", &got); err != nil || got != want {
			t.Errorf("%s: %q, %v", raw, got, err)
		}
	}
	for _, raw := range []string{"\"a\nb\"", `"\x"`, `1`, `a"b"`} {
		if err := readString([]byte(raw), "id", new(string)); err == nil {
			t.Errorf("%s is accepted", raw)
		}
	}
}

// bodySize must match AppendBody: a body at the limit is accepted, and one that is a byte longer is rejected.
func TestEventSizeLimitIsExact(t *testing.T) {
	var to acceptor
	in := newIntake(&to)
	body := func(n int) []byte {
		return []byte(`{"event":"order.created","id":"i","data":{"a":"` + strings.Repeat("x", n) + `"}}`)
	}
	if _, err := in.Publish(t.Context(), 1, body(0), ""); err != nil {
		t.Fatal(err)
	}
	room := 1000 - len(to.got[0].Event.AppendBody(nil))
	if _, err := in.Publish(t.Context(), 1, body(room), ""); err != nil {
		t.Errorf("at the limit: %v", err)
	}
	if _, err := in.Publish(t.Context(), 1, body(room+1), ""); err == nil || !strings.Contains(err.Error(), "1001 bytes") {
		t.Errorf("over the limit: %v", err)
	}
}

// Each event of a type with a schema must satisfy the schema.
func TestDataMustSatisfyTheSchema(t *testing.T) {
	var to acceptor
	types := catalogue.New()
	types.Put(&relay.EventType{Tenant: 1, Name: "invoice.paid", Schema: []byte(`{"required":["items"],"properties":{"items":{"items":{"properties":{"price":{"type":"number"}}}}}}`)})
	in := newIntake(&to, func(o *Options) { o.Types = types })
	for _, c := range []struct {
		store       uint32
		data, field string
	}{
		{1, `{"items":[{"price":1}]}`, ""}, {1, `{"items":[{"price":12345678901234567890}]}`, ""}, {1, `{"items":[{"price":"1"}]}`, "data.items[0].price"}, {1, `{}`, "data"}, {2, `{}`, "event"},
	} {
		_, err := in.Publish(t.Context(), c.store, []byte(`{"event":"invoice.paid","data":`+c.data+`}`), "")
		if e, _ := relay.AsError(err); (c.field == "") != (err == nil) || err != nil && (e.Code != relay.CodeInvalid || e.Field != c.field || e.Message == "") {
			t.Errorf("%d %s: %v", c.store, c.data, err)
		}
	}
	rs, err := in.PublishBatch(t.Context(), 1, []byte(`[{"event":"invoice.paid","data":{"items":[]}},{"event":"invoice.paid","id":"bad","data":{"items":[{"price":null}]}},{"event":"order.created","data":{}}]`), false, "")
	if err != nil || rs[0].Err != nil || rs[1].Err == nil || rs[1].Err.Field != "data.items[0].price" || rs[1].ID != "bad" || rs[2].Err != nil {
		t.Errorf("%+v, %v", rs, err)
	}
}

func TestLargeBodiesWarn(t *testing.T) {
	for _, c := range []struct {
		limit, size int
		says        string
	}{{98304, 88000, ""}, {98304, 90000, "close to the limit"}, {1 << 20, 99000, ""}, {1 << 20, 103000, "express.json"}} {
		in := newIntake(new(acceptor), func(o *Options) { o.MaxEventBytes = c.limit })
		r, err := in.Publish(t.Context(), 1, []byte(`{"event":"order.created","data":{"a":"`+strings.Repeat("x", c.size)+`"}}`), "")
		if err != nil || len(r.Warnings) != len(c.says[:min(1, len(c.says))]) || c.says != "" && !strings.Contains(r.Warnings[0].Message, c.says) {
			t.Errorf("%+v: %+v, %v", c, r.Warnings, err)
		}
	}
}

// Any input is either rejected with a reason or accepted in a form that can be published again as the same event.
func FuzzPublish(f *testing.F) {
	for _, s := range []string{`{"event":"order.created","data":{"a":[1,2.50,"x"]},"id":"i","created_at":"2025-01-16T10:30:00+02:00","ordering_key":"k","channels":["eu"]}`,
		`{"event":"order.created","data":{"9":1,"1":{}}}`, `[{"event":"order.created","data":{}}]`, "{}\n{}", `{"event":"order.created","data":{},"id":null,"channels":null}`} {
		f.Add([]byte(s))
	}
	f.Fuzz(func(t *testing.T, body []byte) {
		var to acceptor
		in := newIntake(&to)
		given := bytes.Clone(body)
		_, err := in.Publish(t.Context(), 1, body, "")
		if !bytes.Equal(given, body) {
			t.Fatal("the request's bytes were changed")
		}
		if e, ok := relay.AsError(err); err != nil && (!ok || e.Code == relay.CodeInternal || e.Message == "") {
			t.Fatalf("refused with %v", err)
		}
		if err == nil {
			e, digest := to.got[0].Event, to.got[0].Digest
			again := `{"event":"order.created","data":` + string(e.Data) + `,"ordering_key":` + map[bool]string{true: "null", false: string(quote(e.OrderingKey))}[e.OrderingKey == ""] + `}`
			again = strings.Replace(again, "order.created", e.Type, 1)
			if _, err := in.Publish(t.Context(), 1, []byte(again), ""); err != nil || to.got[1].Digest != digest {
				t.Fatalf("%s became %s: %v", body, again, err)
			}
		}
		for _, ndjson := range []bool{true, false} {
			if rs, err := in.PublishBatch(t.Context(), 1, body, ndjson, ""); err == nil && len(rs) == 0 {
				t.Fatal("a batch without results")
			}
		}
	})
}

func quote(s string) []byte { return canonical.AppendString(nil, s) }

func TestEventWithoutATimeCountsFromItsAcceptance(t *testing.T) {
	var to acceptor
	const batch = `[{"event":"order.created","data":{},"ordering_key":"k","created_at":"2025-01-16T10:30:00.25Z"},
		{"event":"order.created","data":{},"ordering_key":"k"},{"event":"order.created","data":{}}]`
	if _, err := newIntake(&to).PublishBatch(t.Context(), 1, []byte(batch), false, ""); err != nil {
		t.Fatal(err)
	}

	command, err := partitionstate.DecodeAccept((&partitionstate.Accept{Events: to.got}).Encode())
	if err != nil {
		t.Fatal(err)
	}
	for i, ms := range []int64{250, 700} {
		e := command.Events[i].Event
		e.AcceptedAt = now.UnixMilli() + 700
		if got := e.StateTime()/1000 - now.UnixMilli(); got != ms {
			t.Errorf("event %d counts from %d ms, want %d", i, got, ms)
		}
	}
	if command.Events[2].Event.Untimed {
		t.Error("an event without an ordering key is marked")
	}
}
