package keyrotation_test

import (
	"crypto/rand"
	"slices"
	"testing"
	"time"

	"github.com/omnisales/edgerelay/cluster/clustertest"
	"github.com/omnisales/edgerelay/cluster/longtest"
	"github.com/omnisales/edgerelay/relay"
	"github.com/omnisales/edgerelay/relay/internal/access"
	"github.com/omnisales/edgerelay/relay/internal/replica/replicatest"
	"github.com/omnisales/edgerelay/relay/internal/state"
	"github.com/omnisales/edgerelay/relay/internal/state/metastate"
)

// masked is a webhook with a token in its URL, in its token URL, in its chain and in an older chain.
type masked struct {
	*replicatest.Cluster
	tokens    [4]string
	ordinal   uint32
	revisions []uint32
}

func config(token string) []relay.ChainEntry {
	return []relay.ChainEntry{{Name: "sign", OnError: relay.OnErrorRetry, Config: []byte(`{"token":"` + token + `"}`)}}
}

func putMasked(r *replicatest.Cluster) *masked {
	m := &masked{Cluster: r, tokens: [4]string{rand.Text(), rand.Text(), rand.Text(), rand.Text()}}
	n := r.Nodes["n1"]
	n.PushPlugin(r, "sign", replicatest.Module("sign", 100))
	seal(r, n, "w")
	for _, token := range m.tokens[2:] {
		w := m.change("n1", func(w *relay.Webhook) {
			w.URL, w.Plugins = "https://shop.example/"+m.tokens[0], config(token)
			w.Auth = &relay.Auth{Type: relay.AuthOAuth2, TokenURL: "https://id.example/?" + m.tokens[1]}
		})
		m.ordinal, m.revisions = w.Ordinal, append(m.revisions, w.Revision)
	}
	return m
}

func (m *masked) change(node string, apply func(*relay.Webhook)) (stored *relay.Webhook) {
	m.Helper()
	m.WaitFor("the webhook is changed", func() bool {
		w := *m.Nodes[node].Registry.Find(1, "w")
		apply(&w)
		var err error
		if m.Format < state.Format8 { // these releases stored URLs and configs in plain text
			result, err := m.Nodes[node].Service.Metadata.Propose(m.Context(), &metastate.PutWebhook{Webhook: &w})
			if err == nil {
				stored = result.Webhook
			}
			return err == nil
		}
		stored, err = m.Nodes[node].Service.Changes.PutWebhook(m.Context(), &w)
		return err == nil
	})
	return stored
}

// checkWhole checks that every node has all tokens in memory, and that the chains have kept their revisions.
func (m *masked) checkWhole() {
	m.Helper()
	for name, n := range m.Nodes {
		w := n.Registry.Find(1, "w")
		if w.URL != "https://shop.example/"+m.tokens[0] || w.Auth.TokenURL != "https://id.example/?"+m.tokens[1] ||
			w.Revision != m.revisions[1] || !slices.EqualFunc(w.Plugins, config(m.tokens[3]), metastate.SameChainEntry) {
			m.Errorf("%s has %+v", name, w)
		}
		for i, revision := range m.revisions {
			if c := n.Registry.Chain(m.ordinal, revision); len(c) != 1 || !metastate.SameChainEntry(c[0].Use, config(m.tokens[2+i])[0]) {
				m.Errorf("%s has the chain %+v at revision %d", name, c, revision)
			}
		}
	}
}

// onDisk returns how many of the tokens are readable in the files of a node.
func (m *masked) onDisk(node string) (n int) {
	for _, token := range m.tokens {
		n += min(1, len(clustertest.FilesWith(m.Nodes[node].FS, "data", token)))
	}
	return n
}

func (m *masked) waitPurged() {
	m.Helper()
	for _, name := range replicatest.NodeNames {
		m.WaitFor("no token is readable on "+name, func() bool { return m.onDisk(name) == 0 })
	}
}

// restart restarts nodes one after the other.
func (m *masked) restart(names ...string) {
	for _, name := range names {
		m.Nodes[name].Stop(m.Cluster)
		m.Restart(name)
		m.Ready()
	}
}

func TestPlainTextIsEncryptedAfterAnUpgrade(t *testing.T) {
	t.Parallel()
	replicatest.WithThreeNodesOf(t, state.Format7, func(r *replicatest.Cluster) {
		m := putMasked(r)
		if n := m.onDisk("n3"); n != 4 {
			r.Fatalf("the old node has %d tokens", n)
		}

		r.UpgradeTogether()
		m.waitPurged()
		m.checkWhole()
		m.restart(replicatest.NodeNames...)
		m.checkWhole()
	})
}

