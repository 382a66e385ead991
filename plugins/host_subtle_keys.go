package plugins

import (
	"crypto"
	"crypto/ecdsa"
	"crypto/ed25519"
	"crypto/elliptic"
	"crypto/rsa"
	"crypto/x509"
	"crypto/x509/pkix"
	"encoding/asn1"
	"encoding/base64"
	"encoding/json"
	"errors"
	"fmt"
	"math/big"
	"slices"
	"strings"
)

// The sizes of RSA keys. Package rsa has the lower limit. The upper one keeps an operation short, because no deadline
// can interrupt it.
const (
	minRSABits = 1024
	maxRSABits = 8192
)

var curves = map[string]elliptic.Curve{"P-256": elliptic.P256(), "P-384": elliptic.P384(), "P-521": elliptic.P521()}

// subtleKey is a key of a script.
type subtleKey struct {
	public  crypto.PublicKey
	private crypto.Signer // nil if the script has only the public key
}

// readKey decodes a key, and checks that it suits the request's algorithm.
func (r *subtleRequest) readKey(material []byte) (subtleKey, error) {
	decoded, err := r.decodeKey(material)
	if err != nil {
		return subtleKey{}, err
	}
	key := subtleKey{public: decoded}
	if private, ok := decoded.(crypto.Signer); ok {
		key = subtleKey{public: private.Public(), private: private}
	}

	var kind string
	var suits bool
	switch public := key.public.(type) {
	case *rsa.PublicKey:
		kind = "RSA"
		suits = r.Name == namePKCS1 || r.Name == namePSS
		err = checkModulus(public.N)
	case *ecdsa.PublicKey:
		kind = "ECDSA " + public.Params().Name
		suits = r.Name == nameECDSA && public.Curve == curves[r.NamedCurve]
	case ed25519.PublicKey:
		kind = nameEd25519
		suits = r.Name == nameEd25519
	default:
		kind = "another algorithm"
	}
	if !suits {
		return subtleKey{}, fmt.Errorf("the key is for %s, not %s", kind, strings.TrimSpace(r.Name+" "+r.NamedCurve))
	}
	return key, err
}

// decodeKey returns a public or private key of any algorithm.
func (r *subtleRequest) decodeKey(material []byte) (any, error) {
	switch r.Format {
	case "pkcs8":
		return decodePKCS8(material)
	case "spki":
		key, err := x509.ParsePKIXPublicKey(material)
		if err != nil {
			return nil, errors.New(`the key is not in the format spki, that of a "BEGIN PUBLIC KEY" file`)
		}
		return key, nil
	case "jwk":
		return decodeJWK(material)
	}

	if curve := curves[r.NamedCurve]; curve != nil {
		return ecdsa.ParseUncompressedPublicKey(curve, material)
	}
	if r.Name != nameEd25519 || len(material) != ed25519.PublicKeySize {
		return nil, errors.New("the format raw is for public keys of ECDSA, and those of Ed25519, which have 32 bytes")
	}
	return ed25519.PublicKey(material), nil
}

func (k subtleKey) describe() subtleAnswer {
	answer := subtleAnswer{Type: "public"}
	if k.private != nil {
		answer.Type = "private"
	}
	if public, ok := k.public.(*rsa.PublicKey); ok {
		answer.ModulusLength = public.N.BitLen()
		answer.PublicExponent = big.NewInt(int64(public.E)).Bytes()
	}
	return answer
}

var (
	oidRSA      = asn1.ObjectIdentifier{1, 2, 840, 113549, 1, 1, 1}
	errNotPKCS8 = errors.New(`the key is not in the format pkcs8, that of a "BEGIN PRIVATE KEY" file: ` +
		"convert it with openssl pkcs8 -topk8 -nocrypt")
)

func decodePKCS8(der []byte) (any, error) {
	var envelope struct {
		Version    int
		Algorithm  pkix.AlgorithmIdentifier
		PrivateKey []byte
	}
	if _, err := asn1.Unmarshal(der, &envelope); err != nil {
		return nil, errNotPKCS8
	}
	if !envelope.Algorithm.Algorithm.Equal(oidRSA) {
		return x509.ParsePKCS8PrivateKey(der)
	}

	// Package x509 would calculate with the numbers before their sizes are checked, which can take minutes.
	var numbers rsaNumbers
	if _, err := asn1.Unmarshal(envelope.PrivateKey, &numbers); err != nil {
		return nil, errNotPKCS8
	}
	return numbers.privateKey()
}

