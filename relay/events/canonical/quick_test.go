package canonical

import (
	"fmt"
	"math"
	"slices"
	"strings"
	"testing"
)

// parse returns the result of a document as text. The parser does not use the quick pass before the offset gaveUpAt.
func parse(src string, gaveUpAt int) string {
	p := &parser{src: []byte(src), depth: 8, gaveUpAt: gaveUpAt}
	if err := p.document(); err != nil {
		return fmt.Sprintf("%#v", err)
	}
	return fmt.Sprintf("%s %q", p.out, p.inexact)
}

func compareWithParser(t *testing.T, src string) {
	t.Helper()
	want := parse(src, math.MaxInt)
	if got := parse(src, 0); got != want {
		t.Fatalf("%q\n got %s\nwant %s", src, got, want)
	}
}

var canonicalTexts = []string{
	`[0,-1,10,0.5,-0.05,0.000001,123456789012345,1234567.12345678,true,false,null,[],{}]`,
	`{"a":{"a":1,"b":{}},"b":[{"a":""},{"a":"\"\\\b\f\n\r\t"}],"":"é€😀` + "\x7f\ufffd" + `","é":1,"è":2}`,
	`{"shipping_address_1":"longer than a word","shipping_address_2":[[[[[[[1]]]]]]]}`,
}

// rewrittenTexts are not canonical, but ordinary.
var rewrittenTexts = []string{
	"{\r\n\t\"a\" : [ 1 , { } , [\n] ],\n                   \"b\": {\"a\": \" \", \"b\": null }\n}",
	`{"a": "caf\u00e9 \/ \ud83d\ude00 \u0000", "b": [10.0, 0.50, -0.0, 0.0, 1e3, 0.30000000000000004]}`,
}

func TestOrdinaryTextNeedsOnlyTheQuickPass(t *testing.T) {
	for _, src := range slices.Concat(canonicalTexts, rewrittenTexts, []string{string(order(11))}) {
		if p := (&parser{src: []byte(src), depth: 8}); !p.tryQuick() {
			t.Errorf("%s: gave up at byte %d", src, p.gaveUpAt)
		}
		compareWithParser(t, src)
	}
}

// A number with an exponent is never short, so it goes through a double.
func TestShortNumbersAreWrittenLikeOthers(t *testing.T) {
	for _, whole := range []string{"0", "-0", "7", "-10", "100", "12345678"} {
		fractions := []string{"", ".0", ".000", ".5", ".050", ".000001", ".0000010", ".0000001", ".1234560"}
		for _, fraction := range fractions {
			number := whole + fraction
			want := parse(number+"e0", 0)
			if got := parse(number, 0); got != want {
				t.Errorf("%s becomes %s, want %s", number, got, want)
			}
		}
	}
}

func TestQuickPassChangesNoResult(t *testing.T) {
	const likely = "\x00\x1f\n\v \"\\/,:[]{}-+.01289aebEu\x80\xa8\xa9\xc3\xed\xff"
	for _, src := range slices.Concat(canonicalTexts, rewrittenTexts) {
		for at := range len(src) {
			compareWithParser(t, src[:at])
			compareWithParser(t, src[:at]+src[at+1:])
			for i := range len(likely) {
				compareWithParser(t, src[:at]+likely[i:i+1]+src[at:])
				compareWithParser(t, src[:at]+likely[i:i+1]+src[at+1:])
			}
		}
	}
	compareWithParser(t, `[[[[[[[[[]]]]]]]]]`)
	compareWithParser(t, `[9007199254740993]`)
	compareWithParser(t, `{"a longer key with é":1,"a longer key with \u00e9":2}`)
	compareWithParser(t, `{"a":1,"\u0031":2}`)
	compareWithParser(t, `[`+strings.Repeat(`{"a": [1.0, 9007199254740993]}, `, 2*maxInexact)+`0]`)
	for _, keys := range []int{maxQuickKeys - 1, maxQuickKeys} {
		var members strings.Builder
		for i := range keys {
			fmt.Fprintf(&members, `"k%d":0,`, i)
		}
		compareWithParser(t, `{`+members.String()+`"k0":0}`)
	}
}

func FuzzQuickPassChangesNoResult(f *testing.F) {
	for _, src := range slices.Concat(canonicalTexts, rewrittenTexts) {
		f.Add(src)
	}
	f.Fuzz(compareWithParser)
}
