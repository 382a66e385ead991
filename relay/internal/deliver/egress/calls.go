package egress

import (
	"bytes"
	"context"
	"encoding/json"
	"slices"
	"time"

	"github.com/omnisales/edgerelay/relay"
	"github.com/omnisales/edgerelay/relay/internal/deliver/sender"
)

// request asks another node to connect to the receiver of a webhook, or to send it a message. That node takes address
// and secrets from its own metadata, and applies its own rules for destinations. A request is encoded as a line of
// JSON, followed by the body of the message.
type request struct {
	Webhook uint32          `json:"webhook"`
	Version uint64          `json:"version"`
	Message *sender.Message `json:"message,omitempty"` // nil: only connect
}

// response is the answer to a request. It is empty if the node has done nothing.
type response struct {
	Tried     bool           `json:"tried,omitempty"` // to connect
	Connected bool           `json:"connected,omitempty"`
	Sent      *sender.Report `json:"sent,omitempty"`
}

const (
	// A node serves 256 calls at once, which publishing needs too. So receivers may hold only some of them.
	maxServing          = 96
	maxServingPerTenant = 32
	// maxDetourSeconds limits the timeout of a detour, because a call between nodes ends after 30 s.
	maxDetourSeconds = 29
)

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

// askToConnect returns the verdict by one other node, for the case that this node can't connect.
func (r *Router) askToConnect(ctx context.Context, node string, w *relay.Webhook) verdict {
	resp, err := r.call(ctx, node, request{Webhook: w.Ordinal, Version: w.Version}, nil)
	switch {
	case err != nil:
		return down
	case !resp.Tried:
		return unknown
	case resp.Connected:
		return missed
	}
	return down
}

// sendVia lets another node make an attempt.
func (r *Router) sendVia(node string, w *sender.Webhook, m sender.Message, b *sender.Buffers) Result {
	timeout := min(w.Timeout(), maxDetourSeconds*time.Second) + time.Second
	deadline := time.Now().Add(timeout)
	ctx, cancel := context.WithDeadline(r.ctx, deadline)
	defer cancel()

	body := m.Body
	m.Body = nil
	resp, err := r.call(ctx, node, request{Webhook: w.Ordinal, Version: w.Version, Message: &m}, body)
	if err == nil && resp.Sent != nil {
		sent := b.Adopt(w, resp.Sent)
		cutShort := w.Timeout() > timeout && sent.StatusCode == 0 && sent.Duration >= maxDetourSeconds*time.Second
		return Result{Result: sent, Via: node, NodeFault: cutShort}
	}

	*b = sender.Buffers{}
	result := Result{NodeFault: true}
	result.Error = "internal: the node can't reach the receiver, and another node has not completed the attempt for it"
	if e, ok := relay.AsError(err); ok && e.Code == relay.CodeOutcomeUnknown {
		result.InFlightFor = time.Until(deadline)
	}
	return result
}

// serve answers a request of another node.
func (r *Router) serve(encoded []byte) ([]byte, error) {
	head, body, _ := bytes.Cut(encoded, []byte("\n"))
	var req request
	if err := json.Unmarshal(head, &req); err != nil {
		return nil, err
	}
	return json.Marshal(r.respond(req, body))
}

func (r *Router) respond(req request, body []byte) response {
	stored := r.opt.Registry.Webhook(req.Webhook)
	if stored == nil || stored.Version != req.Version || !r.admit(stored.Store) {
		return response{}
	}
	defer r.release(stored.Store)

	limited := *stored
	limited.TimeoutSeconds = min(limited.TimeoutSeconds, maxDetourSeconds)
	w, err := r.opt.Prepare(&limited)
	if err != nil {
		return response{Tried: true}
	}
	if req.Message == nil {
		return response{Tried: true, Connected: w.Sender.Connect(connectTimeout) == nil}
	}

	var b sender.Buffers
	req.Message.Body = body
	result := w.Sender.Send(*req.Message, &b)
	return response{Sent: b.Report(result)}
}

// admit reports whether there is room for a request of a tenant. If so, the caller must call release.
func (r *Router) admit(tenant uint32) bool {
	r.mu.Lock()
	defer r.mu.Unlock()

	total := 0
	for _, n := range r.serving {
		total += n
	}
	if total >= maxServing || r.serving[tenant] >= maxServingPerTenant {
		return false
	}
	r.serving[tenant]++
	return true
}

func (r *Router) release(tenant uint32) {
	r.mu.Lock()
	defer r.mu.Unlock()

	r.serving[tenant]--
	if r.serving[tenant] == 0 {
		delete(r.serving, tenant)
	}
}
