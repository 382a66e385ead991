package keyrotation_test

import (
	"crypto/rand"
	"errors"
	"fmt"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"go.uber.org/goleak"

	"github.com/omnisales/edgerelay/cluster/longtest"
	"github.com/omnisales/edgerelay/relay"
	"github.com/omnisales/edgerelay/relay/internal/access"
	"github.com/omnisales/edgerelay/relay/internal/replica/peer"
	"github.com/omnisales/edgerelay/relay/internal/replica/replicatest"
	"github.com/omnisales/edgerelay/relay/internal/state/metastate"
)

func TestMain(m *testing.M) { goleak.VerifyTestMain(m) }

// seal creates a webhook through a node. Its secret is its id, encrypted with the current key of the node.
func seal(r *replicatest.Cluster, n *replicatest.Node, id string) {
	r.Helper()
	w := replicatest.NewWebhook(id)
	var err error
	if w.Secret, err = n.SecretFile.Keyring.Seal(rand.Reader, []byte(id), access.FieldAAD(w.Tenant, id, "secret")); err != nil {
		r.Fatal(err)
	}
	r.WaitFor("the webhook is created", func() bool {
		_, err := n.Service.Changes.PutWebhook(r.Context(), w)
		return err == nil
	})
}

// checkReadable checks that every running node can decrypt the secrets of all webhooks.
func checkReadable(r *replicatest.Cluster, when string, ids []string) {
	r.Helper()
	for _, name := range r.Up() {
		n := r.Nodes[name]
		for _, id := range ids {
			w := n.Registry.Find(1, id)
			if w == nil {
				r.Errorf("%s: %s does not have the webhook %s", when, name, id)
				continue
			}
			plain, err := n.SecretFile.Keyring.Open(w.Secret, access.FieldAAD(w.Tenant, id, "secret"))
			if err != nil || string(plain) != id {
				r.Errorf("%s: %s reads the secret of %s as %q, %v", when, name, id, plain, err)
			}
		}
	}
}

// A rotation is interrupted at each of its writes. After each interruption every node reads the secrets that any node
// has written, also after a restart, and the next rotation completes.
func TestInterruptedRotationLeavesSecretsReadable(t *testing.T) {
	t.Parallel()
	replicatest.WithThreeNodes(t, func(r *replicatest.Cluster) {
		var ids []string
		add := func(what string) {
			for _, name := range replicatest.NodeNames {
				ids = append(ids, what+" by "+name)
				seal(r, r.Nodes[name], ids[len(ids)-1])
			}
		}
		add("before")
		for fails := int32(1); ; fails++ {
			var writes atomic.Int32
			for _, n := range r.Nodes {
				n.SecretFile.FailWrites(func() error {
					if writes.Add(1) == fails {
						return errors.New("disk full")
					}
					return nil
				})
			}
			when := fmt.Sprint("interrupted at write ", fails)
			by := r.Nodes[replicatest.NodeNames[fails%3]]
			var err error
			r.WaitFor("a rotation that writes", func() bool { // the cluster may have no leader after a restart
				_, err = by.Service.KeyRotation.Rotate(r.Context())
				return err == nil || writes.Load() > 0
			})
			if writes.Load() < fails {
				if err != nil || fails != 7 {
					r.Errorf("rotated with %d writes: %v", writes.Load(), err)
				}
				break
			}
			if err == nil {
				r.Errorf("%s: no error", when)
			}
			checkReadable(r, when, ids)
			add(when)
			checkReadable(r, when, ids)
			restarted := replicatest.NodeNames[(fails+1)%3]
			r.Nodes[restarted].Stop(r)
			r.Restart(restarted)
			r.Ready()
			checkReadable(r, when+", after a restart", ids)
		}
		checkReadable(r, "after a rotation", ids)
		current := r.Nodes["n1"].SecretFile.Keyring.ID()
		for name, n := range r.Nodes {
			if n.SecretFile.Keyring.ID() != current {
				r.Errorf("%s encrypts with another key", name)
			}
			for _, id := range ids {
				if used := n.Registry.Find(1, id).KeyIDs(); !slices.Equal(used, []string{current}) {
					r.Errorf("%s: the webhook %s needs the keys %v", name, id, used)
				}
			}
		}
	})
}

// afterRotation is when the old key can be removed.
const afterRotation = 5 * time.Minute

// Rotations that begin at the same time through different nodes don't mix their keys.
func TestConcurrentRotations(t *testing.T) {
	t.Parallel()
	longtest.Skip(t)
	replicatest.WithThreeNodes(t, func(r *replicatest.Cluster) {
		ids := []string{"a", "b", "c"}
		for i, id := range ids {
			seal(r, r.Nodes[replicatest.NodeNames[i]], id)
		}
		var wg sync.WaitGroup
		for range 3 {
			for _, n := range r.Nodes {
				wg.Go(func() {
					if _, err := n.Service.KeyRotation.Rotate(r.Context()); err != nil && peer.CodeOf(err) != relay.CodeConflict {
						r.Error(err)
					}
				})
				wg.Go(func() {
					if _, err := n.Service.KeyRotation.Finish(r.Context()); err != nil && peer.CodeOf(err) != relay.CodeConflict {
						r.Error(err)
					}
				})
			}
			wg.Wait()
			checkReadable(r, "after concurrent rotations", ids)
			time.Sleep(afterRotation)
		}
		r.WaitFor("a rotation", func() bool {
			_, err := r.Nodes["n2"].Service.KeyRotation.Rotate(r.Context())
			return err == nil
		})
		checkReadable(r, "at the end", ids)
	})
}

