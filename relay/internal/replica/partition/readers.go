package partition

import (
	"context"

	"github.com/omnisales/edgerelay/cluster"
	"github.com/omnisales/edgerelay/relay/internal/replica/peer"
	"github.com/omnisales/edgerelay/relay/internal/state"
)

// Reader returns a reader of the partition's committed state: of the local replica, or else of the leader.
func (p *Partition) Reader() state.Reader {
	if p.IsLocal() {
		return p.localReader()
	}
	return remote{p}
}

func (p *Partition) localReader() localReader { return localReader{p, p.group.View(), p.ctx} }

// localReader reads the local replica until it is released.
type localReader struct {
	p    *Partition
	view cluster.View
	ctx  context.Context // ends the wait of a search for its turn
}

func (l localReader) Get(key []byte) ([]byte, bool, error) {
	value, ok, err := l.view.Get(key)
	return value, ok, l.checkReleased(err)
}

func (l localReader) Scan(lower, upper []byte, reverse bool, fn func(key, value []byte) bool) error {
	return l.checkReleased(l.view.Scan(lower, upper, reverse, fn))
}

func (l localReader) checkReleased(err error) error {
	if err == nil && l.p.released.Load() { // the data may have been deleted during the read
		return peer.ErrNoLeader
	}
	return err
}
