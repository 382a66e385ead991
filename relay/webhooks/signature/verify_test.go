package signature

import (
	"fmt"
	"strings"
	"testing"

	"github.com/omnisales/edgerelay/relay"
)

func formAndKey(t testing.TB, s relay.Signature, secret string) (*Form, *Key) {
	form, err := Parse(&s)
	if err != nil {
		t.Fatal(err)
	}
	key, err := form.Key(secret)
	if err != nil {
		t.Fatal(err)
	}
	return form, key
}

// readLines returns the claim of header lines, as AppendHeaders writes them.
func readLines(form *Form, lines string) *Claim {
	return new(form.Read(func(name string) []byte {
		_, rest, _ := strings.Cut("\r\n"+lines, "\r\n"+name+": ")
		value, _, _ := strings.Cut(rest, "\r\n")
		return []byte(value)
	}))
}

func readableSignatures() (all []relay.Signature) {
	for _, name := range Presets() {
		if name != None {
			all = append(all, relay.Signature{Preset: name})
		}
	}

	for header, content := range map[string]string{
		"{id}:{timestamp}:{signature}":             "{id}{timestamp}{body}",
		"{signature}.{timestamp}":                  "{body}{timestamp}",
		"{signature}/{timestamp}":                  "{body}{timestamp}",
		"ts={time};h1={signatures:;h1=}":           "{time}:{body}",
		"{time}:{signature}":                       "{time}:{body}",
		`event="{event}", signature="{signature}"`: "{event}\n{body}",
	} {
		for _, encoding := range []string{"hex", "base64"} {
			all = append(all, relay.Signature{
				Headers: map[string]string{"S": header}, Content: content, Encoding: encoding, Algorithm: "hmac-sha512",
			})
		}
	}
	return all
}

// Whatever a form signs, it verifies, and nothing else. No header makes it panic.
func FuzzVerify(f *testing.F) {
	for i, header := range []string{"", "t", "t=,v1=", "v1, v1,", "::", "t=99999999999999999999,v1=00"} {
		for n := range 10 {
			f.Add(fmt.Appendf(nil, `{"n":%d}`, n), uint32(i*300_000_000), header)
		}
	}

	f.Fuzz(func(t *testing.T, body []byte, at uint32, header string) {
		m := &Message{ID: "evt_1", Event: "order.created", Timestamp: int64(at), Body: body}
		for _, s := range readableSignatures() {
			form, key := formAndKey(t, s, "c2VjcmV0")
			_, other := formAndKey(t, s, "b3RoZXIx")
			lines := string(form.AppendHeaders(nil, m, key, nil))

			c := readLines(form, lines)
			if !c.Verify(body, key) || c.Verify(body, other) || c.Verify([]byte(string(body)+" "), key) {
				t.Errorf("wrong result for %s", lines)
			}
			if signedAt, signed := c.SignedAt(); signed && signedAt.Unix() != m.Timestamp {
				t.Errorf("%s was signed at %s", lines, signedAt)
			}

			invented := form.Read(func(string) []byte { return []byte(header) })
			if invented.Verify(body, key) {
				t.Errorf("%q is valid", header)
			}
		}
	})
}

func TestListOfSignaturesMayHaveOtherItems(t *testing.T) {
	form, key := formAndKey(t, relay.Signature{Preset: "stripe"}, "whsec_1")
	good := fmt.Sprintf("%x", key.Sum([]byte("17.{}")))
	fill := strings.NewReplacer("GOOD", good, "UPPER", strings.ToUpper(good), "BAD", strings.Repeat("0", 64))

	for header, want := range map[string]bool{
		"t=17,v1=GOOD,v0=BAD":        true,
		"t=17,v0=BAD,v1=BAD,v1=GOOD": true,
		"v1=GOOD, t=17":              true,
		"secret=9,t=17,v1=UPPER":     true,
		"t=17,v1=BAD,v0=GOOD":        false,
		"t=17,v1=GOOD00":             false,
		"t=17,v1=GOODx":              false,
		"t=18,v1=GOOD":               false,
		"t=17,v1=":                   false,
		"v1=GOOD":                    false,
	} {
		if got := readLines(form, "Stripe-Signature: "+fill.Replace(header)).Verify([]byte("{}"), key); got != want {
			t.Errorf("%s: %v", header, got)
		}
	}
}

func TestPluginsReplaceOnlyHeadersThatAreNotSigned(t *testing.T) {
	for preset, replaceable := range map[string]int{"shopify": 2, "github": 2, "svix": 0, "stripe": 0} {
		form, err := Parse(&relay.Signature{Preset: preset})
		if err != nil {
			t.Fatal(err)
		}
		key, err := form.Key("c2VjcmV0")
		if err != nil {
			t.Fatal(err)
		}

		m := &Message{ID: "evt_1", Event: "shop.orders.create", Timestamp: 1, Body: []byte("{}")}
		for _, name := range form.Headers() {
			m.Headers = append(m.Headers, [2]string{strings.ToLower(name), "from a plugin"})
		}

		lines := string(form.AppendHeaders(nil, m, key, nil))
		if strings.Count(lines, "from a plugin") != replaceable || !readLines(form, lines).Verify(m.Body, key) {
			t.Errorf("%s: %s", preset, lines)
		}
	}
}