// A rotation that was delayed for longer than its reservation goes on only if no other one has reserved the node since.
func TestDelayedRotationDoesNotReplaceNewerKeys(t *testing.T) {
	t.Parallel()
	longtest.Skip(t)
	replicatest.WithThreeNodes(t, func(r *replicatest.Cluster) {
		for i, c := range []struct {
			rotation string
			reserve  bool
			after    time.Duration
			refused  bool
		}{
			{rotation: "first", reserve: true},
			{rotation: "second", reserve: true, refused: true},
			{rotation: "first", after: 2 * time.Minute},
			{rotation: "second", reserve: true, after: 2 * time.Minute},
			{rotation: "first", refused: true},
			{rotation: "first", after: 2 * time.Minute, refused: true},
		} {
			time.Sleep(c.after)
			request := fmt.Appendf(nil, `{"rotation":%q,"reserve":%t}`, c.rotation, c.reserve)
			_, err := r.Nodes["n2"].Service.Metadata.Peers.Call(r.Context(), "n1", peer.MethodKeyRotation, request)
			if refused := peer.CodeOf(err) == relay.CodeConflict; refused != c.refused || !refused && err != nil {
				r.Errorf("request %d of the %s rotation: %v", i, c.rotation, err)
			}
		}
	})
}

// A node that stops waits for its rotation, which would otherwise use a closed database.
func TestRotationEndsBeforeItsNodeStops(t *testing.T) {
	t.Parallel()
	replicatest.WithThreeNodes(t, func(r *replicatest.Cluster) {
		n := r.Nodes["n1"]
		writing, ended := make(chan struct{}), make(chan struct{})
		n.SecretFile.FailWrites(func() error {
			close(writing) // the rotation ends before the second write
			time.Sleep(time.Minute)
			return nil
		})
		var err error
		go func() {
			defer close(ended)
			_, err = n.Service.KeyRotation.Rotate(r.Context())
		}()
		<-writing
		n.Stop(r)
		synctest.Wait()
		select {
		case <-ended:
			if err == nil {
				r.Error("the rotation went on")
			}
		default:
			r.Error("the rotation still runs")
		}
		<-ended
	})
}

// A rotation needs all nodes. The error names the one that is down, and nothing has changed.
func TestRotationNeedsAllNodes(t *testing.T) {
	t.Parallel()
	replicatest.WithThreeNodes(t, func(r *replicatest.Cluster) {
		before := r.Nodes["n1"].SecretFile.Keyring.Keys()
		r.Kill("n3")
		r.WaitFor("the rotation is refused", func() bool {
			_, err := r.Nodes["n1"].Service.KeyRotation.Rotate(r.Context())
			if err == nil {
				r.Fatal("it rotates without n3")
			}
			return strings.Contains(err.Error(), "node n3 can't be reached")
		})
		if after := r.Nodes["n1"].SecretFile.Keyring.Keys(); !slices.Equal(before, after) {
			r.Errorf("%d keys", len(after))
		}
	})
}

// A rotation is not a change of the webhook for its users: its times, its revision and the audit log stay as they are.
func TestRotationIsNoChangeByAUser(t *testing.T) {
	t.Parallel()
	replicatest.WithThreeNodes(t, func(r *replicatest.Cluster) {
		n := r.Nodes["n2"]
		seal(r, n, "w")
		before := *n.Registry.Find(1, "w")
		if webhooks, err := n.Service.KeyRotation.Rotate(r.Context()); err != nil || webhooks != 1 {
			r.Fatalf("%d webhooks, %v", webhooks, err)
		}
		after := n.Registry.Find(1, "w")
		if after.UpdatedAt != before.UpdatedAt || after.Revision != before.Revision || after.Secret.KeyID == before.Secret.KeyID {
			r.Errorf("%+v became %+v", before, after)
		}
		if err := n.Service.Changes.AuditLog(0, func(a *relay.Audit) bool { r.Errorf("recorded: %+v", a); return true }); err != nil {
			r.Error(err)
		}
	})
}

// The old key is removed once no stored response and no request in progress needs it.
func TestOldKeyIsRemovedWhenNothingNeedsIt(t *testing.T) {
	t.Parallel()
	longtest.Skip(t)
	replicatest.WithThreeNodes(t, func(r *replicatest.Cluster) {
		n := r.Nodes["n1"]
		seed, err := n.SecretFile.Keyring.Seal(rand.Reader, make([]byte, 32), nil)
		if err != nil {
			r.Fatal(err)
		}
		record := metastate.IdempotencyRecord{Tenant: 1, Key: []byte("key"), Request: []byte("request"), Seed: seed}
		if _, err := n.Service.Changes.ClaimIdempotencyKey(r.Context(), record); err != nil {
			r.Fatal(err)
		}
		wantRefusal := func(reason string) {
			r.Helper()
			if _, err := n.Service.KeyRotation.Finish(r.Context()); err == nil || !strings.Contains(err.Error(), reason) {
				r.Errorf("%v instead of %q", err, reason)
			}
		}
		for old := 1; old <= 2; old++ {
			if _, err := n.Service.KeyRotation.Rotate(r.Context()); err != nil || len(n.SecretFile.Keyring.Keys()) != 1+old {
				r.Errorf("%d keys after rotation %d, %v", len(n.SecretFile.Keyring.Keys()), old, err)
			}
		}
		wantRefusal("requests that began before the rotation may need it")
		time.Sleep(afterRotation)
		wantRefusal("responses to requests with an Idempotency-Key need it until ")
		r.ClockAhead.Store(int64(25 * time.Hour))
		r.WaitFor("the old keys are removed", func() bool {
			_, err := n.Service.KeyRotation.Finish(r.Context())
			return err == nil
		})
		for name, n := range r.Nodes {
			if keys := n.SecretFile.Keyring.Keys(); len(keys) != 1 {
				r.Errorf("%s has %d keys", name, len(keys))
			}
		}
	})
}
