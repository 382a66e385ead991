package partitionstate

import (
	"bytes"
	"math/rand/v2"
	"testing"

	"github.com/omnisales/edgerelay/cluster/testseed"
)

// appendLower returns the same as bytes.ToLower for any text, also for failures whose lower case has another length.
func TestLowerCaseIsThatOfTheStandardLibrary(t *testing.T) {
	rng := rand.New(rand.NewPCG(testseed.New(t), 0))
	pieces := []string{"A", "Z", "@", "[", "`", "a", "z", "{", "0", `\"`, "ORDER_", "É", "ß", "İ", "\u212a", "Ⱥ", "日本", "😀", "\x00", "\x7f", "\xff"}
	var buf []byte
	for range 2000 {
		var s []byte
		for range rng.IntN(30) {
			s = append(s, pieces[rng.IntN(len(pieces))]...)
		}
		if buf = appendLower(buf[:0], s); !bytes.Equal(buf, bytes.ToLower(s)) {
			t.Fatalf("%q became %q, want %q", s, buf, bytes.ToLower(s))
		}
	}
}

func TestTextIsFoundAsItStandsInJSON(t *testing.T) {
	for _, c := range []struct {
		text, data string
		found      bool
	}{
		{"ord_4711", `{"order":"ORD_4711"}`, true},
		{"ÉMILE", `{"name":"Émile"}`, true},
		{`say "hi"`, `{"note":"Say \"Hi\""}`, true},
		{"two\nlines", `{"note":"two\nlines"}`, true},
		{`"total":5`, `{"total":5}`, true},
		{"ord_4712", `{"order":"ord_4711"}`, false},
	} {
		if found := NewTextMatcher(c.text).In([]byte(c.data)); found != c.found {
			t.Errorf("%q in %s: %v", c.text, c.data, found)
		}
	}
}
