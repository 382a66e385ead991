package plugins

import (
	"crypto"
	"crypto/ecdsa"
	"crypto/ed25519"
	"crypto/rsa"
	"encoding/asn1"
	"encoding/json"
	"errors"
	"fmt"
	"math/big"
)

// The names of the algorithms in the Web Crypto API.
const (
	namePKCS1   = "RSASSA-PKCS1-v1_5"
	namePSS     = "RSA-PSS"
	nameECDSA   = "ECDSA"
	nameEd25519 = "Ed25519"
)

// subtleRequest is what crypto.subtle of a script wants done with a public or private key. The host keeps no keys, so
// every request brings its key as the script has imported it.
type subtleRequest struct {
	Operation  string `json:"operation"` // import, sign or verify
	Name       string `json:"name"`      // of the algorithm
	Format     string `json:"format"`    // of the key
	NamedCurve string `json:"namedCurve"`
	Hash       uint32 `json:"hash"`       // a key of algorithms
	SaltLength int    `json:"saltLength"` // in bytes
}

// subtleAnswer has an error, or the fields of the request's operation.
type subtleAnswer struct {
	Error string `json:"error,omitempty"`

	Type           string `json:"type,omitempty"` // public or private
	ModulusLength  int    `json:"modulusLength,omitempty"`
	PublicExponent []byte `json:"publicExponent,omitempty"`

	Signature []byte `json:"signature,omitempty"`
	Valid     bool   `json:"valid,omitempty"`
}

const (
	// maxSubtleInput limits a request and a key in bytes. A JWK may have certificates.
	maxSubtleInput = 32 << 10
	// fuelPerKeyByte is the price of decoding a request and a key.
	fuelPerKeyByte = 100
	// fuelPerRefusal is about what the largest key costs to read, because a key may be refused after it was read.
	fuelPerRefusal = 10_000_000
)

func subtle(c *invocation, stack []uint64) {
	request := c.memoryAt("subtle", stack[0], stack[1])
	key := c.memoryAt("subtle", stack[2], stack[3])
	data := c.memoryAt("subtle", stack[4], stack[5])
	signature := c.memoryAt("subtle", stack[6], stack[7])

	answer, err := c.answerSubtle(request, key, data, signature)
	if err != nil {
		c.spend(fuelPerRefusal)
		answer = subtleAnswer{Error: printable([]byte(err.Error()))}
	}

	text, _ := json.Marshal(answer) // cannot fail for this type
	stack[0] = c.copyOut("subtle", stack[8], stack[9], text)
}

func (c *invocation) answerSubtle(request, material, data, signature []byte) (answer subtleAnswer, err error) {
	if max(len(request), len(material)) > maxSubtleInput {
		return answer, fmt.Errorf("a key may have at most %d bytes", maxSubtleInput)
	}
	c.spend(int64(len(request)+len(material)) * fuelPerKeyByte)

	var r subtleRequest
	if err := json.Unmarshal(request, &r); err != nil {
		return answer, err
	}
	key, err := r.readKey(material)
	if err != nil {
		return answer, err
	}

	// The price is known only now. The limits of readKey keep the work so far short.
	price := priceOf(key.public)
	c.spend(price.read)

	switch r.Operation {
	case "import":
		answer = key.describe()
	case "sign":
		c.spend(price.sign)
		answer.Signature, err = c.sign(&r, key.private, data)
	case "verify":
		c.spend(price.verify)
		answer.Valid, err = c.verify(&r, key.public, data, signature)
	default:
		err = errors.New("the operation must be import, sign or verify")
	}
	return answer, err
}

// keyPrice is the fuel for the operations with a key, apart from hashing. BenchmarkSubtle shows the time per unit.
type keyPrice struct{ read, sign, verify int64 }

func priceOf(key crypto.PublicKey) keyPrice {
	switch key := key.(type) {
	case *rsa.PublicKey:
		// A multiplication takes quadratic time, and a signature needs one for each bit.
		bits := int64(key.N.BitLen())
		return keyPrice{read: bits * bits / 4, sign: bits * bits * bits / 1200, verify: bits * bits / 4}
	case *ecdsa.PublicKey:
		return curvePrices[key.Params().Name]
	}
	return ed25519Price
}

