package api

import (
	"context"
	"crypto/sha256"
	"fmt"
	"io"
	"math/rand/v2"
	"regexp"
	"strconv"
	"time"

	"github.com/omnisales/edgerelay/relay"
	"github.com/omnisales/edgerelay/relay/canonical"
	"github.com/omnisales/edgerelay/relay/internal/state"
)

// IdempotencyStore stores the responses to requests with an Idempotency-Key. metadata.Changes implements it.
type IdempotencyStore interface {
	// ClaimIdempotencyKey returns nil if the key is new. A record without a status belongs to a request that was
	// started but not finished.
	ClaimIdempotencyKey(ctx context.Context, a state.IdempotencyRecord) (*state.IdempotencyRecord, error)
	// StoreResponse stores the response. With status 0 it releases the key.
	StoreResponse(ctx context.Context, a *state.IdempotencyRecord) error
}

const (
	maxBareKey       = 255
	maxQuotedKey     = 1024 // the length of strings that RFC 9651 requires parsers to support
	retryUnknownTime = 5 * time.Second
)

var errLongKey = relay.Invalid("Idempotency-Key",
	fmt.Sprintf("must be at most %d bytes, or %d ASCII characters in double quotes", maxBareKey, maxQuotedKey))

// quotedKey matches the form of the IETF draft: a String of RFC 9651, which may be followed by parameters.
var quotedKey = regexp.MustCompile(`^("(?:[ !#-\[\]-~]|\\["\\])+")(?:;.*)?$`)

// idempotencyKey returns the header Idempotency-Key as it was sent, and the key in it. They differ if the key is quoted.
func (r *request) idempotencyKey() (header, key string, err error) {
	header = string(r.Request.Header.Peek("Idempotency-Key"))
	key, limit := header, maxBareKey
	if quoted := quotedKey.FindStringSubmatch(header); quoted != nil {
		key, _ = strconv.Unquote(quoted[1]) // Go has the same two escapes
		limit = maxQuotedKey
	}
	if len(key) > limit {
		return "", "", errLongKey
	}
	return header, key, nil
}

// withIdempotencyKey runs a POST request with an Idempotency-Key, or returns the stored response if the same request
// was completed before. A request that changed nothing releases the key. Publishing is excluded, because there the key
// is the event's id. So are dry runs, which have no audit record: their responses contain event data, which erasing the
// event would not remove.
func (r *request) withIdempotencyKey(do handlerFunc) error {
	if r.route.method != "POST" || r.route.keyIsEventID {
		return do(r)
	}
	header, key, err := r.idempotencyKey()
	if err != nil {
		return err
	}
	if key == "" || r.route.audit == "" || r.route.personal {
		return do(r)
	}
	a, err := r.claimKey(header, key)
	if err != nil {
		return err
	}
	if a.Status != 0 {
		return r.replayResponse(a)
	}
	if err := r.retryUnknown(do); err != nil {
		return r.releaseKey(a, err)
	}
	a.Status = r.Response.StatusCode()
	if a.Body, err = r.opt.Keyring.Seal(r.opt.Random, r.Response.Body(), responseAAD(a)); err != nil {
		return err
	}
	return r.opt.Idempotency.StoreResponse(context.Background(), a)
}

// retryUnknown runs the request. If its outcome is unknown because a leader was lost, it retries for as long as an
// election takes. That is safe because the same seed leads to the same change. A client could not retry itself, because
// the key remains claimed for minutes.
func (r *request) retryUnknown(do handlerFunc) error {
	seed, deadline := *r.seededRandom, time.Now().Add(retryUnknownTime)
	for lost := error(nil); ; time.Sleep(retryUnknownTime / 20) {
		*r.seededRandom = seed
		err := do(r)
		switch e, ok := relay.AsError(err); {
		case lost == nil && *r.seededRandom == seed:
			return err // nothing was created from the seed, so a retry could repeat an effect
		case ok && e.Code == relay.CodeOutcomeUnknown:
			lost = err
		case lost == nil || err == nil:
			return err
		case !ok || e.Code != relay.CodeUnavailable:
			return lost // the first try may have succeeded and be the reason for this error
		}
		if time.Now().After(deadline) {
			return lost
		}
	}
}

