package api

import (
	"context"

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
	s := &lostJSON{Partition: l.Group, Missing: orEmpty(l.Missing), LastIndex: l.Log.Index}
	if l.Survivor != nil {
		s.Survivor = &l.Survivor.ID
	}
	return s
}

func (h clusterHandler) repair() error {
	dryRun := false
	if err := h.readOptionalFields(func(key string, raw []byte) error {
		if key != "dry_run" {
			return unknownField(key)
		}
		return readBool(raw, key, &dryRun)
	}); err != nil {
		return err
	}
	do := h.opt.Cluster.FindLost
	if !dryRun {
		do = h.opt.Cluster.Repair
		if err := h.opt.Keys.RecordAudit(h.audited("")); err != nil {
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
	return h.succeed(200, map[string]any{"dry_run": dryRun, "partitions": partitions})
}
