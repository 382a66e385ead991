package inbound

import (
	"cmp"
	"slices"
	"strings"

	"github.com/omnisales/edgerelay/relay"
	"github.com/omnisales/edgerelay/relay/events/catalogue"
)

// MaxTypes is how many event types appear for one endpoint.
const MaxTypes = 300

const (
	maxName = 40
	// noTopic is the topic of requests that have none.
	noTopic = "received"
)

// CheckName returns an error if an endpoint can't have a name.
func CheckName(name string) error {
	isBuiltIn := func(t *catalogue.Type) bool { return strings.HasPrefix(t.Name, name+".") }

	switch {
	case len(name) > maxName || !relay.ValidTypeName(name) || strings.ContainsAny(name, "./:"):
		return relay.Invalid("name", "must be 1 to 40 characters of A-Z, a-z, 0-9, _ and -, such as shopify")
	case relay.Reserved(name+".") || slices.ContainsFunc(catalogue.AllBuiltIn(), isBuiltIn):
		return relay.Invalid("name", "can't be "+name+", because built-in event types begin with it; choose another")
	}
	return nil
}

// Respell returns a topic as it appears in an event type. Slashes and brackets become dots, and other characters that
// a type can't have become underscores.
func Respell(topic string) string {
	respelled := strings.Map(func(c rune) rune {
		switch {
		case strings.ContainsRune("./[]", c):
			return ' '
		case c >= 'a' && c <= 'z', c >= 'A' && c <= 'Z', c >= '0' && c <= '9', c == '-', c == ':':
			return c
		}
		return '_'
	}, topic)
	return strings.Join(strings.Fields(respelled), ".")
}

func (v *Verified) typeOf(topic string) string {
	name := v.endpoint.Name + "." + cmp.Or(Respell(topic), noTopic)
	if !relay.ValidTypeName(name) {
		v.Warn("the topic is too long for an event type; choose a shorter one with the expression topic")
		return v.endpoint.OtherType()
	}
	return name
}

// OfType returns the endpoint that can publish a type, or nil. s may be nil.
func (s *Endpoints) OfType(tenant uint32, eventType string) *Endpoint {
	if !s.MayPublish(tenant, eventType) {
		return nil
	}

	name, _, _ := strings.Cut(eventType, ".")
	return s.ByName(tenant, name)
}

// OtherType returns the type of events whose topic can't have a type of its own.
func (e *Endpoint) OtherType() string { return e.Name + ".other" }

// NewType returns the definition of one of the endpoint's types. It stores no sample; see Endpoint.Sample.
// It is hidden, because the events belong to no customer.
func (e *Endpoint) NewType(name string) *relay.EventType {
	t := &relay.EventType{Tenant: e.Tenant, Name: name, Description: "From the inbound endpoint " + e.Name, Hidden: true}

	basic, added := e.references(name)
	if fields := slices.Concat(basic, added); fields != nil {
		t.References = &fields
	}
	return t
}

// IsUnedited reports whether one of the endpoint's types is as NewType has defined it.
func (e *Endpoint) IsUnedited(t *catalogue.Type) bool {
	basic, _ := e.references(t.Name)
	added := catalogue.TypeOf(e.NewType(t.Name))

	hasDefaultReferences := slices.Equal(t.References, added.References) || slices.Equal(t.References, basic)
	return hasDefaultReferences && t.Sample == nil && t.Schema == nil &&
		t.Description == added.Description && t.Hidden == added.Hidden
}

// LacksReferences reports whether one of the endpoint's types is unedited, and has only the references of 0.4.0.
func (e *Endpoint) LacksReferences(t *catalogue.Type) bool {
	basic, added := e.references(t.Name)
	return len(added) > 0 && slices.Equal(t.References, basic) && e.IsUnedited(t)
}
