package metadata_test

import (
	"slices"
	"testing"
	"time"

	"github.com/omnisales/edgerelay/relay"
	"github.com/omnisales/edgerelay/relay/internal/replica/replicatest"
	"github.com/omnisales/edgerelay/relay/internal/state/metastate"
)

// If the answer to a claimed Idempotency-Key is lost, the claim is repeated and the request runs.
func TestClaimIsRepeatedAfterALostAnswer(t *testing.T) {
	t.Parallel()
	replicatest.WithThreeNodes(t, func(r *replicatest.Cluster) {
		leads := r.MetaLeader()
		through := replicatest.NodeNames[(slices.Index(replicatest.NodeNames, leads)+1)%3]
		r.Net.Cut(leads, through)
		time.AfterFunc(4*time.Second, r.Net.Heal)
		before, err := r.Nodes[through].Service.Changes.ClaimIdempotencyKey(r.Context(), metastate.IdempotencyRecord{Tenant: 1, Key: []byte("key"), Request: []byte("request"), Seed: relay.Sealed{Nonce: []byte("first")}})
		if err != nil || before != nil {
			r.Errorf("%+v, %v", before, err)
		}
		r.WaitFor("the key can be claimed again", func() bool {
			_, err := r.Nodes[through].Service.Changes.ClaimIdempotencyKey(r.Context(), metastate.IdempotencyRecord{Tenant: 1, Key: []byte("key"), Request: []byte("request"), Seed: relay.Sealed{Nonce: []byte("first")}})
			return err == nil
		})
	})
}
