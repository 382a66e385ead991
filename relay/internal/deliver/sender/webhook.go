package sender

import (
	"context"
	"errors"
	"fmt"
	"sync/atomic"

	"github.com/omnisales/edgerelay/relay"
	"github.com/omnisales/edgerelay/relay/internal/deliver/broker"
	"github.com/omnisales/edgerelay/relay/internal/deliver/mail"
	"github.com/omnisales/edgerelay/relay/internal/deliver/render"
	"github.com/omnisales/edgerelay/relay/internal/deliver/token"
	"github.com/omnisales/edgerelay/relay/webhooks/destination"
)

// Keys decrypts sealed secrets. *access.Keyring implements it.
type Keys interface {
	Open(s relay.Sealed, aad []byte) ([]byte, error)
}

// Preparer prepares webhooks for sending.
type Preparer struct {
	Keys Keys
	// FieldAAD returns the additional data with which a field was sealed.
	FieldAAD func(tenant uint32, webhookID, field string) []byte
	// TenantName returns the tenant's name as plugins see it.
	TenantName func(ordinal uint32) string
	// PublicURL is the address of the admin UI, for messages to people; "": they have no links.
	PublicURL string
	Client    Client
	Mail      *mail.Server // for webhooks with an e-mail address; nil: there is none
	Brokers   *broker.Pool // has the clients of webhooks with the URL of a broker
	Dialer    Dialer       // opens the connections of these clients
	Tokens    *token.Cache
	AWSRoles  destination.AWSRoles // which roles of AWS may be assumed, and where
	// Delivered is broker.Settings.Delivered. stats.DeliveredTypes implements it.
	Delivered func(ctx context.Context, webhook uint32) []string
	// Settings returns a tenant's settings.
	Settings func(ordinal uint32) *relay.Settings
}

// Webhook is a version of a webhook that is ready for attempts. Its settings never change.
type Webhook struct {
	*relay.Webhook
	Sender     Sender
	TenantName string
	OwnHeaders [][2]string // the webhook's own headers, decrypted
	Masker     destination.Masker
	Rules      *Rules // nil: the status code decides

	signer     *signer            // nil for a mail
	dataMasker destination.Masker // only with a ResponseEvent
	publicURL  string
	settings   *relay.Settings

	lastResponse atomic.Pointer[maskedResponse] // see Buffers.ResponseStart
}

// Prepare returns a webhook with the Sender for its URL's scheme. It fails if a secret cannot be decrypted.
func (p *Preparer) Prepare(w *relay.Webhook) (*Webhook, error) {
	if w.SealedURL != nil || w.Auth != nil && w.Auth.SealedTokenURL != nil {
		return nil, errors.New("a URL can't be decrypted: restore the secret.key that belongs to the data")
	}
	for _, use := range w.Plugins {
		if use.SealedConfig != nil {
			return nil, fmt.Errorf("the config of the plugin %s can't be decrypted: set it again", use.Name)
		}
	}

	ready := &Webhook{Webhook: w, TenantName: p.TenantName(w.Tenant), publicURL: p.PublicURL}
	ready.settings = p.Settings(w.Tenant)

	open := func(field string, s relay.Sealed) ([]byte, error) { return p.open(w, field, s) }
	ready.Masker = destination.NewMasker(w, open)
	if w.ResponseEvent != "" {
		ready.dataMasker = destination.NewDataMasker(w, open)
	}

	kind := destination.KindOf(w.URL)
	if kind == destination.Mail {
		ready.Sender = newMailSender(w, p.Mail)
		return ready, nil
	}

	var err error
	if ready.signer, err = p.newSigner(w, ready.settings); err != nil {
		return nil, err
	}
	ready.OwnHeaders = ready.signer.ownHeaders

	if !kind.Requests {
		if ready.Sender, err = p.newBrokerSender(ready.signer); err != nil {
			return nil, err
		}
		return ready, nil
	}

	h, err := p.newHTTPSender(ready.signer)
	if err != nil {
		return nil, err
	}
	ready.Sender = h
	ready.Rules = h.rules
	return ready, nil
}

// Request returns the request for an event. chain is the result of the webhook's plugins, or nil if it has none.
func (w *Webhook) Request(event []byte, chain *relay.ChainResult) render.Request {
	return render.NewRequest(w.Webhook, event, chain, w.publicURL)
}

// Current reports whether w was prepared from the current version of the webhook and of its tenant's settings.
func (p *Preparer) Current(w *Webhook, version uint64) bool {
	return w.Version == version && w.settings.Version == p.Settings(w.Tenant).Version
}

func (p *Preparer) open(w *relay.Webhook, field string, sealed relay.Sealed) ([]byte, error) {
	plain, err := p.Keys.Open(sealed, p.FieldAAD(w.Tenant, w.ID, field))
	if err != nil {
		return nil, fmt.Errorf("open %s: %w", field, err)
	}
	return plain, nil
}
