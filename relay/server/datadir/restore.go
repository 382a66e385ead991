package datadir

import (
	"io"
	"time"

	"github.com/omnisales/edgerelay/cluster"
	"github.com/omnisales/edgerelay/relay/internal/access"
	"github.com/omnisales/edgerelay/relay/internal/replica"
	"github.com/omnisales/edgerelay/relay/internal/replica/bootstrap"
	"github.com/omnisales/edgerelay/relay/internal/state"
)

// Format is the newest command format that this release knows. It can't restore a backup of a newer one.
const Format = state.Format

// ReadSecretCopy returns the content of a copy of secret.key, and the ids of its keys.
func ReadSecretCopy(path string) (content []byte, ids []string, err error) {
	keys, err := readSecret(path, false)
	for _, key := range keys {
		ids = append(ids, access.KeyID(key))
	}
	return access.JoinKeys(keys), ids, err
}

// Restore creates the directory of a single node from a backup and the content of secret.key. Deliveries start at the
// time deliver. If it is zero, they are paused.
func (d Dir) Restore(nodeID string, backup io.Reader, secret []byte, deliver time.Time) error {
	return replica.Restore(d.options(nodeID), backup, deliver, func(r *bootstrap.Record) error {
		return d.SaveRecord(r, secret)
	})
}

func (d Dir) options(nodeID string) cluster.Options {
	return cluster.Options{Dir: string(d), NodeID: nodeID, Merge: state.MergeCounters, Format: Format}
}
