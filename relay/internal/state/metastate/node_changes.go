package metastate

import (
	"fmt"
	"strings"

	"github.com/omnisales/edgerelay/relay"
	"github.com/omnisales/edgerelay/relay/internal/state"
)

// DrainNode sets whether a node is drained. Only a minority of the nodes can be drained.
type DrainNode struct {
	ID      string `json:"id"`
	Drained bool   `json:"drained"`
}

// PutRetention records how much data a node would keep.
type PutRetention struct {
	ID        string              `json:"id"`
	Retention relay.NodeRetention `json:"retention"`
}

// Encode writes the command.
func (d *DrainNode) Encode() ([]byte, error) { return encodeJSON(kindDrainNode, d) }

// Encode writes the command.
func (p *PutRetention) Encode() ([]byte, error) { return encodeJSON(kindPutRetention, p) }

func drainNode(w state.Batch, c *DrainNode) (*Result, error) {
	n, err := loadNode(w, c.ID)
	if err != nil {
		return nil, err
	}

	if c.Drained && !n.Drained {
		if err := checkDrainedMinority(w, c.ID); err != nil {
			return nil, err
		}
	}

	n.Drained = c.Drained
	return &Result{Node: n}, setJSON(w, keyNode(n.ID), n)
}

// checkDrainedMinority returns an error unless the drained nodes are still a minority with the given one. Other nodes
// that are leaving don't count.
func checkDrainedMinority(r state.Reader, id string) error {
	var drained []string
	available := 0
	err := Nodes(r, func(n *relay.Node) {
		switch {
		case n.ID == id || n.Leaving:
		case n.Drained:
			drained = append(drained, n.ID)
		default:
			available++
		}
	})
	if err != nil || available > len(drained)+1 {
		return err
	}

	advice := "the cluster needs at least three nodes"
	if len(drained) > 0 {
		advice = "undrain " + strings.Join(drained, " or ") + " first"
	}
	return relay.Conflict(fmt.Sprintf("%s can't be drained, because most nodes must be able to lead; %s", id, advice))
}

func putRetention(w state.Batch, c *PutRetention) (*Result, error) {
	n, err := loadNode(w, c.ID)
	if err != nil {
		return nil, err
	}

	n.Retention = &c.Retention
	return &Result{Node: n}, setJSON(w, keyNode(n.ID), n)
}

// loadNode returns the record of a node, or an error if there is none.
func loadNode(r state.Reader, id string) (*relay.Node, error) {
	n, err := getJSON[relay.Node](r, keyNode(id))
	return n, orNotFound(n, err, "no such node; GET /api/cluster lists them")
}
