package plan

import (
	"bytes"
	"cmp"
	"context"
	"crypto/subtle"
	"encoding/json"
	"fmt"
	"slices"
	"strings"

	"golang.org/x/text/unicode/norm"

	"github.com/omnisales/edgerelay/relay"
	"github.com/omnisales/edgerelay/relay/internal/api/secrets"
	"github.com/omnisales/edgerelay/relay/internal/api/web"
	"github.com/omnisales/edgerelay/relay/internal/api/webhooks"
	"github.com/omnisales/edgerelay/relay/webhooks/setting"
)

// plannedWebhook is a webhook before and after a plan. before is nil for a new one.
type plannedWebhook struct {
	before, after *relay.Webhook
	changes       []relay.Change
	field         string // "": the configuration doesn't have it
}

// changesAny reports whether the plan changes a field whose path starts with one of the given names.
func (w plannedWebhook) changesAny(names ...string) bool {
	return slices.ContainsFunc(w.changes, func(c relay.Change) bool {
		return slices.ContainsFunc(names, func(name string) bool { return strings.HasPrefix(c.Field, name) })
	})
}

func (p *planner) futureWebhooks() (all []*relay.Webhook) {
	for _, w := range p.webhooks {
		all = append(all, w.after)
	}
	return all
}

// planWebhooks matches webhooks by customer and name. If settingsWait is set, they are stored while the tenant still
// has its old settings.
func (p *planner) planWebhooks(ctx context.Context, raw []byte, settingsWait bool) error {
	type key struct{ customer, name string }
	keyOf := func(customer, name string) key { return key{customer, norm.NFKC.String(name)} } // as editors may save it
	stored, named := map[key][]*relay.Webhook{}, map[key]string{}
	for _, w := range p.stored {
		k := keyOf(w.Customer, w.Name)
		stored[k] = append(stored[k], w)
	}
	err := eachItem(ctx, raw, "webhooks", planWebhooks, func(item planItem) error {
		k := keyOf("", item.name)
		_ = json.Unmarshal(item.members["customer"], &k.customer) // webhooks.Input reports an invalid one
		if named[k] != "" {
			return errNamedTwice(k.name, named[k])
		}
		named[k] = item.field
		if same := stored[k]; len(same) > 1 {
			return relay.InvalidBecause("name", fmt.Sprintf("the name %q is ambiguous, because %d webhooks have it, such "+
				"as %s and %s; rename or delete all but one", k.name, len(same), same[0].ID, same[1].ID))
		}
		w, err := p.planWebhook(item, cmp.Or(stored[k]...))
		if err == nil && settingsWait && webhooks.CheckHeaderNames(p.Node.KeyStore.SettingsOf(p.Tenant), w.after) != nil {
			return relay.InvalidBecause("", "this webhook's headers need the new settings, which need changes of other "+
				"webhooks; apply those changes and the settings first")
		}
		p.webhooks = append(p.webhooks, w)
		return err
	})
	if err == nil {
		p.planUnnamed(slices.DeleteFunc(slices.Clone(p.stored), func(w *relay.Webhook) bool {
			return named[keyOf(w.Customer, w.Name)] != ""
		}))
	}
	return err
}

// planUnnamed keeps or deletes the webhooks that the configuration doesn't have.
func (p *planner) planUnnamed(unnamed []*relay.Webhook) {
	created := map[string]string{}
	for _, w := range p.webhooks {
		if w.before == nil {
			created[w.after.URL] = w.field
		}
	}
	for _, w := range unnamed {
		if field := created[w.URL]; field != "" && w.Customer == "" {
			p.warn(field, relay.Warning{Code: "url_in_use", Field: "name", Message: fmt.Sprintf("this is a new webhook "+
				"with the URL of %q; to keep the secret and deliveries of that one, rename it first", w.Name)})
		}
		if p.prune && w.Customer == "" {
			p.add(stepJSON{Action: "delete", Kind: "webhook", Name: w.Name, ID: w.ID, ETag: web.WebhookTag(w)})
		} else {
			p.webhooks = append(p.webhooks, plannedWebhook{before: w, after: w})
		}
	}
}

// planWebhook reads a webhook as a new one, so that missing fields get their defaults. stored may be nil.
func (p *planner) planWebhook(item planItem, stored *relay.Webhook) (w plannedWebhook, err error) {
	step := stepJSON{Action: "create", Kind: "webhook", Name: item.name, Field: item.field}
	old := webhooks.New(p.Tenant, webhooks.NewUUID(p.Random()), 0)
	if stored != nil {
		step.Action, step.ID, *old = "update", stored.ID, *stored
		step.ETag = web.WebhookTag(stored)
		webhooks.FinishRotation(old, p.Node.Now().Unix())
	}
	in := webhooks.Input{Handler: p.Webhooks.For(p.future), Webhook: inherit(old, item), IsNew: true}
	if err := in.Apply(item.raw); err != nil {
		return w, err
	}
	for i, u := range in.Webhook.Plugins {
		in.Webhook.Plugins[i].Name, err = p.plannedRef(fmt.Sprintf("plugins[%d].name", i), u.Name)
		if err != nil {
			return w, err
		}
	}
	h := p.Webhooks.For(p.Request)
	w = plannedWebhook{before: stored, after: p.reuseSecrets(in.Webhook, old), field: item.field}
	w.changes = allChangesOf(h.Record(old, webhookValuesOf), h.Record(w.after, webhookValuesOf))
	if stored != nil {
		p.warnUnchanged(item, &in, stored)
		p.warn(item.field, h.RemovedPlugins(stored, w.after)...)
	}

	step.Changes = w.changes
	if w.changes == nil {
		aboutChange := func(w relay.Warning) bool {
			return w.Code != webhooks.WarningTokenKept && w.Code != webhooks.WarningTypeRemoved
		}
		p.warn(item.field, slices.DeleteFunc(in.Warnings, aboutChange)...)
		return w, nil
	}

	p.warn(item.field, slices.DeleteFunc(in.Warnings, isAboutUnpinned)...)
	step.Body, err = p.webhookBody(item, w)
	p.add(step)
	return w, err
}

