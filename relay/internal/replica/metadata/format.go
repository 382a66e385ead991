package metadata

import (
	"cmp"
	"context"
	"strconv"

	"github.com/omnisales/edgerelay/relay"
	"github.com/omnisales/edgerelay/relay/internal/state"
	"github.com/omnisales/edgerelay/relay/internal/state/metastate"
)

// FormatActive reports whether commands and fields of a format may be used. All members know an active format, and no
// node that lacks it can join. So a format stays active, also without the metadata lease.
func (g *Group) FormatActive(format int) bool { return format <= g.activeFormat() }

// RequireFormat returns an error for the user unless the needed format is active. If the last node has only just been
// upgraded, it waits for the activation.
func (g *Group) RequireFormat(ctx context.Context, needs state.Needs) error {
	if g.FormatActive(needs.Format) {
		return nil
	}

	if err := cmp.Or(g.CheckLease(), g.ActivateFormat(ctx)); err != nil || g.FormatActive(needs.Format) {
		return err
	}

	what := cmp.Or(needs.Field, "this feature")
	if needs.Value != "" {
		what = strconv.Quote(needs.Value)
	}
	return &relay.Error{
		Code:  relay.CodeUnavailable,
		Field: needs.Field,
		Message: what + " can't be used until all nodes run this version of edgerelay; " +
			"GET /api/cluster lists their versions",
		RetryAfter: 300,
	}
}

// ActivateFormat activates the newest format that all members know, unless that format is active already.
func (g *Group) ActivateFormat(ctx context.Context) error {
	known := g.knownFormat()
	if g.FormatActive(known) {
		return nil
	}

	// Without a lease, this node may have missed that an older node has joined.
	if err := g.CheckLease(); err != nil {
		return err
	}

	if _, err := g.Propose(relay.WithAudit(ctx, nil), &metastate.RaiseFormat{Format: known}); err != nil {
		return err
	}
	return g.CatchUp(ctx) // the leader doesn't wait for this node if its lease has expired meanwhile
}

// activeFormat returns the newest active format. The formats of the first release need no activation.
func (g *Group) activeFormat() int { return max(state.FormatDeleteReplayed, int(g.usedFormat.Load())) }

// knownFormat returns the newest format that all members have reported.
func (g *Group) knownFormat() int {
	known := g.opt.Self.CommandFormat
	for _, member := range g.Members.All() {
		known = min(known, member.CommandFormat)
	}

	for _, id := range NodesOf(g.group) {
		if g.Members.Node(id) == nil { // a founder that has not registered yet
			known = min(known, state.MinFormat)
		}
	}
	return known
}

// OmitInactive clears the fields that the gateway fills in by itself and whose format is not active. It stands in for
// CheckCommand for events and outcomes, which are too many to be decoded again.
func (g *Group) OmitInactive(command any) { state.OmitNewer(command, g.activeFormat()) }

// CheckCommand returns a command in a form that every node can apply (see metastate.Check). It rejects a command that
// other nodes would stop at, or of which they would drop a part. This is checked where the command is created, because
// the leader may run an older program that drops the new part itself, and again at the leader.
func (g *Group) CheckCommand(ctx context.Context, check func([]byte, int) ([]byte, state.Needs, error), command []byte) ([]byte, error) {
	format := g.activeFormat()
	checked, needs, err := check(command, format)
	if err != nil {
		g.opt.Logger.Error("rejected a command that cannot be decoded", "error", err)
		return nil, relay.TryAgain(30,
			"the leader may run an older version of edgerelay than this node; upgrade all nodes first")
	}
	if err := g.RequireFormat(ctx, needs); err != nil {
		return nil, err
	}

	// A user's new field must not go without the gateway's fields of the same format, which check has left out.
	if g.activeFormat() > format {
		return g.CheckCommand(ctx, check, command)
	}
	return checked, nil
}

// lockOutOlderReleases makes the data directory unreadable for programs that lack the format in use. They would drop
// fields that they don't know. Data below state.MinFormat gets no mark, because releases before format 8 refuse any.
func (g *Group) lockOutOlderReleases() {
	if used := int(g.usedFormat.Load()); used >= state.MinFormat {
		_ = g.opt.Node.RequireFormat(used) // a failed write ends the process
	}
}
