package signature

import (
	"crypto/hmac"
	"crypto/sha256"
	"fmt"
	"hash"
	"strings"
	"testing"

	"github.com/omnisales/edgerelay/relay"
)

const (
	secret    = "whsec_MDEyMzQ1Njc4OWFiY2RlZjAxMjM0NTY3ODlhYmNkZWY="
	newSecret = "whsec_ZmVkY2JhOTg3NjU0MzIxMGZlZGNiYTk4NzY1NDMyMTA="
)

var message = &Message{ID: "order-1", Event: "order.created", Timestamp: 1737023400, Body: []byte(`{"id":"order-1","event":"order.created"}`)}

func mustParse(t testing.TB, s relay.Signature) *Form {
	t.Helper()
	f, err := Parse(&s)
	if err != nil {
		t.Fatal(err)
	}
	return f
}

func mustKey(t testing.TB, f *Form, secret string) *Key {
	t.Helper()
	k, err := f.Key(secret)
	if err != nil {
		t.Fatal(err)
	}
	return k
}

// The signatures were computed with the npm packages svix, stripe and @octokit/webhooks-methods, and with the HMAC of
// Node.js for the other systems.
func TestPresetsSignAsTheOtherSystems(t *testing.T) {
	for name, c := range map[string]struct{ alone, rotating []string }{
		"convoy": {
			[]string{"X-Convoy-Signature: t=1737023400,v1=d549a4929ebde8626fe94ff68c9b46c081168f291589187ece48b340da8863a2"},
			[]string{"X-Convoy-Signature: t=1737023400,v1=d549a4929ebde8626fe94ff68c9b46c081168f291589187ece48b340da8863a2" +
				",v1=ca21c12a34cb28252abc791166521832b3f098145cf9c70e705cd12a184039bd"},
		},
		"github": {
			[]string{
				"X-GitHub-Delivery: order-1",
				"X-GitHub-Event: order.created",
				"X-Hub-Signature-256: sha256=558e780fbd6c86987b0c8f39b1abf04d7c1d03641fee12178b417ed86824b609",
			}, nil,
		},
		"outpost": {
			[]string{
				"X-Outpost-Event-ID: order-1",
				"X-Outpost-Signature: v0=558e780fbd6c86987b0c8f39b1abf04d7c1d03641fee12178b417ed86824b609",
				"X-Outpost-Timestamp: 2025-01-16T10:30:00Z",
				"X-Outpost-Topic: order.created",
			},
			[]string{
				"X-Outpost-Event-ID: order-1",
				"X-Outpost-Signature: v0=558e780fbd6c86987b0c8f39b1abf04d7c1d03641fee12178b417ed86824b609" +
					",ec7201ed6b7afadda55df49dfce2b2ed7009c657bd5214c0d25a2c08973e1404",
				"X-Outpost-Timestamp: 2025-01-16T10:30:00Z",
				"X-Outpost-Topic: order.created",
			},
		},
		"shopify": {
			[]string{
				"X-Shopify-Hmac-Sha256: VY54D71shph7DI85savwTXwdA2Qf7hIXi0F+2Ggktgk=",
				"X-Shopify-Topic: order.created",
				"X-Shopify-Webhook-Id: order-1",
			}, nil,
		},
		"stripe": {
			[]string{"Stripe-Signature: t=1737023400,v1=fdcf0a3efef8b52472dd0c223b73fc7243425d4abe7f61c4ab3e2388f0bb2099"},
			[]string{"Stripe-Signature: t=1737023400,v1=fdcf0a3efef8b52472dd0c223b73fc7243425d4abe7f61c4ab3e2388f0bb2099" +
				",v1=9f0dec100fda0c371bc3e9ae6341e5b4a73d64de1419e43b1707584c8220a0ca"},
		},
		"svix": {
			[]string{
				"svix-id: order-1",
				"svix-signature: v1,CY+7xYcTTuaewH0+Jv+w9ItyPeiF6e4szXD/e2xrWr4=",
				"svix-timestamp: 1737023400",
			},
			[]string{
				"svix-id: order-1",
				"svix-signature: v1,CY+7xYcTTuaewH0+Jv+w9ItyPeiF6e4szXD/e2xrWr4= v1,DRdUMtCg4JGu3kHQhw/gCJPudkTTqcI0Qd320dP9sS8=",
				"svix-timestamp: 1737023400",
			},
		},
		None: {},
	} {
		t.Run(name, func(t *testing.T) {
			f := mustParse(t, relay.Signature{Preset: name})
			key, next := mustKey(t, f, secret), mustKey(t, f, newSecret)
			lines := func(list []string) string { return strings.Join(append(list, ""), "\r\n") }
			if got := string(f.AppendHeaders(nil, message, key, nil)); got != lines(c.alone) {
				t.Errorf("signed as\n%s", got)
			}
			if c.rotating == nil { // the form has room for one signature: it stays that with the old secret
				c.rotating = c.alone
			}
			if got := string(f.AppendHeaders(nil, message, key, next)); got != lines(c.rotating) {
				t.Errorf("while the secret is being rotated, signed as\n%s", got)
			}
		})
	}
	if len(Presets()) != 7 {
		t.Errorf("a preset is not tested: %v", Presets())
	}
}

