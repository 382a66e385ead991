package keyrotation_test

import (
	"context"
	"crypto/rand"
	"errors"
	"io"
	"strings"
	"testing"
	"time"

	"github.com/omnisales/edgerelay/cluster/longtest"
	"github.com/omnisales/edgerelay/relay"
	"github.com/omnisales/edgerelay/relay/internal/access"
	"github.com/omnisales/edgerelay/relay/internal/replica"
	"github.com/omnisales/edgerelay/relay/internal/replica/replicatest"
	"github.com/omnisales/edgerelay/relay/internal/state"
	"github.com/omnisales/edgerelay/relay/internal/state/metastate"
)

var foreignKey = [access.KeySize]byte{2}

// putForeign creates a webhook whose secret is encrypted with the key of another cluster.
func putForeign(r *replicatest.Cluster) error {
	ring, err := access.NewKeyring(foreignKey)
	if err != nil {
		r.Fatal(err)
	}
	w := replicatest.NewWebhook("foreign")
	w.Secret, err = ring.Seal(rand.Reader, []byte("secret"), nil)
	if err != nil {
		r.Fatal(err)
	}
	_, err = r.Nodes["n1"].Service.Changes.PutWebhook(r.Context(), w)
	return err
}

func keyProblem(n *replicatest.Node) *relay.NodeProblem {
	for _, p := range n.Service.Cluster.Problems() {
		if p.Kind == relay.ProblemSecretKey || p.Kind == relay.ProblemUnreadable {
			return &p
		}
	}
	return nil
}

func waitRecorded(r *replicatest.Cluster) {
	r.WaitFor("the keys are recorded", func() bool {
		recorded, err := metastate.LoadSecretKeys(r.Nodes["n1"].Service.Metadata.View())
		return err == nil && recorded.Version > 0
	})
}

func TestNodeThatCannotGetTheKeysStaysOut(t *testing.T) {
	t.Parallel()
	for name, c := range map[string]struct {
		format  int
		webhook bool
	}{
		"by the record":      {format: state.Format},
		"by the webhooks":    {format: state.Format8, webhook: true},
		"by the other nodes": {format: state.Format8},
	} {
		t.Run(name, func(t *testing.T) {
			replicatest.WithThreeNodesOf(t, c.format, func(r *replicatest.Cluster) {
				if c.format >= state.Format9 {
					waitRecorded(r)
				}
				if c.webhook {
					seal(r, r.Nodes["n1"], "before")
				}
				r.Nodes["n3"].Stop(r)
				r.Nodes["n3"].SecretFile = replicatest.SecretFileWith(foreignKey)
				r.Restart("n3")

				n := r.Nodes["n3"]
				r.WaitFor("the key is reported", func() bool { return keyProblem(n) != nil })
				seal(r, r.Nodes["n1"], "after")
				err := n.Service.Metadata.CheckLease()
				if err == nil || !strings.Contains(err.Error(), "secret.key") || !keyProblem(n).Unfit {
					r.Errorf("%v, %+v", err, keyProblem(n))
				}
				if strings.Contains(keyProblem(n).Advice, "--lost-secret-key") {
					r.Error("the node offers to give up a key that the others have")
				}
				if len(n.RunningDispatchers()) > 0 || keyProblem(r.Nodes["n1"]) != nil {
					r.Error("the node delivers, or another one is blamed")
				}
			})
		})
	}
}

// restartWithForeignKey stops all nodes, and starts the given ones with the key of another cluster.
func restartWithForeignKey(r *replicatest.Cluster, names ...string) {
	for _, name := range replicatest.NodeNames {
		r.Nodes[name].Stop(r)
		r.Nodes[name].SecretFile = replicatest.SecretFileWith(foreignKey)
	}
	for _, name := range names {
		r.Restart(name)
	}
}

func wantNotServing(r *replicatest.Cluster, names ...string) {
	r.Helper()
	time.Sleep(15 * time.Second)

	for _, name := range names {
		n := r.Nodes[name]
		if p := keyProblem(n); p == nil || !p.Unfit || n.Service.Metadata.CheckLease() == nil {
			r.Fatalf("%s serves or doesn't report its key: %+v", name, p)
		}
	}
}

func TestNodesWithTheSameWrongKeyStayOut(t *testing.T) {
	t.Parallel()
	longtest.Skip(t)
	replicatest.WithThreeNodesOf(t, state.Format8, func(r *replicatest.Cluster) {
		seal(r, r.Nodes["n1"], "w")
		restartWithForeignKey(r, "n1", "n2", "n3")
		wantNotServing(r, "n1", "n2", "n3")
	})
}

func TestKeyIsGivenUpOnlyWhenAllMembersAnswer(t *testing.T) {
	t.Parallel()
	longtest.Skip(t)
	var lost string
	giveUp := func(opt *replica.Options) { opt.KeyFile.LostKey = lost }
	replicatest.WithOptions(t, giveUp, func(r *replicatest.Cluster) {
		waitRecorded(r)
		lost = r.Nodes["n1"].SecretFile.Keyring.ID()
		restartWithForeignKey(r, "n1", "n2")
		wantNotServing(r, "n1", "n2")

		r.Restart("n3")
		r.Ready()
	})
}

