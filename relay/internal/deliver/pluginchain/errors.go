package pluginchain

import (
	"maps"
	"slices"
	"sync"
	"time"

	"github.com/omnisales/edgerelay/relay"
	"github.com/omnisales/edgerelay/relay/health/concern"
)

// MaxCrashes is the number of new events in a row on which a version has to crash to be quarantined. A call crashes
// if it traps or uses up its budget.
const MaxCrashes = 5

// Errors has the errors in a row of each webhook's plugins on this node. An edit of the webhook starts them at
// zero. The zero value is ready for use. Callers may hold other locks.
type Errors struct {
	mu       sync.Mutex
	webhooks map[uint32]*chainErrors
}

type chainErrors struct {
	updatedAt int64 // of the webhook; its version would also change with each new login
	worked    bool  // a chain has run without an error, also before the last edit
	plugins   map[position]*pluginErrors
}

// position is a plugin version at a place of a chain. A version may crash with one config and work with another.
type position struct {
	name           string
	version, index int
}

type pluginErrors struct {
	// hidden counts the errors that outcomes don't show, because on_error has kept the attempts from failing.
	hidden     concern.Streak
	lastEvent  string    // of hidden
	survivedAt time.Time // end of the last call without a crash; zero: none
	crashes    []crash   // the last MaxCrashes since then
	nodeFailed bool      // a call has failed with PluginStep.NodeFailed since then
}

type crash struct {
	event string
	at    time.Time
}

// Note records the result of a chain. counts reports whether the crash of a step counts towards the quarantine. If one
// does, Note returns the crashes in a row of its plugin on this node.
func (e *Errors) Note(
	w *relay.Webhook, event string, r Result, now time.Time, counts func(step int) bool,
) (inARow int) {
	e.mu.Lock()
	defer e.mu.Unlock()

	chain := e.of(w)
	chain.worked = chain.worked || !slices.ContainsFunc(r.Steps, failed)
	for i := range r.Steps {
		step := &r.Steps[i]
		at := position{step.Name, step.Version, i}
		p := chain.plugins[at]
		if p == nil {
			p = &pluginErrors{}
			chain.plugins[at] = p
		}

		// An attempt can run its chain several times, for example after its batch was refused.
		if step.Decision != relay.DecisionError || r.Verdict == relay.ChainFail {
			p.hidden = concern.Streak{}
		} else if p.hidden.N == 0 || event != p.lastEvent {
			p.hidden.Add(concern.Streak{N: 1, First: now.UnixMilli(), Last: now.UnixMilli()})
			p.lastEvent = event
		}

		switch {
		case step.Crashed:
			if counts(i) && !slices.ContainsFunc(p.crashes, func(c crash) bool { return c.event == event }) {
				p.crashes = append(p.crashes, crash{event, now})
				p.crashes = p.crashes[max(0, len(p.crashes)-MaxCrashes):]
				inARow = max(inARow, len(p.crashes))
			}
		case step.NodeFailed: // this says nothing about the plugin
			p.nodeFailed = true
		default:
			p.survivedAt = now
			p.crashes = nil
			p.nodeFailed = false
		}
	}
	return inARow
}

func (e *Errors) of(w *relay.Webhook) *chainErrors {
	if e.webhooks == nil {
		e.webhooks = map[uint32]*chainErrors{}
	}

	chain := e.webhooks[w.Ordinal]
	if chain == nil || chain.updatedAt != w.UpdatedAt {
		chain = &chainErrors{w.UpdatedAt, chain != nil && chain.worked, map[position]*pluginErrors{}}
		e.webhooks[w.Ordinal] = chain
	}
	return chain
}

// plugins returns the errors of a webhook's plugins, unless it has changed since.
func (e *Errors) plugins(w *relay.Webhook) map[position]*pluginErrors {
	if chain := e.webhooks[w.Ordinal]; chain != nil && chain.updatedAt == w.UpdatedAt {
		return chain.plugins
	}
	return nil
}

// Forget removes the errors of the webhooks that match.
func (e *Errors) Forget(match func(webhook uint32) bool) {
	e.mu.Lock()
	defer e.mu.Unlock()
	maps.DeleteFunc(e.webhooks, func(webhook uint32, _ *chainErrors) bool { return match(webhook) })
}

// NeedsExtraTime reports whether only more time can tell a busy node from a plugin that loops without end.
func (e *Errors) NeedsExtraTime(w *relay.Webhook, chain []relay.ResolvedPlugin) bool {
	e.mu.Lock()
	defer e.mu.Unlock()

	plugins := e.plugins(w)
	for i := range chain {
		if p := plugins[positionIn(chain, i)]; p != nil && p.nodeFailed {
			return true
		}
	}
	return false
}

func positionIn(chain []relay.ResolvedPlugin, i int) position {
	if p := chain[i].Plugin; p != nil {
		return position{p.Name, p.Version, i}
	}
	return position{}
}

// Hidden returns the first plugin of a webhook's chain that keeps failing although the attempts don't.
func (e *Errors) Hidden(w *relay.Webhook, chain []relay.ResolvedPlugin) (none relay.Obstacle) {
	e.mu.Lock()
	defer e.mu.Unlock()

	plugins := e.plugins(w)
	for i, link := range chain {
		if p := plugins[positionIn(chain, i)]; p != nil && p.hidden.Lasts(e.webhooks[w.Ordinal].worked) {
			return relay.Obstacle{
				Wait: relay.WaitPluginFailing, Since: p.hidden.First, Last: p.hidden.Last,
				Plugin: link.Plugin.Ref(), OnError: link.Use.OnError,
			}
		}
	}
	return none
}

// Crashes returns what KeepsCrashing needs to know from this node.
func (e *Errors) Crashes(w *relay.Webhook, now time.Time) (all []relay.PluginCrashes) {
	e.mu.Lock()
	defer e.mu.Unlock()

	for at, p := range e.plugins(w) {
		report := relay.PluginCrashes{
			Name: at.name, Version: at.version, Index: at.index,
			UpdatedAt: w.UpdatedAt, Survived: now.Sub(p.survivedAt),
		}
		for _, c := range p.crashes {
			report.Crashes = append(report.Crashes, now.Sub(c.at))
		}
		all = append(all, report)
	}
	return all
}

// KeepsCrashing reports whether the plugin of own has crashed on MaxCrashes new events since it last survived a call
// on any node. others has the Errors.Crashes of the other nodes.
func KeepsCrashing(own relay.PluginCrashes, others []relay.PluginCrashes) bool {
	nodes := []relay.PluginCrashes{own}
	survived := own.Survived
	for _, o := range others {
		if o.Name == own.Name && o.Version == own.Version && o.Index == own.Index && o.UpdatedAt == own.UpdatedAt {
			nodes = append(nodes, o)
			survived = min(survived, o.Survived)
		}
	}

	crashes := 0
	for _, node := range nodes {
		for _, age := range node.Crashes {
			if age < survived || node.Survived == survived { // a node knows the order of its own calls
				crashes++
			}
		}
	}
	return crashes >= MaxCrashes
}

func failed(s relay.PluginStep) bool { return s.Decision == relay.DecisionError }
