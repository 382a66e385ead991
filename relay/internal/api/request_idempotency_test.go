package api

import (
	"context"
	"crypto/rand"
	"io"
	mathrand "math/rand/v2"
	"testing"
	"testing/synctest"
	"time"

	"github.com/valyala/fasthttp"

	"github.com/omnisales/edgerelay/relay"
	"github.com/omnisales/edgerelay/relay/internal/api/web"
	"github.com/omnisales/edgerelay/relay/internal/api/webtest"
	"github.com/omnisales/edgerelay/relay/internal/state/metastate"
)

// oneKey stores one response.
type oneKey struct{ kept *metastate.IdempotencyRecord }

func (k *oneKey) ClaimIdempotencyKey(context.Context, metastate.IdempotencyRecord) (*metastate.IdempotencyRecord, error) {
	return nil, nil
}

func (k *oneKey) StoreResponse(_ context.Context, a *metastate.IdempotencyRecord) error {
	k.kept = a
	return nil
}

// If the leader is lost during a request with an Idempotency-Key, the node itself retries. The client could not retry
// for five minutes, because the key remains claimed.
func TestRequestWithUnknownOutcomeIsRetried(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		responses := &oneKey{}
		opt := bareOptions()
		opt.Keyring = webtest.NewRequest(t).Node.Keyring
		opt.Random = rand.Reader
		opt.Idempotency = responses
		s := New(opt)

		r := s.newCall(&fasthttp.RequestCtx{})
		r.route = &route{method: "POST", audit: "webhook.create"}
		r.Header().Set("Idempotency-Key", "key")
		began, ids := time.Now(), map[[16]byte]int{}
		if err := r.withIdempotencyKey(func(r *web.Request) error {
			var id [16]byte
			if _, err := io.ReadFull(r.Random(), id[:]); err != nil {
				return err
			}
			ids[id]++
			switch since := time.Since(began); {
			case since < time.Second:
				return &relay.Error{Code: relay.CodeOutcomeUnknown}
			case since < 3*time.Second:
				return &relay.Error{Code: relay.CodeUnavailable}
			}
			return r.Succeed(201, "made")
		}); err != nil {
			t.Fatal(err)
		}
		if responses.kept == nil || responses.kept.Status != 201 || len(ids) != 1 {
			t.Errorf("kept %+v, made %d different things", responses.kept, len(ids))
		}
	})
}

// An error in the second try may be a consequence of the first, for example when that one reached a limit. So the
// outcome stays unknown. A request that creates nothing from the seed, such as a test or a resend, is not retried.
func TestFailedRetryLeavesTheOutcomeUnknown(t *testing.T) {
	for name, draws := range map[string]bool{"made by the seed": true, "sent": false} {
		t.Run(name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				r := &call{Request: &web.Request{SeededRandom: mathrand.NewChaCha8([32]byte{})}}
				times := 0
				err := r.retryUnknown(func(*web.Request) error {
					if draws {
						_ = r.SeededRandom.Uint64()
					}
					if times++; times > 1 {
						return &relay.Error{Code: relay.CodeConflict}
					}
					return &relay.Error{Code: relay.CodeOutcomeUnknown}
				})
				if e, ok := relay.AsError(err); !ok || e.Code != relay.CodeOutcomeUnknown || !draws && times > 1 {
					t.Errorf("made %d times: %v", times, err)
				}
			})
		})
	}
}