func TestPlainTextOfADeletedWebhookIsPurged(t *testing.T) {
	t.Parallel()
	replicatest.WithThreeNodesOf(t, state.Format7, func(r *replicatest.Cluster) {
		m := putMasked(r)
		if err := r.Nodes["n1"].Service.Changes.DeleteWebhook(r.Context(), 1, "w"); err != nil {
			r.Fatal(err)
		}
		r.UpgradeTogether()
		m.waitPurged()
	})
}

// stopBeforePurge restarts a node whose rows are all encrypted while its files have plain text, if there is one.
func (m *masked) stopBeforePurge() bool {
	for name, n := range m.Nodes {
		encrypted := false
		err := metastate.Secrets(n.Service.Metadata.View(), func(w *relay.Webhook) { encrypted = !access.HasPlainSecrets(w) })
		if err == nil && encrypted && m.onDisk(name) > 0 {
			m.restart(name)
			return true
		}
	}
	return false
}

func TestNodeThatStopsBeforeItsPurgeDoesItLater(t *testing.T) {
	t.Parallel()
	replicatest.WithThreeNodesOf(t, state.Format7, func(r *replicatest.Cluster) {
		m := putMasked(r)
		r.StartUpgraded()
		for try := 0; !m.stopBeforePurge(); try++ {
			if time.Sleep(time.Millisecond); try == 20_000 {
				r.Fatal("no node was between the encryption and its purge")
			}
		}
		m.waitPurged()
	})
}

// After a start, raft makes no snapshot before it has a leader. So the log can't be truncated yet.
func TestPurgeFailsWhileTheLogCannotBeTruncated(t *testing.T) {
	t.Parallel()
	replicatest.WithThreeNodesOf(t, state.Format7, func(r *replicatest.Cluster) {
		putMasked(r)
		for _, n := range r.Nodes {
			n.Stop(r)
		}
		r.Restart("n1")
		if err := r.Nodes["n1"].Service.Metadata.Raft().SecureDelete(r.Context(), nil); err == nil {
			r.Error("the purge succeeds")
		}
	})
}

// restartAllWith restarts all nodes at once, with a key and the newest command format.
func restartAllWith(r *replicatest.Cluster, key [access.KeySize]byte) {
	for _, n := range r.Nodes {
		n.Stop(r)
		n.SecretFile = replicatest.SecretFileWith(key)
	}

	r.Format = state.Format
	for _, name := range replicatest.NodeNames {
		r.Restart(name)
	}
	r.Ready()
}

// What a wrong key encrypts would be lost when the operator brings back the right one.
func TestWrongKeyEncryptsNothing(t *testing.T) {
	t.Parallel()
	replicatest.WithThreeNodesOf(t, state.Format7, func(r *replicatest.Cluster) {
		m := putMasked(r)
		right := r.Nodes["n1"].SecretFile.Keyring.Keys()[0]

		r.Format = state.Format
		restartWithForeignKey(r, replicatest.NodeNames...)
		wantNotServing(r, replicatest.NodeNames...)

		restartAllWith(r, right)
		m.waitPurged()
		m.checkWhole()
	})
}

func TestUnchangedChainKeepsItsRevision(t *testing.T) {
	t.Parallel()
	replicatest.WithThreeNodes(t, func(r *replicatest.Cluster) {
		m := putMasked(r)
		m.change("n2", func(w *relay.Webhook) { w.Plugins = config(m.tokens[3]) })
		m.checkWhole()
	})
}

func TestRotationCoversURLsAndOldChains(t *testing.T) {
	t.Parallel()
	longtest.Skip(t)
	replicatest.WithThreeNodes(t, func(r *replicatest.Cluster) {
		m, n := putMasked(r), r.Nodes["n2"]
		if webhooks, err := n.Service.KeyRotation.Rotate(r.Context()); err != nil || webhooks != 1 {
			r.Fatalf("%d webhooks, %v", webhooks, err)
		}
		time.Sleep(afterRotation)
		if _, err := n.Service.KeyRotation.Finish(r.Context()); err != nil || len(n.SecretFile.Keyring.Keys()) != 1 {
			r.Fatalf("the old key is not removed: %v", err)
		}
		m.restart(replicatest.NodeNames...)
		m.checkWhole()
	})
}
