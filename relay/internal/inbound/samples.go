package inbound

import (
	"bytes"
	"embed"
	"encoding/json"
	"maps"
	"strings"
	"sync"

	"github.com/omnisales/edgerelay/relay/events/canonical"
	"github.com/omnisales/edgerelay/relay/events/catalogue"
)

// sampleFiles has a providerSamples for each shop provider. The fields are the provider's, and the values are invented.
// The ids are unusually high, so that a test doesn't overwrite a real order at a receiver.
//
//go:embed samples/*.json
var sampleFiles embed.FS

// providerSamples has the usual topics of a provider. The first one is a new order.
type providerSamples struct {
	Headers map[string]string // of a request with the first topic
	Topics  []*usualTopic
}

type usualTopic struct {
	Topic       string // as in an event type
	Description string
	Like        string          // an earlier topic; the file has only the members that differ from its sample
	Sample      json.RawMessage // nil: none
}

// loadSamples returns the samples by provider. It can't fail, because a test reads the embedded files.
var loadSamples = sync.OnceValue(func() map[string]providerSamples {
	all := map[string]providerSamples{}
	for name := range providers {
		text, err := sampleFiles.ReadFile("samples/" + name + ".json")
		if err != nil {
			continue // not a shop
		}

		var samples providerSamples
		compact, _, _ := canonical.Append(nil, text)
		if err := json.Unmarshal(compact, &samples); err != nil {
			panic(err)
		}
		for _, t := range samples.Topics {
			if t.Like != "" {
				t.Sample = replaceMembers(samples.of(t.Like), t.Sample)
			}
		}
		all[name] = samples
	}
	return all
})

// replaceMembers returns an object with the values of changes, which may be nil. The members keep their order.
func replaceMembers(object, changes []byte) []byte {
	var changed map[string]json.RawMessage
	_ = json.Unmarshal(changes, &changed)

	var members []string
	_ = canonical.EachMember(object, func(key string, value []byte) error {
		if other, ok := changed[key]; ok {
			value = other
		}
		members = append(members, string(canonical.AppendString(nil, key))+":"+string(value))
		return nil
	})
	return []byte("{" + strings.Join(members, ",") + "}")
}

func (s providerSamples) of(topic string) []byte {
	for _, t := range s.Topics {
		if t.Topic == topic {
			return t.Sample
		}
	}
	return nil
}

// Sample returns invented data for one of the endpoint's types, or nil. Callers must not change it.
func (e *Endpoint) Sample(eventType string) []byte {
	return loadSamples()[e.Provider].of(strings.TrimPrefix(eventType, e.Name+"."))
}

// UsualTypes returns the types that the endpoint is likely to publish, without samples. A new order comes first.
func (e *Endpoint) UsualTypes() (types []*catalogue.Type) {
	if e.Topic != "" {
		return nil // the expression chooses other names
	}

	for _, usual := range loadSamples()[e.Provider].Topics {
		t := e.NewType(e.Name + "." + usual.Topic)
		t.Description = usual.Description
		types = append(types, catalogue.TypeOf(t))
	}
	return types
}

// SampleRequest returns an unsigned POST as the endpoint's provider could send it. Header names are in lower case.
func (e *Endpoint) SampleRequest() (headers map[string]string, body []byte) {
	headers = map[string]string{"content-type": "application/json"}
	samples, isShop := loadSamples()[e.Provider]
	if !isShop {
		return headers, []byte(`{"id":"1","type":"sample"}`)
	}

	maps.Copy(headers, samples.Headers)
	return headers, bytes.Clone(samples.Topics[0].Sample)
}

// SampleHeaders returns the headers of SampleRequest for another of the endpoint's types.
func (e *Endpoint) SampleHeaders(eventType string) map[string]string {
	headers, _ := e.SampleRequest()
	topic := strings.TrimPrefix(eventType, e.Name+".")
	if e.provider.slashes {
		topic = strings.ReplaceAll(topic, ".", "/")
	}
	if e.provider.topicHeader != "" {
		headers[e.provider.topicHeader] = topic
	}

	if _, isWooCommerce := headers["x-wc-webhook-resource"]; isWooCommerce {
		headers["x-wc-webhook-resource"], headers["x-wc-webhook-event"], _ = strings.Cut(topic, ".")
	}
	return headers
}
