package certs

import (
	"crypto"
	"crypto/ecdsa"
	"crypto/rsa"
	"errors"
	"fmt"
)

// The sizes of RSA keys for JWTs. RFC 7518 demands the minimum. The maximum limits the time for a signature.
const (
	minRSABits = 2048
	maxRSABits = 8192
)

var curveAlgorithms = map[string][]string{"P-256": {"ES256"}, "P-384": {"ES384"}, "P-521": {"ES512"}}

// JWTKey returns the first private key of a text, and the algorithms with which it can sign a JWT, the most common one
// first. Errors never contain the key.
func JWTKey(text string) (key crypto.Signer, algorithms []string, err error) {
	keys, err := parseKeys(text)
	if err != nil {
		return nil, nil, err
	}

	switch key := keys[0].(type) {
	case *rsa.PrivateKey:
		if bits := key.N.BitLen(); bits < minRSABits || bits > maxRSABits {
			return nil, nil, fmt.Errorf("has %d bits; use an RSA key of %d to %d bits", bits, minRSABits, maxRSABits)
		}
		algorithms = []string{"RS256", "RS384", "RS512", "PS256", "PS384", "PS512"}
	case *ecdsa.PrivateKey:
		algorithms = curveAlgorithms[key.Params().Name]
	}

	if algorithms == nil {
		return nil, nil, errors.New("must be an RSA or ECDSA (P-256, P-384 or P-521) private key")
	}
	return keys[0], algorithms, nil
}
