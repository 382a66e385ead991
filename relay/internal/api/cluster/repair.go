package cluster

import (
	"context"

	"github.com/omnisales/edgerelay/relay/internal/api/decode"
	"github.com/omnisales/edgerelay/relay/internal/api/web"
	"github.com/omnisales/edgerelay/relay/internal/replica/placement"
)

// lostJSON is a partition that has lost its majority.
type lostJSON struct {
	Partition uint32   `json:"partition"`
	Missing   []string `json:"missing"`    // nodes whose replicas are not available
	Survivor  *string  `json:"survivor"`   // the node with the most advanced replica; null if none has one
	LastIndex uint64   `json:"last_index"` // of the survivor's log
}

func newLostJSON(l *placement.Lost) *lostJSON {
	s := &lostJSON{Partition: l.Group, Missing: web.OrEmpty(l.Missing), LastIndex: l.Log.Index}
	if l.Survivor != nil {
		s.Survivor = &l.Survivor.ID
	}
	return s
}

// Repair serves POST /api/cluster/repair.
func (h Handler) Repair() error {
	dryRun := false
	if err := h.ReadOptionalFields(func(key string, raw []byte) error {
		if key != "dry_run" {
			return decode.UnknownField(key)
		}
		return decode.Bool(raw, key, &dryRun)
	}); err != nil {
		return err
	}
	do := h.Cluster.FindLost
	if !dryRun {
		do = h.Cluster.Repair
		if err := h.RecordAudit(""); err != nil {
			return err
		}
	}
	lost, err := do(context.Background())
	if err != nil {
		return err
	}
	partitions := make([]*lostJSON, len(lost))
	for i := range lost {
		partitions[i] = newLostJSON(&lost[i])
	}
	return h.Succeed(200, map[string]any{"dry_run": dryRun, "partitions": partitions})
}
