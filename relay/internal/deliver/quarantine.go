package deliver

import (
	"bytes"
	"fmt"
	"slices"

	"github.com/omnisales/edgerelay/relay"
	"github.com/omnisales/edgerelay/relay/internal/deliver/pluginchain"
)

// isNew reports whether this is the first attempt of an event, and not a retry, a replay or a resend.
func (dl *delivery) isNew() bool { return dl.attempts == 0 && !dl.replayed }

// noteChain counts the errors of a delivery's chain as soon as it has run. At the end of the attempt, crashes would
// seem to be in a row, because they overtake the requests of good events.
func (e *Engine) noteChain(dl *delivery, r *pluginchain.Result) {
	w := e.opt.Registry.Webhook(dl.lane.webhook)
	if w == nil || len(w.Quarantined) > 0 || r.ChainResult == nil {
		return
	}

	counts := func(step int) bool { return dl.isNew() && e.stillUses(dl, step) }
	r.Crashes = e.pluginErrors.Note(w, dl.id, *r, e.opt.Now(), counts)
}

// ignoresPluginErrors reports whether a webhook is deleted or in quarantine. So a released plugin starts at zero.
func (e *Engine) ignoresPluginErrors(webhook uint32) bool {
	w := e.opt.Registry.Webhook(webhook)
	return w == nil || len(w.Quarantined) > 0
}

// stillUses reports whether the webhook's current chain has a plugin of the delivery's chain, in the same version and
// with the same config. If not, its crashes must not hold up the deliveries of the current chain.
func (e *Engine) stillUses(dl *delivery, step int) bool {
	ran := e.opt.Registry.Chain(dl.lane.webhook, dl.revision)
	if step >= len(ran) || ran[step].Plugin == nil {
		return false // the webhook or the version is gone
	}

	return slices.ContainsFunc(e.currentChain(dl.lane.webhook), func(link relay.ResolvedPlugin) bool {
		return link.Plugin != nil && link.Plugin.Ref() == ran[step].Plugin.Ref() &&
			bytes.Equal(link.Use.Config, ran[step].Use.Config)
	})
}

func (e *Engine) currentChain(webhook uint32) []relay.ResolvedPlugin {
	return e.opt.Registry.Chain(webhook, e.opt.Registry.Revision(webhook))
}

// onCrash checks for a quarantine after a plugin has crashed some times in a row on this node. The delivery waits for
// the other nodes only if the quarantine is likely, so that a burst loses no further events meanwhile.
func (e *Engine) onCrash(ep *endpoint, inARow int) {
	switch {
	case inARow >= pluginchain.MaxCrashes:
		e.maybeQuarantine(ep.webhook)
	case ep.uncheckedCrashes.Add(1) == 1:
		e.stopping.Go(func() {
			for n := int32(1); n > 0; n = ep.uncheckedCrashes.Add(-n) {
				e.maybeQuarantine(ep.webhook)
			}
		})
	}
}

// maybeQuarantine pauses a webhook if one of its plugins keeps crashing, by the counts of all nodes that answer.
func (e *Engine) maybeQuarantine(webhook uint32) {
	w := e.opt.Registry.Webhook(webhook)
	if w == nil || len(w.Quarantined) > 0 {
		return
	}

	own := e.pluginErrors.Crashes(w, e.opt.Now())
	others := e.opt.CrashesElsewhere(webhook)
	if current := e.opt.Registry.Webhook(webhook); current == nil || current.Version != w.Version || e.aborted() {
		return
	}

	for _, p := range own {
		if pluginchain.KeepsCrashing(p, others) {
			reason := fmt.Sprintf("it crashed or exceeded its limits on %d events in a row", pluginchain.MaxCrashes)
			e.opt.Quarantine(w, relay.Quarantine{Name: p.Name, Version: p.Version, Reason: reason, At: e.opt.Now().Unix()})
		}
	}
}

// PluginCrashes returns this node's part of Options.CrashesElsewhere.
func (e *Engine) PluginCrashes(webhook uint32) []relay.PluginCrashes {
	w := e.opt.Registry.Webhook(webhook)
	if w == nil {
		return nil
	}
	return e.pluginErrors.Crashes(w, e.opt.Now())
}