func TestFormsOfOnesOwn(t *testing.T) {
	for name, c := range map[string]struct {
		signature relay.Signature
		secret    string
		want      string
	}{
		"only a header": {
			relay.Signature{Headers: map[string]string{"X-Shop": "sha256={signature}"}}, secret,
			"sha256=558e780fbd6c86987b0c8f39b1abf04d7c1d03641fee12178b417ed86824b609",
		},
		"SHA-512 in base64": {
			relay.Signature{Headers: map[string]string{"X-Shop": "{signature}"}, Algorithm: "hmac-sha512", Encoding: "base64"}, secret,
			"k8qUv6IcoSTypeocQhNWVuNfwu/TaUPG0EuzBmhGUR93ZyH40krGlDs59cwynJmCdYhFdX2lcxZ4TP9GnS2X4g==",
		},
		"a secret in hex": { // the bytes "key"
			relay.Signature{Headers: map[string]string{"X-Shop": "{signature}"}, Content: "The quick brown fox jumps over the lazy dog{body}", Algorithm: "hmac-sha1", SecretEncoding: "hex"}, "6b6579",
			"de7c9b85b8b78aa6bc8a7a36f70a90701c9db4d9",
		},
	} {
		t.Run(name, func(t *testing.T) {
			f, m := mustParse(t, c.signature), *message
			if strings.HasPrefix(c.signature.Content, "The") {
				m.Body = nil
			}
			if got := string(f.AppendHeaders(nil, &m, mustKey(t, f, c.secret), nil)); got != "X-Shop: "+c.want+"\r\n" {
				t.Error(got)
			}
		})
	}
}

func TestErrorsNameThePlace(t *testing.T) {
	headers := func(value string) relay.Signature {
		return relay.Signature{Headers: map[string]string{"X-Shop": value}}
	}
	for want, s := range map[string]relay.Signature{
		"signature.preset must be one of convoy, github, none, outpost, shopify, stripe, svix": {Preset: "paddle"},
		"signature.preset can't be combined with fields other than secret":                     {Preset: "svix", Encoding: "hex"},
		"signature.algorithm must be":                                                                                      {Algorithm: "md5"},
		"signature.encoding must be":                                                                                       {Encoding: "base32"},
		"signature.secret_encoding must be":                                                                                {SecretEncoding: "utf-8"},
		"signature.content must contain {body}":                                                                            {Content: "{id}"},
		"signature.content has an unknown placeholder at character 8":                                                      {Content: "{body}.{signature}"},
		"signature.headers must have a header with {signature}":                                                            headers("{id}"),
		"signature.headers.X-Shop has a brace without its counterpart at character 4":                                      headers("v1={signature"),
		"signature.headers.X-Shop has a brace without its counterpart at character 3":                                      headers("ä,}{signature}"),
		"signature.headers.X-Shop has an unknown placeholder at character 1; use {id}, {event}, {timestamp}, {time}, {sig": headers("{sig}"),
		"signature.headers.X-Shop has an unknown placeholder at character 2":                                               headers("={signatures}"),
		"signature.headers.X-Shop contains a control character":                                                            headers("{signature}\r\nX-Admin: 1"),
		"signature.headers.X Shop is not a valid HTTP header name":                                                         {Headers: map[string]string{"X Shop": "{signature}"}},
		"signature.headers.x-shop is there twice":                                                                          {Headers: map[string]string{"X-Shop": "{id}", "x-shop": "{signature}"}},
	} {
		if _, err := Parse(&s); err == nil || !strings.HasPrefix(err.Error(), "invalid: "+want) {
			t.Errorf("%v, want %s", err, want)
		}
	}
	f := mustParse(t, relay.Signature{Preset: "svix"})
	if _, err := f.Key("geheim!"); err == nil || strings.Contains(err.Error(), "geheim") {
		t.Errorf("a secret that is not in base64: %v", err)
	}
}

// countingHash counts the bytes that it hashes.
type countingHash struct {
	hash.Hash
	bytes *int
}

func (c countingHash) Write(p []byte) (int, error) {
	*c.bytes += len(p)
	return c.Hash.Write(p)
}

func TestTheBodyIsHashedOnceForEachKey(t *testing.T) {
	many := strings.Repeat("{signature}{signatures:,}", 15)
	f, hashed := mustParse(t, relay.Signature{Headers: map[string]string{"A": many, "B": many}}), 0
	f.algorithm = func() hash.Hash { return countingHash{sha256.New(), &hashed} }
	m := &Message{Body: make([]byte, 100_000)}
	f.AppendHeaders(nil, m, mustKey(t, f, secret), mustKey(t, f, newSecret))
	if hashed/len(m.Body) != 2 {
		t.Errorf("%d bytes were hashed", hashed)
	}
}

func TestRepeatedPlaceholdersAreAllFilledIn(t *testing.T) {
	f := mustParse(t, relay.Signature{
		Content: "{body}.{body}",
		Headers: map[string]string{"A": "{signature} {signatures:,}", "B": "{signatures:;}"},
	})
	sign := func(secret string) []byte {
		mac := hmac.New(sha256.New, []byte(secret))
		fmt.Fprintf(mac, "%s.%[1]s", message.Body)
		return mac.Sum(nil)
	}
	want := fmt.Sprintf("A: %x %[1]x,%x\r\nB: %[1]x;%x\r\n", sign(secret), sign(newSecret))
	if got := f.AppendHeaders(nil, message, mustKey(t, f, secret), mustKey(t, f, newSecret)); string(got) != want {
		t.Errorf("got %q, want %q", got, want)
	}
}
