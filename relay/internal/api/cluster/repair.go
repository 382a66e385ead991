package cluster

import (
	"context"
	"fmt"
	"strings"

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
	if err := h.ReadOptionalFields(decode.OnlyBool("dry_run", &dryRun)); err != nil {
		return err
	}
	do := h.Cluster.FindLost
	if !dryRun {
		do = h.Cluster.Repair
		if err := h.recordRepair(); err != nil {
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

// recordRepair writes the audit record of a repair, with the partitions that are lost before it begins.
func (h Handler) recordRepair() error {
	lost, _ := h.Cluster.FindLost(context.Background()) // the repair tries again, and reports the error

	var partitions []string
	for _, l := range lost {
		partitions = append(partitions, fmt.Sprint(l.Group))
	}
	return h.RecordAudit(strings.Join(partitions, ", "))
}
