package partition

import (
	"github.com/omnisales/edgerelay/cluster"
	"github.com/omnisales/edgerelay/cluster/compression"
	"github.com/omnisales/edgerelay/relay/internal/state/partitionstate"
)

var _ cluster.Compressible = (*machine)(nil)

// EntrySpans implements cluster.Compressible.
func (*machine) EntrySpans(data []byte) compression.Spans {
	return partitionstate.CommandSpans(data, 0)
}

// RowOwners implements cluster.Compressible.
func (*machine) RowOwners(state cluster.View) cluster.RowOwner {
	return partitionstate.NewRowOwners(state).Of
}

// forwardedSpans returns the owners of a request of peer.MethodAccept. The command follows the partition's index.
func forwardedSpans(request []byte) compression.Spans {
	return partitionstate.CommandSpans(request, 1)
}
