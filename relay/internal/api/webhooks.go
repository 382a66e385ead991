package api

import (
	"context"
	"encoding/hex"
	"fmt"
	"io"

	"github.com/omnisales/edgerelay/relay"
	"github.com/omnisales/edgerelay/sdk/webhook"
)

// webhookHandler serves webhooks. webhookInput reads their settings.
type webhookHandler struct{ *request }

func (h webhookHandler) find() (*relay.Webhook, error) {
	w := h.opt.Registry.Find(h.tenant, h.id)
	if w == nil || h.principal.Customer != "" && w.Customer != h.principal.Customer {
		return nil, relay.NotFound("no such webhook; GET /api/webhooks lists yours")
	}
	return w, nil
}

func (h webhookHandler) get(w *relay.Webhook) error { return h.show(w) }

// show responds with a webhook and the numbers of its deliveries.
func (h webhookHandler) show(w *relay.Webhook, warnings ...relay.Warning) error {
	s, err := h.newJSONWithState(w)
	if err != nil {
		return err
	}
	return h.succeed(200, s, warnings...)
}

// newWebhook returns a webhook with default settings.
func newWebhook(tenant uint32, id string, now int64) *relay.Webhook {
	return &relay.Webhook{
		Store: tenant, ID: id, Active: true, Signing: []string{"v1"}, TimeoutSeconds: relay.DefaultTimeoutSeconds,
		MaxRetries: relay.DefaultMaxRetries, Retry: relay.DefaultRetry, MaxInFlight: relay.DefaultMaxInFlight,
		CreatedAt: now, UpdatedAt: now,
	}
}

func (h webhookHandler) create() error {
	body, _, err := h.body()
	if err != nil {
		return err
	}
	w := newWebhook(h.tenant, newUUID(h.random()), h.opt.Now().Unix())
	w.Customer = h.principal.Customer
	in := webhookInput{request: h.request, webhook: w, create: true}
	if err := in.read(body); err != nil {
		return err
	}
	secret := in.secret
	if secret == nil {
		if secret, err = webhook.NewSecret(h.random()); err != nil {
			return err
		}
	}
	if w.Secret, err = sealField(&h.opt, w, "secret", []byte(secret.Reveal())); err != nil {
		return err
	}
	stored, err := h.opt.Meta.PutWebhookWithin(h.audited(w.ID, h.creationChanges(w)...), w, h.maxWebhooks())
	if err != nil {
		return err
	}
	s, err := h.newJSONWithState(stored)
	if err != nil {
		return err
	}
	s.Secret = secret.Reveal()
	return h.succeed(201, s, in.warnings...)
}

// change applies a change to the current version of the webhook. It retries if another node has changed the webhook in
// the meantime.
func (h webhookHandler) change(apply func(w *relay.Webhook) error) (*relay.Webhook, error) {
	w, err := h.find()
	if err != nil {
		return nil, err
	}
	turn := &h.changing[w.Ordinal%uint32(len(h.changing))]
	turn.Lock()
	defer turn.Unlock()
	for try := 0; ; try++ {
		w, err := h.find()
		if err != nil {
			return nil, err
		}
		changed := *w
		if err := apply(&changed); err != nil {
			return nil, err
		}
		changed.UpdatedAt = h.opt.Now().Unix()
		ctx := h.audited(w.ID, changesOf(h.auditRecord(w), h.auditRecord(&changed))...)
		stored, err := h.opt.Meta.PutWebhook(ctx, &changed)
		if e, ok := relay.AsError(err); ok && e.Code == relay.CodeConflict && try < 10 {
			continue
		}
		return stored, err
	}
}

func (h webhookHandler) update() error {
	body, _, err := h.body()
	if err != nil {
		return err
	}
	var warnings []relay.Warning
	w, err := h.change(func(w *relay.Webhook) error {
		in := webhookInput{request: h.request, webhook: w}
		err := in.read(body)
		warnings = in.warnings
		return err
	})
	if err != nil {
		return err
	}
	return h.show(w, warnings...)
}

func (h webhookHandler) delete(w *relay.Webhook) error {
	if err := h.opt.Meta.DeleteWebhook(h.audited(w.ID, h.deletionChanges(w)...), h.tenant, w.ID); err != nil {
		return err
	}
	return h.succeed(200, map[string]string{"id": w.ID})
}

func (h webhookHandler) test(w *relay.Webhook) error {
	event := ""
	if err := h.readOptionalFields(onlyText("event", &event, 128)); err != nil {
		return err
	}
	t, err := h.eventTypes().sampleFor(w, event)
	if err != nil {
		return err
	}
	limit := h.opt.KeyStore.SettingsOf(h.tenant).Customers.RateLimit
	if err := h.checkCustomerRate(&h.testRates, limit, "test events"); err != nil {
		return err
	}
	eventID := testID(h.opt.Random) // not from the seed, because the test is sent only once
	if err := h.opt.Keys.RecordAudit(h.audited(w.ID)); err != nil {
		return err
	}
	a, details, err := h.opt.Tester.Test(context.Background(), w, t.Name, eventID, t.Sample)
	if err != nil {
		return err
	}
	return h.succeed(200, h.attemptJSON(w, a, details).hideInternals(h.request))
}

// testID returns the id for an event that was never published.
func testID(from io.Reader) string {
	return relay.TestEventPrefix + hex.EncodeToString(randomBytes(from, 16))
}

func newUUID(random io.Reader) string {
	b := randomBytes(random, 16)
	b[6], b[8] = b[6]&0x0f|0x40, b[8]&0x3f|0x80
	return fmt.Sprintf("%x-%x-%x-%x-%x", b[:4], b[4:6], b[6:8], b[8:10], b[10:])
}
