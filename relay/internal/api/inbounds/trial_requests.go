package inbounds

import (
	"bytes"
	"cmp"
	"context"
	"math"
	"slices"
	"strings"

	"github.com/omnisales/edgerelay/relay"
	"github.com/omnisales/edgerelay/relay/events/canonical"
	"github.com/omnisales/edgerelay/relay/internal/inbound"
	"github.com/omnisales/edgerelay/relay/internal/query"
	"github.com/omnisales/edgerelay/relay/internal/state/partitionstate"
)

const (
	// eventsPerTopic is how many stored events of a topic a trial uses, and trialBytes how much of them it reads in a
	// partition.
	eventsPerTopic = 5
	trialBytes     = 4 << 20
)

// origin says where the request of a trial comes from.
type origin int

const (
	guessed    origin = iota // a sample that the sender may never send
	sampled                  // the provider's sample of a topic that has arrived
	kept                     // a request that the endpoint keeps
	stored                   // the event that a request has become without a plugin
	translated               // an event that a plugin may have changed
)

// trialRequest is a request with which a plugin is tried.
type trialRequest struct {
	call      *inbound.Call
	origin    origin
	name      string // continues "with"
	eventType string
}

// requestsOfTopics returns requests for the types that the endpoint has received, and its oldest kept request.
func (t *trial) requestsOfTopics(ctx context.Context, only string) (all []trialRequest, _ error) {
	e := t.endpoint
	types := []string{only}
	if !strings.HasPrefix(only, e.Name+".") {
		types = t.receivedTypes()
	}

	add := func(eventType string, body []byte, from origin, name string) error {
		s := sample{headers: e.SampleHeaders(eventType), body: body}
		call, err := s.call(e, t.Node.Now())
		all = append(all, trialRequest{call, from, name + eventType, eventType})
		return err
	}

	// A stored event has what real requests vary in. But after a plugin, the sample is closer to a request.
	hasPlugin := t.current != nil && t.current.Plugin != nil
	needEvents := slices.DeleteFunc(slices.Clone(types), func(eventType string) bool {
		return hasPlugin && e.Sample(eventType) != nil
	})

	from := stored
	if hasPlugin {
		from = translated
	}
	for _, event := range t.recentEvents(ctx, needEvents) {
		if err := add(event.Type, bodyOf(event.Data), from, "the event "+event.ID+" of "); err != nil {
			return nil, err
		}
	}

	for _, eventType := range types {
		if body := e.Sample(eventType); body != nil {
			if err := add(eventType, body, sampled, "the sample of "); err != nil {
				return nil, err
			}
		}
	}

	// If the cluster can't be read, the other requests must do.
	if call, _ := oldestKept(ctx, t.Node, e); call != nil && slices.Contains(types, call.Usual.Type) {
		all = append(all, trialRequest{call, kept, "a kept request of " + call.Usual.Type, call.Usual.Type})
	}
	return all, nil
}

// receivedTypes returns the event types of the endpoint. Its first request with a topic adds one.
func (t *trial) receivedTypes() (types []string) {
	for _, c := range t.Node.Types.List(t.endpoint.Tenant, "", math.MaxInt) {
		if t.current != nil && strings.HasPrefix(c.Name, t.endpoint.Name+".") {
			types = append(types, c.Name)
		}
	}
	return types
}

// bodyOf returns the body from which an endpoint makes some data.
func bodyOf(data []byte) []byte {
	const start = len(`{"body":`)
	isWrapped := bytes.HasPrefix(data, []byte(`{"body":`)) && data[start] != '{' &&
		canonical.ValueEnd(data, start) == len(data)-len("}")
	if isWrapped {
		return data[start : len(data)-len("}")]
	}
	return data
}

// recentEvents returns the newest events of each type from the partitions that answer. Each type's newest comes first.
func (t *trial) recentEvents(ctx context.Context, types []string) (recent []*relay.Event) {
	if len(types) == 0 {
		return nil
	}

	results, _ := recentQuery.All(ctx, t.Node.Partitions, recentOfTypes{t.endpoint.Tenant, types})
	all := slices.Concat(slices.Collect(results.Values)...)
	slices.SortStableFunc(all, func(a, b *relay.Event) int { return cmp.Compare(b.AcceptedAt, a.AcceptedAt) })

	var rounds [eventsPerTopic][]*relay.Event
	seen := map[string]int{}
	for _, e := range all {
		if round := seen[e.Type]; round < eventsPerTopic {
			rounds[round] = append(rounds[round], e)
			seen[e.Type]++
		}
	}
	return slices.Concat(rounds[:]...)
}

type recentOfTypes struct {
	Tenant uint32
	Types  []string
}

var recentQuery = query.Define("inbound.recent", func(s query.Source, q recentOfTypes) (all []*relay.Event, _ error) {
	const rowsPerType = 2000

	for _, eventType := range q.Types {
		var headers []*relay.Event
		search := partitionstate.Search{Tenant: q.Tenant, Type: eventType, Until: math.MaxInt64, Budget: rowsPerType}
		_, err := search.Run(s, 0, func(e *relay.Event, _ []partitionstate.Delivery) bool {
			if e.ErasedAt == 0 {
				headers = append(headers, e)
			}
			return len(headers) < eventsPerTopic
		})
		if err != nil {
			return nil, err
		}

		for size := 0; len(headers) > 0 && size < trialBytes/len(q.Types); headers = headers[1:] {
			e := headers[0]
			e.Data, err = partitionstate.LoadData(s, e.Sequence)
			if err != nil {
				return nil, err
			}
			if e.Data != nil {
				all = append(all, e)
				size += len(e.Data)
			}
		}
	}
	return all, nil
})
