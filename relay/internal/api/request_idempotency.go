package api

import (
	"context"
	"crypto/sha256"
	"fmt"
	"math/rand/v2"
	"strconv"
	"time"

	"github.com/omnisales/edgerelay/relay"
	"github.com/omnisales/edgerelay/relay/events/canonical"
	"github.com/omnisales/edgerelay/relay/internal/api/web"
	"github.com/omnisales/edgerelay/relay/internal/state/metastate"
)

// IdempotencyStore stores the responses to requests with an Idempotency-Key. metadata.Changes implements it.
type IdempotencyStore interface {
	// ClaimIdempotencyKey returns nil if the key is new. A record without a status belongs to a request that was
	// started but not finished.
	ClaimIdempotencyKey(ctx context.Context, a metastate.IdempotencyRecord) (*metastate.IdempotencyRecord, error)
	// StoreResponse stores the response. With status 0 it releases the key.
	StoreResponse(ctx context.Context, a *metastate.IdempotencyRecord) error
}

const retryUnknownTime = 5 * time.Second

// withIdempotencyKey runs a POST request with an Idempotency-Key, or returns the stored response if the same request
// was completed before. A request that changed nothing releases the key. Publishing is excluded, because there the key
// is the event's id. So are dry runs, which have no audit record: their responses contain event data, which erasing the
// event would not remove.
func (r *call) withIdempotencyKey(do handlerFunc) error {
	if r.route.method != "POST" || r.route.keyIsEventID {
		return do(r.Request)
	}
	header, key, err := r.IdempotencyKey()
	if err != nil {
		return err
	}
	if key == "" || r.route.audit == "" || r.route.personal {
		return do(r.Request)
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
	a.Body, err = r.opt.Keyring.Seal(r.opt.Random, r.Response.Body(), responseAAD(a))
	if err != nil {
		return err
	}
	return r.opt.Idempotency.StoreResponse(context.Background(), a)
}

// retryUnknown runs the request. If its outcome is unknown because a leader was lost, it retries for as long as an
// election takes. That is safe because the same seed leads to the same change. A client could not retry itself, because
// the key remains claimed for minutes.
func (r *call) retryUnknown(do handlerFunc) error {
	seed, deadline := *r.SeededRandom, time.Now().Add(retryUnknownTime)
	for lost := error(nil); ; time.Sleep(retryUnknownTime / 20) {
		*r.SeededRandom = seed
		err := do(r.Request)
		switch e, ok := relay.AsError(err); {
		case lost == nil && *r.SeededRandom == seed:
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
func (r *call) releaseKey(a *metastate.IdempotencyRecord, failure error) error {
	if e, ok := relay.AsError(failure); !ok || e.Code == relay.CodeOutcomeUnknown {
		return failure
	}
	if err := r.opt.Idempotency.StoreResponse(context.Background(), a); err != nil {
		r.opt.Logger.Warn("failed to store the response for an Idempotency-Key", "route", r.route.path, "error", err)
	}
	return failure
}

// claimKey claims the key. All random values of the request come from one seed, so a request that is repeated after a
// crash creates the same webhook or key. The seed is stored encrypted, because secrets derive from it.
func (r *call) claimKey(header, key string) (*metastate.IdempotencyRecord, error) {
	seed := [32]byte(web.RandomBytes(r.opt.Random, 32))
	// Key and Request are digests of the bytes that were sent.
	a := &metastate.IdempotencyRecord{Tenant: r.Tenant, Key: r.keyDigest(header), Request: r.digest(r.PostBody())}
	if header == key {
		a.OtherKey = r.keyDigest(strconv.Quote(key))
	} else if !web.QuotedKey.MatchString(key) { // such a key has no bare form
		a.OtherKey = r.keyDigest(key)
	}
	if body, mediaType, _ := r.Payload(); mediaType == "application/json" { // the handler reports an error
		if fingerprint := canonical.Fingerprint(body); fingerprint != nil {
			a.Content = r.digest(fingerprint)
		}
	}
	var err error
	a.Seed, err = r.opt.Keyring.Seal(r.opt.Random, seed[:], responseAAD(a))
	if err != nil {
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
	r.SeededRandom = rand.NewChaCha8(seed)
	return a, nil
}

func (r *call) replayResponse(a *metastate.IdempotencyRecord) error {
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

func (r *call) keyDigest(key string) []byte {
	if r.Principal.Customer != "" { // customers choose their keys independently of each other
		key = "customer\x00" + r.Principal.Customer + "\x00" + key
	}
	digest := sha256.Sum256([]byte(key))
	return digest[:16]
}

// digest identifies a request by its method, path with parameters, and body.
func (r *call) digest(body []byte) []byte {
	h := sha256.New()
	fmt.Fprintf(h, "%s %s\n", r.route.method, r.RequestURI())
	h.Write(body)
	return h.Sum(nil)[:16]
}

// responseAAD binds encrypted values to the tenant and the key.
func responseAAD(a *metastate.IdempotencyRecord) []byte {
	return fmt.Appendf(nil, "answer\x00%d\x00%x", a.Tenant, a.Key)
}
