package keyrotation_test

import (
	"crypto/rand"
	"strings"
	"testing"
	"time"

	"github.com/omnisales/edgerelay/relay"
	"github.com/omnisales/edgerelay/relay/internal/access"
	"github.com/omnisales/edgerelay/relay/internal/replica/replicatest"
	"github.com/omnisales/edgerelay/relay/internal/state"
)

var foreignKey = [access.KeySize]byte{2}

// putForeign creates a webhook whose secret is encrypted with the key of another cluster.
func putForeign(r *replicatest.Cluster) error {
	ring, err := access.NewKeyring(foreignKey)
	if err != nil {
		r.Fatal(err)
	}
	w := replicatest.NewWebhook("foreign")
	if w.Secret, err = ring.Seal(rand.Reader, []byte("secret"), nil); err != nil {
		r.Fatal(err)
	}
	_, err = r.Nodes["n1"].Service.Changes.PutWebhook(r.Context(), w)
	return err
}

func keyProblem(n *replicatest.Node) *relay.NodeProblem {
	for _, p := range n.Service.Cluster.Problems() {
		if p.Kind == relay.ProblemSecretKey {
			return &p
		}
	}
	return nil
}

func waitRecorded(r *replicatest.Cluster) {
	r.WaitFor("the keys are recorded", func() bool {
		recorded, err := state.LoadSecretKeys(r.Nodes["n1"].Service.Metadata.View())
		return err == nil && recorded.Version > 0
	})
}

func TestNodeThatCannotGetTheKeysStaysOut(t *testing.T) {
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

func TestWebhookOfAnUnknownKeyIsRefused(t *testing.T) {
	replicatest.WithThreeNodes(t, func(r *replicatest.Cluster) {
		waitRecorded(r)
		if err := putForeign(r); err == nil || !strings.Contains(err.Error(), "secret.key") {
			r.Error(err)
		}
	})
}

func TestUnreadableWebhookOfAnEarlierReleaseKeepsNoNodeOut(t *testing.T) {
	replicatest.WithThreeNodesOf(t, state.Format8, func(r *replicatest.Cluster) {
		if err := putForeign(r); err != nil {
			r.Fatal(err)
		}
		(&masked{Cluster: r}).restart(replicatest.NodeNames...)

		n := r.Nodes["n1"]
		if p := keyProblem(n); p == nil || p.Unfit {
			r.Errorf("%+v", p)
		}

		time.Sleep(3 * time.Second) // the leaders return
		if err := n.Service.Changes.DeleteWebhook(r.Context(), 1, "foreign"); err != nil {
			r.Fatal(err)
		}
		r.WaitFor("the problem ends", func() bool { return keyProblem(n) == nil })
		waitRecorded(r)
	})
}
