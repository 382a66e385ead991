package metadata

import (
	"fmt"

	"github.com/omnisales/edgerelay/relay"
	"github.com/omnisales/edgerelay/relay/internal/state/metastate"
)

// JobsChanged returns a channel that is closed when a job changes.
func (g *Group) JobsChanged() <-chan struct{} { return g.jobsChanged.wait() }

// RunningJobs returns the jobs that have not finished, by relay.ReplayJob.Scope. A job that starts with its webhook is
// here before the registry has the webhook.
func (g *Group) RunningJobs() map[uint32][]*relay.ReplayJob { return *g.runningJobs.Load() }

func (g *Group) loadRunningJobs() error {
	jobs, _, err := metastate.UnfinishedJobs(g.group.View())
	if err != nil {
		return fmt.Errorf("read jobs: %w", err)
	}

	byScope := map[uint32][]*relay.ReplayJob{}
	for _, j := range jobs {
		if !j.Finished() {
			byScope[j.Scope()] = append(byScope[j.Scope()], j)
		}
	}
	g.runningJobs.Store(&byScope)
	return nil
}