func TestReplacedKeyStaysIfAWebhookNeedsIt(t *testing.T) {
	t.Parallel()
	longtest.Skip(t)
	format := state.Format8
	var right []byte
	fetching := func(opt *replica.Options) {
		opt.Self.CommandFormat = format
		opt.KeyFile.Fetch = func(context.Context, string) ([]byte, error) { return right, nil }
		opt.KeyFile.KeepCopy = func() (string, error) { return "copy", nil }
	}
	replicatest.WithOptions(t, fetching, func(r *replicatest.Cluster) {
		right = access.JoinKeys(r.Nodes["n1"].SecretFile.Keyring.Keys())
		seal(r, r.Nodes["n1"], "first")
		if err := putForeign(r); err != nil {
			r.Fatal(err)
		}
		format = state.Format
		r.UpgradeTogether()
		waitRecorded(r)

		n := r.Nodes["n3"]
		n.Stop(r)
		n.SecretFile = replicatest.SecretFileWith(foreignKey)
		r.Restart("n3")
		r.Ready()
		if ids := n.SecretFile.Keyring.IDs(); len(ids) != 2 || ids[1] != access.KeyID(foreignKey) {
			r.Fatalf("the node has the keys %v", ids)
		}

		time.Sleep(3 * time.Second) // the leaders return
		h, write, err := n.Service.Backup(r.Context())
		if err != nil {
			r.Fatal(err)
		}
		if err := write(io.Discard); err != nil || len(h.OtherKeyIDs) > 0 {
			r.Errorf("the secret.key of another node can't restore the backup: %+v, %v", h, err)
		}
	})
}

func TestWebhookOfAnUnknownKeyIsRefused(t *testing.T) {
	t.Parallel()
	longtest.Skip(t)
	replicatest.WithThreeNodes(t, func(r *replicatest.Cluster) {
		waitRecorded(r)
		if err := putForeign(r); err == nil || !strings.Contains(err.Error(), "secret.key") {
			r.Error(err)
		}
	})
}

func TestUnreadableWebhookOfAnEarlierReleaseKeepsNoNodeOut(t *testing.T) {
	t.Parallel()
	longtest.Skip(t)
	replicatest.WithThreeNodesOf(t, state.Format8, func(r *replicatest.Cluster) {
		seal(r, r.Nodes["n1"], "readable")
		if err := putForeign(r); err != nil {
			r.Fatal(err)
		}
		r.UpgradeTogether()

		time.Sleep(10 * time.Second)
		for _, name := range replicatest.NodeNames {
			r.Kill(name)
		}
		for _, name := range replicatest.NodeNames {
			r.Restart(name)
		}
		r.Ready()

		n := r.Nodes["n1"]
		r.WaitFor("the webhook is reported", func() bool { return keyProblem(n) != nil })
		if p := keyProblem(n); p.Kind != relay.ProblemUnreadable || p.Unfit {
			r.Errorf("%+v", p)
		}

		time.Sleep(3 * time.Second) // the leaders return
		if err := n.Service.Changes.DeleteWebhook(r.Context(), 1, "foreign"); err != nil {
			r.Fatal(err)
		}
		r.WaitFor("the problem ends", func() bool { return keyProblem(n) == nil })
	})
}

// wantRecorded waits for the first record, which must have only one key.
func wantRecorded(r *replicatest.Cluster, key [access.KeySize]byte) {
	r.Helper()
	waitRecorded(r)

	recorded, err := metastate.LoadSecretKeys(r.Nodes["n1"].Service.Metadata.View())
	if err != nil || len(recorded.IDs) != 1 || recorded.IDs[0] != access.KeyID(key) {
		r.Fatalf("%+v, %v; want only %s", recorded, err, access.KeyID(key))
	}
}

// Each node has another additional key that a webhook needs, so it doesn't matter which node writes the record.
func TestFirstRecordHasOnlyKeysOfAllNodes(t *testing.T) {
	t.Parallel()
	longtest.Skip(t)
	replicatest.WithThreeNodesOf(t, state.Format8, func(r *replicatest.Cluster) {
		right := r.Nodes["n1"].SecretFile.Keyring.Keys()[0]
		seal(r, r.Nodes["n1"], "first")
		for i, name := range replicatest.NodeNames {
			wrong := [access.KeySize]byte{9, byte(i)}
			useKeys(r, name, wrong)
			seal(r, r.Nodes[name], name)
			useKeys(r, name, right, wrong)
		}

		r.UpgradeTogether()
		wantRecorded(r, right)
	})
}

func TestMostMembersOverruleTheOldestWebhook(t *testing.T) {
	t.Parallel()
	longtest.Skip(t)
	replicatest.WithThreeNodesOf(t, state.Format8, func(r *replicatest.Cluster) {
		right := r.Nodes["n1"].SecretFile.Keyring.Keys()[0]
		useKeys(r, "n3", foreignKey)
		seal(r, r.Nodes["n3"], "oldest")
		seal(r, r.Nodes["n1"], "later")

		r.StartUpgraded()
		wantRecorded(r, right)
		wantNotServing(r, "n3")
	})
}

// useKeys replaces the keys of a running node without a check, as a restart of an earlier release does.
func useKeys(r *replicatest.Cluster, name string, keys ...[access.KeySize]byte) {
	rotator := r.Nodes[name].Service.KeyRotation
	if err := errors.Join(rotator.Save(access.JoinKeys(keys)), rotator.Keyring.Replace(keys...)); err != nil {
		r.Fatal(err)
	}
}
