package inbounds

import (
	"cmp"
	"context"
	"crypto/rand"
	"errors"
	"fmt"
	"slices"
	"sync"
	"time"

	"github.com/omnisales/edgerelay/relay"
	"github.com/omnisales/edgerelay/relay/internal/api/web"
	"github.com/omnisales/edgerelay/relay/internal/inbound"
)

// PluginHost runs the plugins of endpoints. plugins.Host implements it.
type PluginHost interface {
	// Prepared reports whether a version can run without being compiled first. Prepare waits until it can.
	Prepared(p *relay.Plugin) bool
	Prepare(ctx context.Context, p *relay.Plugin) error
	Run(chain []relay.ResolvedPlugin, in *relay.ChainInput, out *relay.ChainResult)
}

var (
	errPluginMissing = &inbound.PluginError{Summary: "does not exist"}
	errPluginConfig  = &inbound.PluginError{Summary: "has a config that can't be decrypted"}
	errPluginLoad    = &inbound.PluginError{Summary: "can't be loaded on the node"}
	errPluginLoading = &inbound.PluginError{Summary: "was still being compiled", Temporary: true}
	errPluginBusy    = &inbound.PluginError{Summary: "was busy with other requests for too long", Temporary: true}
)

// errNotTranslated is all that the sender learns about a failure.
var errNotTranslated = relay.TryAgain(30, "the plugin of the inbound endpoint could not process the request")

// answerWithPlugin responds to a verified request as the endpoint's plugin says, or returns its refusal.
func (r *received) answerWithPlugin(call *inbound.Call) *inbound.Refusal {
	outcome, ref, err := r.translate(call)

	// With its type, trials include a topic even if the plugin drops or renames it.
	if err != nil || r.endpoint.Sample(call.Usual.Type) != nil {
		r.addUsualType(call)
	}

	switch {
	case err != nil:
		r.failInPlugin(call, ref, err)
		return nil
	case r.hasTooLarge(outcome):
		return r.answerTooLarge(call, ref, outcome.Events)
	}
	return r.answerOutcome(call, outcome)
}

// addUsualType adds the type that the request's event has without a plugin, if it is new.
func (r *received) addUsualType(call *inbound.Call) {
	if _, known := r.Node.Types.Find(call.Usual.Tenant, call.Usual.Type); call.IsEvent && !known {
		r.checkType(call.Verified, new(*call.Usual), time.Now().Add(typeWait))
	}
}

// translate runs the endpoint's plugin, and also returns the name of its version.
func (r *received) translate(call *inbound.Call) (_ *inbound.Outcome, ref string, _ error) {
	p := r.Node.Registry.Resolve(r.endpoint.Tenant, r.endpoint.Plugin.Name)
	if p == nil {
		return nil, r.endpoint.Plugin.Name, errPluginMissing
	}

	outcome, err := r.runPlugin(p, call)
	return outcome, p.Ref(), err
}

// answerTooLarge stores the events that fit before it refuses the request, because a repeat would be too large again.
func (r *received) answerTooLarge(call *inbound.Call, ref string, events []*relay.Event) *inbound.Refusal {
	first := slices.IndexFunc(events, r.isTooLarge)
	tooLarge := fmt.Sprintf("events[%d] of the plugin has more than %d bytes (--max-event-bytes)", first, r.MaxEventBytes)
	if r.keep(call, ref, tooLarge) {
		return nil
	}

	others := slices.DeleteFunc(events, r.isTooLarge)
	if len(others) > 0 && !r.publish(call, others) {
		return nil
	}

	reason := fmt.Sprintf("%s; %d of %d events were stored", tooLarge, len(others), len(events))
	r.storeFailure(call, ref, reason)
	return &inbound.Refusal{Result: inbound.TooLarge, Message: reason}
}

