// Package certs reads certificates and private keys from PEM text.
//
// Text around the PEM blocks, a byte order mark, indentation, any line endings and blocks of other kinds are ignored. A
// damaged block is an error, so that no certificate gets lost without notice.
package certs

import (
	"bytes"
	"crypto"
	"crypto/tls"
	"crypto/x509"
	"encoding/asn1"
	"encoding/pem"
	"errors"
	"fmt"
	"regexp"
	"slices"
	"strings"
)

// Errors for a text that does not have the expected PEM block, or one that cannot be used.
var (
	ErrNoCertificate = errors.New("has no certificate in PEM (-----BEGIN CERTIFICATE-----…)")
	ErrNoKey         = errors.New("has no private key in PEM (-----BEGIN PRIVATE KEY-----…)")
	ErrEncrypted     = errors.New("is encrypted; remove its passphrase (openssl pkey -in key.pem)")
	ErrMismatch      = errors.New("doesn't belong to the certificate")
)

// Parse returns the certificates of a text, in order.
func Parse(text string) ([]*x509.Certificate, error) {
	found, err := blocks(text, func(kind string) bool {
		return kind == "CERTIFICATE" || kind == "X509 CERTIFICATE" || kind == "TRUSTED CERTIFICATE"
	})
	if err != nil {
		return nil, err
	}
	var out []*x509.Certificate
	for i, b := range found {
		der := b.Bytes
		if b.Type == "TRUSTED CERTIFICATE" { // from OpenSSL: the certificate, then the purposes that it is trusted for
			var first asn1.RawValue
			if _, err := asn1.Unmarshal(der, &first); err == nil {
				der = first.FullBytes
			}
		}
		c, err := x509.ParseCertificate(der)
		if err != nil {
			return nil, fmt.Errorf("has an invalid certificate (number %d): %w", i+1, err)
		}
		out = append(out, c)
	}
	switch {
	case len(out) > 0:
		return out, nil
	case strings.Contains(text, "-----BEGIN PKCS7-----"):
		return nil, errors.New("is in PKCS #7 format; convert it with openssl pkcs7 -print_certs")
	case strings.Contains(text, "CERTIFICATE REQUEST-----"):
		return nil, errors.New("has a certificate request; send the certificate that the CA issued for it")
	case HasKey(text):
		return nil, errors.New("has a private key, but no certificate; certificate and key may be swapped")
	}
	return nil, noPEM(text, ErrNoCertificate)
}

// CheckCertificates returns the error that Parse returns for a text.
func CheckCertificates(text string) error {
	_, err := Parse(text)
	return err
}

// CheckKey returns an error if a text has no private key that Pair can use.
func CheckKey(text string) error {
	_, err := parseKeys(text)
	return err
}

// Encode returns certificates as PEM.
func Encode(certificates []*x509.Certificate) string {
	var b strings.Builder
	for _, c := range certificates {
		_ = pem.Encode(&b, &pem.Block{Type: "CERTIFICATE", Bytes: c.Raw}) // a Builder has no errors
	}
	return b.String()
}

// Same reports whether two texts have the same certificates, in any order.
func Same(a, b string) bool {
	if a == b {
		return true
	}
	one, errOne := Parse(a)
	two, errTwo := Parse(b)
	for _, certificates := range [][]*x509.Certificate{one, two} {
		slices.SortFunc(certificates, func(a, b *x509.Certificate) int { return bytes.Compare(a.Raw, b.Raw) })
	}
	return errOne == nil && errTwo == nil && slices.EqualFunc(one, two, (*x509.Certificate).Equal)
}

// Pool returns a pool of trusted authorities with the certificates of a text.
func Pool(text string) (*x509.CertPool, error) {
	found, err := Parse(text)
	if err != nil {
		return nil, err
	}
	pool := x509.NewCertPool()
	for _, c := range found {
		pool.AddCert(c)
	}
	return pool, nil
}

// HasKey reports whether a text has a private key. The key may be encrypted or damaged.
func HasKey(text string) bool { return begin.MatchString(clean(text)) }

var begin = regexp.MustCompile(`(?m)^-----BEGIN [A-Z0-9 ]*PRIVATE KEY-----`)

// Pair returns the certificate that belongs to a private key in the text key, followed by the other certificates.
// Errors never contain the key.
func Pair(certificates []*x509.Certificate, key string) (tls.Certificate, error) {
	keys, err := parseKeys(key)
	if err != nil {
		return tls.Certificate{}, err
	}
	for _, k := range keys {
		public, _ := k.Public().(interface{ Equal(crypto.PublicKey) bool })
		at := slices.IndexFunc(certificates, func(c *x509.Certificate) bool { return public.Equal(c.PublicKey) })
		if at < 0 {
			continue
		}
		pair := tls.Certificate{Certificate: [][]byte{certificates[at].Raw}, PrivateKey: k, Leaf: certificates[at]}
		for i, c := range certificates {
			if i != at {
				pair.Certificate = append(pair.Certificate, c.Raw)
			}
		}
		return pair, nil
	}
	return tls.Certificate{}, ErrMismatch
}

