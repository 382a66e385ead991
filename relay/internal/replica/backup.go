package replica

import (
	"context"
	"fmt"
	"io"
	"slices"

	"github.com/omnisales/edgerelay/cluster"
	"github.com/omnisales/edgerelay/relay"
	"github.com/omnisales/edgerelay/relay/backup"
	"github.com/omnisales/edgerelay/relay/internal/replica/partition"
	"github.com/omnisales/edgerelay/relay/internal/replica/peer"
	"github.com/omnisales/edgerelay/relay/internal/state"
	"github.com/omnisales/edgerelay/relay/internal/state/metastate"
)

// backupTries is how often the groups are opened again because their states were inconsistent. Changes that cause this
// happen once a minute at most.
const backupTries = 5

// Backup opens a copy of the whole cluster with everything that was acknowledged before the call. It returns a function
// that writes the copy and must be called once. A node makes one full backup at a time. The error is a *relay.Error.
func (s *Service) Backup(ctx context.Context) (h *backup.Header, write func(io.Writer) error, err error) {
	return s.openBackup(ctx, false)
}

// BackupWithoutEvents is like Backup, but copies only the metadata group. It works during a full backup, and while
// partitions are unavailable.
func (s *Service) BackupWithoutEvents(ctx context.Context) (h *backup.Header, write func(io.Writer) error, err error) {
	return s.openBackup(ctx, true)
}

// openBackup opens a backup of either kind.
func (s *Service) openBackup(ctx context.Context, noEvents bool) (*backup.Header, func(io.Writer) error, error) {
	running := &s.backingUp
	export := s.export
	if noEvents {
		running = &s.backingUpMetadata
		export = s.exportMetadata
	}

	if !running.CompareAndSwap(false, true) {
		return nil, nil, relay.Overloaded(60,
			"a backup is already running on this node; wait for it, or use another node")
	}

	var h *backup.Header
	exports, err := export(ctx)
	if err == nil {
		h, err = s.backupHeader(exports, noEvents)
	}
	if err != nil {
		closeExports(exports)
		running.Store(false)
		return nil, nil, err
	}

	sections := make([]io.Reader, len(exports))
	for i, e := range exports {
		sections[i] = e
	}

	written, released := make(chan struct{}), make(chan struct{})
	s.wg.Go(func() {
		// Close must not wait for a slow client. It releases the exports instead, because a closed replica cannot be
		// read.
		select {
		case <-written:
		case <-s.ctx.Done():
		}
		closeExports(exports)
		running.Store(false)
		close(released)
	})
	return h, func(w io.Writer) error {
		err := backup.Write(w, h, sections)
		close(written)
		<-released
		if err != nil {
			return fmt.Errorf("write a backup: %w", err)
		}
		return nil
	}, nil
}

// backupHeader describes a backup of the exports, of which the first is the metadata group.
func (s *Service) backupHeader(exports []*cluster.Export, noEvents bool) (*backup.Header, error) {
	keys, unreadable, err := s.backupKeys(exports[0].State)
	if err != nil {
		return nil, err
	}
	used, err := metastate.UsedFormat(exports[0].State)
	if err != nil {
		return nil, err
	}

	h := &backup.Header{
		Cluster:     s.opt.Node.ClusterID(),
		Time:        s.opt.Clock.Now().Unix(),
		Version:     s.opt.Self.Version,
		Format:      used, // during an upgrade, the previous release can restore the backup
		KeyID:       keys[0],
		OtherKeyIDs: keys[1:],
		KeysChecked: true,
		Unreadable:  summarize(unreadable),
		Compressed:  true,
		NoEvents:    noEvents,
	}
	for _, e := range exports {
		h.Groups = append(h.Groups, backup.Group{ID: uint32(e.Group), Applied: e.Applied})
	}
	return h, nil
}

