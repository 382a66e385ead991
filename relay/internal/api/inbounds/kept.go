package inbounds

import (
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"iter"

	"github.com/omnisales/edgerelay/relay"
	"github.com/omnisales/edgerelay/relay/internal/api/web"
	"github.com/omnisales/edgerelay/relay/internal/attention"
	"github.com/omnisales/edgerelay/relay/internal/inbound"
	"github.com/omnisales/edgerelay/relay/internal/query"
	"github.com/omnisales/edgerelay/relay/internal/state/partitionstate"
)

// keep stores a request that can't become events and answers it, if the endpoint keeps such requests. It reports
// whether it has done so. ref names the plugin, and is "" without one.
func (r *received) keep(call *inbound.Call, ref, reason string) bool {
	if !r.endpoint.KeepsRequests() || !call.IsEvent {
		return false
	}

	r.addUsualType(call) // so that an erasure knows the references of the request
	e, added, err := r.storeRequest(call, ref, reason)
	if err != nil {
		call.Warn("the request could not be kept: " + err.Error())
		return false
	}

	r.record.Event = call.Usual.Type
	if added == 0 {
		r.answerStored([]*relay.Event{e}, 0)
		return true
	}

	r.record.Result = inbound.Kept
	r.record.Message = reason
	r.record.EventID = e.ID
	r.Respond(200, []byte(`{"success":true,"data":{"kept":true}}`))
	return true
}

// storeRequest stores a request with the system event about it, and returns how many events were new.
func (r *received) storeRequest(call *inbound.Call, ref, reason string) (_ *relay.Event, added int, _ error) {
	endpoint, err := r.endpointWithKeptKey()
	if err != nil {
		return nil, 0, err
	}
	e, sealed, err := call.Keep(endpoint, ref, reason, r.Node.Random)
	if err != nil {
		return nil, 0, err
	}

	added, err = r.store(call.Verified, []*relay.Event{e}, sealed)
	return e, added, err
}

// endpointWithKeptKey returns a version of the endpoint that can encrypt requests. An endpoint without a plugin, or of
// an older release, gets its key here.
func (r *received) endpointWithKeptKey() (*inbound.Endpoint, error) {
	for pause := firstPause; ; pause = min(2*pause, longestPause) {
		_, err, _ := r.addingKey.Do(r.endpoint.ID, func() (any, error) { return nil, r.addKeptKey(r.endpoint.ID) })

		// After an error, another node may have added the key.
		if e := r.Endpoints.ByID(r.endpoint.ID); e != nil && e.HasKeptKey() {
			return e, nil
		}
		if errors.Is(err, errKeepsNoMore) || !r.waitToRetry(pause) {
			return nil, cmp.Or(err, errKeepsNoMore)
		}
	}
}

var errKeepsNoMore = errors.New("the endpoint was changed or deleted meanwhile")

func (h Handler) addKeptKey(id string) error {
	e := h.Endpoints.ByID(id)
	switch {
	case e == nil, !e.KeepsRequests():
		return errKeepsNoMore
	case e.HasKeptKey():
		return nil
	}

	in := *e.Inbound
	if err := inbound.AddKeptKey(&in, h.Node.Keyring, h.Node.Random); err != nil {
		return err
	}

	ctx, cancel := context.WithTimeout(context.Background(), e.MaxWait())
	defer cancel()
	return h.Meta.PutInbound(ctx, &in)
}

// countKept returns the numbers of kept requests by endpoint id. Partitions that don't answer are left out.
func (h Handler) countKept(endpoints ...*inbound.Endpoint) map[string]int {
	counts, _ := attention.CountKept(h.Node.Partitions, h.Tenant, endpoints)
	return counts
}

// checkNoneKept returns an error if deleting an endpoint would lose requests.
func (h Handler) checkNoneKept(e *inbound.Endpoint) error {
	for _, err := range keptPages(context.Background(), h.Node, e, keptPlace{}) {
		if err != nil {
			return err
		}

		message := fmt.Sprintf("the endpoint keeps requests, which would be lost; first retry them with "+
			"POST /api/inbound/%s/retry, or erase their events %s", e.Name, relay.InboundFailed)
		return relay.Conflict(message)
	}
	return nil
}

// keptJSON describes a kept request. It has only parts of the event about the request, which every reader may see.
type keptJSON struct {
	EventID string  `json:"event_id"`
	At      any     `json:"at"`
	Event   *string `json:"event"`
	Reason  *string `json:"reason"`
}

// maxListedBytes ends a page of the list early, because the partitions send the encrypted requests too.
const maxListedBytes = 8 << 20

