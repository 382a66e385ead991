package canonical

import (
	"fmt"
	"strings"
	"testing"
)

// describeMembers returns all that a reader learns about an object.
func describeMembers(t *testing.T, object Text) string {
	var all strings.Builder
	err := object.EachMember(func(key string, value Text) error {
		fmt.Fprintf(&all, "%q: %s\n", key, value.Bytes)
		if value.IsCanonical() {
			wantCanonical(t, value.Bytes, AppendNested)
		}
		return nil
	})
	return fmt.Sprintf("%s%#v", &all, err)
}

func wantCanonical(t *testing.T, text []byte, parse func(dst, src []byte) ([]byte, []string, error)) {
	t.Helper()
	spaced := append([]byte{text[0], ' '}, text[1:]...) // the parser then reads the outer level itself
	if got, inexact, err := parse(nil, spaced); err != nil || len(inexact) > 0 || string(got) != string(text) {
		t.Fatalf("%s is in an outline, but becomes %s, %q, %v", text, got, inexact, err)
	}
}

func compareWithoutOutline(t *testing.T, src string) {
	plain := Text{Bytes: []byte(src)}
	outlined := Outline(plain.Bytes)

	for _, s := range outlined.spans {
		wantCanonical(t, plain.Bytes[s.Start:s.End], Append)
		if got := outlined.ValueEnd(int(s.Start)); got != int(s.End) {
			t.Fatalf("%q: the value at %d ends at %d, want %d", src, s.Start, got, s.End)
		}
	}
	if got, want := describeMembers(t, outlined), describeMembers(t, plain); got != want {
		t.Fatalf("%q\n got %s\nwant %s", src, got, want)
	}

	var got, want string
	gotErr := EachOutlinedElement(plain.Bytes, func(element Text) error {
		got += string(element.Bytes) + describeMembers(t, element)
		return nil
	})
	wantErr := EachElement(plain.Bytes, func(raw []byte) error {
		want += string(raw) + describeMembers(t, Text{Bytes: raw})
		return nil
	})
	if got != want || fmt.Sprintf("%#v", gotErr) != fmt.Sprintf("%#v", wantErr) {
		t.Fatalf("%q\n got %s, %v\nwant %s, %v", src, got, gotErr, want, wantErr)
	}
}

var outlinedTexts = []string{
	`{"event":"order.created","data":{"items":[{"sku":"A-1","name":"é\"]}","price":9.5}],"tags":[]},"id":"a"}`,
	`[{"data":{"note":"long enough for an outline"}},` + "\n" + `{"data":{"note":"and this is the second one"}}]`,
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

func TestDataOfACompactEventNeedsNoSecondReading(t *testing.T) {
	event := `{"event":"order.created","data":` + string(order(2000)) + "}"

	events := []Text{Outline([]byte(event))}
	err := EachOutlinedElement([]byte("[ "+event+",\n"+event+"]"), func(element Text) error {
		events = append(events, element)
		return nil
	})
	if err != nil || len(events) != 3 {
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
