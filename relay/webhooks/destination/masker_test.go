package destination

import (
	"fmt"
	"slices"
	"strings"
	"testing"

	"github.com/omnisales/edgerelay/relay"
)

func plainField(_ string, s relay.Sealed) ([]byte, error) { return s.Ciphertext, nil }

func testMasker() Masker {
	sealed := func(text string) relay.Sealed { return relay.Sealed{Ciphertext: []byte(text)} }
	return NewMasker(&relay.Webhook{
		URL:       "https://a.example/hooks/a1b2c3d4e5f6a7b8/new?key=open%2Fsesame&pin=4711&v=1&debug=true",
		Secret:    sealed("whsec_signing"),
		Signature: &relay.Signature{Secret: new(sealed("of-another-system"))},
		Auth:      &relay.Auth{User: "shop", Secret: sealed(`p"a<ß> word`)},
		Headers:   map[string]relay.Sealed{"X-Auth": sealed("Token t0ken-t0ken"), "Cookie": sealed("a=b; id=c00kie-c00kie")},
	}, plainField)
}

func TestSecretsAreMaskedInEveryEncoding(t *testing.T) {
	for text, want := range map[string]string{
		"Cannot POST /hooks/a1b2c3d4e5f6a7b8/new":                "Cannot POST /hooks/***",
		"no hook A1B2C3D4E5F6A7B8.":                              "no hook ***.",
		"/x?key=open%2Fsesame&pin=4711&v=1&debug=true":           "/x?***",
		"?key=open%2fsesame&amp;pin=4711&amp;v=1&amp;debug=true": "?***",
		"/login?next=%2Fx%3Fkey%3Dopen%252Fsesame":               "/login?next=%2Fx%3F***",
		`{"key":"open\/sesame","pin":"4711"}`:                    `{"key":"***","pin":"4711"}`,
		"<p>open&#x2F;sesame</p>":                                "<p>***</p>",
		`"p\"a\u003c\u00df\u003e word"`:                          `"***"`,
		"p&quot;a&lt;&szlig;&gt; word, p%22a%3C%C3%9F%3E+word":   "***, ***",
		"Basic c2hvcDpwImE8w58+IHdvcmQ=":                         "Basic ***",
		"Token t0ken-t0ken, t0ken-t0ken, c00kie-c00kie":          "***, ***, ***",
		"whsec_signing or of-another-system":                     "*** or ***",
	} {
		if got := testMasker().Text(text); got != want {
			t.Errorf("%s became %s, want %s", text, got, want)
		}
	}
}

func TestMaskedPathIsStillAPath(t *testing.T) {
	for path, want := range map[string]string{
		"":                    "",
		"/orders/7":           "/orders/7",
		"/orders/7?v=2":       "/orders/7?***",
		"/t0ken-t0ken/orders": "/***/orders",
		"/private/area/7":     "/***/7",
	} {
		if got := testMasker().With("/private/area").Path(path); got != want {
			t.Errorf("%s became %s, want %s", path, got, want)
		}
	}
}

// The webhook's own query comes between the two parts of a plugin's path.
func TestPathAndQueryOfASecretAreMaskedOnTheirOwn(t *testing.T) {
	if got := (Masker{}).With("/private/area?v=2").Text("/a/private/area?k=1&v=2"); got != "/a***?k=1&v=2" {
		t.Errorf("got %s", got)
	}
}

