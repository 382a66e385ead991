package metadata

import (
	"fmt"

	"github.com/omnisales/edgerelay/cluster"
	"github.com/omnisales/edgerelay/relay"
	"github.com/omnisales/edgerelay/relay/internal/state/metastate"
)

// machine applies the group's entries. It implements cluster.StateMachine.
type machine Group

// Apply applies committed entries to the state.
func (m *machine) Apply(b *cluster.Batch, entries []cluster.Entry) ([]any, error) {
	m.applying.Lock()
	results := make([]any, len(entries))
	fsm := metastate.FSM{NameFreeUpTo: m.opt.KeyStore.NameFreeUpTo}
	for i, e := range entries {
		r, err := fsm.Apply(b, e.Index, e.Data)
		if err == nil && r.Checkpoint != 0 {
			err = m.Checkpoints.Add(b, e.Index, r.Checkpoint)
		}
		if err != nil {
			m.applying.Unlock()
			return nil, fmt.Errorf("apply entry %d of the metadata group: %w", e.Index, err)
		}
		results[i] = r
	}
	return results, nil
}

// OnApplied updates the in-memory copies after entries were written.
func (m *machine) OnApplied(entries []cluster.Entry, results []any) {
	defer m.applying.Unlock()
	for i, result := range results {
		m.updateCaches(result.(*metastate.Result))
		m.noteBackupBarrier(entries[i].Index, result.(*metastate.Result))
	}
	m.visibleIndex.Store(entries[len(entries)-1].Index)
	(*Group)(m).renewSoon()
}

func (m *machine) updateCaches(r *metastate.Result) {
	m.updatePlugins(r)
	if r.Job != nil || r.Deleted && r.Webhook != nil {
		m.updateJobs(r)
		defer m.jobsChanged.notify() // after the registry has the job's webhook
	}
	switch w := r.Webhook; {
	case w == nil:
	case r.Deleted:
		m.opt.Registry.Delete(w.Ordinal)
	default:
		m.opt.Registry.Put((*Group)(m).open(w))
	}
	for _, w := range r.Refreshed {
		m.opt.Registry.Put((*Group)(m).open(w))
	}
	switch e := r.Type; {
	case e == nil:
	case r.Deleted:
		m.opt.Types.Delete(e.Tenant, e.Name)
	default:
		m.opt.Types.Put(e)
	}
	switch in := r.Inbound; {
	case in == nil:
	case r.Deleted:
		m.Inbound.Delete(in)
	default:
		m.Loader.waitLoaded((*Group)(m).versionsOfInbound(in)...)
		m.Inbound.Put(in)
	}
	m.Members.update(r)
	if r.Comparison != nil {
		m.comparison.Store(r.Comparison)
	}
	if r.Pauses != nil {
		m.pauses.set(r.Pauses)
	}
	if r.Format != 0 {
		m.usedFormat.Store(int64(r.Format))
		(*Group)(m).lockOutOlderReleases()
	}
	if r.Tenant != nil {
		m.opt.Types.PutTenant(r.Tenant)
		m.opt.KeyStore.PutTenant(*r.Tenant)
	}
	if r.EndedSession != "" {
		m.opt.KeyStore.EndSessions([]string{r.EndedSession}, r.ExpiredSessions)
	}
	for _, id := range r.ExpiredLinks {
		m.opt.KeyStore.DeleteKey(id)
	}
	for _, k := range r.Keys {
		if r.Deleted {
			m.opt.KeyStore.DeleteKey(k.ID)
		} else {
			m.opt.KeyStore.PutKey(k)
		}
	}
}

func (m *machine) updateJobs(r *metastate.Result) {
	var tenant uint32
	if r.Job != nil {
		tenant = r.Job.Tenant
	} else {
		tenant = r.Webhook.Tenant
	}

	if err := (*Group)(m).loadJobs(tenant); err != nil {
		m.opt.Logger.Error("failed to follow a change of jobs", "error", err)
	}
}

// updatePlugins loads the plugins that new events may use before the registry lists them.
func (m *machine) updatePlugins(r *metastate.Result) {
	webhooks := m.opt.Registry
	for _, p := range r.Plugins {
		if p.EndRevision == 0 {
			m.Loader.waitLoaded(p)
		}
		webhooks.PutPlugin(p)
	}
	for _, w := range r.Released {
		webhooks.Put((*Group)(m).open(w))
	}
	if r.Chain != nil {
		m.Loader.waitLoaded((*Group)(m).versionsOf(r.Webhook)...)
		webhooks.PutChain((*Group)(m).openChain(r.Webhook, r.Chain))
	}
	webhooks.DropCollected(r.CollectedPlugins, r.TruncatedChains)
	for _, p := range r.CollectedPlugins {
		m.Loader.release(p)
	}
}

// versionsOf returns the plugin versions that a webhook's chain uses now.
func (g *Group) versionsOf(w *relay.Webhook) (all []*relay.Plugin) {
	for _, use := range w.Plugins {
		name, version, _ := relay.SplitRef(use.Name)
		if p := g.opt.Registry.Plugin(w.Tenant, name, version); p != nil {
			all = append(all, p)
		}
	}
	return all
}

// OnRestored reloads the in-memory copies after the state was replaced.
func (m *machine) OnRestored() error {
	m.applying.Lock()
	defer m.applying.Unlock()
	m.jobsChanged.notify()
	m.backupBarrier.Store(m.group.AppliedIndex())
	if err := (*Group)(m).loadState(); err != nil {
		return err
	}
	m.Loader.startLoading((*Group)(m).activeVersions())
	return nil
}

// noteBackupBarrier notes an entry that depends on what all partitions held at that time, such as the deletion of an
// unused plugin. Copies of partitions from before the entry may be inconsistent with it.
func (m *machine) noteBackupBarrier(index uint64, r *metastate.Result) {
	if len(r.CollectedPlugins)+len(r.TruncatedChains) > 0 || r.Placement != nil || r.Job != nil && len(r.Job.Partitions) > 0 {
		m.backupBarrier.Store(index)
	}
}
