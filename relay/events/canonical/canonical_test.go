package canonical

import (
	"bufio"
	"bytes"
	"encoding/json"
	"errors"
	"fmt"
	"os"
	"slices"
	"strconv"
	"strings"
	"testing"
)

// An ECMAScript engine produced the test vectors: testdata/vectors.mjs.
func TestAppendMatchesECMAScript(t *testing.T) {
	file, err := os.Open("testdata/vectors.jsonl")
	if err != nil {
		t.Fatal(err)
	}
	defer file.Close()
	n := 0
	for lines := bufio.NewScanner(file); lines.Scan(); n++ {
		var raw struct{ Input, Output json.RawMessage }
		if err := json.Unmarshal(lines.Bytes(), &raw); err != nil {
			t.Fatal(err)
		}
		input, output := text(t, raw.Input), text(t, raw.Output)
		got, inexact, err := Append(nil, []byte(input))
		if err != nil || string(got) != output || len(inexact) > 0 {
			t.Errorf("%s\n got %s %v %v\nwant %s", input, got, inexact, err, output)
		}
	}
	if n < 100 {
		t.Errorf("only %d vectors", n)
	}
}

// text decodes a JSON string of the test vectors. They write a lone surrogate as an escaped escape sequence.
func text(t *testing.T, raw json.RawMessage) string {
	var s string
	if err := json.Unmarshal(raw, &s); err != nil {
		t.Fatal(err)
	}
	return s
}

func TestInexactNumbersKeepTheirDigits(t *testing.T) {
	in := `{"a":12345678901234567890,"b":[1e400,-1E400,0.1],"c":{"d":0.1234567890123456789,"e":9007199254740993,"f":1e-400,"g":123456789012345678},"h":1e99999999999999999999,"i":-1000000000000000000000}`
	out, inexact, err := Append(nil, []byte(in))
	if err != nil || string(out) != in {
		t.Errorf("got %s %v", out, err)
	}
	want := []string{"a", "b[0]", "b[1]", "c.d", "c.e", "c.f", "c.g", "h", "i"}
	if !slices.Equal(inexact, want) {
		t.Errorf("reported %q, want %q", inexact, want)
	}
	_, inexact, _ = Append(nil, []byte("["+strings.Repeat("1e400,", 50)+"1]"))
	if len(inexact) != maxInexact {
		t.Errorf("%d paths reported", len(inexact))
	}
}

func TestErrorsHavePathAndOffset(t *testing.T) {
	many := "{"
	for i := range 40 {
		many += `"k` + strconv.Itoa(i) + `":1,`
	}
	for in, want := range map[string]Error{
		`{"a":1,"a":2}`:             {7, "a", "is given twice"},
		`{"a":{"b":1,"\u0062":2}}`:  {12, "a.b", "is given twice"},
		`[{"x":[0,{"y":1,"y":1}]}]`: {16, "[0].x[1].y", "is given twice"},
		many + `"k7":0}`:            {len(many) + 7, "", `has the key "k7" twice`},
		"\xef\xbb\xbf{}":            {0, "", `starts with a byte order mark; save the file as "UTF-8 without BOM"`},
		"{\"a\":\"\xff\"}":          {6, "a", "is not valid UTF-8"},
		"{\"a\":\"\xed\xa0\x80\"}":  {6, "a", "is not valid UTF-8"},
	} {
		_, _, err := Append(nil, []byte(in))
		var e *Error
		if !errors.As(err, &e) || *e != want {
			t.Errorf("%q:\n got %+v\nwant %+v", in, err, want)
		}
	}
}