func TestOtherTextIsNotMasked(t *testing.T) {
	for _, text := range []string{`{"ok":true,"v":1,"order":147110}`, "/hooks/new of shop", `100% &amp; %zz \u12 & \`} {
		if got := testMasker().Text(text); got != text {
			t.Errorf("%s became %s", text, got)
		}
	}
}

func TestSecretAtTheEndOfATruncatedBodyIsMasked(t *testing.T) {
	d := &relay.AttemptDetails{ResponseBody: []byte("no hook a1b2c3d4e5f6a7b"), Truncated: true}
	if testMasker().Response(d); string(d.ResponseBody) != "no hook ***" {
		t.Errorf("%s", d.ResponseBody)
	}
}

func withHeaders(url string, values ...string) Masker {
	w := &relay.Webhook{URL: url, Headers: map[string]relay.Sealed{}}
	for i, value := range values {
		w.Headers[fmt.Sprint("X-", i)] = relay.Sealed{Ciphertext: []byte(value)}
	}
	return NewMasker(w, plainField)
}

func TestManyPartsDoNotDisplaceOtherSecrets(t *testing.T) {
	var query string
	var headers []string
	for i := range 130 {
		query += fmt.Sprintf("a&name=value-%03d&", i)
	}
	for i := range 50 {
		headers = append(headers, fmt.Sprintf("%sBearer token-%03d", query, i))
	}
	m := withHeaders("https://a.example/?"+query, headers...)
	for i := range headers {
		if got := m.Text(fmt.Sprintf("got token-%03d", i)); got != "got ***" {
			t.Error(got)
		}
	}
}

func TestCompressedBodyIsMaskedAsAWhole(t *testing.T) {
	for header, want := range map[[2]string]string{
		{"content-encoding", "gzip"}:                     Mask,
		{"Content-Encoding", strings.Repeat("br,", 3e3)}: Mask,
		{"Transfer-Encoding", "gzip, chunked"}:           Mask,
		{"Transfer-Encoding", "chunked"}:                 "body",
		{"Content-Encoding", "Identity"}:                 "body",
	} {
		d := &relay.AttemptDetails{ResponseHeaders: [][2]string{header}, ResponseBody: []byte("body")}
		if withHeaders("", "gzip").Response(d); string(d.ResponseBody) != want {
			t.Errorf("with %.30s the body is %s", header, d.ResponseBody)
		}
	}
}

func TestTextThatIsTooExpensiveToSearchIsMaskedAsAWhole(t *testing.T) {
	var headers []string
	for i := range 32 {
		headers = append(headers, fmt.Sprint(strings.Repeat("a", 100), i))
	}
	m := withHeaders("", headers...)
	if got := m.Text(strings.Repeat("a", 1000)); got != Mask {
		t.Error(got)
	}
	if text := strings.Repeat("an answer %25252541 ", 800); m.Text(text) != text {
		t.Error("an ordinary text is masked")
	}
}

func TestHeadersBeyondTheLimitAreLeftOut(t *testing.T) {
	long, short := [2]string{"X-Long", strings.Repeat("a", 5000)}, [2]string{"X-Short", "b"}
	d := &relay.AttemptDetails{ResponseHeaders: [][2]string{long, long, short}}
	if testMasker().Response(d); !slices.Equal(d.ResponseHeaders, [][2]string{long, short}) {
		t.Errorf("%.10s", d.ResponseHeaders)
	}
}

func TestOrdinaryAnswerIsKept(t *testing.T) {
	const body, date = `{"error":"order 1000 not found in 2026"}`, "Sat, 26 Dec 2026 20:00:00 GMT"
	headers := [][2]string{{"Date", date}, {"content-type", "application/json"}}
	d := &relay.AttemptDetails{ResponseHeaders: slices.Clone(headers), ResponseBody: []byte(body)}
	withHeaders("https://a.example/?on=error&store=1000", "2026", "Dec 2026", "application/json").Response(d)
	if string(d.ResponseBody) != body || !slices.Equal(d.ResponseHeaders, headers) {
		t.Errorf("%s %s", d.ResponseHeaders, d.ResponseBody)
	}
}

func TestShortPasswordIsMaskedAsAWord(t *testing.T) {
	m := NewMasker(&relay.Webhook{Auth: &relay.Auth{Secret: relay.Sealed{Ciphertext: []byte("4711")}}}, plainField)
	if got := m.Text("pin 4711, order 147110"); got != "pin ***, order 147110" {
		t.Error(got)
	}
}

func TestConfigValuesAreMaskedInACopyOfTheSteps(t *testing.T) {
	const config = `{"long_name":[{"key":"first\nsecond"}],"mode":"short"}`
	m := NewMasker(&relay.Webhook{Plugins: []relay.ChainEntry{{Config: []byte(config)}}}, plainField)
	steps := []relay.PluginStep{{Reason: "cut at first…", Logs: []relay.PluginLog{{Message: config}}}}
	got := m.Steps(steps)[0]
	if got.Reason != "cut at ***…" || got.Logs[0].Message != `{"long_name":[{"key":"***"}],"mode":"short"}` {
		t.Errorf("%+v", got)
	}
	if steps[0].Logs[0].Message != config {
		t.Error("the steps, which other deliveries share, were changed")
	}
}

func TestOnlyLongWordsOfAConfigTextAreSecrets(t *testing.T) {
	got := ConfigValues([]byte(`["small order from overseas","Bearer 0123456789abcdef","s3cr3t-key"]`))
	if want := []string{"0123456789abcdef", "s3cr3t-key"}; !slices.Equal(got, want) {
		t.Errorf("%q, want %q", got, want)
	}
}
