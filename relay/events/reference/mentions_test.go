package reference

import (
	"strings"
	"testing"
	"unicode/utf8"

	"github.com/omnisales/edgerelay/relay/events/canonical"
)

func TestOnlyAWholeValueIsMentioned(t *testing.T) {
	const address = "neil@shop.co"
	for _, c := range []struct {
		value, data string
		want        bool
	}{
		{address, `{"a":[{"b":" Neil@Shop.co"}]}`, true},
		{address, `{"neil@shop.co":1}`, true},
		{address, `"Neil <neil@shop.co>"`, true},
		{address, `"oneil@shop.co,'neil@shop.co'"`, true},
		{address, `"Write to\nneil@shop.co."`, true},
		{address, `"{\"to\":\"neil@shop.co\"}"`, true},
		{address, `"o'neil@shop.co a.neil@shop.co a+neil@shop.co éneil@shop.co \neil@shop.co"`, false},
		{address, `"neil@shop.com neil@shop.co.uk neil@shop.co-op.org"`, false},
		{address, `"連絡先はneil@shop.coです"`, true},
		{address, `"{\"to\":\"\\u003cneil@shop.co\\u003e\"}"`, true},
		{address, `"{\"to\":\"Neil\\nneil@shop.co\"}"`, true},
		{"@", `"3 @ 5"`, false},
		{"7", `{"a":[7]}`, true},
		{"7", `{"7":70,"a":"7 days"}`, false},
	} {
		if NewValue(c.value).MentionedIn([]byte(c.data), nil) != c.want {
			t.Errorf("%+v", c)
		}
	}
}

func FuzzAddressIsMentionedInAnyText(f *testing.F) {
	f.Add("", "")
	f.Add(`İ\`, "\n'")
	f.Fuzz(func(t *testing.T, before, after string) {
		if !utf8.ValidString(before) || !utf8.ValidString(after) || strings.Contains(before+after, "@") {
			t.Skip()
		}

		for middle, want := range map[string]bool{"\nA@b.c ": true, "xa@b.c": false, "a@b.cx": false} {
			text := before + middle + after
			v := NewValue("a@b.c")
			if v.MentionedIn(canonical.AppendString(nil, text), nil) != want || v.MentionedIn(nil, []string{text}) != want {
				t.Errorf("%q: want %t", text, want)
			}
		}
	})
}