func TestSyntaxErrorsNameTheCause(t *testing.T) {
	for in, want := range map[string]Error{
		`{'a':1}`:                {1, "", "use double quotes, not single quotes"},
		`{"a":'x'}`:              {5, "a", "use double quotes, not single quotes"},
		`{“a”:1}`:                {1, "", `use straight double quotes ("), not typographic ones`},
		`{a:1}`:                  {1, "", "put the key in double quotes"},
		`{"a":x}`:                {5, "a", "put text in double quotes"},
		`{"a":tru}`:              {5, "a", "put text in double quotes"},
		`{"a":1,}`:               {7, "a", "remove the trailing comma"},
		`[1,]`:                   {3, "[1]", "remove the trailing comma"},
		`[1,,2]`:                 {3, "[1]", "remove the second comma"},
		`{"a":1 /* one */}`:      {7, "a", "remove the comment"},
		`{"a":1, // one` + "\n}": {8, "a", "remove the comment"},
		`{"a":None}`:             {5, "a", "write null, not None"},
		`{"a":True}`:             {5, "a", "write true, not True"},
		`{"a":NaN}`:              {5, "a", "write null, not NaN"},
		`{"a":01}`:               {6, "a", "a comma or } is missing"},
		`{"a":1 "b":2}`:          {7, "a", "a comma or } is missing"},
		`{"a":1.}`:               {7, "a", "write numbers like 12, -0.5 or 1e3"},
		`{"a":+1}`:               {5, "a", "write numbers like 12, -0.5 or 1e3"},
		`{"a":}`:                 {5, "a", "a value is missing"},
		`{"a" 1}`:                {5, "a", "a colon is missing after the key"},
		`{} {}`:                  {3, "", "remove the text after its end"},
		``:                       {0, "", "a value is missing"},
		`{"a":1,`:                {7, "a", "the closing } is missing"},
		`{"a":[1`:                {7, "a[0]", "the closing ] is missing"},
		`{"a":"x`:                {7, "a", "the closing quote of a string is missing"},
		`{"a":"C:\x"}`:           {8, "a", `write a backslash in a string as \\`},
		`{"a":"\u12G4"}`:         {6, "a", `write a backslash in a string as \\`},
		`{"a":"` + "\n" + `"}`:   {6, "a", `write a line break in a string as \n`},
		`{"a":"` + "\t" + `"}`:   {6, "a", `write this control character in a string as \t`},
	} {
		_, _, err := Append(nil, []byte(in))
		var e *Error
		want.Reason = "is not valid JSON: " + want.Reason
		if !errors.As(err, &e) || *e != want {
			t.Errorf("%q:\n got %+v\nwant %+v", in, err, want)
		}
	}
}

func TestNestingIsLimited(t *testing.T) {
	if _, _, err := Append(nil, []byte(strings.Repeat("[", 512)+strings.Repeat("]", 512))); err != nil {
		t.Error(err)
	}
	for _, open := range []string{"[", `{"a":`} {
		if _, _, err := Append(nil, []byte(strings.Repeat(open, 1_000_000))); err == nil || !strings.Contains(err.Error(), "512") {
			t.Errorf("%s: %.80v", open, err)
		}
	}
}

// The level around an event's data counts, because a plugin may return the data of any accepted event as its body.
func TestNestedValueHasOneLevelLess(t *testing.T) {
	deep := func(n int) []byte { return []byte(strings.Repeat("[", n) + strings.Repeat("]", n)) }
	data, _, err := AppendNested(nil, deep(MaxDepth-1))
	if err == nil {
		_, _, err = Append(nil, fmt.Appendf(nil, `{"data":%s}`, data))
	}
	if err != nil {
		t.Error(err)
	}
	if _, _, err := AppendNested(nil, deep(MaxDepth)); err == nil {
		t.Error("with the object around it this is nested 513 deep")
	}
}

func TestAppendKeepsDst(t *testing.T) {
	out, _, err := Append([]byte("before "), []byte(`{"a":1,"0":2}`))
	if err != nil || string(out) != `before {"0":2,"a":1}` {
		t.Errorf("got %s %v", out, err)
	}
	out, _, err = Append([]byte("before "), []byte(`{`))
	if err == nil || string(out) != "before " {
		t.Errorf("got %s %v", out, err)
	}
}

func TestEachMemberAndEachElement(t *testing.T) {
	var got []string
	err := EachMember([]byte(` { "a" : [1, {"x":"]}"}] , "\u0062":"q\"," ,"c":-1.5e3}`), func(k string, raw []byte) error {
		got = append(got, k+"="+string(raw))
		return nil
	})
	if want := []string{`a=[1, {"x":"]}"}]`, `b="q\","`, `c=-1.5e3`}; err != nil || !slices.Equal(got, want) {
		t.Errorf("%q %v", got, err)
	}
	n := 0
	if err := EachElement([]byte(`[{"a":1}, 2 ,"x"]`), func([]byte) error { n++; return nil }); err != nil || n != 3 {
		t.Errorf("%d %v", n, err)
	}
	stop := errors.New("stop")
	if err := EachElement([]byte(`[1,2]`), func([]byte) error { return stop }); err != stop {
		t.Errorf("got %v", err)
	}
	for _, in := range []string{``, `[]`, `{"a":1,"a":2}`, `{"a":1,"\u0061":2}`, `{"a":}`, `{"a":1 "b":2}`, `{"a":[}`, `{"a":1}x`, "{\"a\":\"\xff\"}", `{"a"`, `{"a":"`} {
		if err := EachMember([]byte(in), func(string, []byte) error { return nil }); err == nil {
			t.Errorf("%s was taken", in)
		}
	}
}

