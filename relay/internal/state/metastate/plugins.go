package metastate

import (
	"bytes"
	"cmp"
	"encoding/binary"
	"encoding/hex"
	"fmt"
	"slices"
	"strings"

	"github.com/omnisales/edgerelay/cluster/codec"
	"github.com/omnisales/edgerelay/relay"
	"github.com/omnisales/edgerelay/relay/internal/state"
)

// PutPlugin creates the next version of a plugin from an uploaded module.
type PutPlugin struct {
	Plugin *relay.Plugin `json:"plugin"`

	IfVersion uint64 `json:"if_version,omitempty" since:"9,gateway"`
}

// DeletePlugin deletes a version of a plugin, or all versions if Version is 0. Stored events can still use the version
// until garbage collection.
type DeletePlugin struct {
	Stamp   int64  `json:"stamp"`
	Tenant  uint32 `json:"store"`
	Name    string `json:"name"`
	Version int    `json:"version,omitempty"`

	IfVersion uint64 `json:"if_version,omitempty" since:"9,gateway"`
}

// Encode writes the command.
func (p *PutPlugin) Encode() ([]byte, error)    { return encodeJSON(kindPutPlugin, p) }
func (d *DeletePlugin) Encode() ([]byte, error) { return encodeJSON(kindDeletePlugin, d) }

// rowRevision counts the changes of chains and plugin versions.
var rowRevision = []byte{tableMeta, 'r'}

// firstRevision is the revision before the first change.
const firstRevision = 1

func nextRevision(w state.Batch) (uint32, error) {
	n, err := nextNumber(w, rowRevision)
	return firstRevision + n, err
}

// Revision returns the newest revision.
func Revision(r state.Reader) (uint32, error) {
	n, err := lastNumber(r, rowRevision)
	return firstRevision + n, err
}

func keyName(table byte, tenant uint32, name string) []byte {
	return append(state.KeyByName(table, tenant, name), 0) // names have no NUL
}

func keyPlugin(tenant uint32, name string, version int) []byte {
	return binary.BigEndian.AppendUint32(keyName(tablePlugin, tenant, name), uint32(version))
}

// Plugins calls fn for every plugin version of every tenant, ascending.
func Plugins(r state.Reader, fn func(*relay.Plugin)) error { return eachJSON(r, tablePlugin, fn) }

// usableVersions returns the versions of a plugin that were not deleted, ascending.
func usableVersions(r state.Reader, tenant uint32, name string) (versions []*relay.Plugin, err error) {
	prefix := keyName(tablePlugin, tenant, name)
	for _, p := range state.Rows(r, prefix, prefixEnd(prefix), false, rowJSON[relay.Plugin], &err) {
		if p.EndRevision == 0 {
			versions = append(versions, p)
		}
	}
	return versions, err
}

// prefixEnd returns the first key after all keys that start with a prefix.
func prefixEnd(prefix []byte) []byte {
	end := bytes.Clone(prefix)
	for i := len(end) - 1; i >= 0; i-- {
		if end[i]++; end[i] != 0 {
			break
		}
	}
	return end
}

func putPlugin(w state.Batch, index uint64, c *PutPlugin) (*Result, error) {
	p := c.Plugin
	if p == nil {
		return nil, codec.ErrMalformed
	}

	if !relay.ValidPluginName(p.Name) {
		return nil, relay.Invalid("name", "must be 1 to 64 characters of a-z, 0-9, _ and -, and start with a letter or digit")
	}
	versions, err := usableVersions(w, p.Tenant, p.Name)
	if err != nil {
		return nil, err
	}
	if n := len(versions); n > 0 && versions[n-1].RunsLike(p) { // the command was repeated
		return &Result{Plugins: versions[n-1:]}, nil
	}
	if err := checkNewestVersion(c.IfVersion, versions); err != nil {
		return nil, err
	}
	if n, err := countRows(w, keyName(tablePlugin, p.Tenant, "")[:5]); err != nil {
		return nil, err
	} else if n >= relay.MaxTenantPlugins {
		return nil, relay.FieldConflict("name",
			fmt.Sprintf("the tenant has reached its limit of %d plugin versions; delete some. "+
				"Deleted versions count until the events that used them have expired", n))
	}
	modules, err := modulesOf(w, p)
	if err != nil {
		return nil, err
	}
	for _, m := range modules {
		if m.Module == nil || !m.Complete {
			return nil, relay.TryAgain(1, "the uploaded plugin was removed before it became a version; upload it again")
		}
	}
	return addPluginVersion(w, index, p, modules)
}

