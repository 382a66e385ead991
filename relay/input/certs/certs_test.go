package certs

import (
	"crypto"
	"crypto/ecdsa"
	"crypto/ed25519"
	"crypto/elliptic"
	"crypto/rand"
	"crypto/rsa"
	"crypto/x509"
	"crypto/x509/pkix"
	"encoding/pem"
	"errors"
	"math/big"
	"strings"
	"testing"
	"time"
)

func block(kind string, der []byte) string {
	return string(pem.EncodeToMemory(&pem.Block{Type: kind, Bytes: der}))
}

func selfSigned(t testing.TB, name string, key crypto.Signer) *x509.Certificate {
	t.Helper()
	template := &x509.Certificate{SerialNumber: big.NewInt(1), Subject: pkix.Name{CommonName: name}, NotBefore: time.Unix(0, 0), NotAfter: time.Unix(4_000_000_000, 0)}
	der, err := x509.CreateCertificate(rand.Reader, template, template, key.Public(), key)
	if err != nil {
		t.Fatal(err)
	}
	c, err := x509.ParseCertificate(der)
	if err != nil {
		t.Fatal(err)
	}
	return c
}

func ed(t testing.TB) ed25519.PrivateKey {
	t.Helper()
	_, key, err := ed25519.GenerateKey(rand.Reader)
	if err != nil {
		t.Fatal(err)
	}
	return key
}

func TestCertificatesAreParsedAsToolsWriteThem(t *testing.T) {
	key := ed(t)
	a, b := selfSigned(t, "a", key), selfSigned(t, "b", ed(t))
	one, two := block("CERTIFICATE", a.Raw), block("CERTIFICATE", b.Raw)
	pkcs8, err := x509.MarshalPKCS8PrivateKey(key)
	if err != nil {
		t.Fatal(err)
	}
	secret := block("PRIVATE KEY", pkcs8)
	for name, text := range map[string]string{
		"plain":                one + two,
		"openssl pkcs12":       "Bag Attributes\n    friendlyName: root\nsubject=CN = a\n" + one + "issuer=CN = b\n" + two + "\n\n",
		"openssl x509 -text":   "Certificate:\n    Data:\n        Serial Number: 1\n" + one + two,
		"byte order marks":     "\ufeff" + one + "\ufeff" + two,
		"Windows line ends":    strings.ReplaceAll("root:\n"+one+two, "\n", "\r\n"),
		"old Mac line ends":    strings.ReplaceAll(one+two, "\n", "\r"),
		"indented":             "  " + strings.ReplaceAll(one+two, "\n", "\n  "),
		"line ends as \\n":     strings.ReplaceAll(one+two, "\n", `\n`),
		"joined without a end": strings.TrimSpace(one) + two,
		"a key between":        one + secret + two,
		"a key first":          secret + one + two,
		"a damaged key":        one + strings.Replace(secret, "\n", "\n!", 1) + two,
		"old name":             block("X509 CERTIFICATE", a.Raw) + two,
		"openssl -trustout":    block("TRUSTED CERTIFICATE", append(a.Raw[:len(a.Raw):len(a.Raw)], 0x30, 0)) + two,
	} {
		got, err := Parse(text)
		if err != nil || Encode(got) != one+two {
			t.Errorf("%s: %d certificates, %v", name, len(got), err)
		}
	}
	for name, c := range map[string]struct{ text, want string }{
		"nothing":     {"", "has no certificate"},
		"words":       {"trust me", "has no certificate"},
		"only a key":  {secret, "has a private key, but no certificate"},
		"a request":   {block("CERTIFICATE REQUEST", a.Raw), "has a certificate request"},
		"DER":         {string(a.Raw), "is a certificate in DER, not PEM: convert it with openssl x509 -inform der"},
		"DER, a key":  {string(pkcs8), "is a private key in DER, not PEM: convert it with openssl pkey -inform der"},
		"PKCS #12":    {"\x30\x07\x02\x01\x03\x30\x02\x05\x00", "openssl pkcs12"},
		"cut off":     {one[:len(one)/2], "damaged"},
		"cut off 1st": {one[:len(one)/2] + "\n" + two, "damaged"},
		"cut off 2nd": {one + two[:len(two)/2], "damaged"},
		"not X.509":   {one + block("CERTIFICATE", []byte("hello")), "number 2"},
		"PKCS #7":     {block("PKCS7", []byte("hello")), "openssl pkcs7"},
	} {
		if got, err := Parse(c.text); err == nil || !strings.Contains(err.Error(), c.want) {
			t.Errorf("%s: %d certificates, %v, want %q", name, len(got), err, c.want)
		}
	}
}

// Go refuses negative serial numbers by default. But authorities have issued such certificates, and OpenSSL accepts
// them.
func TestNegativeSerialNumbersAreAccepted(t *testing.T) {
	der := selfSigned(t, "a", ed(t)).Raw
	at := strings.Index(string(der), "\x02\x01\x01") // the serial number 1
	negative := append(append(append([]byte{}, der[:at+2]...), 0x81), der[at+3:]...)
	got, err := Parse(block("CERTIFICATE", negative))
	if err != nil || got[0].SerialNumber.Sign() >= 0 {
		t.Errorf("%v", err)
	}
}

