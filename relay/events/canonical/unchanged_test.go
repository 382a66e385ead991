package canonical

import (
	"fmt"
	"math"
	"strings"
	"testing"
)

// parse returns the result of a document as text. The parser copies nothing unchanged before the offset gaveUpAt.
func parse(src string, gaveUpAt int) string {
	p := &parser{src: []byte(src), depth: 8, gaveUpAt: gaveUpAt}
	if err := p.document(); err != nil {
		return fmt.Sprintf("%#v", err)
	}
	return fmt.Sprintf("%s %q", p.out, p.inexact)
}

func compareWithParser(t *testing.T, src string) {
	t.Helper()
	if got, want := parse(src, 0), parse(src, math.MaxInt); got != want {
		t.Fatalf("%q\n got %s\nwant %s", src, got, want)
	}
}

var canonicalTexts = []string{
	`[0,-1,10,0.5,-0.05,0.000001,123456789012345,1234567.12345678,true,false,null,[],{}]`,
	`{"a":{"a":1,"b":{}},"b":[{"a":""},{"a":"\"\\\b\f\n\r\t"}],"":"é€😀` + "\x7f\ufffd" + `","é":1,"è":2}`,
	`{"shipping_address_1":"longer than a word","shipping_address_2":[[[[[[[1]]]]]]]}`,
}

func TestCanonicalTextIsCopied(t *testing.T) {
	for _, src := range append(canonicalTexts, string(order(11))) {
		if p := (&parser{src: []byte(src), depth: 8}); !p.copyUnchanged() || string(p.out) != src {
			t.Errorf("%s: gave up at byte %d", src, p.gaveUpAt)
		}
	}
}

func TestCopyingChangesNoResult(t *testing.T) {
	const likely = "\x00\x1f \"\\/,:[]{}-+.01289aebEu\x80\xa8\xa9\xc3\xed\xff"
	for _, src := range canonicalTexts {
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
	for _, keys := range []int{maxQuickKeys - 1, maxQuickKeys} {
		var members strings.Builder
		for i := range keys {
			fmt.Fprintf(&members, `"k%d":0,`, i)
		}
		compareWithParser(t, `{`+members.String()+`"k0":0}`)
	}
}

func FuzzCopyingChangesNoResult(f *testing.F) {
	for _, src := range canonicalTexts {
		f.Add(src)
	}
	f.Fuzz(compareWithParser)
}
