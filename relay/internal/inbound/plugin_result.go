package inbound

import (
	"bytes"
	"fmt"
	"slices"
	"strconv"

	"github.com/omnisales/edgerelay/relay/events/canonical"
)

// The fields of the objects in a plugin's result. Any other is an error, because a misspelled "data" would pass on what
// the plugin has removed.
var (
	resultFields   = []string{"events", "response"}
	eventFields    = []string{"topic", "id", "ordering_key", "data"}
	responseFields = []string{"status", "content_type", "headers", "body"}
	// A script that returns nothing has the request as its output.
	requestFields = []string{"events", "response", "method", "headers", "query", "body", "undecoded"}
)

// object has the members of an object in a plugin's result.
type object struct {
	names  []string
	values [][]byte // by the index of the name; nil: left out
}

func (o object) get(name string) []byte {
	if i := slices.Index(o.names, name); i >= 0 {
		return o.values[i]
	}
	return nil
}

// resultReader reads canonical JSON, and passes the data of each event once. canonical.EachMember would pass it once
// for each level.
type resultReader struct {
	rest  []byte
	items []object // of the field events
}

// readResult returns the members of a plugin's output, and those of its events.
func readResult(output []byte) (result object, items []object, err error) {
	names := resultFields
	if bytes.HasPrefix(output, []byte(`{"method":`)) {
		names = requestFields
	}

	r := resultReader{rest: output}
	result, err = r.readObject("it", names)
	return result, r.items, err
}

func (r *resultReader) readObject(path string, names []string) (object, error) {
	invalid := func() *PluginError { return invalidResult(path + " must be an object with only " + inWords(names)) }
	if !r.take('{') {
		return object{}, invalid()
	}

	o := object{names, make([][]byte, len(names))}
	for !r.take('}') {
		key := r.rest[1:canonical.ClosingQuote(r.rest, 0)]
		i := slices.Index(names, string(key))
		if i < 0 {
			err := invalid()
			err.Detail += fmt.Sprintf(", but has the field %.100q", key)
			return object{}, err
		}

		r.rest = r.rest[len(key)+len(`"":`):]
		start := r.rest
		if names[i] != "events" {
			r.rest = r.rest[canonical.ValueEnd(r.rest, 0):]
		} else if err := r.readItems(); err != nil {
			return object{}, err
		}

		o.values[i] = slices.Clip(start[:len(start)-len(r.rest)])
		r.take(',')
	}
	return o, nil
}

func (r *resultReader) readItems() error {
	if !r.take('[') {
		return invalidResult("events must be a list; return [] for no event")
	}

	for !r.take(']') {
		if len(r.items) == maxEvents {
			return invalidResult("it has more than 10,000 events")
		}
		item, err := r.readObject(itemPath(len(r.items)), eventFields)
		if err != nil {
			return err
		}

		r.items = append(r.items, item)
		r.take(',')
	}
	return nil
}

func itemPath(i int) string { return "events[" + strconv.Itoa(i) + "]" }

// take moves past a character, and reports whether that was the next one.
func (r *resultReader) take(c byte) bool {
	if r.rest[0] != c {
		return false
	}
	r.rest = r.rest[1:]
	return true
}
