package metastate

import (
	"fmt"

	"github.com/omnisales/edgerelay/relay"
	"github.com/omnisales/edgerelay/relay/health/concern"
	"github.com/omnisales/edgerelay/relay/internal/state"
)

// PutInbound creates an inbound endpoint if Version is 0. Otherwise it replaces the stored one, if Version still
// matches.
type PutInbound struct {
	Inbound relay.Inbound `json:"inbound"`
}

// DeleteInbound deletes an inbound endpoint, unless another one has taken its name.
type DeleteInbound struct {
	Tenant uint32 `json:"store"`
	Name   string `json:"name"`
	ID     string `json:"id"`

	IfVersion uint64 `json:"if_version,omitempty" since:"9,gateway"`
	// Stamp, in unix ms, is when the flows of the endpoint are retired. See concern.SilenceRetired.
	Stamp int64 `json:"stamp,omitempty" since:"11,gateway"`
}

// Encode writes the command.
func (p *PutInbound) Encode() ([]byte, error) { return encodeJSON(kindPutInbound, p) }

// Encode writes the command.
func (d *DeleteInbound) Encode() ([]byte, error) { return encodeJSON(kindDeleteInbound, d) }

func keyInbound(tenant uint32, name string) []byte {
	return state.KeyByName(tableInbound, tenant, name)
}

const inboundDeleted = "no such inbound endpoint; it was deleted"

func putInbound(w state.Batch, index uint64, c *PutInbound) (*Result, error) {
	in := &c.Inbound
	key := keyInbound(in.Tenant, in.Name)
	stored, err := getJSON[relay.Inbound](w, key)
	if err != nil {
		return nil, err
	}

	isNew := in.Version == 0
	switch {
	case isNew && stored == nil:
		err = checkRoomForInbound(w, in.Tenant)
	case isNew && stored.ID == in.ID: // the command was repeated
		return &Result{Inbound: stored}, nil
	case isNew:
		const message = "the tenant already has an inbound endpoint with this name; choose another"
		err = relay.FieldConflict("name", message)
	case stored == nil:
		err = relay.NotFound(inboundDeleted)
	case stored.Version != in.Version:
		err = outdated("someone else changed the inbound endpoint at the same time; repeat your change")
	}
	if err != nil {
		return nil, err
	}
	if err := checkSecretKeys(w, in.Secrets()); err != nil {
		return nil, err
	}
	if err := checkInboundPlugin(w, in); err != nil {
		return nil, err
	}

	in.Version = index
	return &Result{Inbound: in}, setJSON(w, key, in)
}

func checkInboundPlugin(r state.Reader, in *relay.Inbound) error {
	if in.Plugin == nil {
		return nil
	}

	p, err := resolvePlugin(r, in.Tenant, in.Plugin.Name)
	if err == nil && p == nil {
		return relay.InvalidBecause("plugin.name", "no plugin "+in.Plugin.Name+"; GET /api/plugins lists yours")
	}
	return err
}

// checkNoInboundUses returns an error if an inbound endpoint runs a plugin version that is being deleted.
func checkNoInboundUses(r state.Reader, p *relay.Plugin, newest bool) (err error) {
	prefix := keyInbound(p.Tenant, "")
	for _, in := range state.Rows(r, prefix, prefixEnd(prefix), false, rowJSON[relay.Inbound], &err) {
		if in.Uses(p, newest) {
			message := fmt.Sprintf("%s is in use by the inbound endpoint %s; change its plugin first", p.Ref(), in.Name)
			return relay.Conflict(message)
		}
	}
	return err
}

func checkRoomForInbound(w state.Batch, tenant uint32) error {
	if err := checkNotDeleted(w, tenant); err != nil {
		return err
	}

	n, err := countRows(w, keyInbound(tenant, ""))
	if err == nil && n >= relay.MaxInbound {
		message := fmt.Sprintf("the tenant has reached its limit of %d inbound endpoints; delete one first", n)
		return relay.Conflict(message)
	}
	return err
}

func deleteInbound(w state.Batch, c *DeleteInbound) (*Result, error) {
	key := keyInbound(c.Tenant, c.Name)
	stored, err := getJSON[relay.Inbound](w, key)
	if err != nil {
		return nil, err
	}
	if stored == nil || stored.ID != c.ID {
		return nil, relay.NotFound(inboundDeleted)
	}
	if err := checkVersion(c.IfVersion, stored.Version); err != nil {
		return nil, err
	}

	if c.Stamp != 0 {
		retired := concern.Silence{
			Kind: concern.SilenceRetired, Tenant: c.Tenant, Type: c.Name + ".*", Since: c.Stamp, Dismissed: true,
		}
		if err := setJSON(w, keySilence(retired), retired); err != nil {
			return nil, err
		}
	}
	return &Result{Inbound: stored, Deleted: true}, w.Delete(key)
}

// checkNoInbound returns an error if a tenant that is being deleted has an inbound endpoint.
func checkNoInbound(w state.Batch, tenant uint32) error {
	n, err := countRows(w, keyInbound(tenant, ""))
	if err == nil && n > 0 {
		const message = "an inbound endpoint was created in the tenant meanwhile; delete the tenant again"
		return relay.Conflict(message)
	}
	return err
}

// InboundEndpoints calls fn for the inbound endpoints of every tenant.
func InboundEndpoints(r state.Reader, fn func(*relay.Inbound)) error {
	return eachJSON(r, tableInbound, fn)
}
