// Package webhooks serves webhooks, and validates their settings.
package webhooks

import (
	"context"
	"fmt"
	"io"
	"slices"
	"sync"

	"github.com/omnisales/edgerelay/relay"
	"github.com/omnisales/edgerelay/relay/internal/api/attempts"
	"github.com/omnisales/edgerelay/relay/internal/api/audit"
	"github.com/omnisales/edgerelay/relay/internal/api/decode"
	"github.com/omnisales/edgerelay/relay/internal/api/dryrun"
	"github.com/omnisales/edgerelay/relay/internal/api/eventtypes"
	"github.com/omnisales/edgerelay/relay/internal/api/jobs"
	"github.com/omnisales/edgerelay/relay/internal/api/secrets"
	"github.com/omnisales/edgerelay/relay/internal/api/waits"
	"github.com/omnisales/edgerelay/relay/internal/api/web"
	"github.com/omnisales/edgerelay/relay/internal/attention"
	"github.com/omnisales/edgerelay/relay/internal/ratelimit"
	"github.com/omnisales/edgerelay/relay/webhooks/destination"
	"github.com/omnisales/edgerelay/relay/webhooks/retry"
	"github.com/omnisales/edgerelay/sdk/webhook"
)

// Service has what the handlers need besides the request.
type Service struct {
	Meta         Writer
	Tester       Tester
	Jobs         *jobs.Service
	Waits        *waits.Service
	DryRuns      *dryrun.Service
	Judge        *attention.Judge
	Policy       destination.Policy
	AWSRoles     destination.AWSRoles
	RequireHTTPS bool
	// AllowUnencrypted permits new URLs without TLS also if their address is public.
	AllowUnencrypted bool
	Resolver         destination.Resolver
	Mail             bool           // deliveries can be sent by e-mail
	DefaultRetry     retry.Schedule // of the node

	// changing serializes the changes of a webhook on this node, so that each one sees the previous one. The index is
	// the webhook's ordinal modulo the length.
	changing  [64]sync.Mutex
	testRates ratelimit.ByOwner // the test events of each customer
}

// Writer changes webhooks. metadata.Changes implements it.
// When a method returns, the change is effective on all nodes.
type Writer interface {
	PutWebhook(ctx context.Context, w *relay.Webhook) (*relay.Webhook, error)
	// CreateWebhook refuses a new webhook if its customer already has limit webhooks. A limit of 0 means none. since,
	// which may be nil, is a job that starts with the webhook.
	CreateWebhook(ctx context.Context, w *relay.Webhook, limit int, since *relay.ReplayJob) (*relay.Webhook, error)
	DeleteWebhook(ctx context.Context, tenant uint32, id string) error
	LiftQuarantine(ctx context.Context, tenant uint32, webhookID, plugin string) (*relay.Webhook, error)
}

// Handler serves webhooks. Input reads their settings.
type Handler struct {
	*web.Request
	*Service
}

// For returns the handler of a request.
func (s *Service) For(r *web.Request) Handler { return Handler{r, s} }

// Get serves GET /api/webhooks/{id}.
func (h Handler) Get(w *relay.Webhook) error { return h.show(w) }

// show responds with a webhook and the numbers of its deliveries.
func (h Handler) show(w *relay.Webhook, warnings ...relay.Warning) error {
	s, err := h.newJSONWithState(w)
	if err != nil {
		return err
	}
	h.SetETag(web.WebhookTag(w))
	return h.Succeed(200, s, warnings...)
}

// New returns a webhook with default settings.
func New(tenant uint32, id string, now int64) *relay.Webhook {
	return &relay.Webhook{
		Tenant: tenant, ID: id, Active: true, Signing: []string{"v1"}, TimeoutSeconds: relay.DefaultTimeoutSeconds,
		MaxRetries: relay.DefaultMaxRetries, Retry: relay.DefaultRetry, MaxInFlight: relay.DefaultMaxInFlight,
		Ordered: true, AutoReplay: true, CreatedAt: now, UpdatedAt: now,
	}
}

// Create serves POST /api/webhooks.
func (h Handler) Create() error {
	body, _, err := h.Body()
	if err != nil {
		return err
	}
	w := New(h.Tenant, NewUUID(h.Random()), h.Node.Now().Unix())
	w.Customer = h.Principal.Customer
	in := Input{Handler: h, Webhook: w, IsNew: true, past: &jobs.Fields{}}
	if err := in.Apply(body); err != nil {
		return err
	}
	if err := in.inheritRestrictions(); err != nil {
		return err
	}

	secret := in.Secret
	if secret == nil {
		if secret, err = webhook.NewSecret(h.Random()); err != nil {
			return err
		}
	}

	w.Secret, err = secrets.Seal(h.Node, w, "secret", []byte(secret.Reveal()))
	if err != nil {
		return err
	}

	past, warnings, err := h.Jobs.For(h.Request).JobOfNewWebhook(in.past, w)
	if err != nil {
		return err
	}

	changes := h.creationChanges(w)
	if past != nil {
		changes = append(changes, jobs.TimeDetail("since", past.Since), web.Detail("job_id", past.ID))
	}

	stored, err := h.Meta.CreateWebhook(h.Audited(w.ID, changes...), w, h.maxWebhooks(), past)
	if err != nil {
		return err
	}
	s, err := h.newJSONWithState(stored)
	if err != nil {
		return err
	}
	s.Secret = secret.Reveal()
	if past != nil {
		s.JobID = past.ID
	}
	h.SetETag(web.WebhookTag(stored))

	aboutEvents := h.DryRuns.For(h.Request).WarnAboutEvents(context.Background(), nil, stored)
	return h.Succeed(201, s, slices.Concat(in.Warnings, warnings, aboutEvents)...)
}

