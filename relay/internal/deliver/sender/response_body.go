package sender

import (
	"bytes"
	"errors"
	"slices"

	"github.com/omnisales/edgerelay/relay"
	"github.com/omnisales/edgerelay/relay/events/canonical"
	"github.com/omnisales/edgerelay/relay/events/response"
	"github.com/omnisales/edgerelay/relay/events/schema"
	"github.com/omnisales/edgerelay/relay/internal/content"
	"github.com/omnisales/edgerelay/relay/internal/deliver/wire"
	"github.com/omnisales/edgerelay/relay/webhooks/destination"
)

var (
	errUnmaskable = errors.New("the response repeats a secret of the webhook in a place where it can't be masked")
	errTooDeep    = errors.New("the response and its request are nested too deeply for one event")
)

// ResponseData returns the data of the event that the response to m becomes. event is the JSON from which m was made.
func (b *Buffers) ResponseData(w *Webhook, m *Message, event []byte) ([]byte, error) {
	body, err := b.responseBody(w, m, event)
	if err != nil {
		return nil, err
	}

	request := &relay.Event{ID: m.EventID, Type: m.EventType, Data: relay.DataOfBody(event)}
	data, err := response.Data(b.response.Status, body, request)
	if err != nil {
		return nil, errTooDeep
	}
	return data, nil
}

// responseBody returns the body as a JSON value, with credentials masked. It is read like that of an inbound request.
func (b *Buffers) responseBody(w *Webhook, m *Message, event []byte) ([]byte, error) {
	contentType, body, err := b.response.Whole()
	if err != nil {
		return nil, err
	}
	masker := w.dataMasker.With(b.requestCredentials(m, event)...)

	read := content.Read(contentType, body)
	if read.InBase64 { // the masker doesn't see through Base64
		read = content.Read(contentType, masker.Bytes(body))
	}

	value := masker.Bytes(read.Value())
	if wasMasked := !bytes.Equal(value, read.Value()); wasMasked {
		// The secret may have been a number, or two names may be the same now.
		if _, _, err := canonical.Append(nil, value); err != nil {
			return nil, errUnmaskable
		}
	}
	return value, nil
}

// requestCredentials is requestSecrets without the ordinary values that plugins have set.
func (b *Buffers) requestCredentials(m *Message, event []byte) []string {
	ofPlugins := destination.MaskedParts(m.Path)
	for _, header := range m.Headers {
		ofPlugins = append(ofPlugins, header[1])
	}

	all := slices.Clone(b.signer.requestSecrets(&relay.AttemptDetails{ResponseBody: b.response.Body}, b))
	own := slices.DeleteFunc(all, func(secret string) bool { return slices.Contains(ofPlugins, secret) })
	return append(own, destination.RequestCredentials(m.Path, m.Headers, event)...)
}

// RefuseResponse turns a success into a failure, because its response can't become an event. The receiver has acted on
// the request, so the failure is final. Only a GET whose response has broken off is retried.
func (r *Result) RefuseResponse(method string, why error) {
	r.Error = relay.AttemptError{Code: relay.AttemptResponse, Detail: why.Error()}
	if invalid, ok := errors.AsType[*schema.ValidationError](why); ok {
		r.Error.Detail = "the response doesn't match the schema of the event type"
		r.Error.Quote = new(invalid.Error())
	}

	r.Class = relay.ClassRejected | relay.ClassUp | relay.ClassFinal
	if method == relay.MethodGet && errors.Is(why, wire.ErrIncomplete) {
		r.Class = relay.ClassUnavailable
	}
}

// ResponseRefused reports whether RefuseResponse has made the result a failure.
func (r Result) ResponseRefused() bool { return r.Error.Code == relay.AttemptResponse }