var ed25519Price = keyPrice{read: 150_000, sign: 200_000, verify: 400_000}

var curvePrices = map[string]keyPrice{
	"P-256": {read: 150_000, sign: 300_000, verify: 500_000},
	"P-384": {read: 1_000_000, sign: 2_500_000, verify: 4_000_000},
	"P-521": {read: 2_500_000, sign: 6_000_000, verify: 12_000_000},
}

// sign returns the signature of data. It has no randomness but that of the call, so the attempt log can repeat it.
func (c *invocation) sign(r *subtleRequest, key crypto.Signer, data []byte) ([]byte, error) {
	if key == nil {
		return nil, errors.New("a public key can't sign")
	}
	message, options, err := c.message(r, data)
	if err != nil {
		return nil, err
	}

	switch r.Name {
	case namePSS:
		signature, err := key.Sign(c.randomSource(), message, options)
		if errors.Is(err, rsa.ErrMessageTooLong) {
			return nil, errors.New("the key is too small for this hash and saltLength")
		}
		return signature, err
	case nameECDSA:
		return signECDSA(key.(*ecdsa.PrivateKey), message, options)
	}
	return key.Sign(nil, message, options)
}

// signECDSA signs by RFC 6979. As in the Web Crypto API, the result is r and s, each as long as a coordinate.
func signECDSA(key *ecdsa.PrivateKey, digest []byte, options crypto.SignerOpts) ([]byte, error) {
	der, err := key.Sign(nil, digest, options)
	if err != nil {
		return nil, err
	}
	var numbers struct{ R, S *big.Int }
	if _, err := asn1.Unmarshal(der, &numbers); err != nil {
		return nil, err
	}

	size := coordinateSize(key.Curve)
	return append(padded(numbers.R.Bytes(), size), padded(numbers.S.Bytes(), size)...), nil
}

func (c *invocation) verify(r *subtleRequest, key crypto.PublicKey, data, signature []byte) (bool, error) {
	message, options, err := c.message(r, data)
	if err != nil {
		return false, err
	}

	switch key := key.(type) {
	case *rsa.PublicKey:
		if pss, ok := options.(*rsa.PSSOptions); ok {
			return rsa.VerifyPSS(key, pss.Hash, message, signature, pss) == nil, nil
		}
		return rsa.VerifyPKCS1v15(key, options.HashFunc(), message, signature) == nil, nil
	case *ecdsa.PublicKey:
		size := coordinateSize(key.Curve)
		if len(signature) != 2*size {
			return false, nil
		}
		return ecdsa.Verify(key, message, number(signature[:size]), number(signature[size:])), nil
	}
	return ed25519.Verify(key.(ed25519.PublicKey), message, signature), nil
}

// message returns what an algorithm signs for data, and its options.
func (c *invocation) message(r *subtleRequest, data []byte) ([]byte, crypto.SignerOpts, error) {
	if r.Name == nameEd25519 {
		c.spend(2 * fuelPerHashedByte * int64(len(data))) // Ed25519 itself hashes the data, twice
		return data, crypto.Hash(0), nil
	}

	hash, ok := algorithms[r.Hash]
	if !ok {
		return nil, nil, errors.New("the hash must be SHA-1, SHA-256, SHA-384 or SHA-512")
	}
	digest := c.sum(hash.New(), data)
	if r.Name != namePSS {
		return digest, hash, nil
	}

	// Package rsa gives other meanings to lengths below 1, and allocates the salt before it checks the length.
	if r.SaltLength < 1 || r.SaltLength > maxRSABits/8 {
		return nil, nil, fmt.Errorf("saltLength must be from 1 to %d, such as the hash's %d", maxRSABits/8, hash.Size())
	}
	return digest, &rsa.PSSOptions{SaltLength: r.SaltLength, Hash: hash}, nil
}
