package datadir

import (
	"errors"
	"io"
	"time"

	"github.com/omnisales/edgerelay/cluster"
	"github.com/omnisales/edgerelay/relay/backup"
	"github.com/omnisales/edgerelay/relay/internal/access"
	"github.com/omnisales/edgerelay/relay/internal/replica"
	"github.com/omnisales/edgerelay/relay/internal/replica/bootstrap"
	"github.com/omnisales/edgerelay/relay/internal/state"
	"github.com/omnisales/edgerelay/relay/internal/state/partitionstate"
)

// Format is the newest command format that this release knows. It can't restore a backup of a newer one.
const Format = state.Format

// ReadSecretCopy returns the content of a copy of secret.key, and the ids of its keys.
func ReadSecretCopy(path string) (content []byte, ids []string, err error) {
	keys, err := readSecret(path, false)
	return access.JoinKeys(keys), access.KeyIDs(keys), err
}

// KeyIDs returns the ids of the keys in the content of a secret.key.
func KeyIDs(secret []byte) []string { return access.KeyIDs(access.SplitKeys(secret)) }

// Restore creates the directory of a single node from a backup and the content of secret.key. Deliveries start at the
// time deliver. If it is zero, they are paused.
func (d Dir) Restore(nodeID string, from io.Reader, secret []byte, deliver time.Time) error {
	return replica.Restore(d.options(nodeID), from, KeyIDs(secret), deliver, func(r *bootstrap.Record) error {
		return d.SaveRecord(r, secret)
	})
}

// FindUnreadable returns the webhooks of a stopped node that the content of a secret.key can't decrypt.
func (d Dir) FindUnreadable(nodeID string, secret []byte) (backup.Unreadable, error) {
	node, err := cluster.Open(d.options(nodeID))
	if err != nil {
		return backup.Unreadable{}, err
	}
	found, err := replica.FindUnreadable(node, KeyIDs(secret))
	return found, errors.Join(err, node.Close())
}

func (d Dir) options(nodeID string) cluster.Options {
	return cluster.Options{
		Dir:    string(d),
		NodeID: nodeID,
		Merge:  partitionstate.MergeCounters,
		Format: Format,
		Layout: cluster.Layout(partitionstate.Layout),
	}
}
