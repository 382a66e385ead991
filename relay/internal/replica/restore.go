package replica

import (
	"errors"
	"io"
	"slices"
	"time"

	"github.com/omnisales/edgerelay/cluster"
	"github.com/omnisales/edgerelay/relay"
	"github.com/omnisales/edgerelay/relay/backup"
	"github.com/omnisales/edgerelay/relay/internal/replica/bootstrap"
	"github.com/omnisales/edgerelay/relay/internal/replica/metadata"
	"github.com/omnisales/edgerelay/relay/internal/replica/partition"
	"github.com/omnisales/edgerelay/relay/internal/state"
	"github.com/omnisales/edgerelay/relay/internal/state/metastate"
)

// Restore creates a new cluster of one node from a verified backup, in an empty directory. keep saves the cluster
// record and everything that belongs to it. keyIDs are the keys in the secret.key of the new node.
//
// Deliveries are paused, because the original cluster may still make them. The time since the backup always counts as a
// pause, so that its pending deliveries do not expire. If deliver is not zero, deliveries are resumed as of that time.
func Restore(
	opt cluster.Options, from io.Reader, keyIDs []string, deliver time.Time, keep func(*bootstrap.Record) error,
) (err error) {
	in, err := backup.NewReader(from)
	if err != nil {
		return err
	}
	to, err := cluster.Restore(opt)
	if err != nil {
		return err
	}
	defer func() {
		if err != nil {
			err = errors.Join(err, to.Cancel())
		}
	}()
	changes := []metadata.Command{
		&metastate.ResetToSingleNode{ID: opt.NodeID, Server: to.ServerID()},
		&metastate.RaiseFormat{Format: state.MinFormat},
		&metastate.PutSecretKeys{IDs: keyIDs, Force: true},
		&metastate.PauseDeliveries{Stamp: in.Header.Time * 1000, Paused: true},
	}
	if !deliver.IsZero() {
		changes = append(changes, &metastate.PauseDeliveries{Stamp: deliver.UnixMilli()})
	}
	commands, err := encodeAll(changes)
	if err != nil {
		return err
	}
	err = in.EachSection(func(g backup.Group, section io.Reader) error {
		if id := cluster.GroupID(g.ID); id == metadata.GroupID {
			return to.Group(id, section, commands...)
		}
		return to.Group(cluster.GroupID(g.ID), section)
	})
	if err != nil {
		return err
	}

	partitions := len(in.Header.Groups) - 1
	if in.Header.NoEvents {
		if partitions, err = startWithoutEvents(to, opt.NodeID, in.Header.Time*1000); err != nil {
			return err
		}
	}

	if err = to.RequireFormat(max(in.Header.Format, state.MinFormat)); err != nil {
		return err
	}
	f := singleNodeRecord(opt.NodeID, to.ServerID(), partitions)
	if err = keep(f); err != nil {
		return err
	}
	return to.Finish(f.Cluster)
}

// FindUnreadable returns the webhooks of a stopped node that need other keys than the given ones.
func FindUnreadable(node *cluster.Node, keyIDs []string) (backup.Unreadable, error) {
	var found []metastate.UnreadableWebhook
	err := node.ReadReplayed(metadata.GroupID, applyMetadata, func(v cluster.View) (err error) {
		_, found, err = metastate.NeededKeys(v, keyIDs)
		return err
	})
	return summarize(found), err
}

func applyMetadata(b *cluster.Batch, e cluster.Entry) error {
	_, err := metastate.FSM{}.Apply(b, e.Index, e.Data)
	return err
}

// singleNodeRecord returns the record of a one-node cluster that continues from another cluster. Its groups exist
// already, so the record has no initial voters.
func singleNodeRecord(node, server string, partitions int) *bootstrap.Record {
	return &bootstrap.Record{
		Format:     2,
		Cluster:    bootstrap.NewClusterID(),
		Partitions: partitions,
		Members:    []bootstrap.Member{{Node: relay.Node{ID: node}, RaftServerID: server}},
	}
}

// SurvivingState is what one node has of a cluster whose metadata group has lost its majority.
type SurvivingState struct {
	Groups []*cluster.GroupInfo // the metadata group first
	Lost   []cluster.GroupID    // partitions without a replica on this node
	Alone  bool                 // this node is the only voter everywhere: there is nothing to recover
	// AwaitsSurvivors means that other nodes may have survived too, because the cluster had more than three. Then only
	// the metadata group is recovered from this node, and the partitions are repaired when the others have joined.
	AwaitsSurvivors bool
}

