package metastate

import (
	"slices"

	"github.com/omnisales/edgerelay/cluster/codec"
	"github.com/omnisales/edgerelay/relay/internal/state"
)

func metaCheckpoint(_ state.Batch, _ uint64, body []byte) (*Result, error) {
	d := codec.NewReader(body)
	c := state.ReadCheckpoint(&d)
	return &Result{Checkpoint: c.ID}, d.End()
}

// Comparison is the progress or the result of the latest comparison of all replicas. It is a row of the metadata group,
// and the command that replaces this row. Package replica/compare writes it.
type Comparison struct {
	StartedAt  int64             `json:"started_at"`            // unix ms; 0: there has been no comparison
	FinishedAt int64             `json:"finished_at,omitempty"` // unix ms; 0: it is in progress
	Groups     []GroupComparison `json:"groups"`
	Disks      []DiskCheck       `json:"disks"`
}

// GroupComparison is the comparison of the replicas of one raft group.
type GroupComparison struct {
	Group uint32 `json:"group"`
	// Equal has the nodes that take part, in sets whose rows have been equal so far, the largest first. Unchecked has
	// the nodes that did not answer.
	Equal     [][]string `json:"equal,omitempty"`
	Unchecked []string   `json:"unchecked,omitempty"`
	// Mismatch is the last value of Equal that had several sets. It is passed on to later comparisons, until one finds
	// all replicas equal.
	Mismatch [][]string `json:"mismatch,omitempty"`
	Next     []byte     `json:"next,omitempty"` // the key at which the comparison continues
	Bytes    int64      `json:"bytes"`
	Done     bool       `json:"done,omitempty"`
}

// DiskCheck is the check of the table files of one node.
type DiskCheck struct {
	Node      string `json:"node"`
	Next      string `json:"next,omitempty"` // the file at which the check continues
	Bytes     int64  `json:"bytes"`
	Done      bool   `json:"done,omitempty"`
	Unchecked bool   `json:"unchecked,omitempty"` // the node did not answer, or failed to read a file
	Damaged   bool   `json:"damaged,omitempty"`   // the node has a damaged file
}

// Encode writes the command.
func (c *Comparison) Encode() ([]byte, error) { return encodeJSON(kindComparison, c) }

// Running reports whether the comparison is in progress.
func (c *Comparison) Running() bool { return c.StartedAt != 0 && c.FinishedAt == 0 }

// HasMismatch reports whether the replicas of any group are known to differ.
func (c *Comparison) HasMismatch() bool {
	return slices.ContainsFunc(c.Groups, func(g GroupComparison) bool { return len(g.Mismatch) > 0 })
}

// HasUnchecked reports whether any replica or disk was left out.
func (c *Comparison) HasUnchecked() bool {
	return slices.ContainsFunc(c.Groups, func(g GroupComparison) bool { return len(g.Unchecked) > 0 }) ||
		slices.ContainsFunc(c.Disks, func(d DiskCheck) bool { return d.Unchecked })
}

// HasDamage reports whether any node has a damaged table file.
func (c *Comparison) HasDamage() bool {
	return slices.ContainsFunc(c.Disks, func(d DiskCheck) bool { return d.Damaged })
}

// LeavesOut reports whether a replica or the disk of a node was left out.
func (c *Comparison) LeavesOut(node string) bool {
	return slices.ContainsFunc(c.Groups, func(g GroupComparison) bool { return slices.Contains(g.Unchecked, node) }) ||
		slices.ContainsFunc(c.Disks, func(d DiskCheck) bool { return d.Unchecked && d.Node == node })
}

// Clone returns a copy whose groups and disks can be changed. The lists inside a group are shared, so they must be
// replaced and not modified.
func (c *Comparison) Clone() *Comparison {
	clone := *c
	clone.Groups = slices.Clone(c.Groups)
	clone.Disks = slices.Clone(c.Disks)
	return &clone
}

var rowComparison = []byte{tableMeta, 'v'}

func putComparison(w state.Batch, c *Comparison) (*Result, error) {
	return &Result{Comparison: c}, setJSON(w, rowComparison, c)
}

// LoadComparison returns the latest comparison, which is empty if there has been none.
func LoadComparison(r state.Reader) (*Comparison, error) {
	return getOrZero[Comparison](r, rowComparison)
}
