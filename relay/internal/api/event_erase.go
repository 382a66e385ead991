package api

import (
	"context"
	"fmt"
	"slices"
	"time"

	"github.com/omnisales/edgerelay/relay"
	"github.com/omnisales/edgerelay/relay/internal/state"
	"github.com/omnisales/edgerelay/relay/reference"
)

// erasureTime is how long a request starts further steps of an erasure. The last step must end before a client gives
// up, which is after 30 s by default.
const erasureTime = 10 * time.Second

// erasureJSON is the result of one request that erases or counts the events with a reference.
type erasureJSON struct {
	DryRun      bool           `json:"dry_run"`
	Events      int            `json:"events"`
	ByEvent     map[string]int `json:"by_event"`
	ByField     map[string]int `json:"by_field"`
	NotSearched []string       `json:"types_without_references"`
	NextCursor  *string        `json:"next_cursor"`
}

var warnErasureIncomplete = relay.Warning{
	Code:    "erasure_incomplete",
	Message: "the request has done only a part of the work; send it again with cursor set to next_cursor",
}

// eraseReference erases or counts the events with a reference. An admin's request also selects in the deleted tenants
// of the same name. The value is personal data, so it must not appear in the audit record, the response or an error.
func (h eventHandler) eraseReference() error {
	q, err := h.readErasure()
	if err != nil {
		return err
	}

	result := &erasureJSON{DryRun: q.CountOnly, ByEvent: map[string]int{}, ByField: map[string]int{}}
	result.NotSearched, err = h.typesWithoutReferences(q.Tenants)
	if err != nil {
		return err
	}

	if !q.CountOnly && q.Cursor == nil {
		if err := h.opt.Keys.RecordAudit(h.audited("")); err != nil {
			return err
		}
	}

	for began := time.Now(); time.Since(began) < erasureTime; {
		step, err := h.opt.Partitions.EraseReference(context.Background(), q)
		if err != nil {
			return err
		}

		result.add(step)
		if step.Next == nil {
			return h.succeed(200, result)
		}
		q.Cursor = step.Next
	}

	cursor := h.opt.Keyring.CursorCodec().Append(nil, h.tenant, erasurePurpose(q), q.Cursor...)
	result.NextCursor = new(string(cursor))
	return h.succeed(200, result, warnErasureIncomplete)
}

func (j *erasureJSON) add(step *state.ErasureStep) {
	j.Events += step.Events
	for name, n := range step.ByType {
		j.ByEvent[name] += n
	}
	for name, n := range step.ByField {
		j.ByField[name] += n
	}
}

// erasurePurpose binds a cursor to its erasure, because the cursor of a count or of another value would skip events.
// The cursor has only an encrypted checksum of the result.
func erasurePurpose(q state.ReferenceErasure) string {
	return fmt.Sprintf("erase %q %q %t %d", q.Value, q.Field, q.CountOnly, q.Tenants)
}

func (h eventHandler) readErasure() (q state.ReferenceErasure, err error) {
	q.Tenants = []uint32{h.tenant}
	for _, t := range h.principal.Deleted {
		q.Tenants = append(q.Tenants, t.Ordinal)
	}
	slices.Sort(q.Tenants)
	q.Tenants = slices.Compact(q.Tenants)

	body, _, err := h.body()
	if err != nil {
		return q, err
	}

	var cursor string
	err = fields(body, func(key string, raw []byte) error {
		switch {
		case key == "ref":
			return readString(raw, key, &q.Value, smallBody)
		case key == "dry_run":
			return readBool(raw, key, &q.CountOnly)
		case key == "field":
			return h.readErasureField(raw, &q)
		case key == "cursor" && string(raw) == "null":
			return nil
		case key == "cursor":
			return readString(raw, key, &cursor, smallBody)
		}
		return unknownField(key, "ref", "field", "dry_run", "cursor")
	})
	if err != nil {
		return q, err
	}
	if err := reference.CheckValue(q.Value); err != nil || cursor == "" {
		return q, err
	}

	positions, ok := h.opt.Keyring.CursorCodec().Read(cursor, h.tenant, erasurePurpose(q))
	if !ok {
		return q, relay.Invalid("cursor", "is not the next_cursor of the same request; start again without cursor")
	}
	q.Cursor = positions
	return q, nil
}

// readErasureField refuses a field that no type has, because a misspelled one would report success and erase nothing.
func (h eventHandler) readErasureField(raw []byte, q *state.ReferenceErasure) error {
	if err := readString(raw, "field", &q.Field, smallBody); err != nil {
		return err
	}

	for _, tenant := range q.Tenants {
		for _, references := range h.opt.Types.References(tenant) {
			if slices.Contains(references, q.Field) {
				return nil
			}
		}
	}
	return relay.Invalid("field", "is not a reference of any event type; GET /api/event-types lists the references")
}

// typesWithoutReferences returns the types of the tenants' stored events that no reference can find, sorted. It leaves
// out system events, which contain no data of other events.
func (h eventHandler) typesWithoutReferences(tenants []uint32) ([]string, error) {
	readers, err := h.opt.Partitions.ReadLinearizable(context.Background())
	if err != nil {
		return nil, err
	}

	names := []string{}
	for _, tenant := range tenants {
		references := h.opt.Types.References(tenant)
		covered := func(name string) bool { return len(references[name]) > 0 || relay.Reserved(name) }

		for _, reader := range readers {
			stored, err := state.StoredTypes(reader, tenant)
			if err != nil {
				return nil, err
			}
			names = append(names, slices.DeleteFunc(stored, covered)...)
		}
	}

	slices.Sort(names)
	return slices.Compact(names), nil
}