func TestSameCertificatesInAnyOrderAreEqual(t *testing.T) {
	one, two := block("CERTIFICATE", selfSigned(t, "a", ed(t)).Raw), block("CERTIFICATE", selfSigned(t, "b", ed(t)).Raw)
	for text, want := range map[string]bool{one + two: true, "root:\n" + two + one: true, one: false, one + one: false, "": false} {
		if Same(one+two, text) != want {
			t.Errorf("%q: want %v", text, want)
		}
	}
}

func TestPairFindsTheCertificateOfAKey(t *testing.T) {
	ec, err := ecdsa.GenerateKey(elliptic.P256(), rand.Reader)
	if err != nil {
		t.Fatal(err)
	}
	rs, err := rsa.GenerateKey(rand.Reader, 2048)
	if err != nil {
		t.Fatal(err)
	}
	sec1, err := x509.MarshalECPrivateKey(ec)
	if err != nil {
		t.Fatal(err)
	}
	pkcs8 := func(key any) string {
		text, err := EncodeKey(key)
		if err != nil {
			t.Fatal(err)
		}
		return text
	}
	other := ed(t)
	parameters := block("EC PARAMETERS", []byte{6, 8, 0x2a, 0x86, 0x48, 0xce, 0x3d, 3, 1, 7})
	encrypted := "-----BEGIN RSA PRIVATE KEY-----\nProc-Type: 4,ENCRYPTED\nDEK-Info: AES-128-CBC,00\n\nAAAA\n-----END RSA PRIVATE KEY-----\n"
	for name, c := range map[string]struct {
		key  crypto.Signer
		text string
		want error
	}{
		"PKCS #8":              {ec, pkcs8(ec), nil},
		"PKCS #1":              {rs, block("RSA PRIVATE KEY", x509.MarshalPKCS1PrivateKey(rs)), nil},
		"SEC 1":                {ec, block("EC PRIVATE KEY", sec1), nil},
		"openssl ecparam":      {ec, parameters + block("EC PRIVATE KEY", sec1), nil},
		"wrong name":           {ec, block("PRIVATE KEY", sec1), nil},
		"byte order mark":      {ec, "\ufeff" + pkcs8(ec), nil},
		"text, Windows":        {rs, strings.ReplaceAll("Key Attributes: <No Attributes>\n"+pkcs8(rs), "\n", "\r\n"), nil},
		"behind a certificate": {ec, block("CERTIFICATE", selfSigned(t, "x", other).Raw) + pkcs8(ec), nil},
		"second of two":        {ec, pkcs8(other) + pkcs8(ec), nil},
		"another's":            {ec, pkcs8(other), ErrMismatch},
		"none":                 {ec, parameters, ErrNoKey},
		"PKCS #8, encrypted":   {ec, block("ENCRYPTED PRIVATE KEY", []byte("x")), ErrEncrypted},
		"PKCS #1, encrypted":   {rs, encrypted, ErrEncrypted},
	} {
		leaf, issuer := selfSigned(t, "leaf", c.key), selfSigned(t, "issuer", ed(t))
		pair, err := Pair([]*x509.Certificate{issuer, leaf}, c.text)
		if !errors.Is(err, c.want) {
			t.Errorf("%s: %v, want %v", name, err, c.want)
		} else if err == nil && (pair.Leaf != leaf || string(pair.Certificate[0]) != string(leaf.Raw) || len(pair.Certificate) != 2) {
			t.Errorf("%s: the leaf is not first", name)
		}
	}
}

func TestTextsWithoutAUsableKeyAreRefused(t *testing.T) {
	certificate := selfSigned(t, "a", ed(t))
	for name, c := range map[string]struct{ text, want string }{
		"a certificate":        {block("CERTIFICATE", certificate.Raw), "has a certificate, but no private key"},
		"a certificate in DER": {string(certificate.Raw), "is a certificate in DER"},
		"a key of OpenSSH":     {block("OPENSSH PRIVATE KEY", []byte("openssh-key-v1")), "ssh-keygen -p -m PKCS8"},
	} {
		if err := CheckKey(c.text); err == nil || !strings.Contains(err.Error(), c.want) {
			t.Errorf("%s: %v, want %q", name, err, c.want)
		}
	}
}

// Encoding parsed certificates must give the same certificates and nothing else.
func FuzzParse(f *testing.F) {
	one := block("CERTIFICATE", selfSigned(f, "a", ed(f)).Raw)
	for _, s := range []string{one, "\ufeff" + one + "x" + one, strings.ReplaceAll(one, "\n", `\n`), one[:100], "-----BEGIN CERTIFICATE-----"} {
		f.Add(s)
	}
	f.Fuzz(func(t *testing.T, text string) {
		got, err := Parse(text)
		if err != nil {
			return
		}
		encoded := Encode(got)
		again, err := Parse(encoded)
		if err != nil || Encode(again) != encoded || strings.Contains(encoded, "PRIVATE") {
			t.Errorf("%q becomes %q, %v", text, encoded, err)
		}
	})
}
