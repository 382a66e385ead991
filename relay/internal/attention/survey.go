package attention

import (
	"cmp"
	"maps"
	"math"
	"slices"

	"github.com/omnisales/edgerelay/relay"
	"github.com/omnisales/edgerelay/relay/health/concern"
	"github.com/omnisales/edgerelay/relay/internal/state/partitionstate"
)

// Values of Problem.Kind for a webhook whose state is not the problem.
const (
	ProblemFailed = string(concern.KindFailed)
	ProblemUnsent = string(concern.KindUnsent)
	ProblemLate   = string(concern.KindLate)
)

// problemOrder has the values of Problem.Kind, the worst first.
var problemOrder = []string{
	"on_hold", "plugin_stopped", "failing", "key_blocked", ProblemFailed, ProblemUnsent, ProblemLate,
	"limited",
}

// Problem is a webhook that needs attention, as far as that is known without reading the state.
type Problem struct {
	Condition // the webhook's state, or the limit that it waits for
	concern.Attention
	Kind   string // of problemOrder
	Counts relay.DeliveryCounts
}

// Place returns the position in the list. Among problems of a kind, the oldest is the worst, or the webhook with the
// most failed deliveries.
func (p *Problem) Place() []uint64 {
	order := uint64(p.Since)
	switch p.Kind {
	case ProblemUnsent:
		order = uint64(p.Counts.Unsent.Since)
	case ProblemLate:
		order = uint64(cmp.Or(p.LateSince, math.MaxInt64))
	case ProblemFailed:
		order = math.MaxInt64 - uint64(p.Failed)
	}
	return []uint64{uint64(slices.Index(problemOrder, p.Kind)), order, uint64(p.Webhook.Ordinal)}
}

// Find returns the tenant's webhooks that need attention, the worst first. If only names webhooks of the tenant, it
// skips the others. The tenant may be partitionstate.AllTenants.
func (j *Judge) Find(tenant uint32, only ...uint32) []*Problem {
	return j.Survey(tenant, only...).Problems()
}

// Problems returns the webhooks that need attention, the worst first.
func (s Survey) Problems() []*Problem {
	return s.where(func(p *Problem) bool {
		// Programs know a webhook whose few attempts have all failed by its failed deliveries.
		few := p.Kind == "failing" && s.health[p.Webhook.Ordinal].Status == "" && p.attempts.Dead && p.Failed > 0
		switch {
		case p.Severity == concern.SeverityProblem && !few:
		case p.Failed > 0:
			p.Kind = ProblemFailed
		case p.Unsent > 0:
			p.Kind = ProblemUnsent
		default:
			p.Kind = ProblemLate
		}
		return p.Webhooks > 0
	})
}

// Limited returns the webhooks that wait for a limit, the longest wait first. Find has them only if
// they are late, because a limit may have been set on purpose.
func (s Survey) Limited() []*Problem {
	return s.where(func(p *Problem) bool {
		all := s.ConditionsOf(p.Webhook)
		i := slices.IndexFunc(all, func(c Condition) bool { return c.Wait == relay.WaitLimit })
		if i < 0 || all[0].Waiting != WaitsQueued && all[0].Waiting != "" { // something else stops the deliveries
			return false
		}
		p.Condition, p.Kind = all[i], all[i].problem
		return true
	})
}

// Survey has the judged webhooks of which anything is known. Not all of them need attention.
type Survey struct {
	*Facts
	judged []Problem
}

// where returns the problems that selects accepts, the worst first.
func (s Survey) where(selects func(*Problem) bool) (all []*Problem) {
	for _, p := range s.judged {
		if selects(&p) {
			all = append(all, &p)
		}
	}

	slices.SortFunc(all, worstFirst)
	return all
}

// Survey asks other nodes. Its arguments are those of Find.
func (j *Judge) Survey(tenant uint32, only ...uint32) Survey {
	webhooks := SetOf(only...)
	troubled := slices.Clone(only)
	if tenant == partitionstate.AllTenants {
		webhooks = relay.AllWebhooks
		for _, t := range j.KeyStore.Tenants("", math.MaxInt32) {
			troubled = append(troubled, j.Registry.Stopped(t.Ordinal)...)
		}
	} else if len(only) == 0 {
		webhooks = j.Registry.OfTenant(tenant)
		troubled = j.Registry.Stopped(tenant)
	}

	f := j.GatherFacts(webhooks)
	j.forgetPaced(f.now)

	troubled = slices.AppendSeq(troubled, maps.Keys(f.Counts))
	troubled = slices.AppendSeq(troubled, maps.Keys(f.health))
	troubled = slices.AppendSeq(troubled, maps.Keys(f.streaks)) // includes those with obstacles

	var judged []Problem
	for _, ordinal := range slices.Compact(SetOf(troubled...).Ordinals) {
		if w := j.Registry.Webhook(ordinal); w != nil && (w.Tenant == tenant || tenant == partitionstate.AllTenants) {
			judged = append(judged, j.judge(f, w))
		}
	}
	return Survey{f, judged}
}

func worstFirst(a, b *Problem) int { return slices.Compare(a.Place(), b.Place()) }

// HasFailedAttempts reports whether the problem is a state that failed attempts have caused.
func (p *Problem) HasFailedAttempts() bool {
	failing := []relay.Wait{relay.WaitOnHold, relay.WaitFailing, relay.WaitPluginFailing, relay.WaitFilterFailing}
	return slices.Contains(failing, p.Wait) && p.Kind == p.problem && p.OnError != relay.OnErrorDeliverOriginal
}

// UnsentOf counts the unsent events of a webhook.
func (j *Judge) UnsentOf(w *relay.Webhook) relay.Unsent {
	return j.Partitions.DeliveryCounts(SetOf(w.Ordinal))[w.Ordinal].Unsent
}
