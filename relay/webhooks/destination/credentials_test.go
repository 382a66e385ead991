package destination

import (
	"crypto/ed25519"
	"crypto/tls"
	"crypto/x509"
	"encoding/pem"
	"math/big"
	"strings"
	"testing"
	"time"

	"github.com/omnisales/edgerelay/relay"
)

func selfSigned(t *testing.T, seed byte) (certificate, key string) {
	private := ed25519.NewKeyFromSeed([]byte(strings.Repeat(string(rune(seed)), ed25519.SeedSize)))
	template := &x509.Certificate{SerialNumber: big.NewInt(1), NotBefore: time.Unix(0, 0), NotAfter: time.Unix(2_000_000_000, 0)}
	der, err := x509.CreateCertificate(nil, template, template, private.Public(), private)
	if err != nil {
		t.Fatal(err)
	}
	encoded, err := x509.MarshalPKCS8PrivateKey(private)
	if err != nil {
		t.Fatal(err)
	}
	return string(pem.EncodeToMemory(&pem.Block{Type: "CERTIFICATE", Bytes: der})), string(pem.EncodeToMemory(&pem.Block{Type: "PRIVATE KEY", Bytes: encoded}))
}

// An error names the field with the problem, and never contains the key.
func TestParseCredentialsNamesTheInvalidField(t *testing.T) {
	one, key := selfSigned(t, 'a')
	two, other := selfSigned(t, 'b')
	inner := strings.Split(key, "\n")[1]
	for name, c := range map[string]struct{ ca, certificate, key, field string }{
		"nothing":               {},
		"authorities":           {ca: one + two},
		"certificate":           {certificate: one, key: key},
		"chain":                 {ca: two, certificate: one + "\n" + two, key: key},
		"another's key":         {certificate: one, key: other, field: "tls.key"},
		"no key":                {certificate: one, field: "tls.key"},
		"no certificate":        {key: key, field: "tls.certificate"},
		"key as authority":      {ca: key, field: "tls.ca"},
		"key beside authority":  {ca: one + key},
		"key with certificate":  {certificate: one + key, key: key},
		"key only beside it":    {certificate: key + one},
		"leaf behind the other": {certificate: two + one, key: key},
		"much text around it":   {ca: strings.Repeat("Certificate:\n", 4000) + one},
		"too many":              {ca: strings.Repeat(one, 100), field: "tls.ca"},
		"words":                 {ca: "trust me", field: "tls.ca"},
		"broken authority":      {ca: strings.Replace(one, "M", "N", 1), field: "tls.ca"},
		"broken key":            {certificate: one, key: strings.Replace(key, inner, inner[:8], 1), field: "tls.key"},
		"certificate as key":    {certificate: one, key: one, field: "tls.key"},
		"key with a passphrase": {certificate: one, key: strings.ReplaceAll(key, "PRIVATE", "ENCRYPTED PRIVATE"), field: "tls.key"},
	} {
		got, err := ParseCredentials(c.ca, c.certificate, c.key)
		if c.field == "" {
			if err != nil || got.Expires.IsZero() != (c.certificate == "") || (got.Key != "") != (c.certificate != "") {
				t.Errorf("%s: %+v, %v", name, got, err)
			} else if strings.Contains(got.CA+got.Certificate, "PRIVATE") {
				t.Errorf("%s: a key would be shown", name)
			} else if _, err := tls.X509KeyPair([]byte(got.Certificate), []byte(got.Key)); err != nil && c.certificate != "" {
				t.Errorf("%s: earlier releases cannot use what is stored: %v", name, err)
			}
			continue
		}
		if e, ok := relay.AsError(err); !ok || e.Field != c.field || strings.Contains(e.Message, inner[8:]) {
			t.Errorf("%s: %v, want it of %s", name, err, c.field)
		}
	}
}
