package api

import (
	"context"
	"encoding/hex"
	"fmt"
	"io"

	"github.com/omnisales/edgerelay/relay"
	"github.com/omnisales/edgerelay/relay/catalogue"
	"github.com/omnisales/edgerelay/relay/internal/access"
	"github.com/omnisales/edgerelay/sdk/webhook"
)

func (r *request) findWebhook() (*relay.Webhook, error) {
	w := r.opt.Registry.Find(r.store, r.id)
	if w == nil || r.principal.Customer != "" && w.Customer != r.principal.Customer {
		return nil, relay.NotFound("no such webhook; GET /api/webhooks lists yours")
	}
	return w, nil
}

// ofWebhook returns a handler that finds the webhook in the path first.
func ofWebhook(do func(r *request, w *relay.Webhook) error) handler {
	return func(r *request) error {
		w, err := r.findWebhook()
		if err != nil {
			return err
		}
		return do(r, w)
	}
}

func (r *request) getWebhook(w *relay.Webhook) error { return r.showWebhook(w) }

// showWebhook responds with a webhook and the numbers of its deliveries.
func (r *request) showWebhook(w *relay.Webhook, warnings ...relay.Warning) error {
	s, err := r.newWebhookJSON(w)
	if err != nil {
		return err
	}
	s.setCounts(r.opt.Partitions.DeliveryCounts(r.store)[w.Ordinal])
	return r.succeed(200, s, warnings...)
}

// newWebhook returns a webhook with default settings.
func newWebhook(tenant uint32, id string, now int64) *relay.Webhook {
	return &relay.Webhook{Store: tenant, ID: id, Active: true, Signing: []string{"v1"}, TimeoutSeconds: relay.DefaultTimeoutSeconds, MaxRetries: relay.DefaultMaxRetries,
		Retry: relay.DefaultRetry, MaxInFlight: relay.DefaultMaxInFlight, CreatedAt: now, UpdatedAt: now}
}

func (r *request) createWebhook() error {
	body, _, err := r.body()
	if err != nil {
		return err
	}
	w := newWebhook(r.store, r.newUUID(), r.opt.Now().Unix())
	w.Customer = r.principal.Customer
	in := webhookInput{request: r, h: w, create: true}
	if err := in.read(body); err != nil {
		return err
	}
	secret := in.secret
	if secret == nil {
		if secret, err = webhook.NewSecret(r.random()); err != nil {
			return err
		}
	}
	if w.Secret, err = r.seal(w, "secret", []byte(secret.Reveal())); err != nil {
		return err
	}
	stored, err := r.opt.Meta.PutWebhookWithin(r.audited(w.ID, r.createdWebhook(w)...), w, r.maxWebhooks())
	if err != nil {
		return err
	}
	s, err := r.newWebhookJSON(stored)
	if err != nil {
		return err
	}
	s.Secret = secret.Reveal()
	return r.succeed(201, s, in.warnings...)
}

func (r *request) seal(w *relay.Webhook, field string, plain []byte) (relay.Sealed, error) {
	return r.opt.Keyring.Seal(r.opt.Random, plain, access.FieldAAD(w.Store, w.ID, field))
}

func (r *request) open(w *relay.Webhook, field string, s relay.Sealed) ([]byte, error) {
	return r.opt.Keyring.Open(s, access.FieldAAD(w.Store, w.ID, field))
}

// change applies a change to the current version of the webhook. It retries if another node has changed the webhook in
// the meantime.
func (r *request) change(apply func(w *relay.Webhook) error) (*relay.Webhook, error) {
	w, err := r.findWebhook()
	if err != nil {
		return nil, err
	}
	turn := &r.changing[w.Ordinal%uint32(len(r.changing))]
	turn.Lock()
	defer turn.Unlock()
	for try := 0; ; try++ {
		w, err := r.findWebhook()
		if err != nil {
			return nil, err
		}
		changed := *w
		if err := apply(&changed); err != nil {
			return nil, err
		}
		changed.UpdatedAt = r.opt.Now().Unix()
		stored, err := r.opt.Meta.PutWebhook(r.audited(w.ID, changesOf(r.webhookRecord(w), r.webhookRecord(&changed))...), &changed)
		if e, ok := relay.AsError(err); ok && e.Code == relay.CodeConflict && try < 10 {
			continue
		}
		return stored, err
	}
}

func (r *request) changeWebhook() error {
	body, _, err := r.body()
	if err != nil {
		return err
	}
	var warnings []relay.Warning
	w, err := r.change(func(w *relay.Webhook) error {
		in := webhookInput{request: r, h: w}
		err := in.read(body)
		warnings = in.warnings
		return err
	})
	if err != nil {
		return err
	}
	return r.showWebhook(w, warnings...)
}

func (r *request) deleteWebhook(w *relay.Webhook) error {
	if err := r.opt.Meta.DeleteWebhook(r.audited(w.ID, r.deletedWebhook(w)...), r.store, w.ID); err != nil {
		return err
	}
	return r.succeed(200, map[string]string{"id": w.ID})
}

// rotation is the body of POST .../secret/rotate.
type rotation struct {
	grace  int64
	finish bool
}

