package canonical

import (
	"bytes"
	"encoding/json"
	"fmt"
	"math"
	"strings"
	"testing"
)

// describeMembers returns all that a reader learns about an object.
func describeMembers(t *testing.T, object Text) string {
	var all strings.Builder
	err := object.EachMember(func(key string, value Text) error {
		fmt.Fprintf(&all, "%q: %s\n", key, value.Bytes)
		if value.IsCanonical() {
			wantCanonical(t, value.Bytes, MaxDepth-1)
		}
		return nil
	})
	return fmt.Sprintf("%s%#v", &all, err)
}

func wantCanonical(t *testing.T, text []byte, depth int) {
	t.Helper()
	if got := withoutQuickPass(text, depth); !bytes.Equal(got, text) {
		t.Fatalf("%s is in an outline, but becomes %s", text, got)
	}
}

// withoutQuickPass returns the canonical form of src, or nil if src is invalid or has an inexact number.
func withoutQuickPass(src []byte, depth int) []byte {
	p := &parser{src: src, depth: depth, gaveUpAt: math.MaxInt}
	if err := p.document(); err != nil || len(p.inexact) > 0 {
		return nil
	}
	return p.out
}

// wantOutlineOf checks that a text is src itself or its canonical form, and that the outline changes no result.
func wantOutlineOf(t *testing.T, src []byte, outlined Text) {
	t.Helper()
	untouched := bytes.Equal(outlined.Bytes, src) && len(outlined.spans) == 0
	if !untouched && !bytes.Equal(outlined.Bytes, withoutQuickPass(src, MaxDepth)) {
		t.Fatalf("%q becomes %q", src, outlined.Bytes)
	}

	for _, s := range outlined.spans {
		wantCanonical(t, outlined.Bytes[s.Start:s.End], MaxDepth)
		if got := outlined.ValueEnd(int(s.Start)); got != int(s.End) {
			t.Fatalf("%q: the value at %d ends at %d, want %d", src, s.Start, got, s.End)
		}
	}
	want := describeMembers(t, Text{Bytes: outlined.Bytes})
	if got := describeMembers(t, outlined); got != want {
		t.Fatalf("%q\n got %s\nwant %s", src, got, want)
	}
}

func compareWithoutOutline(t *testing.T, text string) {
	src := []byte(text)
	wantOutlineOf(t, src, Outline(src))
	for _, s := range AppendOutline(nil, src) {
		wantCanonical(t, src[s.Start:s.End], MaxDepth)
	}

	var got []Text
	var want [][]byte
	gotErr := EachOutlinedElement(src, func(element Text) error {
		got = append(got, element)
		return nil
	})
	wantErr := EachElement(src, func(raw []byte) error {
		want = append(want, raw)
		return nil
	})
	if len(got) != len(want) || fmt.Sprintf("%#v", gotErr) != fmt.Sprintf("%#v", wantErr) {
		t.Fatalf("%q has %d elements and %v, want %d and %v", src, len(got), gotErr, len(want), wantErr)
	}
	for i := range got {
		wantOutlineOf(t, want[i], got[i])
	}
}

var outlinedTexts = []string{
	`{"event":"order.created","data":{"items":[{"sku":"A-1","name":"é\"]}","price":9.5}],"tags":[]},"id":"a"}`,
	`[{"data":{"note":"long enough for an outline"}},` + "\n" + `{"data":{"note":"and this is the second one"}}]`,
	" {\r\n\t\"data\": " +
		`{"note": "caf\u00e9, and long enough", "sizes": [1.0, 2.50, "and this list is too"]} }` + "\n",
	`[ {"data": {"id": 9007199254740993, "note": "an inexact number"}}, {"data": {"note": "the next one is read"}} ]`,
}

func TestOutlineChangesNoResult(t *testing.T) {
	const likely = " \"\\,:[]{}0e\xff"
	for _, src := range outlinedTexts {
		for at := range len(src) {
			compareWithoutOutline(t, src[:at])
			compareWithoutOutline(t, src[:at]+src[at+1:])
			for i := range len(likely) {
				compareWithoutOutline(t, src[:at]+likely[i:i+1]+src[at:])
			}
		}
	}

	for _, depth := range []int{MaxDepth - 1, MaxDepth, MaxDepth + 1} {
		object := `{"data":` + strings.Repeat("[", depth) + strings.Repeat("]", depth) + "}"
		compareWithoutOutline(t, object)
		compareWithoutOutline(t, "["+object+"]")
	}
}

func FuzzOutlineChangesNoResult(f *testing.F) {
	for _, src := range outlinedTexts {
		f.Add(src)
	}
	f.Fuzz(compareWithoutOutline)
}

func TestDataOfAnEventNeedsNoSecondReading(t *testing.T) {
	compact := `{"event":"order.created","data":` + string(order(2000)) + "}"
	var indented bytes.Buffer
	if err := json.Indent(&indented, []byte(compact+"\n"), "", "  "); err != nil {
		t.Fatal(err)
	}

	events := []Text{Outline([]byte(compact)), Outline(indented.Bytes())}
	err := EachOutlinedElement([]byte("[ "+compact+",\n"+indented.String()+"]"), func(element Text) error {
		events = append(events, element)
		return nil
	})
	if err != nil || len(events) != 4 {
		t.Fatalf("%d events, %v", len(events), err)
	}

	for i, e := range events {
		var data Text
		_ = e.EachMember(func(_ string, value Text) error {
			data = value
			return nil
		})
		if !data.IsCanonical() || len(e.spans) != maxSpans {
			t.Errorf("event %d has %d spans; its data is known: %t", i, len(e.spans), data.IsCanonical())
		}
	}
}

func TestOutlinedTextSharesNoMemory(t *testing.T) {
	src := order(2)
	outlined := Outline(src)
	clear(src)
	Outline(order(0))

	if !bytes.Equal(outlined.Bytes, order(2)) {
		t.Errorf("the text has become %q", outlined.Bytes)
	}
}