// InspectSurvivor reads the state of a stopped node.
func InspectSurvivor(node *cluster.Node, f *bootstrap.Record) (*SurvivingState, error) {
	var placed *relay.Placement
	err := node.ReadReplayed(metadata.GroupID, applyMetadata, func(v cluster.View) (err error) {
		placed, err = metastate.LoadPlacement(v)
		return err
	})
	if err != nil {
		return nil, err
	}
	ids := []cluster.GroupID{metadata.GroupID}
	if placed == nil { // the cluster had not written its first placement yet
		for i := range f.Partitions {
			ids = append(ids, partition.FirstGroup+cluster.GroupID(i))
		}
	} else {
		for _, p := range placed.Partitions {
			ids = append(ids, cluster.GroupID(p.Group))
		}
	}
	r := &SurvivingState{Alone: true}
	for _, id := range ids {
		s, err := node.InspectGroup(id)
		switch {
		case err != nil:
			return nil, err
		case s == nil && id == metadata.GroupID:
			return nil, errors.New("this node has no replica of the metadata group, which a cluster needs: recover on another node")
		case s == nil:
			r.Lost, r.Alone = append(r.Lost, id), false
		default:
			r.Groups, r.Alone = append(r.Groups, s), r.Alone && s.IsSoleVoter(node.ServerID())
		}
	}
	meta := r.Groups[0]
	r.AwaitsSurvivors = placed != nil && (len(meta.Members) > relay.DefaultReplicas ||
		slices.ContainsFunc(placed.Partitions, func(p relay.PartitionPlacement) bool { return p.AwaitsSource() }))
	if r.AwaitsSurvivors {
		r.Alone = meta.IsSoleVoter(node.ServerID())
	}
	return r, nil
}

// Recover makes the node a cluster of its own with everything that it has, and returns the new cluster record. It can
// be repeated with the same result, for example after a crash.
func Recover(node *cluster.Node, nodeID string, r *SurvivingState, lost *bootstrap.Record) (*bootstrap.Record, error) {
	f := singleNodeRecord(nodeID, node.ServerID(), lost.Partitions)
	changes := []metadata.Command{
		&metastate.ResetToSingleNode{ID: nodeID, Server: node.ServerID(), AwaitSurvivors: r.AwaitsSurvivors},
	}
	ids := []cluster.GroupID{metadata.GroupID}
	if r.AwaitsSurvivors {
		f.Origin = cluster.Origin{Cluster: lost.Cluster, Term: r.Groups[0].Term, Index: r.Groups[0].Last}
		changes = append(changes, &metastate.RaiseFormat{Format: state.MinFormat})
		if err := node.RequireFormat(state.MinFormat); err != nil {
			return nil, err
		}
	} else {
		ids = append(ids, r.Lost...)
		for _, g := range r.Groups[1:] {
			ids = append(ids, g.Group)
		}
	}
	if r.Alone {
		f.Cluster = node.ClusterID()
		return f, nil
	}
	commands, err := encodeAll(changes)
	if err != nil {
		return nil, err
	}
	return f, node.ForceSingleVoter(f.Cluster, ids, map[cluster.GroupID][][]byte{metadata.GroupID: commands})
}

// EnterCluster makes the node a member of the cluster in its record. If that was recovered from the node's previous
// one, it deletes the previous metadata group. The replicas of partitions stay, for their repair.
func EnterCluster(node *cluster.Node, f *bootstrap.Record) error {
	node.SetOrigin(f.Origin)
	if own := node.ClusterID(); own == "" || own != f.Origin.Cluster {
		return node.SetCluster(f.Cluster)
	}
	if err := node.RemoveGroup(metadata.GroupID); err != nil {
		return err
	}
	return node.ChangeCluster(f.Cluster)
}

func encodeAll(changes []metadata.Command) (commands [][]byte, err error) {
	commands = make([][]byte, len(changes))
	for i, c := range changes {
		if commands[i], err = c.Encode(); err != nil {
			return nil, err
		}
	}
	return commands, nil
}
