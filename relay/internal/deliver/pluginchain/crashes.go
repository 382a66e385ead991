package pluginchain

import (
	"bytes"
	"fmt"
	"time"

	"github.com/omnisales/edgerelay/relay"
)

// MaxCrashes is how many calls in a row may trap or use up their budget before the version is quarantined.
const MaxCrashes = 5

// Position is a plugin version at a position of a chain.
type Position struct {
	name           string
	version, index int
}

// crashCounts counts crashes in a row by plugin version and position in the chain, because a version may crash with one
// config and work with another. The counts are in memory, so a new leader starts at zero.
type crashCounts map[Position]int

// count adds the result of a chain and returns a position that has reached MaxCrashes, if any.
func (counts *crashCounts) count(steps []relay.PluginStep) (found *Position) {
	for i := range steps {
		p := Position{steps[i].Name, steps[i].Version, i}
		switch {
		case !steps[i].Crashed:
			delete(*counts, p)
			continue
		case *counts == nil:
			*counts = crashCounts{}
		}
		if (*counts)[p]++; (*counts)[p] >= MaxCrashes {
			delete(*counts, p)
			found = &p
		}
	}
	return found
}

// Quarantine returns the quarantine for a version that has crashed too often in the chain ran. It returns nil if the
// webhook's current chain does not have that version with that config. The deliveries of the older chain then take the
// current one if it corrects the plugin, or else fail, and all others continue.
func (p *Position) Quarantine(ran, current []relay.ResolvedPlugin, now time.Time) *relay.Quarantine {
	if p.index >= len(ran) {
		return nil // the webhook is gone
	}
	for _, link := range current {
		if link.Plugin != nil && link.Plugin.Name == p.name && link.Plugin.Version == p.version &&
			bytes.Equal(link.Use.Config, ran[p.index].Use.Config) {
			reason := fmt.Sprintf("%d calls in a row trapped or used up their budget", MaxCrashes)
			return &relay.Quarantine{Name: p.name, Version: p.version, Reason: reason, At: now.Unix()}
		}
	}
	return nil
}
