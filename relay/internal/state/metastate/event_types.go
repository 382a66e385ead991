package metastate

import (
	"fmt"

	"github.com/omnisales/edgerelay/cluster/codec"
	"github.com/omnisales/edgerelay/relay"
	"github.com/omnisales/edgerelay/relay/internal/state"
)

// PutEventType creates an event type if Version is 0. Otherwise it replaces the stored one, if Version still matches.
type PutEventType struct {
	Stamp int64            `json:"stamp"`
	Type  *relay.EventType `json:"type"`
}

// DeleteEventType deletes a tenant's event type.
type DeleteEventType struct {
	Stamp  int64  `json:"stamp"`
	Tenant uint32 `json:"store"`
	Name   string `json:"name"`

	IfVersion uint64 `json:"if_version,omitempty" since:"9,gateway"`
}

// Encode writes the command.
func (p *PutEventType) Encode() ([]byte, error)    { return encodeJSON(kindPutEventType, p) }
func (d *DeleteEventType) Encode() ([]byte, error) { return encodeJSON(kindDeleteEventType, d) }

func keyEventType(tenant uint32, name string) []byte {
	return state.KeyByName(tableEventType, tenant, name)
}

func putEventType(w state.Batch, index uint64, c *PutEventType) (*Result, error) {
	e := c.Type
	if e == nil {
		return nil, codec.ErrMalformed
	}

	key := keyEventType(e.Tenant, e.Name)
	stored, err := getJSON[relay.EventType](w, key)
	if err != nil {
		return nil, err
	}
	version := uint64(0)
	if stored != nil {
		version = stored.Version
	} else if n, err := countRows(w, keyEventType(e.Tenant, "")); err != nil {
		return nil, err
	} else if n >= relay.MaxEventTypes {
		return nil, relay.FieldConflict("name",
			fmt.Sprintf("the tenant has reached its limit of %d custom event types; delete one first", n))
	}
	if version != e.Version {
		return nil, outdated("someone else changed the event type at the same time; read it again, then repeat your change")
	}
	e.Version = index
	return &Result{Type: e}, setJSON(w, key, e)
}

func deleteEventType(w state.Batch, c *DeleteEventType) (*Result, error) {
	key := keyEventType(c.Tenant, c.Name)
	stored, err := getJSON[relay.EventType](w, key)
	if err = orNotFound(stored, err, "no such event type"); err != nil {
		return nil, err
	}
	if err := checkVersion(c.IfVersion, stored.Version); err != nil {
		return nil, err
	}
	return &Result{Type: stored, Deleted: true}, w.Delete(key)
}

// EventTypes calls fn for the event types that tenants have created, of every tenant.
func EventTypes(r state.Reader, fn func(*relay.EventType)) error {
	return eachJSON(r, tableEventType, fn)
}

// EventTypesOf is EventTypes for one tenant.
func EventTypesOf(r state.Reader, tenant uint32, fn func(*relay.EventType)) (err error) {
	for _, t := range state.Rows(r, keyEventType(tenant, ""), keyEventType(tenant+1, ""), false, rowJSON[relay.EventType], &err) {
		fn(t)
	}
	return err
}
