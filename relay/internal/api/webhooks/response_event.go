package webhooks

import (
	"fmt"
	"slices"

	"github.com/omnisales/edgerelay/relay"
	"github.com/omnisales/edgerelay/relay/internal/api/decode"
	"github.com/omnisales/edgerelay/relay/internal/api/eventtypes"
	"github.com/omnisales/edgerelay/relay/webhooks/registry"
)

// checkResponseEvent returns an error if the webhook's responses can't become events. was is the setting before the
// change.
func (in *Input) checkResponseEvent(was string) error {
	const field = "response_event"
	w := in.Webhook
	name := w.ResponseEvent
	if name == "" {
		return nil
	}

	types := eventtypes.Of(in.Request).Types
	_, known := types.Find(w.Tenant, name)
	getsOwnResponses := registry.Matches(w, name, w.Channels, "") && w.Filter == ""

	switch {
	case relay.Reserved(name):
		return relay.Invalid(field, "must not start with webhook. or delivery., which are reserved for system events")
	case !known && name != was:
		return relay.InvalidBecause(field, fmt.Sprintf("unknown event type %q%s; add it first, with "+
			"PUT /api/event-types/{name}", decode.Shorten(name), types.Suggest(w.Tenant, name)))
	case w.Batch != nil:
		return relay.Invalid(field, "can't be used with batches; remove one of the two settings")
	case slices.ContainsFunc(w.Events, relay.Reserved): // a response that fails would cause the next system event
		return relay.Invalid(field, "can't be used for system events; set it to null, or remove them from events")
	case getsOwnResponses:
		return relay.InvalidBecause(field, "the webhook would get its own responses, because events includes "+name+
			"; choose another type, or list fewer events")
	}
	return nil
}