func (r *received) runPlugin(p *relay.Plugin, call *inbound.Call) (*inbound.Outcome, error) {
	config, err := inbound.PluginConfig(r.endpoint.Inbound, r.Node.Keyring)
	if err != nil {
		return nil, errPluginConfig
	}

	if err := r.waitUntilLoaded(p); err != nil {
		return nil, err
	}

	var outcome *inbound.Outcome
	ran := r.endpoint.PluginGate.Do(r.deadline, func() (crashed bool) {
		turn := r.Cores.Take(r.endpoint.Tenant)
		defer turn.End()

		input := inputs.Get().(*[]byte)
		defer inputs.Put(input)
		*input = call.AppendInput((*input)[:0])

		var out relay.ChainResult
		r.Plugins.Run(chainOf(p, config), chainInput(r.Node, r.endpoint, call, *input), &out)
		outcome, err = call.Outcome(p, &out)
		return out.Steps[0].Crashed
	})
	if !ran {
		return nil, errPluginBusy
	}
	return outcome, err
}

// inputs has buffers for the input of plugins.
var inputs = sync.Pool{New: func() any { return new([]byte) }}

// waitUntilLoaded waits for a version that the node has not loaded yet. The compilation outlasts the request.
func (r *received) waitUntilLoaded(p *relay.Plugin) error {
	if r.Plugins.Prepared(p) {
		return nil
	}

	load := func() (any, error) { return nil, r.Plugins.Prepare(context.Background(), p) }
	select {
	case loaded := <-r.loading.DoChan(fmt.Sprint(p.Tenant, " ", p.Ref()), load):
		if loaded.Err != nil {
			return errPluginLoad
		}
		return nil
	case <-time.After(time.Until(r.deadline)):
	case <-r.Done(): // the node stops
	}
	return errPluginLoading
}

func chainOf(p *relay.Plugin, config []byte) []relay.ResolvedPlugin {
	return []relay.ResolvedPlugin{{Use: relay.ChainEntry{Config: config}, Plugin: p}}
}

func chainInput(node *web.Node, e *inbound.Endpoint, call *inbound.Call, input []byte) *relay.ChainInput {
	in := &relay.ChainInput{
		StoreName:   node.KeyStore.TenantName(e.Tenant),
		WebhookID:   e.ID,
		WebhookName: e.Name,
		EventID:     call.Usual.ID,
		EventType:   call.Usual.Type,
		CreatedAt:   cmp.Or(call.Usual.CreatedAt, node.Now().Unix()),
		AttemptAt:   node.Now().UnixMilli(), // the request's time may be long ago
		OrderingKey: call.Usual.OrderingKey,
		Body:        input,
		Inbound:     true,
		ExtraTime:   true, // there may be no second attempt, and fuel still ends a loop
	}

	// The id seeds the plugin's random numbers. Without one, crypto.randomUUID() would be the same for all requests.
	if in.EventID == "" {
		in.EventID = "req_" + rand.Text()
	}
	return in
}

// failInPlugin keeps or refuses a request that the plugin has not translated, and stores a system event about it.
func (r *received) failInPlugin(call *inbound.Call, ref string, err error) {
	reason := "the plugin " + ref + " " + err.Error()
	if r.keep(call, ref, reason) {
		return
	}
	r.storeFailure(call, ref, reason)

	r.failToStore(errNotTranslated)
	r.Cause = fmt.Errorf("inbound endpoint %s (%s): %s", r.endpoint.Name, r.endpoint.ID, reason)
	r.record.Event = call.Usual.Type
	r.record.Message = reason

	if failure, ok := errors.AsType[*inbound.PluginError](err); !ok || !failure.Temporary {
		r.record.Result = inbound.PluginFailed
		r.record.Message += "; test the endpoint with such a request to see the whole error"
	}
}

func (r *received) storeFailure(call *inbound.Call, ref, reason string) {
	if _, err := r.store(call.Verified, []*relay.Event{call.FailureEvent(ref, reason)}, nil); err != nil {
		call.Warn("the event " + relay.InboundFailed + " about this request could not be stored")
	}
}

// respondAsPlugin sends the response of a plugin. Like all responses, it already has nosniff.
func (r *received) respondAsPlugin(response *inbound.Response) {
	r.Response.Header.Set("Content-Security-Policy", "sandbox; default-src 'none'; frame-ancestors 'none'")
	r.SetStatusCode(response.Status)
	r.SetContentType(response.ContentType)
	r.Response.SetBodyRaw([]byte(response.Body))
}
