package destination

import (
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
		Headers:   map[string]relay.Sealed{"X-Auth": sealed("Token t0ken-t0ken"), "Cookie": sealed("a=b; id=c00kie")},
	}, plainField)
}

func TestSecretsAreMaskedInEveryEncoding(t *testing.T) {
	for text, want := range map[string]string{
		"Cannot POST /hooks/a1b2c3d4e5f6a7b8/new":                "Cannot POST /hooks/***",
		"no hook A1B2C3D4E5F6A7B8.":                              "no hook ***.",
		"/x?key=open%2Fsesame&pin=4711&v=1&debug=true":           "/x?***",
		"?key=open%2fsesame&amp;pin=4711&amp;v=1&amp;debug=true": "?***",
		"/login?next=%2Fx%3Fkey%3Dopen%252Fsesame":               "/login?next=%2Fx%3F***",
		`{"key":"open\/sesame","pin":"4711"}`:                    `{"key":"***","pin":"***"}`,
		"<p>open&#x2F;sesame</p>":                                "<p>***</p>",
		`"p\"a\u003c\u00df\u003e word"`:                          `"***"`,
		"p&quot;a&lt;&szlig;&gt; word, p%22a%3C%C3%9F%3E+word":   "***, ***",
		"Basic c2hvcDpwImE8w58+IHdvcmQ=":                         "Basic ***",
		"Token t0ken-t0ken, t0ken-t0ken, c00kie":                 "***, ***, ***",
		"whsec_signing or of-another-system":                     "*** or ***",
	} {
		if got := testMasker().Text(text); got != want {
			t.Errorf("%s became %s, want %s", text, got, want)
		}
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

func TestSecretsOfManyPartsAreSearchedWithinALimit(t *testing.T) {
	var query strings.Builder
	for i := range 1000 {
		query.WriteString("name=value" + strings.Repeat("x", i) + "&")
	}
	if m := (Masker{}).With(query.String(), "last-value"); len(m.secrets) > maxSecrets || m.Text("last-value") != Mask {
		t.Errorf("%d secrets are searched, and the last value becomes %s", len(m.secrets), m.Text("last-value"))
	}
}