// rsaNumbers is RSAPrivateKey of RFC 8017.
type rsaNumbers struct {
	Version               int
	N                     *big.Int
	E                     int
	D, P, Q, Dp, Dq, Qinv *big.Int
}

func (n *rsaNumbers) privateKey() (*rsa.PrivateKey, error) {
	if err := checkModulus(n.N); err != nil {
		return nil, err
	}

	// The price of a signature assumes two primes of half the size. Some generators are a few bits off.
	largest := n.N.BitLen()/2 + 64
	for _, part := range []*big.Int{n.P, n.Q, n.Dp, n.Dq, n.Qinv} {
		if part.Sign() <= 0 || part.BitLen() > largest {
			return nil, errors.New("a private RSA key needs two primes of about the same size: p, q, dp, dq and qi")
		}
	}

	key := &rsa.PrivateKey{
		PublicKey:   rsa.PublicKey{N: n.N, E: n.E},
		D:           n.D,
		Primes:      []*big.Int{n.P, n.Q},
		Precomputed: rsa.PrecomputedValues{Dp: n.Dp, Dq: n.Dq, Qinv: n.Qinv},
	}
	key.Precompute()
	return key, key.Validate()
}

func checkModulus(n *big.Int) error {
	if bits := n.BitLen(); bits < minRSABits || bits > maxRSABits {
		return fmt.Errorf("an RSA key must have %d to %d bits, not %d", minRSABits, maxRSABits, bits)
	}
	return nil
}

// base64URL is a member of a JWK.
type base64URL []byte

func (b *base64URL) UnmarshalText(text []byte) (err error) {
	*b, err = base64.RawURLEncoding.DecodeString(strings.TrimRight(string(text), "="))
	return err
}

// decodeJWK decodes a key of RFC 7518 or RFC 8037.
func decodeJWK(text []byte) (any, error) {
	var k struct {
		Kty, Crv                        string
		N, E, D, P, Q, Dp, Dq, Qi, X, Y base64URL
	}
	if err := json.Unmarshal(text, &k); err != nil {
		return nil, errors.New("the numbers of a JWK must be strings in base64url")
	}
	isPrivate := len(k.D) > 0
	curve := curves[k.Crv]
	isEd25519 := k.Kty == "OKP" && k.Crv == nameEd25519

	switch {
	case k.Kty == "RSA":
		if e := number(k.E); e.BitLen() < 2 || e.BitLen() > 31 {
			return nil, errors.New("the JWK needs an exponent e, such as AQAB")
		}
		e := int(number(k.E).Int64())
		if !isPrivate {
			return &rsa.PublicKey{N: number(k.N), E: e}, nil
		}
		numbers := rsaNumbers{
			N: number(k.N), E: e, D: number(k.D),
			P: number(k.P), Q: number(k.Q), Dp: number(k.Dp), Dq: number(k.Dq), Qinv: number(k.Qi),
		}
		return numbers.privateKey()

	case k.Kty == "EC" && curve != nil:
		size := coordinateSize(curve)
		if isPrivate {
			return ecdsa.ParseRawPrivateKey(curve, padded(k.D, size))
		}
		const uncompressed = 4
		point := slices.Concat([]byte{uncompressed}, padded(k.X, size), padded(k.Y, size))
		return ecdsa.ParseUncompressedPublicKey(curve, point)

	case isEd25519 && len(k.D) == ed25519.SeedSize:
		return ed25519.NewKeyFromSeed(k.D), nil
	case isEd25519 && !isPrivate && len(k.X) == ed25519.PublicKeySize:
		return ed25519.PublicKey(k.X), nil
	}
	return nil, errors.New("the JWK must be a complete key of RSA, P-256, P-384, P-521 or Ed25519")
}

func number(bigEndian []byte) *big.Int { return new(big.Int).SetBytes(bigEndian) }

func coordinateSize(curve elliptic.Curve) int { return (curve.Params().BitSize + 7) / 8 }

// padded returns a big-endian number with leading zeros up to size bytes.
func padded(bigEndian []byte, size int) []byte {
	return append(make([]byte, max(size-len(bigEndian), 0), size), bigEndian...)
}