// usedModule is a module that a plugin version refers to.
type usedModule struct {
	*Module // nil if it does not exist
	sum     []byte
}

// modulesOf returns the module of a version, and then the engine if the module is a script.
func modulesOf(r state.Reader, p *relay.Plugin) (used []usedModule, err error) {
	digests := []string{p.SHA256}
	if p.Engine != "" {
		digests = append(digests, p.Engine)
	}
	for _, digest := range digests {
		sum, err := hex.DecodeString(digest)
		if err != nil {
			return nil, codec.ErrMalformed
		}
		m, err := LoadModule(r, sum)
		if err != nil {
			return nil, err
		}
		used = append(used, usedModule{m, sum})
	}
	return used, nil
}

// addPluginVersion stores p as the next version of its plugin.
func addPluginVersion(w state.Batch, index uint64, p *relay.Plugin, modules []usedModule) (*Result, error) {
	version, err := nextNumber(w, keyName(tableLast, p.Tenant, p.Name))
	if err != nil {
		return nil, err
	}
	p.Version, p.Size, p.EndRevision, p.DeletedAt = int(version), modules[0].Size, 0, 0
	if p.FirstRevision, err = nextRevision(w); err != nil {
		return nil, err
	}
	for _, m := range modules {
		m.Referenced++
		err = cmp.Or(err, setJSON(w, keyModule(m.sum), m.Module))
	}
	if err := cmp.Or(err, setJSON(w, keyPlugin(p.Tenant, p.Name, p.Version), p)); err != nil {
		return nil, err
	}
	released, err := endQuarantines(w, index, p.Tenant, p.Name)
	return &Result{Plugins: []*relay.Plugin{p}, Released: released}, err
}

func countRows(r state.Reader, prefix []byte) (n int, err error) {
	for range state.Scan(r, prefix, prefixEnd(prefix), false, &err) {
		n++
	}
	return n, err
}

func deletePlugin(w state.Batch, c *DeletePlugin) (*Result, error) {
	versions, err := usableVersions(w, c.Tenant, c.Name)
	if err != nil {
		return nil, err
	}
	if err := checkNewestVersion(c.IfVersion, versions); err != nil {
		return nil, err
	}
	newest := len(versions) - 1
	var deleted []*relay.Plugin
	for i, p := range versions {
		if c.Version != 0 && p.Version != c.Version {
			continue
		}
		deleted = append(deleted, p)
		if err := checkNoInboundUses(w, p, i == newest); err != nil {
			return nil, err
		}

		users, err := usersOf(w, p, i == newest)
		if err != nil {
			return nil, err
		}
		if slices.Contains(users, relay.CustomerRulesID) {
			return nil, relay.Conflict(p.Ref() + " is in use for all customers; remove it from customers.plugins in " +
				"the tenant's settings first")
		}
		if len(users) > 0 {
			return nil, relay.Conflict(fmt.Sprintf("%s is in use by webhooks %s; remove it from their plugins first",
				p.Ref(), strings.Join(users, ", ")))
		}
	}
	if len(deleted) == 0 {
		return nil, relay.NotFound("no such plugin; GET /api/plugins lists yours")
	}
	revision, err := nextRevision(w)
	for _, p := range deleted {
		p.EndRevision, p.DeletedAt = revision, c.Stamp
		err = cmp.Or(err, setJSON(w, keyPlugin(p.Tenant, p.Name, p.Version), p))
	}
	return &Result{Plugins: deleted}, err
}
