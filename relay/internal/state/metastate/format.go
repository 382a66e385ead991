package metastate

import (
	"github.com/omnisales/edgerelay/cluster/codec"
	"github.com/omnisales/edgerelay/relay"
	"github.com/omnisales/edgerelay/relay/internal/state"
)

// RaiseFormat records that commands of a format are used from now on. It precedes the first such command. After it, no
// node of an older format can join: that node would stop at commands in the log, or drop fields from rows.
type RaiseFormat struct {
	Format int `json:"format"`
}

// Encode writes the command.
func (r *RaiseFormat) Encode() ([]byte, error) { return encodeJSON(kindRaiseFormat, r) }

var rowFormat = []byte{tableMeta, 'f'}

func raiseFormat(w state.Batch, c *RaiseFormat) (*Result, error) {
	used, err := UsedFormat(w)
	if err != nil || c.Format <= used {
		return &Result{Format: used}, err
	}
	older := ""
	if err := Nodes(w, func(n *relay.Node) {
		if n.CommandFormat < c.Format {
			older = n.ID
		}
	}); err != nil {
		return nil, err
	}
	if older != "" {
		message := "node " + older + " has just joined with an older version of edgerelay; upgrade it first"
		return nil, relay.TryAgain(1, message)
	}
	return &Result{Format: c.Format}, w.Set(rowFormat, []byte{0, byte(c.Format)})
}

// UsedFormat returns the newest format that RaiseFormat has recorded, or 0. Formats up to state.FormatDeleteReplayed are
// older than RaiseFormat.
func UsedFormat(r state.Reader) (int, error) {
	v, ok, err := r.Get(rowFormat)
	if err != nil || !ok {
		return 0, err
	}
	if len(v) != 2 || v[0] != 0 {
		return 0, codec.ErrMalformed
	}
	return int(v[1]), nil
}
