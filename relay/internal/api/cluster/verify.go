package cluster

import (
	"context"

	"github.com/omnisales/edgerelay/relay/internal/api/decode"
	"github.com/omnisales/edgerelay/relay/internal/api/web"
	"github.com/omnisales/edgerelay/relay/internal/state/metastate"
)

// Comparer compares the replicas of the cluster. compare.Comparer implements it.
type Comparer interface {
	// Verify advances the comparison for a few seconds, and returns its progress. With restart, it first starts a new
	// comparison.
	Verify(ctx context.Context, restart bool) (*metastate.Comparison, error)
}

// Statuses of a verification and of its parts.
const (
	verifyRunning    = "running"
	verifyOK         = "ok"
	verifyMismatch   = "mismatch"
	verifyDamaged    = "damaged"
	verifyIncomplete = "incomplete"
)

type verificationJSON struct {
	Status     string              `json:"status"`
	StartedAt  *string             `json:"started_at"`
	FinishedAt *string             `json:"finished_at"`
	Groups     []verifiedGroupJSON `json:"groups"`
	Disks      []verifiedDiskJSON  `json:"disks"`
}

type verifiedGroupJSON struct {
	Partition uint32     `json:"partition"`
	Status    string     `json:"status"`
	Replicas  [][]string `json:"replicas"`
	Unchecked []string   `json:"unchecked"`
	Bytes     int64      `json:"bytes"`
}

type verifiedDiskJSON struct {
	Node   string `json:"node"`
	Status string `json:"status"`
	Bytes  int64  `json:"bytes"`
}

// Verify serves POST /api/cluster/verify.
func (h Handler) Verify() error {
	resume := false
	if err := h.ReadOptionalFields(decode.OnlyBool("resume", &resume)); err != nil {
		return err
	}

	progress, err := h.Comparer.Verify(context.Background(), !resume)
	if err != nil {
		return err
	}
	if !resume {
		if err := h.RecordAudit(""); err != nil {
			return err
		}
	}
	return h.Succeed(200, newVerificationJSON(progress))
}

func newVerificationJSON(c *metastate.Comparison) verificationJSON {
	v := verificationJSON{
		Status:     verifyStatus(!c.Running(), c.HasMismatch(), c.HasDamage(), c.HasUnchecked()),
		StartedAt:  web.TimeOrNull(c.StartedAt / 1000),
		FinishedAt: web.TimeOrNull(c.FinishedAt / 1000),
	}

	for _, g := range c.Groups {
		differ := len(g.Mismatch) > 0
		replicas := g.Equal
		if differ {
			replicas = g.Mismatch
		}
		v.Groups = append(v.Groups, verifiedGroupJSON{
			Partition: g.Group,
			Status:    verifyStatus(g.Done, differ, false, len(g.Unchecked) > 0),
			Replicas:  append([][]string{}, replicas...),
			Unchecked: append([]string{}, g.Unchecked...),
			Bytes:     g.Bytes,
		})
	}

	for _, d := range c.Disks {
		status := verifyStatus(d.Done, false, d.Damaged, d.Unchecked)
		v.Disks = append(v.Disks, verifiedDiskJSON{d.Node, status, d.Bytes})
	}
	return v
}

func verifyStatus(done, mismatch, damaged, unchecked bool) string {
	switch {
	case !done:
		return verifyRunning
	case mismatch:
		return verifyMismatch
	case damaged:
		return verifyDamaged
	case unchecked:
		return verifyIncomplete
	}
	return verifyOK
}
