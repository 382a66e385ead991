// Package webhook signs and verifies deliveries. Receivers need only Verifier; the gateway uses the rest. The package
// depends on the standard library only, starts no goroutines, and is safe for concurrent use.
//
// By default a delivery is signed twice. X-Webhook-Signature is the hex HMAC-SHA256 of the body, and its key is the
// whole secret string. webhook-signature follows Standard Webhooks 1.0 (https://www.standardwebhooks.com). It is a list
// of signatures of "id.timestamp.body": "v1," and a base64 HMAC-SHA256, whose key is the decoded secret, and "v1a," and
// a base64 Ed25519 signature, if the webhook asks for it.
package webhook

import (
	"crypto/hmac"
	"crypto/sha256"
	"encoding/base64"
	"encoding/hex"
	"errors"
	"hash"
	"io"
	"log/slog"
	"strconv"
	"strings"
	"sync"
)

const secretPrefix = "whsec_"

// Limits of the number of bytes that a secret encodes.
const (
	MinSecretBytes = 24
	MaxSecretBytes = 64
)

// Secret is a webhook's shared secret. It prints as "whsec_[redacted]". Only Reveal returns the secret.
type Secret struct {
	text   string
	byText sync.Pool // *state whose key is the whole string
	byKey  sync.Pool // *state whose key is the decoded bytes
}

// state is an HMAC with buffers. It is reused so that signing allocates no memory.
type state struct {
	mac hash.Hash
	sum [sha256.Size]byte
	num [24]byte
}

// ParseSecret parses "whsec_" followed by the base64 of 24 to 64 bytes. Its errors never contain the secret.
func ParseSecret(s string) (*Secret, error) {
	encoded, ok := strings.CutPrefix(s, secretPrefix)
	if !ok {
		return nil, errors.New(`a secret begins with "whsec_"`)
	}
	key, err := base64.StdEncoding.DecodeString(encoded)
	if err != nil {
		return nil, errors.New(`a secret is "whsec_" and standard base64 with padding`)
	}
	if len(key) < MinSecretBytes || len(key) > MaxSecretBytes {
		return nil, errors.New(`a secret is "whsec_" and the base64 of 24 to 64 bytes`)
	}
	secret := &Secret{text: s}
	secret.byText.New = func() any { return &state{mac: hmac.New(sha256.New, []byte(s))} }
	secret.byKey.New = func() any { return &state{mac: hmac.New(sha256.New, key)} }
	return secret, nil
}

// NewSecret generates a secret of 32 random bytes.
func NewSecret(random io.Reader) (*Secret, error) {
	var key [32]byte
	if _, err := io.ReadFull(random, key[:]); err != nil {
		return nil, err
	}
	return ParseSecret(secretPrefix + base64.StdEncoding.EncodeToString(key[:]))
}

// Reveal returns the secret itself.
func (s *Secret) Reveal() string { return s.text }

// String does not return the secret.
func (*Secret) String() string { return "whsec_[redacted]" }

// GoString does not return the secret.
func (s *Secret) GoString() string { return s.String() }

// LogValue does not return the secret.
func (s *Secret) LogValue() slog.Value { return slog.StringValue(s.String()) }

// MarshalText does not return the secret.
func (s *Secret) MarshalText() ([]byte, error) { return []byte(s.String()), nil }

// AppendHex appends the X-Webhook-Signature of a body: 64 hex digits.
func (s *Secret) AppendHex(dst, body []byte) []byte {
	st := s.byText.Get().(*state)
	st.mac.Reset()
	st.mac.Write(body)
	dst = hex.AppendEncode(dst, st.mac.Sum(st.sum[:0]))
	s.byText.Put(st)
	return dst
}

// AppendV1 appends "v1," and the signature of a message. timestamp is in unix seconds.
func (s *Secret) AppendV1(dst []byte, id string, timestamp int64, body []byte) []byte {
	st := s.byKey.Get().(*state)
	st.mac.Reset()
	io.WriteString(st.mac, id) // writing to a hash never fails
	st.mac.Write(append(strconv.AppendInt(append(st.num[:0], '.'), timestamp, 10), '.'))
	st.mac.Write(body)
	dst = append(dst, "v1,"...)
	dst = base64.StdEncoding.AppendEncode(dst, st.mac.Sum(st.sum[:0]))
	s.byKey.Put(st)
	return dst
}
