package pluginchain

import (
	"bytes"
	"fmt"
	"slices"
	"time"

	"github.com/omnisales/edgerelay/relay"
)

// MaxCrashes is the number of new events in a row on which a version has to crash to be quarantined. A call crashes
// if it traps or uses up its budget.
const MaxCrashes = 5

// Position is a plugin version at a position of a chain.
type Position struct {
	name           string
	version, index int
}

// crashCounts has the ids of the new events that crashed a plugin version since its last call without a crash. Each
// position in the chain has its own list, because a version may crash with one config and work with another. The lists
// are in memory, so a new leader starts at zero.
type crashCounts map[Position][]string

// count adds the result of a call and returns a position that has reached MaxCrashes, if any.
func (counts *crashCounts) count(c *Call, steps []relay.PluginStep) (found *Position) {
	for i := range steps {
		p := Position{steps[i].Name, steps[i].Version, i}
		if !steps[i].Crashed {
			delete(*counts, p)
			continue
		}

		// A first attempt can run its chain several times, for example after its batch was refused.
		events := (*counts)[p]
		if c.Repeated || slices.Contains(events, c.Input.EventID) {
			continue
		}

		if len(events)+1 >= MaxCrashes {
			delete(*counts, p)
			found = new(p)
			continue
		}

		if *counts == nil {
			*counts = crashCounts{}
		}
		(*counts)[p] = append(events, c.Input.EventID)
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
			reason := fmt.Sprintf("it crashed or exceeded its limits on %d events in a row", MaxCrashes)
			return &relay.Quarantine{Name: p.name, Version: p.version, Reason: reason, At: now.Unix()}
		}
	}
	return nil
}