// ListKept serves GET /api/inbound/{id}/kept.
func (h Handler) ListKept(e *inbound.Endpoint) error {
	limit, cursor, err := h.Page()
	if err != nil {
		return err
	}

	var last keptPlace
	if len(cursor) == 2 {
		last = keptPlace{int(cursor[0]), cursor[1]}
	}

	items := []keptJSON{}
	size := 0
	for page, err := range keptPages(context.Background(), h.Node, e, last) {
		if err != nil {
			return err
		}

		for _, request := range page.requests {
			if len(items) == limit || size > maxListedBytes {
				return h.RespondPage(items, h.CursorOf(uint64(last.partition), last.sequence))
			}

			item := keptJSON{EventID: request.EventID, At: web.TimeOfMS(request.KeptAt)}
			_ = json.Unmarshal(request.EventData, &item) // without the data, Event and Reason stay null
			items = append(items, item)
			size += len(request.Sealed)
			last = keptPlace{page.partition, request.Sequence}
		}
	}
	return h.RespondPage(items, "")
}

// keptPage has some requests of an endpoint, oldest first.
type keptPage struct {
	partition int
	requests  []keptRequest
}

type keptRequest struct {
	partitionstate.KeptRequest
	EventID string
	// Nodes of version 0.6.0 leave these out.
	KeptAt    int64 // unix ms
	EventData []byte
}

type keptPosition struct {
	Owner    partitionstate.KeptOwner
	Sequence uint64
}

// keptQuery returns a page of the requests after a position.
var keptQuery = query.Define("inbound.kept", func(s query.Source, at keptPosition) (all []keptRequest, _ error) {
	page, err := partitionstate.KeptRequests(s, at.Owner, at.Sequence)
	if err != nil {
		return nil, err
	}

	for _, request := range page {
		e, err := partitionstate.LoadEvent(s, request.Sequence)
		if err != nil {
			return nil, err
		}
		if e != nil {
			all = append(all, keptRequest{request, e.ID, e.AcceptedAt, e.Data})
		}
	}
	return all, nil
})

var isKeptQuery = query.Define("inbound.is_kept", func(s query.Source, at keptPosition) (bool, error) {
	return partitionstate.IsKept(s, at.Owner, at.Sequence)
})

// keptPlace is the place of a request among those of its endpoint. Each partition set has one partition with such
// requests, and later sets have higher indexes.
type keptPlace struct {
	partition int
	sequence  uint64
}

func ownerOf(e *inbound.Endpoint) partitionstate.KeptOwner {
	return partitionstate.KeptOwner{Tenant: e.Tenant, Endpoint: e.ID}
}

// keptPages yields the requests that an endpoint keeps after a place, oldest first. An error is the last value.
func keptPages(ctx context.Context, node *web.Node, e *inbound.Endpoint, after keptPlace) iter.Seq2[keptPage, error] {
	return func(yield func(keptPage, error) bool) {
		if e.KeptKey == nil {
			return
		}

		first, err := keptQuery.Complete(ctx, node.Partitions, keptPosition{Owner: ownerOf(e)})
		for _, part := range first.Parts {
			requests := part.Value
			switch {
			case err != nil, part.Partition < after.partition:
				continue
			case part.Partition == after.partition && after.sequence > 0:
				requests, err = askAt(ctx, node, e, keptQuery, after)
			}

			for len(requests) > 0 {
				if !yield(keptPage{part.Partition, requests}, nil) {
					return
				}
				requests, err = askAt(ctx, node, e, keptQuery, keptPlace{part.Partition, requests[len(requests)-1].Sequence})
			}
		}

		if err != nil {
			yield(keptPage{}, err)
		}
	}
}

// askAt runs a query on the current data of one partition. A dropped partition gives the zero value.
func askAt[R any](
	ctx context.Context, node *web.Node, e *inbound.Endpoint, q *query.Query[keptPosition, R], at keptPlace,
) (result R, _ error) {
	scope := query.Scope{Partitions: []int{at.partition}, Wait: query.FullWait}
	results, err := q.In(ctx, node.Partitions, keptPosition{ownerOf(e), at.sequence}, scope)

	switch {
	case len(results.Warnings) > 0:
		return result, query.ErrIncomplete
	case len(results.Parts) == 0:
		return result, err
	}
	return results.Parts[0].Value, nil
}

// oldestKept returns the call of the oldest request that an endpoint keeps and can decrypt, or nil.
func oldestKept(ctx context.Context, node *web.Node, e *inbound.Endpoint) (*inbound.Call, error) {
	for page, err := range keptPages(ctx, node, e, keptPlace{}) {
		if err != nil {
			return nil, err
		}

		for _, request := range page.requests {
			if call := e.OpenKept(request.Sealed); call != nil {
				return call, nil
			}
		}
	}
	return nil, nil
}
