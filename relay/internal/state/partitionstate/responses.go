package partitionstate

import (
	"maps"
	"slices"

	"github.com/omnisales/edgerelay/cluster/codec"
	"github.com/omnisales/edgerelay/relay"
	"github.com/omnisales/edgerelay/relay/internal/state"
)

// A response event names its cause in its header. The other direction is in the final outcome of the delivery.

// finalHasResponse is the bit in the state of a final outcome that ends with the id of a response event.
const finalHasResponse = 1 << 5

func appendCause(b []byte, c *relay.Cause) []byte {
	return codec.AppendUints(codec.AppendBytes(b, c.EventID), uint64(c.Steps))
}

func readCause(d *codec.Reader) *relay.Cause {
	c := &relay.Cause{EventID: d.String(), Steps: d.Int()}
	if c.Steps < 1 || c.Steps > relay.MaxSteps {
		d.Fail()
	}
	return c
}

// appendResponses appends the relay.Outcome.Response of each outcome, or that it has none.
func appendResponses(b []byte, outcomes []*relay.Outcome) []byte {
	for _, o := range outcomes {
		b = append(b, codec.Flags(o.Response != nil))
		if e := o.Response; e != nil {
			b = codec.AppendBytes(appendHeader(b, e), e.Data)
		}
	}
	return b
}

func readResponses(d *codec.Reader, outcomes []*relay.Outcome) {
	for _, o := range outcomes {
		var hasResponse bool
		d.Flags(&hasResponse)
		if !hasResponse {
			continue
		}

		o.Response = readHeaderRest(d, d.Byte(), 0)
		o.Response.Data = d.Bytes()
		if o.Response.Cause == nil || o.State != relay.Succeeded || o.Test {
			d.Fail()
		}
	}
}

// Responses returns the ids of the responses to an event, by webhook and oldest first. A delivery that was resent may
// have several.
func Responses(r state.Reader, sequence uint64) (all map[uint32][]string, err error) {
	all = map[uint32][]string{}
	note := func(d Delivery) {
		if d.ResponseID != "" {
			all[d.Webhook] = append(all[d.Webhook], d.ResponseID)
		}
	}

	for _, row := range state.Scan(r, keyOutcome(sequence, 0), keyOutcome(sequence+1, 0), false, &err) {
		if err := eachFinalOutcome(row, note); err != nil {
			return nil, err
		}
	}
	return all, err
}

// withResponses returns an event, and after it all stored events that it has led to. Each has a copy of its data.
func (a *applier) withResponses(e *relay.Event) []*relay.Event {
	all := []*relay.Event{e}
	for i := 0; i < len(all); i++ {
		responses, err := Responses(a, all[i].Sequence)
		a.setErr(err)

		ids := slices.Concat(slices.Collect(maps.Values(responses))...)
		slices.Sort(ids) // all replicas must erase in the same order
		for _, id := range ids {
			sequences, err := FindEvents(a, e.Tenant, id)
			a.setErr(err)
			for _, sequence := range sequences {
				if found := a.header(sequence); found != nil && found.Cause != nil {
					all = append(all, found)
				}
			}
		}
	}
	return all
}

// pendingResponseGroups returns the ordering groups of the responses after a sequence that a webhook has yet to get.
func pendingResponseGroups(r state.Reader, webhook uint32, after uint64) (groups []uint64, err error) {
	var responses []*relay.Event
	for e := range eventsBetween(r, after+1, allEvents, &err) {
		if e.Cause != nil && e.OrderingKey != "" && e.HasTarget(webhook) {
			responses = append(responses, e)
		}
	}
	if err != nil || len(responses) == 0 {
		return nil, err
	}

	deliveries, err := deliveriesOf(r, responses)
	for i := range deliveries {
		at, _ := responses[i].TargetIndex(webhook)
		if !deliveries[i][at].State.Terminal() {
			groups = append(groups, relay.OrderingGroup(responses[i].OrderingKey))
		}
	}

	slices.Sort(groups)
	return groups, err
}
