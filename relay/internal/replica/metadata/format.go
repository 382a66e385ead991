package metadata

import (
	"context"

	"github.com/omnisales/edgerelay/relay"
	"github.com/omnisales/edgerelay/relay/internal/state"
	"github.com/omnisales/edgerelay/relay/internal/state/metastate"
)

// Format returns the newest command format that every node of the cluster can apply. It is computed whenever it is
// needed, because a node with an older format may join at any time. Such a node is added only when all lease holders
// have applied its row. A node without a lease may have missed the row, so it uses the first format.
func (g *Group) Format() int {
	if g.CheckLease() != nil {
		return state.FirstFormat
	}
	return state.ClusterFormat(g.Members.All(), NodesOf(g.group))
}

// FieldFormat returns the newest format whose fields may stay in a command. A format in use counts even without a
// lease, because no node that lacks it can join.
func (g *Group) FieldFormat() int { return max(g.Format(), int(g.usedFormat.Load())) }

// CheckCommand returns a command in a form that every node can apply (see metastate.Check). It rejects a command that
// other nodes would stop at, or of which they would drop a part. This is checked where the command is created, because
// the leader may run an older program that drops the new part itself, and again at the leader.
func (g *Group) CheckCommand(ctx context.Context, check func([]byte, int) ([]byte, state.Needs, error), command []byte) ([]byte, error) {
	command, needs, err := check(command, g.FieldFormat())
	if err != nil {
		g.opt.Logger.Error("rejected a command that cannot be decoded", "error", err)
		return nil, &relay.Error{
			Code:       relay.CodeUnavailable,
			Message:    "the leader may run an older version of edgerelay than this node; upgrade all nodes first",
			RetryAfter: 30,
		}
	}
	if err := g.RequireFormat(needs); err != nil {
		return nil, err
	}
	return command, g.UseFormat(ctx, needs.Newest)
}

// UsesFormat reports whether commands of a format can be sent without UseFormat committing anything.
func (g *Group) UsesFormat(format int) bool {
	return format <= max(state.FormatDeleteReplayed, int(g.usedFormat.Load()))
}

// UseFormat commits that a format is in use. After that, no node that lacks it can join. It returns an error if some
// node does not know the format.
func (g *Group) UseFormat(ctx context.Context, format int) error {
	if g.UsesFormat(format) {
		return nil
	}
	if err := g.RequireFormat(state.Needs{Format: format}); err != nil {
		return err
	}
	_, err := g.Propose(relay.WithAudit(ctx, nil), &metastate.RaiseFormat{Format: format})
	return err
}

// RequireFormat returns an error if some node cannot apply what is needed.
func (g *Group) RequireFormat(needs state.Needs) error {
	if needs.Format <= state.FirstFormat || needs.Format <= g.Format() {
		return nil
	}
	if err := g.CheckLease(); err != nil {
		return err
	}
	what := "this feature"
	if needs.Field != "" {
		what = needs.Field
	}
	return &relay.Error{
		Code:       relay.CodeUnavailable,
		Field:      needs.Field,
		Message:    what + " can't be used until all nodes run this version of edgerelay; GET /api/cluster lists their versions",
		RetryAfter: 300,
	}
}

// lockOutOlderReleases makes the data directory unreadable for programs that lack the format in use. They would drop
// fields, such as the customer of a webhook. Releases before format 8 refuse any such mark, even for a format that they
// know. So it is not written while one of them is a member, and the others may still go back to it.
func (g *Group) lockOutOlderReleases() {
	used := int(g.usedFormat.Load())
	if used >= state.Format8 || state.ClusterFormat(g.Members.All(), NodesOf(g.group)) >= state.Format8 {
		_ = g.opt.Node.RequireFormat(used) // a failed write ends the process
	}
}
