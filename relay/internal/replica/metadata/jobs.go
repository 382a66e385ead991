package metadata

import (
	"fmt"
	"maps"
	"math"

	"github.com/omnisales/edgerelay/relay"
	"github.com/omnisales/edgerelay/relay/internal/state/metastate"
)

// Jobs is an immutable copy of the jobs that some partition has not finished.
type Jobs struct {
	Open []*relay.ReplayJob // in the order of their numbers
	Last uint64             // the number of the newest job ever created
	// Running has those of Open that were not cancelled, by relay.ReplayJob.Scope.
	Running map[uint32][]*relay.ReplayJob

	reloads uint64
	changes map[uint32]uint64 // by tenant
}

// Changes returns a number that rises with each change of a tenant's jobs.
func (j *Jobs) Changes(tenant uint32) uint64 { return j.reloads + j.changes[tenant] }

// JobsChanged returns a channel that is closed when a job changes.
func (g *Group) JobsChanged() <-chan struct{} { return g.jobsChanged.wait() }

// Jobs returns the open jobs. One that starts with its webhook is here before the registry has the webhook.
func (g *Group) Jobs() *Jobs { return g.jobs.Load() }

// allTenants is the number of no tenant.
const allTenants = math.MaxUint32

// loadJobs reads the open jobs again, because those of a tenant have changed, or with allTenants those of any.
func (g *Group) loadJobs(tenant uint32) (err error) {
	jobs := &Jobs{Running: map[uint32][]*relay.ReplayJob{}, changes: map[uint32]uint64{}}
	if was := g.jobs.Load(); was != nil {
		jobs.reloads = was.reloads
		maps.Copy(jobs.changes, was.changes)
	}

	if tenant == allTenants {
		jobs.reloads++
	} else {
		jobs.changes[tenant]++
	}

	jobs.Open, jobs.Last, err = metastate.UnfinishedJobs(g.group.View())
	if err != nil {
		return fmt.Errorf("read jobs: %w", err)
	}
	for _, j := range jobs.Open {
		if !j.Finished() {
			jobs.Running[j.Scope()] = append(jobs.Running[j.Scope()], j)
		}
	}

	g.jobs.Store(jobs)
	return nil
}