func TestEachMemberCanBeNested(t *testing.T) {
	var got []string
	err := EachMember([]byte(`{"a":{"b":1,"c":[2]},"d":{"e":3}}`), func(outer string, raw []byte) error {
		return EachMember(raw, func(inner string, _ []byte) error {
			got = append(got, outer+"."+inner)
			return nil
		})
	})
	if want := []string{"a.b", "a.c", "d.e"}; err != nil || !slices.Equal(got, want) {
		t.Errorf("%q %v", got, err)
	}
}

func FuzzAppend(f *testing.F) {
	for _, s := range []string{`{"a":1.0,"2":[true,null],"1":"\ud83d\ude00\ud800"}`, `[1e400,-0,0.1e-7,123456789012345678]`, `{"a":{"a":{}}}`, "\"\\u2028\x7f\""} {
		f.Add([]byte(s))
	}
	f.Fuzz(func(t *testing.T, src []byte) {
		out, _, err := Append(nil, src)
		if err != nil {
			if json.Valid(src) && len(src) > 0 {
				var e *Error
				if !errors.As(err, &e) {
					t.Errorf("%T", err)
				}
			}
			return
		}
		if !json.Valid(out) {
			t.Fatalf("%q became %q, which is not JSON", src, out)
		}
		again, _, err := Append(nil, out)
		if err != nil || !bytes.Equal(again, out) {
			t.Errorf("%q became %q, then %q %v", src, out, again, err)
		}
	})
}

func FuzzEachMember(f *testing.F) {
	f.Add([]byte(`{"event":"a.b","data":{"x":[1,"]"]}}`))
	f.Fuzz(func(t *testing.T, src []byte) {
		seen := map[string]bool{}
		err := EachMember(src, func(k string, raw []byte) error {
			if seen[k] || len(raw) == 0 {
				t.Errorf("key %q, value %q", k, raw)
			}
			seen[k] = true
			return nil
		})
		if _, _, bad := Append(nil, src); bad == nil && err != nil && src[bytes.IndexAny(src, "{[\"-0123456789tfn")] == '{' && !errors.Is(err, errLoneSurrogate) && !strings.Contains(err.Error(), "surrogate") {
			t.Errorf("%q is canonical JSON, but: %v", src, err)
		}
	})
}

// order returns an order.created event with the given number of items. 11 items make a kilobyte.
func order(items int) []byte {
	var b bytes.Buffer
	b.WriteString(`{"order_id":"ord_789","customer_id":"cus_456","customer_email":"customer@example.com","total":99.99,"currency":"USD","items":[`)
	for i := range items {
		if i > 0 {
			b.WriteByte(',')
		}
		b.WriteString(`{"product_id":"prod_123","product_name":"Widget","quantity":2,"price":49.99}`)
	}
	b.WriteString(`],"created_at":"2025-01-16T10:30:00Z"}`)
	return b.Bytes()
}

func BenchmarkAppend(b *testing.B) {
	for name, src := range map[string][]byte{"1KB": order(11), "100KB": order(1300)} {
		b.Run(name, func(b *testing.B) {
			dst := make([]byte, 0, len(src))
			b.SetBytes(int64(len(src)))
			b.ReportAllocs()
			for b.Loop() {
				var err error
				if dst, _, err = Append(dst[:0], src); err != nil {
					b.Fatal(err)
				}
			}
		})
	}
}

func TestADeepFieldIsRefusedWithItsOwnLimit(t *testing.T) {
	for _, n := range []int{MaxDepth, MaxDepth + 1, 2 * MaxDepth} {
		body := `{"data":` + strings.Repeat("[", n) + strings.Repeat("]", n) + "}"
		err := EachMember([]byte(body), func(_ string, raw []byte) error {
			_, _, err := AppendNested(nil, raw)
			return err
		})
		if err == nil || !strings.Contains(err.Error(), "deeper than 511 levels") {
			t.Errorf("%d levels: %v", n, err)
		}
	}
}
