package partitionstate

import (
	"maps"
	"slices"
	"strings"

	"github.com/omnisales/edgerelay/relay"
	"github.com/omnisales/edgerelay/relay/events/canonical"
)

// OpenedRequest is a kept request as an erasure reads it.
type OpenedRequest struct {
	Type  string // of its event without a plugin
	Data  []byte // of that event
	Input []byte // the whole request, in canonical JSON
}

// KeptOpener is a Reader that can decrypt kept requests. The local reader of relay/internal/replica/partition
// implements it.
type KeptOpener interface {
	// OpenKept returns nil if nobody can read the request any more.
	OpenKept(owner KeptOwner, sealed []byte) (*OpenedRequest, error)
}

// readKept reads the requests that the tenant's inbound endpoints keep, and returns where to continue.
func (c *referenceCursor) readKept(before uint64) (rest uint64, err error) {
	counts, err := KeptCounts(c.r, c.Tenant)
	if err != nil || len(counts) == 0 {
		return 0, err
	}

	c.Type = relay.InboundFailed
	return c.eachBlock(before, func(events []*relay.Event) (rest uint64, err error) {
		for _, e := range slices.Backward(events) {
			if err := c.compareKept(e); err != nil {
				return 0, err
			}
			if c.hasEnough() {
				return e.Sequence, nil
			}
		}
		return 0, nil
	})
}

// compareKept adds an event to the result if its kept request has the value.
func (c *referenceCursor) compareKept(e *relay.Event) error {
	sealed, ok, err := c.r.Get(keyKept(e))
	if err != nil || !ok {
		return err
	}
	request, err := c.r.(KeptOpener).OpenKept(KeptOwnerOf(e), sealed)
	if err != nil || request == nil {
		return err
	}
	c.cost += 1 + len(request.Input)/bytesPerRow

	field, selected := c.fieldWithValue(&relay.Event{Type: request.Type}, request.Data)
	switch {
	case selected:
	case c.Reference.Pass == EraseKeptAnywhere, strings.Contains(c.Reference.Value, "@"): // it can mean nothing else
		selected = c.isMentioned(request.Input, nil)
	case len(c.Reference.Fields[request.Type]) == 0:
		field, selected = c.fieldInParts(request)
	}

	if selected {
		match := ReferenceMatch{EventToErase: EventToErase{Sequence: e.Sequence}, Type: e.Type, Field: field}
		c.found.Sequences = append(c.found.Sequences, e.Sequence)
		c.found.ToErase = append(c.found.ToErase, match)
		c.toErase = append(c.toErase, e)
	}
	return nil
}

// fieldInParts is fieldWithValue for a request that a plugin splits or unwraps. Any object in it may become an event of
// any of the endpoint's types.
func (c *referenceCursor) fieldInParts(request *OpenedRequest) (field string, selected bool) {
	data := request.Data
	endpoint, _, _ := strings.Cut(request.Type, ".")
	types := slices.DeleteFunc(slices.Sorted(maps.Keys(c.Reference.Fields)), func(name string) bool {
		return !strings.HasPrefix(name, endpoint+".")
	})

	for at := 0; at < len(data); at++ {
		if data[at] == '"' {
			at = canonical.ClosingQuote(data, at)
		}
		if data[at] != '{' {
			continue
		}

		part := data[at:canonical.ValueEnd(data, at)]
		c.cost += len(part) / bytesPerRow
		if !c.value.AnywhereIn(part) {
			at += len(part) - 1
			continue
		}

		for _, eventType := range types {
			if field, selected := c.fieldWithValue(&relay.Event{Type: eventType}, part); selected {
				return field, true
			}
		}
	}
	return "", false
}
