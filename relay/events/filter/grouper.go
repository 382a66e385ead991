package filter

import (
	"fmt"
	"strings"
	"sync"

	"cel.dev/cel-go/cel"
	"cel.dev/cel-go/common/types"

	"github.com/omnisales/edgerelay/relay/events/canonical"
)

const (
	// maxGrouperCost is 0.1 ms, without decoding the data. It is far below that of a filter, because the webhooks of a
	// partition wait for each other's evaluations.
	maxGrouperCost = 1000
	// maxGroupName is the length in bytes at which the name of a group is cut.
	maxGroupName = 256
)

// Grouper is a compiled expression that names the group of an event: see relay.Webhook.FairBy. It is immutable and safe
// for concurrent use.
type Grouper struct{ compiled *Filter }

var grouperScope = scope{
	environment: sync.OnceValues(func() (*cel.Env, error) {
		return newEnvironment(
			cel.Variable("event", cel.StringType),
			cel.Variable("customer", cel.StringType),
			cel.Variable("data", cel.MapType(cel.StringType, cel.DynType)))
	}),
	hint:      "use event, customer or a field of the data, such as data.",
	maxCost:   maxGrouperCost,
	anyResult: true,
}

// CompileGrouper is Compile for a Grouper.
func CompileGrouper(source string) (*Grouper, error) {
	compiled, err := grouperScope.compile(source, checkCost)
	if err != nil {
		return nil, err
	}

	if t := compiled.result; !namesGroup(t.Kind()) && t.Kind() != types.DynKind {
		return nil, fmt.Errorf("returns a value of type %s, but must return a text, a number, or true or false", t)
	}
	return &Grouper{compiled}, nil
}

func namesGroup(k types.Kind) bool {
	return k == types.StringKind || k == types.IntKind || k == types.UintKind || k == types.DoubleKind ||
		k == types.BoolKind
}

// ReadsData reports whether Name needs an event's data.
func (g *Grouper) ReadsData() bool {
	return g.compiled.members.all || len(g.compiled.members.names) > 0
}

// Name returns the group of an event. It is "" if the evaluation fails, or returns null, a list or an object.
func (g *Grouper) Name(e *GroupedEvent) string {
	if g.ReadsData() && (len(e.data.text.Bytes) == 0 || e.data.decode(g.compiled.members) != nil) {
		return ""
	}

	v, _, err := g.compiled.evaluate(e)
	if err != nil {
		return ""
	}
	if t, ok := v.Type().(*types.Type); !ok || !namesGroup(t.Kind()) {
		return ""
	}

	name := string(text(v).(types.String))
	return strings.Clone(strings.ToValidUTF8(name[:min(len(name), maxGroupName)], "")) // it must not keep the data alive
}

// GroupedEvent is an event to which groupers are applied, one at a time. They share the decoded parts of its data.
type GroupedEvent struct {
	Event
	customer string
}

// NewGroupedEvent returns an event with the given data, which is a canonical JSON object or nil.
func NewGroupedEvent(eventType, customer string, data []byte) *GroupedEvent {
	return &GroupedEvent{Event{eventType: eventType, data: members{text: canonical.Text{Bytes: data}}}, customer}
}

// ResolveName returns the value of a variable. It implements cel.Activation.
func (e *GroupedEvent) ResolveName(name string) (any, bool) {
	if name == "customer" {
		return e.customer, true
	}
	return e.Event.ResolveName(name)
}
