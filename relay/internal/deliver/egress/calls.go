package egress

import (
	"bytes"
	"cmp"
	"context"
	"encoding/json"
	"slices"
	"time"

	"github.com/omnisales/edgerelay/relay"
	"github.com/omnisales/edgerelay/relay/internal/deliver/sender"
	"github.com/omnisales/edgerelay/relay/internal/deliver/wire"
	"github.com/omnisales/edgerelay/relay/internal/share"
)

// request asks another node to connect to the receiver of a webhook, or to send it a message. That node takes address
// and secrets from its own metadata, and applies its own rules for destinations. A request is encoded as a line of
// JSON, followed by the body of the message.
type request struct {
	Webhook uint32          `json:"webhook"`
	Version uint64          `json:"version"`
	Message *sender.Message `json:"message,omitempty"` // nil: only connect
	// Lease is set if the message needs one. Nodes before 0.7.0 neither set nor read it.
	Lease *ticket `json:"lease,omitempty"`
	// Confirm only asks whether the lease of a ticket with this number still holds.
	Confirm uint64 `json:"confirm,omitempty"`
}

// response is the answer to a request. It is empty if the node is stopping, can't load the webhook, or has got no
// confirmation of the lease.
type response struct {
	Busy      bool           `json:"busy,omitempty"`
	Tried     bool           `json:"tried,omitempty"` // to connect
	Connected bool           `json:"connected,omitempty"`
	Sent      *sender.Report `json:"sent,omitempty"`
	Confirmed bool           `json:"confirmed,omitempty"`
}

// A node serves 256 calls at once, which publishing needs too. So receivers may hold only some of them.
var (
	sendLimit    = share.Limit{Total: 96, Rule: share.Half}
	connectLimit = share.Limit{Total: 48, Rule: share.Most}
)

// answerSlack is how long after the timeout of a detour its answer counts as lost.
const answerSlack = 2 * time.Second

func (r *Router) call(ctx context.Context, node string, req request, body []byte) (resp response, err error) {
	head, err := json.Marshal(req)
	if err != nil {
		return resp, err
	}

	encoded, err := r.opt.Peers.Call(ctx, node, slices.Concat(head, []byte("\n"), body))
	if err != nil {
		return resp, err
	}
	err = json.Unmarshal(encoded, &resp)
	return resp, err
}

// sendVia lets another node make an attempt. mayBeSent is false if that node has certainly sent nothing.
func (r *Router) sendVia(
	node string, w *sender.Webhook, m sender.Message, b *sender.Buffers,
) (_ Result, mayBeSent bool) {
	transmittedBy := time.Now().Add(w.Timeout() + answerSlack)
	ctx, cancel := context.WithTimeout(r.ctx, w.Sender.Longest()+answerSlack)
	defer cancel()

	body := m.Body
	m.Body = nil
	req := request{Webhook: w.Ordinal, Version: w.Version, Message: &m}
	if m.Lease != nil {
		req.Lease = r.newTicket(m.Lease)
		defer r.leases.Delete(req.Lease.Number)
	}

	resp, err := r.call(ctx, node, req, body)
	if err == nil && resp.Sent != nil {
		return Result{Result: b.Adopt(w, resp.Sent), Via: node}, !resp.Sent.Result.SetupFailed
	}

	*b = sender.Buffers{}
	result := Result{Uncounted: relay.UncountedNodeFault}
	result.Error = relay.AttemptError{
		Code:   relay.AttemptInternal,
		Detail: "the node can't reach the receiver, and another node has not completed the attempt for it",
	}
	if e, ok := relay.AsError(err); ok && e.Code == relay.CodeOutcomeUnknown {
		result.InFlightFor = max(time.Until(transmittedBy), 0)
		return result, true
	}
	return result, false
}

// serve answers a request of another node. After Abort it returns at once, so that no receiver delays a shutdown.
func (r *Router) serve(encoded []byte) ([]byte, error) {
	head, body, _ := bytes.Cut(encoded, []byte("\n"))
	var req request
	if err := json.Unmarshal(head, &req); err != nil {
		return nil, err
	}

	if req.Confirm != 0 {
		return json.Marshal(response{Confirmed: r.confirms(req.Confirm)})
	}

	// The detour is counted before the check, so that none starts unseen after StopServing.
	if req.Message != nil {
		r.serving.Add(1)
		defer r.serving.Add(-1)
	}
	if r.stopping.Load() || r.ctx.Err() != nil {
		return json.Marshal(response{})
	}

	done := make(chan response, 1)
	go func() { done <- r.respond(req, body) }()
	select {
	case resp := <-done:
		return json.Marshal(resp)
	case <-r.ctx.Done():
		return nil, &relay.Error{Code: relay.CodeOutcomeUnknown, Message: "the node is shutting down"}
	}
}

func (r *Router) respond(req request, body []byte) response {
	w := r.load(req.Webhook, req.Version)
	if w == nil {
		return response{}
	}

	gate := &r.sending
	limit := sendLimit
	if req.Message == nil {
		gate = &r.connecting
		limit = connectLimit
	}
	// A tenant's own webhook counts like a customer, so that a hanging receiver leaves room for the tenant's others.
	owner := relay.Owner{Tenant: w.Tenant, Customer: cmp.Or(w.Customer, w.ID)}
	if !gate.Enter(owner, limit) {
		return response{Busy: true}
	}
	defer gate.Leave(owner)

	if req.Message == nil {
		err := w.Sender.Connect(connectTimeout)
		if err == wire.ErrBusy {
			return response{Busy: true}
		}
		return response{Tried: true, Connected: err == nil}
	}

	var b sender.Buffers
	req.Message.Body = body
	if req.Lease != nil {
		req.Message.Lease = remoteLease{r, *req.Lease}
	}
	result := w.Sender.Send(*req.Message, &b)
	b.ReviewToken(result) // only by its status, because the leader applies the rules
	if result.Busy {
		return response{Busy: true}
	}
	if result.NoLease {
		return response{}
	}
	return response{Sent: b.Report(result)}
}

// load returns a version of a webhook, or nil if this node doesn't have it or can't decrypt it. The result is cached,
// because only the attempts of one prepared webhook share connections that have its TLS credentials.
func (r *Router) load(ordinal uint32, version uint64) *sender.Webhook {
	stored := r.opt.Registry.Webhook(ordinal)
	if stored == nil || stored.Version != version {
		return nil
	}
	if cached, ok := r.prepared.Load(ordinal); ok && r.opt.Preparer.Current(cached.(*sender.Webhook), version) {
		return cached.(*sender.Webhook)
	}

	w, err := r.opt.Preparer.Prepare(stored)
	if err != nil {
		return nil
	}
	r.prepared.Store(ordinal, w)
	return w
}