// EncodeKey returns a private key as PEM (PKCS #8).
func EncodeKey(key crypto.PrivateKey) (string, error) {
	der, err := x509.MarshalPKCS8PrivateKey(key)
	if err != nil {
		return "", err
	}
	return string(pem.EncodeToMemory(&pem.Block{Type: "PRIVATE KEY", Bytes: der})), nil
}

func parseKeys(text string) ([]crypto.Signer, error) {
	found, err := blocks(text, func(kind string) bool { return strings.HasSuffix(kind, "PRIVATE KEY") })
	if err != nil {
		return nil, err
	}
	var out []crypto.Signer
	for _, b := range found {
		if strings.HasPrefix(b.Type, "ENCRYPTED") || strings.Contains(b.Headers["Proc-Type"], "ENCRYPTED") {
			return nil, ErrEncrypted
		}
		if strings.HasPrefix(b.Type, "OPENSSH") {
			return nil, errors.New("is a key of OpenSSH: convert it with ssh-keygen -p -m PKCS8")
		}
		k, err := parseKey(b.Bytes)
		if err != nil {
			return nil, err
		}
		out = append(out, k)
	}
	switch {
	case len(out) > 0:
	case strings.Contains(text, "CERTIFICATE-----"):
		return nil, errors.New("has a certificate, but no private key: are the files of the certificate and the key swapped?")
	default:
		return nil, noPEM(text, ErrNoKey)
	}
	return out, nil
}

// noPEM returns an error that explains what a text without PEM is, if it is a certificate or a key in binary form.
// Otherwise it returns other.
func noPEM(text string, other error) error {
	der := []byte(text)
	if _, err := x509.ParseCertificate(der); err == nil {
		return errors.New("is a certificate in DER, not PEM: convert it with openssl x509 -inform der")
	}
	if _, err := parseKey(der); err == nil {
		return errors.New("is a private key in DER, not PEM: convert it with openssl pkey -inform der")
	}
	var store struct { // PKCS #12
		Version   int
		Contents  asn1.RawValue
		Integrity asn1.RawValue `asn1:"optional"`
	}
	if _, err := asn1.Unmarshal(der, &store); err == nil && store.Version == 3 {
		return errors.New("is PKCS #12 (.pfx, .p12), not PEM: convert it with openssl pkcs12 -nodes")
	}
	return other
}

// parseKey tries all formats, because tools mix up the names of the PEM blocks.
func parseKey(der []byte) (crypto.Signer, error) {
	if k, err := x509.ParsePKCS8PrivateKey(der); err == nil {
		if signer, ok := k.(crypto.Signer); ok {
			return signer, nil
		}
	}
	if k, err := x509.ParsePKCS1PrivateKey(der); err == nil {
		return k, nil
	}
	if k, err := x509.ParseECPrivateKey(der); err == nil {
		return k, nil
	}
	return nil, errors.New("must be an RSA, ECDSA (P-256, P-384 or P-521) or Ed25519 private key in PEM")
}

// blocks returns the PEM blocks of the wanted kinds. It returns an error if one of them is damaged.
func blocks(text string, wanted func(kind string) bool) ([]*pem.Block, error) {
	var out []*pem.Block
	begun := 0
	rest := []byte(clean(text))
	for line := range bytes.Lines(rest) {
		if kind, ok := bytes.CutPrefix(bytes.TrimSuffix(line, []byte("-----\n")), []byte("-----BEGIN ")); ok && wanted(string(kind)) {
			begun++
		}
	}
	for {
		var b *pem.Block
		if b, rest = pem.Decode(rest); b == nil {
			break
		}
		if wanted(b.Type) {
			out = append(out, b)
		}
	}
	if len(out) < begun {
		return nil, errors.New("has a damaged PEM block; copy it again, from -----BEGIN to -----END")
	}
	return out, nil
}

// clean normalizes PEM text: it removes byte order marks and indentation, converts all line endings and written-out \n,
// and separates blocks of files that were joined without a line end.
func clean(text string) string {
	text = separators.Replace(text)
	var b strings.Builder
	for line := range strings.Lines(text) {
		b.WriteString(strings.TrimSpace(line))
		b.WriteByte('\n')
	}
	return b.String()
}

var separators = strings.NewReplacer("\ufeff", "", `\r\n`, "\n", `\n`, "\n", "\r\n", "\n", "\r", "\n", "----------BEGIN", "-----\n-----BEGIN")
