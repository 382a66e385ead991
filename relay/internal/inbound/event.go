package inbound

import (
	"bytes"
	"cmp"
	"crypto/sha256"
	"encoding/hex"
	"encoding/json"
	"slices"
	"strings"
	"unicode/utf8"

	"github.com/omnisales/edgerelay/cluster/codec"
	"github.com/omnisales/edgerelay/relay"
	"github.com/omnisales/edgerelay/relay/events/canonical"
	"github.com/omnisales/edgerelay/relay/events/filter"
)

// WarnOtherData is the warning about an event that was left out, because a stored one has its id and other data.
var WarnOtherData = relay.Warning{
	Code: relay.CodeIDConflict,
	Message: "an event was left out, because a stored one has its id, although with other data; " +
		"if it is not a repeat, choose ids that differ for each event",
}

// Separate gives another id to an event that has got WarnOtherData, and reports whether to store it again. An event_id
// such as body.id may name an order, whose next update must not be lost. The id of a provider or a plugin marks a
// repeat, because senders such as eBay count their attempts in the data.
func (v *Verified) Separate(e *relay.Event) bool {
	if !v.choseID || v.pluginChoseID {
		return false
	}

	v.Warn("an event has the id of a stored one, but other data, so it became a new event; " +
		"choose an event_id that differs for each event")
	e.ID = "evt_" + digest(slices.Concat([]byte(e.ID+e.Type), e.Data))
	return true
}

// Event translates the request. It returns nil for a ping. If the request has no id, the event has none either.
// Nothing makes it fail, because a sender can't correct its requests: it adds warnings instead.
func (v *Verified) Event() *relay.Event {
	v.readContent()
	data := v.content.Data
	topic, id := v.providerValues(data)
	v.topic = topic
	v.senderID = id
	if topic != "" && topic == v.endpoint.provider.pingTopic {
		return nil
	}

	request := &filter.Request{Data: data}
	if len(v.compiled.selectors) > 0 {
		request.Headers = v.headersWithoutToken()
	}

	chosenTopic := cmp.Or(v.selected("topic", request), topic)
	chosenID := v.selected("event_id", request)
	v.topic = chosenTopic
	v.senderID = cmp.Or(chosenID, id)
	v.choseID = chosenID != ""

	key := v.selected("ordering_key", request)
	if v.endpoint.OrderingKey == "" {
		key = v.providerKey(topic, data)
	}

	e := &relay.Event{
		Tenant:      v.endpoint.Tenant,
		Type:        v.typeOf(chosenTopic),
		Data:        data,
		OrderingKey: validOrderingKey(key),
	}
	v.timeErr = v.setTime(e, request)

	switch {
	case chosenID != "":
		e.ID = v.eventID(chosenTopic, chosenID)
	case id != "":
		e.ID = v.eventID(topic, id)
	case !v.endpoint.provider.withoutIDs || v.endpoint.EventID != "":
		v.Warn("the request has no id, so it would become a second event if it were repeated")
	}

	if strings.HasPrefix(id, "batch_") && bytes.HasPrefix(v.Body, []byte("[")) {
		v.Warn("a whole batch has become one event; switch off batches at the sender")
	}
	return e
}

// providerValues returns the topic and the id from where the provider puts them.
func (v *Verified) providerValues(data []byte) (topic, id string) {
	p := v.endpoint.provider
	topic = string(v.claim.Event)
	if topic == "" {
		topic = firstText(data, p.topicFields)
	}
	if action := v.Header.Peek(p.actionHeader); p.actionHeader != "" && len(action) > 0 {
		topic += "." + string(action)
	}

	id = string(v.claim.ID)
	if id == "" {
		id = firstText(data, p.idFields)
	}
	return topic, id
}

// firstText returns the value of the first of the named fields that is a string.
func firstText(data []byte, names []string) string {
	if len(names) == 0 {
		return ""
	}

	values := make([]string, len(names))
	_ = canonical.EachMember(data, func(key string, raw []byte) error {
		if i := slices.Index(names, key); i >= 0 && raw[0] == '"' {
			return json.Unmarshal(raw, &values[i])
		}
		return nil
	})
	return cmp.Or(values...)
}

// selected returns the result of an expression, or "" if it is not set or fails.
func (v *Verified) selected(field string, request *filter.Request) string {
	s := v.compiled.selectors[field]
	if s == nil {
		return ""
	}

	text, err := s.Text(request)
	if err != nil {
		v.Warn("the expression " + field + " was ignored: " + err.Error())
	}
	return text
}

func (v *Verified) headersWithoutToken() map[string]string {
	headers := map[string]string{}
	for name, value := range v.Header.All() {
		headers[strings.ToLower(string(name))] = strings.ToValidUTF8(string(value), "\ufffd")
	}

	delete(headers, "authorization")
	delete(headers, strings.ToLower(v.endpoint.TokenHeader))
	return headers
}

// eventID returns an id that no other endpoint, topic or shop can produce. It must not change between releases.
func (v *Verified) eventID(topic, id string) string {
	parts := make([]byte, 0, 256)
	for _, part := range []string{v.endpoint.ID, topic, id} {
		parts = codec.AppendBytes(parts, part)
	}
	for _, name := range v.endpoint.provider.scopeHeaders {
		parts = codec.AppendBytes(parts, v.Header.Peek(name))
	}
	return "evt_" + digest(parts)
}

// validOrderingKey returns the key itself if events may have it, or else its digest.
func validOrderingKey(key string) string {
	if len(key) > 128 || !utf8.ValidString(key) || strings.ContainsRune(key, 0) {
		return digest([]byte(key))
	}
	return key
}

func digest(text []byte) string {
	sum := sha256.Sum256(text)
	return hex.EncodeToString(sum[:16])
}
