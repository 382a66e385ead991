package webhook

import (
	"crypto/ed25519"
	"crypto/hmac"
	"encoding/base64"
	"errors"
	"net/http"
	"strconv"
	"strings"
	"time"
)

// Verify returns one of these errors for a request that must not be processed. Respond with status 401.
var (
	ErrNoSignature = errors.New("the request carries no signature in the header webhook-signature")
	ErrSignature   = errors.New("no signature of the request matches")
	ErrTimestamp   = errors.New("the timestamp is missing or too far from now")
)

// DefaultTolerance is the maximum difference between a request's timestamp and the current time.
const DefaultTolerance = 5 * time.Minute

// Verifier checks that a request came from the gateway. Secrets has the webhook's secret, or both secrets during a
// rotation. PublicKey is for v1a signatures.
type Verifier struct {
	Secrets   []*Secret
	PublicKey ed25519.PublicKey
	Tolerance time.Duration    // DefaultTolerance if 0
	Now       func() time.Time // time.Now if nil
}

// Verify checks a request's Standard Webhooks headers and its unparsed body. It ignores X-Webhook-Signature, which
// doesn't cover the timestamp and so stays valid in an old request.
func (v *Verifier) Verify(h http.Header, body []byte) error {
	list := h.Get("webhook-signature")
	if list == "" {
		return ErrNoSignature
	}

	at, err := v.timestamp(h.Get("webhook-timestamp"))
	if err != nil {
		return err
	}
	return v.match(list, h.Get("webhook-id"), at, body)
}

func (v *Verifier) timestamp(value string) (int64, error) {
	at, err := strconv.ParseInt(value, 10, 64)
	if err != nil {
		return 0, ErrTimestamp
	}
	now, tolerance := time.Now, v.Tolerance
	if v.Now != nil {
		now = v.Now
	}
	if tolerance == 0 {
		tolerance = DefaultTolerance
	}
	// Compare in seconds, because the difference of two arbitrary timestamps can overflow a Duration.
	if n, t := now().Unix(), int64(tolerance/time.Second); at < n-t || at > n+t {
		return 0, ErrTimestamp
	}
	return at, nil
}

func (v *Verifier) match(list, id string, at int64, body []byte) error {
	for _, signature := range strings.Fields(list) {
		switch scheme, encoded, _ := strings.Cut(signature, ","); scheme {
		case "v1":
			for _, s := range v.Secrets {
				if hmac.Equal(s.AppendV1(nil, id, at, body), []byte(signature)) {
					return nil
				}
			}
		case "v1a":
			raw, err := base64.StdEncoding.DecodeString(encoded)
			if err == nil && len(v.PublicKey) == ed25519.PublicKeySize && ed25519.Verify(v.PublicKey, message(id, at, body), raw) {
				return nil
			}
		}
	}
	return ErrSignature
}
