package client

import (
	"encoding/json"
	"errors"
	"math"
	"math/big"
	"strings"
	"testing"
	"time"
)

func TestValueThatWouldChangeIsRefusedWithItsPath(t *testing.T) {
	type person struct {
		Name string `json:"name"`
	}
	type City string
	circle := map[string]any{}
	circle["a"] = circle
	circle["b"] = circle

	c, _ := scripted(t)
	for want, value := range map[string]any{
		"data.v is not valid UTF-8":      "M\xfcller",
		"data.v.name is not valid UTF-8": &struct{ person }{person{"é"[:1]}},
		"data.v.City is not valid UTF-8": struct{ City }{"K\xf6ln"},
		"data.v has a key":               map[string]int{"\xff": 1},
		"data.v[1] is NaN":               []float64{1, math.NaN()},
		"data.v is a big.Int":            *big.NewInt(7),
		"data.v is an error":             errors.New("declined"),
		"data.v has the type func()":     func() {},
		"contain itself":                 circle,
	} {
		event := NewEvent{Event: "order.created", Data: map[string]any{"v": value}}
		_, single := c.Publish(t.Context(), event)
		_, batch := c.PublishBatch(t.Context(), []NewEvent{event})

		for _, err := range []error{single, batch} {
			if e := asError(err); e == nil || !strings.Contains(e.Message, want) || !strings.HasPrefix(e.Field, "data.v") {
				t.Errorf("got %v, want %q", err, want)
			}
		}
	}
}

func TestValuesThatJSONCarriesAreKept(t *testing.T) {
	type inner struct{ Text string }
	type unsent struct {
		inner   `json:"-"`
		Zero    big.Int `json:",omitzero"`
		private string
	}

	text, err := encodeExactly([]any{
		"\ufffd", json.RawMessage(`"\ufffd"`), []byte{0xff}, uint64(math.MaxUint64), []big.Int{*big.NewInt(7)},
		time.Date(2025, 7, 1, 0, 30, 0, 1000, time.FixedZone("", 7200)),
		unsent{inner: inner{"\xff"}, private: "\xff"}, struct{ *inner }{}, nil,
	})

	want := "[\"\ufffd\"," + `"\ufffd","/w==",18446744073709551615,[7],"2025-07-01T00:30:00.000001+02:00",{},{},null]`
	if string(text) != want {
		t.Errorf("got %s, %v", text, err)
	}
}