// backupKeys returns the ids of the keys that a restore requires, at least one, and the webhooks that need others. Keys
// that only this node has are not required, because the copy of secret.key may be from any node.
func (s *Service) backupKeys(of state.Reader) ([]string, []metastate.UnreadableWebhook, error) {
	recorded, err := metastate.LoadSecretKeys(of)
	if err != nil {
		return nil, nil, err
	}
	available := s.opt.Keyring.IDs()
	current := available[0]
	if slices.Contains(recorded.IDs, current) {
		available = recorded.IDs
	}

	keys, unreadable, err := metastate.NeededKeys(of, available)
	if len(keys) == 0 {
		keys = []string{current}
	}
	return keys, unreadable, err
}

// maxUnreadable is how many unreadable webhooks a backup or a restore names.
const maxUnreadable = 100

func summarize(all []metastate.UnreadableWebhook) backup.Unreadable {
	summary := backup.Unreadable{Count: len(all)}
	for _, w := range all[:min(len(all), maxUnreadable)] {
		summary.Webhooks = append(summary.Webhooks, backup.Webhook(w))
	}
	return summary
}

// export opens consistent copies of all groups. The partitions have everything that was acknowledged before. The
// metadata group is opened last, so that it has all webhooks, chains and plugins that their events refer to. It must
// not have more progress of replay jobs than the partitions have.
func (s *Service) export(ctx context.Context) ([]*cluster.Export, error) {
	for range backupTries {
		barrier := s.Metadata.BackupBarrier(func() {})
		exports := []*cluster.Export{nil}
		err := s.exportPartitions(ctx, &exports)
		if err == nil {
			err = s.Metadata.CatchUp(ctx)
		}
		newBarrier := uint64(0)
		if err == nil {
			// The barrier covers exactly the entries in the export.
			newBarrier = s.Metadata.BackupBarrier(func() { exports[0], err = s.Metadata.Raft().Export() })
		}
		if err == nil && newBarrier == barrier {
			return exports, nil
		}
		closeExports(exports)
		if err != nil {
			return nil, err
		}
	}
	return nil, relay.TryAgain(5, "webhooks, plugins or jobs changed too often during the backup")
}

// exportMetadata opens a copy of the metadata group alone, with every change that was acknowledged before.
func (s *Service) exportMetadata(ctx context.Context) ([]*cluster.Export, error) {
	if err := s.Metadata.CatchUp(ctx); err != nil {
		return nil, err
	}
	if s.Metadata.Members.Placement() == nil { // a restore needs the number of partitions
		return nil, peer.ErrNoLeader
	}

	e, err := s.Metadata.Raft().Export()
	return []*cluster.Export{e}, err
}

func (s *Service) exportPartitions(ctx context.Context, exports *[]*cluster.Export) error {
	var all []*partition.Partition
	if !s.Partitions.PollUntil(ctx, func() bool { all = s.Partitions.Complete(); return all != nil }) {
		return peer.ErrNoLeader
	}
	for _, p := range all {
		e, err := s.exportPartition(ctx, p)
		if err != nil {
			return err
		}
		*exports = append(*exports, e)
	}
	return nil
}

// exportPartition opens a copy of the local replica, or of one on another node, once it has caught up.
func (s *Service) exportPartition(ctx context.Context, p *partition.Partition) (*cluster.Export, error) {
	if p.IsCurrent() {
		if err := p.CatchUp(ctx); err != nil {
			return nil, err
		}
		return p.Export()
	}
	for _, node := range p.Placement().Replicas {
		e, err := s.opt.Node.RemoteExport(ctx, node, p.ID)
		if err == nil {
			return e, nil
		}
		s.opt.Logger.Warn("backup failed to read a partition from one of its nodes", "partition", p.ID, "node", node, "error", err)
	}
	return nil, relay.TryAgain(5,
		"the backup would be incomplete, because some nodes are down or cannot be reached; start them first")
}

func closeExports(exports []*cluster.Export) {
	for _, e := range exports {
		if e != nil {
			_ = e.Close() // only reads
		}
	}
}