// releaseKey releases the key and returns the error. If the outcome is unknown, the key remains claimed, so that a
// repeated request can determine the outcome.
func (r *request) releaseKey(a *state.IdempotencyRecord, failure error) error {
	if e, ok := relay.AsError(failure); !ok || e.Code == relay.CodeOutcomeUnknown {
		return failure
	}
	if err := r.opt.Idempotency.StoreResponse(context.Background(), a); err != nil {
		r.opt.Logger.Warn("failed to store the response for an Idempotency-Key", "request_id", r.requestID, "path", string(r.Path()), "error", err)
	}
	return failure
}

// claimKey claims the key. All random values of the request come from one seed, so a request that is repeated after a
// crash creates the same webhook or key. The seed is stored encrypted, because secrets derive from it.
func (r *request) claimKey(header, key string) (*state.IdempotencyRecord, error) {
	seed := [32]byte(randomBytes(r.opt.Random, 32))
	// Key and Request are digests of the bytes that were sent, because older nodes know nothing else.
	a := &state.IdempotencyRecord{Store: r.tenant, Key: r.keyDigest(header), Request: r.digest(r.PostBody())}
	if header == key {
		a.OtherKey = r.keyDigest(strconv.Quote(key))
	} else if !quotedKey.MatchString(key) { // such a key has no bare form
		a.OtherKey = r.keyDigest(key)
	}
	if body, mediaType, _ := r.payload(); mediaType == "application/json" { // the handler reports an error
		if fingerprint := canonical.Fingerprint(body); fingerprint != nil {
			a.Content = r.digest(fingerprint)
		}
	}
	var err error
	if a.Seed, err = r.opt.Keyring.Seal(r.opt.Random, seed[:], responseAAD(a)); err != nil {
		return nil, err
	}
	before, err := r.opt.Idempotency.ClaimIdempotencyKey(context.Background(), *a)
	if err != nil {
		return nil, err
	}
	if before != nil {
		a = before
		plain, err := r.opt.Keyring.Open(a.Seed, responseAAD(a))
		if err != nil {
			return nil, err
		}
		copy(seed[:], plain)
	}
	r.seededRandom = rand.NewChaCha8(seed)
	return a, nil
}

func (r *request) replayResponse(a *state.IdempotencyRecord) error {
	body, err := r.opt.Keyring.Open(a.Body, responseAAD(a))
	if err != nil {
		return err
	}
	r.SetStatusCode(a.Status)
	r.SetContentType("application/json")
	r.Response.Header.Set("Idempotent-Replayed", "true")
	r.SetBody(body)
	return nil
}

func (r *request) keyDigest(key string) []byte {
	if r.principal.Customer != "" { // customers choose their keys independently of each other
		key = "customer\x00" + r.principal.Customer + "\x00" + key
	}
	digest := sha256.Sum256([]byte(key))
	return digest[:16]
}

// digest identifies a request by its method, path with parameters, and body.
func (r *request) digest(body []byte) []byte {
	h := sha256.New()
	fmt.Fprintf(h, "%s %s\n", r.route.method, r.RequestURI())
	h.Write(body)
	return h.Sum(nil)[:16]
}

// responseAAD binds encrypted values to the tenant and the key.
func responseAAD(a *state.IdempotencyRecord) []byte {
	return fmt.Appendf(nil, "answer\x00%d\x00%x", a.Store, a.Key)
}

// random returns the source of the request's random ids and secrets.
func (r *request) random() io.Reader {
	if r.seededRandom != nil {
		return r.seededRandom
	}
	return r.opt.Random
}

// randomBytes returns n bytes of a source that never fails, as crypto/rand.Reader and ChaCha8.
func randomBytes(from io.Reader, n int) []byte {
	b := make([]byte, n)
	if _, err := io.ReadFull(from, b); err != nil {
		panic(fmt.Errorf("read randomness: %w", err))
	}
	return b
}