// inherit returns a webhook with default settings that is switched on and paused like the old one. It has the old
// values of the given fields that may refer to them, for example with a mask.
func inherit(old *relay.Webhook, item planItem) *relay.Webhook {
	w := webhooks.New(old.Tenant, old.ID, 0)
	w.Ordinal = old.Ordinal
	w.AddressByTenant = old.AddressByTenant
	w.Local = old.Local
	w.Active = old.Active
	w.Paused = old.Paused
	for key := range item.members {
		switch key {
		case "url":
			w.URL, w.SealedURL = old.URL, old.SealedURL
		case "events":
			w.Events = old.Events
		case "latest_only":
			w.LatestOnly = old.LatestOnly
		case "response_event":
			w.ResponseEvent = old.ResponseEvent
		case "headers":
			w.Headers = old.Headers
		case "auth":
			w.Auth = old.Auth
		case "tls":
			w.TLS = old.TLS
		case "signature":
			w.Signature = old.Signature
		case "plugins":
			w.Plugins = old.Plugins
		}
	}
	return w
}

// reuseSecrets returns w with the old webhook's encrypted form of each unchanged secret. Records compare that form.
func (p *planner) reuseSecrets(w, old *relay.Webhook) *relay.Webhook {
	stored := map[string]relay.Sealed{}
	_, _ = old.Reseal(func(field string, s relay.Sealed) (relay.Sealed, error) {
		stored[field] = s
		return s, nil
	})
	w, _ = w.Reseal(func(field string, s relay.Sealed) (relay.Sealed, error) {
		if plain, err := secrets.Open(p.Node, w, field, s); err == nil && p.hasSecret(old, field, stored[field], plain) {
			return stored[field], nil
		}
		return s, nil
	})
	return w
}

func (p *planner) hasSecret(w *relay.Webhook, field string, s relay.Sealed, plain []byte) bool {
	stored, err := secrets.Open(p.Node, w, field, s)
	if field == relay.FieldPrivateKey { // PEM with any line endings
		stored = bytes.ReplaceAll(stored, []byte("\r"), nil)
		plain = bytes.ReplaceAll(plain, []byte("\r"), nil)
	}
	return err == nil && subtle.ConstantTimeCompare(stored, plain) == 1
}

// warnUnchanged warns about differences that a plan leaves alone.
func (p *planner) warnUnchanged(item planItem, in *webhooks.Input, stored *relay.Webhook) {
	warn := func(code, field, message string) {
		message = fmt.Sprintf("the webhook %q %s", item.name, message)
		p.warn(item.field, relay.Warning{Code: code, Field: field, Message: message})
	}
	if in.Secret != nil && !p.hasSecret(stored, "secret", webhooks.NewestSecret(stored), []byte(in.Secret.Reveal())) {
		warn("secret_kept", "secret", "has another signing secret, which only a rotation can change; "+
			"set secret to the current one, or leave it out")
	}
	if !in.Given["is_active"] && !stored.AcceptsEvents() {
		warn("webhook_held", "is_active", "stays switched off; set is_active to change that")
	}
	if stored.NeedsLogin() && in.Webhook.NeedsLogin() {
		warn("webhook_held", "auth.refresh_token", "needs a new login; set auth.refresh_token to a new token")
	}
	if !in.Given["paused"] && stored.Paused {
		warn("webhook_held", "paused", "stays paused; set paused to change that")
	}
}

// onlyIfChanged has the fields that a step takes from the configuration, and only if they change. An operator may
// change the first two at any time, and the JSON of a webhook lacks write-only secrets.
var onlyIfChanged = func() []string {
	names := []string{"is_active", "paused"}
	for _, s := range setting.All {
		if s.HasWriteOnlyPart() {
			names = append(names, s.Name)
		}
	}
	return append(names, webhooks.SetByGateway...)
}()

// webhookBody returns the body that creates or updates a webhook. It has explicit values instead of defaults.
func (p *planner) webhookBody(item planItem, w plannedWebhook) (body map[string]json.RawMessage, err error) {
	s, err := p.Webhooks.For(p.Request).NewJSON(w.after)
	if err != nil {
		return nil, err
	}
	text, err := json.Marshal(s)
	if err == nil {
		err = json.Unmarshal(text, &body)
	}
	if err != nil {
		return nil, err
	}

	moves := w.before != nil && webhooks.MovesCredentials(w.before, w.after)
	for _, key := range onlyIfChanged {
		body[key] = item.members[key]
		s, _ := setting.Find(key)
		bringAgain := moves && s.HasWriteOnlyPart() && body[key] != nil
		if !w.changesAny(key) && !bringAgain {
			delete(body, key)
		}
	}
	if secret := item.members["secret"]; secret != nil {
		body["secret"] = secret
	}
	if text, err = json.Marshal(body); len(text) > web.WebhookBody {
		err = relay.InvalidBecause("", fmt.Sprintf("the webhook has more than %d bytes as JSON; shorten it", web.WebhookBody))
	}
	return body, err
}
