package plugin

import (
	"encoding/json"
	"errors"
	"fmt"
	"maps"
	"math"
	"strings"
	"testing"
)

func TestCall(t *testing.T) {
	const body = `{"id":"evt_1","event":"order.created","created_at":"2025-01-16T10:30:00Z","data":{"n":12345678901234567890}}`
	for name, c := range map[string]struct {
		f    Func
		body string
		want Result
	}{
		"unchanged": {func(*Event) Result { return Unchanged() }, body, Result{code: unchanged}},
		"drop":      {func(*Event) Result { return Drop("small") }, body, Result{code: drop, text: "small"}},
		"fail":      {func(*Event) Result { return Fail(errors.New("why")) }, body, Result{code: fail, text: "why"}},
		"deliver":   {func(e *Event) Result { return Deliver([]int{1}) }, body, Result{code: output, text: "[1]"}},
		"numbers stay as written": {func(e *Event) Result {
			var data map[string]json.RawMessage
			if err := e.Data(&data); err != nil {
				return Fail(err)
			}
			return Deliver(data)
		}, body, Result{code: output, text: `{"n":12345678901234567890}`}},
		"no JSON":    {func(*Event) Result { return Deliver(math.NaN()) }, body, Result{code: fail, text: "encode the output: json: unsupported value: NaN"}},
		"no data":    {func(e *Event) Result { return Fail(e.Data(new(any))) }, `{"text":"hello"}`, Result{code: fail, text: "the body is not an event with data: an earlier plugin reshaped it"}},
		"no object":  {func(e *Event) Result { return Fail(e.Data(new(any))) }, `[1]`, Result{code: fail, text: "the body is not an event with data: an earlier plugin reshaped it"}},
		"panic":      {func(*Event) Result { panic("oops") }, body, Result{code: fail, text: "panic: oops"}},
		"no result":  {func(*Event) Result { return Result{} }, body, Result{code: fail, text: "the plugin gave no result: return Unchanged, Deliver, Drop or Fail"}},
		"unregister": {registered, body, Result{code: fail, text: "no function is registered: call plugin.Register from init"}},
	} {
		Register(c.f)
		got := call([]byte(c.body))
		if got != c.want {
			t.Errorf("%s: %+v, want %+v", name, got, c.want)
		}
	}
}

func TestEventWithOtherData(t *testing.T) {
	for want, data := range map[string]any{
		`{"n":1}`:                 map[string]int{"n": 1},
		`{"\"\\":1e400,"b":null}`: map[string]json.RawMessage{"b": nil, `"\`: json.RawMessage("1e400")},
		`{}`:                      map[string]json.RawMessage{},
		`[]`:                      json.RawMessage("[ ]"),
	} {
		r := Deliver((&Event{}).With(data))
		if want := `{"id":"","event":"","created_at":"","data":` + want + `}`; r.text != want {
			t.Errorf("%s, want %s: the keys in this order", r.text, want)
		}
	}
	if r := Deliver((&Event{}).With(math.NaN())); r.code != fail {
		t.Errorf("NaN is not JSON: %d %s", r.code, r.text)
	}
	if err := SetHeader("Host", "x"); err == nil || !strings.Contains(err.Error(), "Host") {
		t.Errorf("a refused header: %v", err)
	}
}

func TestDataKeepsTheEntriesOfAMap(t *testing.T) {
	data := map[string]json.RawMessage{"a": []byte("1"), "b": []byte("1")}
	err := (&Event{Body: []byte(`{"data":{"b":2}}`)}).Data(&data)
	if got := Deliver(data).text; err != nil || got != `{"a":1,"b":2}` {
		t.Errorf("%s, %v: want a map that is filled like json.Unmarshal does", got, err)
	}
}

// decode gives the same values as encoding/json.
func TestDecodeMatchesEncodingJSON(t *testing.T) {
	for _, object := range []string{
		`{}`, `{"a":1}`, `{"a":{"b":[1,{"c":"}"}]},"d":"x\\"}`, `{"\"":"\"","\\":[],"é😀":"{","":null}`, `{"data":{"data":2},"x":"\"data\":1"}`, `{"n":12345678901234567890}`,
	} {
		var want, got map[string]json.RawMessage
		if err := json.Unmarshal([]byte(object), &want); err != nil {
			t.Fatal(err)
		}
		if err := decode([]byte(object), &got); err != nil || !maps.EqualFunc(got, want, func(a, b json.RawMessage) bool { return string(a) == string(b) }) {
			t.Errorf("%s: %q %v, want %q", object, got, err, want)
		}
	}
	for _, broken := range []string{``, `{`, `{"`, `{"a`, `{"a"`, `{"a":`, `{"a":"\`, `{"a":1,`, `}`, `[1]`, `1`} {
		for range members([]byte(broken)) {
		}
	}
}

// The values are those of FIPS 180-2 and RFC 4231.
func TestDigestsAreCorrectWithoutHost(t *testing.T) {
	for want, sum := range map[string][]byte{
		"ba7816bf8f01cfea414140de5dae2223b00361a396177a9cb410ff61f20015ad": SHA256([]byte("abc")),
		"5bdcc146bf60754e6a042426089575c75a003f089d2739839dec58b964ec3843": HMACSHA256([]byte("Jefe"), []byte("what do ya want for nothing?")),
	} {
		if got := fmt.Sprintf("%x", sum); got != want {
			t.Errorf("%s, want %s", got, want)
		}
	}
}
