package client

import (
	"context"
	"net/http"
	"time"
)

// verifyTimeout leaves the server time to wait for nodes that don't answer.
const verifyTimeout = time.Minute

// Verification is the progress or the result of a comparison of all replicas.
type Verification struct {
	Answer
	// Status is running, ok, mismatch, damaged, or incomplete if some data could not be checked. Groups and disks have
	// the same statuses.
	Status     string          `json:"status"`
	StartedAt  time.Time       `json:"started_at"`
	FinishedAt time.Time       `json:"finished_at"` // zero while it is running
	Groups     []VerifiedGroup `json:"groups"`
	Disks      []VerifiedDisk  `json:"disks"`
}

// VerifiedGroup is the comparison of the replicas of a partition or of the metadata group.
type VerifiedGroup struct {
	Partition int        `json:"partition"` // 0: the metadata group
	Status    string     `json:"status"`
	Replicas  [][]string `json:"replicas"`  // the nodes, in sets that have the same data
	Unchecked []string   `json:"unchecked"` // the nodes whose replicas could not be compared
	Bytes     int64      `json:"bytes"`
}

// VerifiedDisk is the check of the table files of a node.
type VerifiedDisk struct {
	Node   string `json:"node"`
	Status string `json:"status"`
	Bytes  int64  `json:"bytes"`
}

// VerifyCluster starts to compare all replicas, and returns the progress after a few seconds. While the status is
// running, call it again with resume. It needs an admin key.
func (c *Client) VerifyCluster(ctx context.Context, resume bool) (*Verification, error) {
	return one[Verification](ctx, c, call{
		method:     http.MethodPost,
		path:       "/api/cluster/verify",
		timeout:    verifyTimeout,
		idempotent: true,
	}, map[string]bool{"resume": resume})
}
