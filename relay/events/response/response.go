// Package response writes and reads the data of an event that a receiver's response has become:
//
//	{"status": 200, "body": {…}, "request": {"id": "evt_1", "event": "order.changed", "data": {…}}}
package response

import (
	"bytes"
	"fmt"
	"iter"

	"github.com/omnisales/edgerelay/relay"
	"github.com/omnisales/edgerelay/relay/events/canonical"
)

// Data returns the canonical data for a response to an event. body is a JSON value. The error is a *canonical.Error.
func Data(status int, body []byte, request *relay.Event) ([]byte, error) {
	text := fmt.Appendf(nil, `{"status":%d,"body":%s,"request":{"id":%q,"event":%q,"data":%s}}`,
		status, body, request.ID, request.Type, request.Data)

	data, _, err := canonical.AppendNested(make([]byte, 0, len(text)), text)
	return data, err
}

// Chain returns the type and the data of an event, and then those of each event that has led to it. data is the
// event's own.
func Chain(e *relay.Event, data []byte) iter.Seq2[string, []byte] {
	return func(yield func(string, []byte) bool) {
		eventType := e.Type
		for steps := e.Steps(); yield(eventType, data) && steps > 0; steps-- {
			eventType, data = requestIn(data)
		}
	}
}

// requestIn returns the type and the data of the request in a result of Data. Ids and types have no quotes.
func requestIn(data []byte) (eventType string, requestData []byte) {
	_, body, found := bytes.Cut(data, []byte(`"body":`))
	if !found { // the data was deleted
		return "", nil
	}

	_, rest, _ := bytes.Cut(body[canonical.ValueEnd(body, 0):], []byte(`"event":"`))
	name, rest, _ := bytes.Cut(rest, []byte(`","data":`))
	return string(name), bytes.TrimSuffix(rest, []byte("}}"))
}
