package cluster

import (
	"errors"
	"fmt"
	"io"
	"os"

	"github.com/cockroachdb/pebble/v2/vfs"
	"github.com/hashicorp/raft"
)

// restoreMarker is a file that exists in a directory until its restore is complete.
const restoreMarker = "restoring"

// Restorer fills an empty directory with exported states of groups. Before Finish the directory cannot be opened as a
// node's; it can only be restored again.
type Restorer struct{ node *Node }

// Restore starts a restore. It deletes what an earlier, incomplete restore has left in the directory.
func Restore(opt Options) (*Restorer, error) {
	setDefaults(&opt)
	fs, dir := opt.FS, opt.Dir
	names, err := fs.List(dir)
	if err != nil && !errors.Is(err, os.ErrNotExist) {
		return nil, fmt.Errorf("restore into %s: %w", dir, err)
	}
	marker := fs.PathJoin(dir, restoreMarker)
	_, noMarker := fs.Stat(marker)
	for _, name := range names {
		switch {
		case name == "lost+found", name == restoreMarker: // the file system's own directory; the marker is deleted last
		case noMarker != nil:
			return nil, fmt.Errorf("%s is not empty: a backup is restored into a new directory", dir)
		default:
			if err := fs.RemoveAll(fs.PathJoin(dir, name)); err != nil {
				return nil, fmt.Errorf("remove what a restore before has left: %w", err)
			}
		}
	}
	n := &Node{opt: opt}
	if err := errors.Join(n.makeDirs(), n.createMarker(marker)); err != nil {
		return nil, fmt.Errorf("restore into %s: %w", dir, err)
	}
	if n, err = open(opt, testFaults{}); err != nil {
		return nil, err
	}
	return &Restorer{n}, nil
}

// createMarker creates the marker file so that it survives a power cut.
func (n *Node) createMarker(path string) error {
	f, err := n.opt.FS.Create(path, vfs.WriteCategoryUnspecified)
	if err != nil {
		return err
	}
	return errors.Join(f.Sync(), f.Close(), n.syncDir(n.opt.Dir))
}

// checkRestored returns an error if the directory has an incomplete restore.
func (n *Node) checkRestored() error {
	if _, err := n.opt.FS.Stat(n.opt.FS.PathJoin(n.opt.Dir, restoreMarker)); err == nil {
		return errors.New("a backup was not restored to its end: restore it again (edgerelay cluster restore)")
	}
	return nil
}

// ServerID returns the id that the node will have as a member of groups.
func (r *Restorer) ServerID() string { return r.node.ServerID() }

// RequireFormat does the same as Node.RequireFormat.
func (r *Restorer) RequireFormat(format int) error { return r.node.RequireFormat(format) }

// ReadReplayed does the same as Node.ReadReplayed, for a group that is restored already.
func (r *Restorer) ReadReplayed(id GroupID, apply func(b *Batch, e Entry) error, read func(View) error) error {
	return r.node.ReadReplayed(id, apply, read)
}

// Append adds commands to the log of a group. A group that was not restored starts empty, with this node as its only
// voter.
func (r *Restorer) Append(id GroupID, commands ...[]byte) error {
	return r.node.ForceSingleVoter("", []GroupID{id}, map[GroupID][][]byte{id: commands})
}

// Group restores a group's state, with this node as its only voter. The commands are applied when the node starts.
func (r *Restorer) Group(id GroupID, stream io.Reader, commands ...[]byte) error {
	g := &Group{id: id, node: r.node}
	var err error
	if g.snapshots, err = openSnapshots(g); err != nil {
		return err
	}
	m := &snapshotMeta{Configuration: raft.EncodeConfiguration(r.node.soleVoterConfig())}
	in := newReceiver(g, m)
	if _, err := io.CopyBuffer(writerFunc(in.write), stream, make([]byte, streamChunk)); err != nil {
		return fmt.Errorf("restore group %d: %w", id, errors.Join(err, in.drop()))
	}
	if !in.isComplete() {
		return fmt.Errorf("restore group %d: %w", id, errors.Join(errStream, in.drop()))
	}
	base := lastEntry{}
	if len(m.Parts) > 0 {
		if err := in.finish(); err != nil {
			return fmt.Errorf("restore group %d: %w", id, err)
		}
		m.Index, m.Term, m.ConfigurationIndex = m.Applied, in.applied.term, m.Applied
		if err := errors.Join(g.snapshots.put(m), g.snapshots.install()); err != nil {
			return fmt.Errorf("restore group %d: %w", id, err)
		}
		base = lastEntry{m.Index, m.Term}
	}
	return r.node.writeForcedTails([]forcedTail{{id, base, base.term, commands}}, "")
}

type writerFunc func(p []byte) (int, error)

func (f writerFunc) Write(p []byte) (int, error) { return f(p) }

// Finish completes the restore: the directory now belongs to a node of the given cluster.
func (r *Restorer) Finish(cluster string) error {
	n := r.node
	if err := errors.Join(n.SetCluster(cluster), n.Close()); err != nil {
		return fmt.Errorf("restore: %w", err)
	}
	if err := errors.Join(n.opt.FS.Remove(n.opt.FS.PathJoin(n.opt.Dir, restoreMarker)), n.syncDir(n.opt.Dir)); err != nil {
		return fmt.Errorf("restore: %w", err)
	}
	return nil
}

// Cancel stops the restore. The directory stays incomplete and can be restored again.
func (r *Restorer) Cancel() error { return r.node.Close() }