// change applies a change to the current version of the webhook. It retries if another node has changed the webhook in
// the meantime.
func (h Handler) change(apply func(w *relay.Webhook) error) (*relay.Webhook, error) {
	w, err := h.FindWebhook()
	if err != nil {
		return nil, err
	}
	turn := &h.changing[w.Ordinal%uint32(len(h.changing))]
	turn.Lock()
	defer turn.Unlock()
	for try := 0; ; try++ {
		w, err := h.FindWebhook()
		if err != nil {
			return nil, err
		}
		if err := h.CheckIfMatch(web.WebhookTag(w)); err != nil {
			return nil, err
		}

		changed := *w
		if err := apply(&changed); err != nil {
			return nil, err
		}
		changed.UpdatedAt = h.Node.Now().Unix()

		if err := h.RequireConsent(h.RemovedPlugins(w, &changed)); err != nil {
			return nil, err
		}

		ctx := h.Audited(w.ID, audit.ChangesOf(h.auditRecord(w), h.auditRecord(&changed))...)
		stored, err := h.Meta.PutWebhook(ctx, &changed)
		if web.ShouldRepeat(err, try) {
			continue
		}
		return stored, err
	}
}

// Update serves PUT /api/webhooks/{id} and PATCH /api/webhooks/{id}.
func (h Handler) Update() error {
	body, _, err := h.Body()
	if err != nil {
		return err
	}

	var warnings []relay.Warning
	var before relay.Webhook
	w, err := h.change(func(w *relay.Webhook) error {
		before = *w
		in := Input{Handler: h, Webhook: w}
		err := in.Apply(body)
		warnings = in.Warnings
		return err
	})
	if err != nil {
		return err
	}

	h.Waits.For(h.Request).AfterChange(&before, w)
	warnings = append(warnings, h.DryRuns.For(h.Request).WarnAboutEvents(context.Background(), &before, w)...)
	return h.show(w, warnings...)
}

// Delete serves DELETE /api/webhooks/{id}.
func (h Handler) Delete(w *relay.Webhook) error {
	if err := h.CheckIfMatch(web.WebhookTag(w)); err != nil {
		return err
	}
	if err := h.checkRestrictionsStay(w); err != nil {
		return err
	}

	ctx := h.AtVersion(h.Audited(w.ID, h.deletionChanges(w)...), w.Version)
	if err := h.Meta.DeleteWebhook(ctx, h.Tenant, w.ID); err != nil {
		return err
	}
	return h.Succeed(200, map[string]string{"id": w.ID})
}

// Test serves POST /api/webhooks/{id}/test.
func (h Handler) Test(w *relay.Webhook) error {
	event := ""
	if err := h.ReadOptionalFields(decode.OnlyText("event", &event, 128)); err != nil {
		return err
	}
	t, err := eventtypes.Of(h.Request).SampleFor(w, event)
	if err != nil {
		return err
	}
	limit := h.Node.KeyStore.SettingsOf(h.Tenant).Customers.RateLimit
	if err := h.CheckCustomerRate(&h.testRates, limit, "test events"); err != nil {
		return err
	}
	eventID := dryrun.TestID(h.Node.Random) // not from the seed, because the test is sent only once
	if err := h.RecordAudit(w.ID, web.Detail("event", t.Name), web.Detail("event_id", eventID)); err != nil {
		return err
	}
	a, details, err := h.Tester.Test(context.Background(), w, t.Name, eventID, eventtypes.TestData(t))
	if err != nil {
		return err
	}
	if a.State == relay.Succeeded {
		h.Waits.For(h.Request).AfterSuccessfulTest(w)
		if a.ReceiverUp() {
			h.Tester.EndHold(w)
		}
	}
	return h.Succeed(200, attempts.Shown(h.Request, w, a, details).HideInternals(h.Request))
}

// NewUUID returns the id for a new webhook.
func NewUUID(random io.Reader) string {
	b := web.RandomBytes(random, 16)
	b[6], b[8] = b[6]&0x0f|0x40, b[8]&0x3f|0x80
	return fmt.Sprintf("%x-%x-%x-%x-%x", b[:4], b[4:6], b[6:8], b[8:10], b[10:])
}

// Tester sends a test event and logs the attempt. cmd/edgerelay implements it with deliver.Engine.
type Tester interface {
	Test(ctx context.Context, w *relay.Webhook, eventType, eventID string, data []byte) (*relay.Attempt,
		*relay.AttemptDetails, error)
	// EndHold closes the webhook's circuit breaker.
	EndHold(w *relay.Webhook)
}