func (r *request) readRotation() (c rotation, err error) {
	c.grace = 86_400
	given := false
	err = r.readOptionalFields(func(key string, raw []byte) error {
		switch key {
		case "grace_seconds":
			given = true
			return readInt(raw, key, &c.grace, 0, 30*86_400)
		case "finish":
			return readBool(raw, key, &c.finish)
		}
		return unknownField(key)
	})
	if err == nil && given && c.finish {
		err = relay.InvalidBecause("finish", "send either finish or grace_seconds, not both")
	}
	return c, err
}

func (r *request) rotate() error {
	c, err := r.readRotation()
	if err != nil {
		return err
	}
	now := r.opt.Now().Unix()
	var fresh *webhook.Secret
	if !c.finish {
		if fresh, err = webhook.NewSecret(r.random()); err != nil {
			return err
		}
	}
	var warnings []relay.Warning
	w, err := r.change(func(w *relay.Webhook) error {
		warnings = nil
		if c.finish {
			if w.NextSecret == nil {
				return relay.InvalidBecause("finish", "no secret rotation is in progress, so there is nothing to finish")
			}
			finishRotation(w, w.RotationEnds)
			return nil
		}
		if finishRotation(w, now); w.NextSecret != nil {
			warnings = []relay.Warning{{Code: "secret_replaced", Field: "secret", Message: "the secret from the previous rotation is no longer valid, because that rotation was still in progress; configure the receiver with this new secret"}}
		}
		if s := w.Signature; s != nil && s.Secret != nil && !s.SecretIsRotated() {
			warnings = append(warnings, relay.Warning{Code: "secret_kept", Field: "signature.secret", Message: "the additional signature keeps its own secret, because that is in hex; set signature.secret to change it"})
		}
		sealed, err := r.seal(w, "secret", []byte(fresh.Reveal()))
		if err != nil {
			return err
		}
		w.NextSecret, w.RotationEnds = &sealed, now+c.grace
		finishRotation(w, now)
		return nil
	})
	if err != nil {
		return err
	}
	s, err := r.newWebhookJSON(w)
	if err != nil {
		return err
	}
	secret, err := r.newest(w)
	if err != nil {
		return err
	}
	s.Secret = secret
	return r.succeed(200, s, warnings...)
}

// finishRotation replaces the secret with the next one if the grace period is over.
func finishRotation(w *relay.Webhook, now int64) {
	if w.NextSecret != nil && now >= w.RotationEnds {
		w.Secret, w.NextSecret, w.RotationEnds = *w.NextSecret, nil, 0
		if w.Signature.SecretIsRotated() {
			without := *w.Signature // the stored webhook has the same pointer
			without.Secret = nil
			w.Signature = &without
		}
	}
}

func (r *request) newest(w *relay.Webhook) (string, error) {
	plain, err := r.open(w, "secret", newestSecret(w))
	return string(plain), err
}

func newestSecret(w *relay.Webhook) relay.Sealed {
	if w.NextSecret != nil {
		return *w.NextSecret
	}
	return w.Secret
}

func (r *request) test(w *relay.Webhook) error {
	event := ""
	if err := r.readOptionalFields(onlyText("event", &event, 128)); err != nil {
		return err
	}
	t, err := r.sampleFor(w, event)
	if err != nil {
		return err
	}
	limit := r.opt.Directory.SettingsOf(r.store).Customers.RateLimit
	if err := r.checkCustomerRate(&r.testRates, limit, "test events"); err != nil {
		return err
	}
	eventID := testID(r.opt.Random) // not from the seed, because the test is sent only once
	if err := r.opt.Keys.RecordAudit(r.audited(w.ID)); err != nil {
		return err
	}
	a, evidence, err := r.opt.Tester.Test(context.Background(), w, t.Name, eventID, t.Sample)
	if err != nil {
		return err
	}
	return r.succeed(200, r.hideInternals(newAttemptJSON(r.opt.Directory.SettingsOf(w.Store), w, a, evidence)))
}

// testID returns the id for an event that was never published.
func testID(from io.Reader) string { return "evt_test_" + hex.EncodeToString(randomBytes(from, 16)) }

// sampleFor returns the event type with the given name, or the first subscribed one that has a sample.
func (r *request) sampleFor(w *relay.Webhook, event string) (*catalogue.Type, error) {
	if event != "" {
		return r.typeWithSample(event)
	}
	for _, pattern := range w.Events {
		if t, ok := r.opt.Types.FindFirst(w.Store, func(t *catalogue.Type) bool { return t.Sample != nil && catalogue.PatternMatches(pattern, t.Name) }); ok {
			return t, nil
		}
	}
	return nil, relay.InvalidBecause("event", "none of the webhook's event types has a sample; set event to a type that has one")
}

func (r *request) newUUID() string {
	b := randomBytes(r.random(), 16)
	b[6], b[8] = b[6]&0x0f|0x40, b[8]&0x3f|0x80
	return fmt.Sprintf("%x-%x-%x-%x-%x", b[:4], b[4:6], b[6:8], b[8:10], b[10:])
}
