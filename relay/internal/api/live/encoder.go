package live

import (
	"github.com/omnisales/edgerelay/relay"
	"github.com/omnisales/edgerelay/relay/events/catalogue"
	"github.com/omnisales/edgerelay/relay/internal/access"
	"github.com/omnisales/edgerelay/relay/internal/api/attempts"
	"github.com/omnisales/edgerelay/relay/internal/api/events"
	"github.com/omnisales/edgerelay/relay/internal/api/secrets"
	"github.com/omnisales/edgerelay/relay/internal/api/web"
	"github.com/omnisales/edgerelay/relay/webhooks/registry"
)

// Encoder encodes the messages of streams in the JSON format of this API. It implements stream.Encoder.
type Encoder struct {
	Registry *registry.Registry
	Types    *catalogue.Types
	KeyStore *access.KeyStore
	Keyring  *access.Keyring
	// DeletedWebhook returns the id of a deleted webhook.
	DeletedWebhook func(ordinal uint32) (id string, err error)
	PublicURL      string // see Options
}

// Event appends the JSON of an accepted event.
func (se Encoder) Event(dst []byte, e *relay.Event) ([]byte, error) {
	s := events.NewHeadJSON(se.Types, se.Registry, e, len(e.Targets))
	s.ErasedAt = nil // a stream tells what happened when the event was accepted
	return web.AppendJSON(dst, &s)
}

// Attempt appends the JSON of an attempt, as in the webhook's log.
func (se Encoder) Attempt(dst []byte, a *relay.Attempt, details []byte, e *relay.Event) ([]byte, error) {
	w := se.Registry.Webhook(a.Webhook)
	if w == nil {
		id, err := se.DeletedWebhook(a.Webhook)
		if err != nil {
			return dst, err
		}
		w = &relay.Webhook{Ordinal: a.Webhook, ID: id}
		if e != nil {
			w.Tenant = e.Tenant
		}
	}
	v, err := attempts.StoredDetails(details).Decode()
	if err != nil {
		return dst, err
	}
	if w.URL != "" {
		secrets.MaskStored(se.Keyring, w, v)
	}
	s := attempts.NewJSON(se.KeyStore.SettingsOf(w.Tenant), w, a, v)
	if e != nil && !a.Test {
		s.References = se.Types.Summary(e)
	}

	// If plugins changed the body, it is omitted: running the plugins again for every stream would be too expensive.
	switch revision, chained := attempts.ChainOf(se.Registry, a, v, e); {
	case a.Test, s.Request == nil:
	case chained:
		s.Request.OmitPluginParts(v, se.Registry.Chain(a.Webhook, revision))
		s.Request.BodyMissing = "the event stream doesn't run plugins again; the webhook's log does"
	case v == nil && a.HasDetails && e != nil && e.Data != nil: // they may have named another chain
		s.Request.BodyMissing = "the details of the attempt are no longer stored"
	default:
		s.SetEventBody(e, se.PublicURL)
	}
	return web.AppendJSON(dst, s)
}
