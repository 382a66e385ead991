package webhooks

import (
	"cmp"
	"fmt"
	"slices"
	"strings"

	"github.com/omnisales/edgerelay/relay"
	"github.com/omnisales/edgerelay/relay/internal/api/decode"
	"github.com/omnisales/edgerelay/relay/internal/api/jobs"
	"github.com/omnisales/edgerelay/relay/internal/api/secrets"
	"github.com/omnisales/edgerelay/relay/internal/api/web"
	"github.com/omnisales/edgerelay/relay/webhooks/destination"
	"github.com/omnisales/edgerelay/relay/webhooks/setting"
	"github.com/omnisales/edgerelay/sdk/webhook"
)

// Input applies the JSON of a webhook to the field Webhook. Missing fields do not change.
type Input struct {
	Handler
	Webhook  *relay.Webhook
	IsNew    bool
	Secret   *webhook.Secret // set if the creator chose a secret
	Given    map[string]bool // names of the fields in the request
	kept     map[string]bool // fields with the mask, which stands for a stored secret
	retries  bool            // the request has retry settings
	schedule []byte          // the field retry; nil: it was not given
	Warnings []relay.Warning

	past         *jobs.Fields           // gets the field since; nil: the request has no such field
	credentials  *destination.TLSConfig // from the field tls, if it was given
	refreshToken string                 // from the field auth
	// joinsSendersLogin is set if refreshToken is spent, and leads to the tokens of a login that the tenant has entered.
	joinsSendersLogin bool
}

// Apply changes Webhook by a request's body, and validates the result.
func (in *Input) Apply(body []byte) error {
	in.Given, in.kept = map[string]bool{}, map[string]bool{}
	was := *in.Webhook
	if err := decode.Fields(body, in.field); err != nil {
		return err
	}
	if err := in.applyLocks(&was); err != nil {
		return err
	}
	if err := in.setLogin(&was); err != nil {
		return err
	}
	if in.Given["events"] {
		if err := in.checkPatterns("events", in.Webhook.Events, was.Events); err != nil {
			return err
		}
	}
	if err := cmp.Or(in.checkLatestOnly(was.LatestOnly), in.checkDelay(was.Delay())); err != nil {
		return err
	}
	if err := cmp.Or(in.fitToKind(was.URL), in.checkBatch(), in.readSchedule()); err != nil {
		return err
	}
	if err := cmp.Or(in.checkMethod(), in.checkResponseEvent(was.ResponseEvent)); err != nil {
		return err
	}
	in.applyDefaults(&was)
	w := in.Webhook
	switch {
	case strings.TrimSpace(w.Name) == "":
		return relay.Invalid("name", "is required")
	case w.URL == "":
		return relay.Invalid("url", "is required, such as https://your-app.com/webhooks")
	case len(w.Events) == 0:
		return relay.Invalid("events", "is required: a list of event types such as order.created, order.* or *")
	}
	if err := CheckDelays(&w.Retry); err != nil {
		return err
	}
	if err := cmp.Or(in.checkMovedCredentials(&was), in.checkEncryption(&was)); err != nil {
		return err
	}
	in.noteAddress(&was)
	if in.Principal.Customer != "" {
		if err := cmp.Or(in.limitCustomer(was.RateLimit), in.checkUseOfLogin(&was)); err != nil {
			return err
		}
	}
	if err := cmp.Or(in.guardSendersLogin(&was), in.checkRoleAllowed(), in.checkAuthorization()); err != nil {
		return err
	}
	if in.Given["headers"] || in.Given["signature"] || in.Given["auth"] {
		if err := CheckHeaderNames(in.Node.KeyStore.SettingsOf(w.Tenant), w); err != nil {
			return err
		}
	}
	in.addWarnings()
	return in.ensureSigningKey()
}

func (in *Input) field(key string, raw []byte) error {
	if hidden, err := in.hiddenField(key, raw); hidden {
		return err
	}

	in.Given[key] = true
	return in.readSetting(key, raw)
}

// otherField handles fields that are not settings: the secret, which can only be set at creation, and fields that the
// gateway sets.
func (in *Input) otherField(key string, raw []byte) error {
	if key == "secret" {
		if !in.IsNew {
			return nil
		}
		var text string
		if err := decode.String(raw, key, &text, 200); err != nil {
			return err
		}
		var err error
		in.Secret, err = webhook.ParseSecret(text)
		if err != nil {
			return relay.InvalidBecause(key, err.Error()+"; leave it out to have one generated, or use signature.secret for a secret of another system")
		}
		return nil
	}

	switch {
	case key == "since" && in.past != nil:
		_, err := in.past.Read(key, raw)
		return err
	case key == "since":
		return relay.Invalid(key, "is only allowed in POST /api/webhooks; leave it out, and resend the earlier events")
	case key == relay.RuleItemSuccess, key == relay.RuleItemGiveUp:
		return relay.InvalidBecause(key, fmt.Sprintf("unknown field %q; move it into batch", key))
	case !slices.Contains(SetByGateway, key):
		return decode.UnknownField(key, settableFields()...)
	case in.IsNew:
		return relay.Invalid(key, "is set by edgerelay; leave it out")
	}
	return nil
}

// SetByGateway are the fields of a webhook that a request can't set.
var SetByGateway = []string{
	"id", "state", "status", "status_reason", "next_attempt_at", "quarantined", "pending", "failed_deliveries", "created_at",
	"updated_at", "public_key", "secret_rotation_ends_at", "switched_on_at", "locked",
}

// settableFields returns the fields that a request can set, for suggestions.
func settableFields() (names []string) {
	for _, s := range setting.All {
		names = append(names, s.Name)
	}
	return append(names, "secret")
}

// fieldsOf returns the full names of the fields in an object, for suggestions.
func fieldsOf(object string) (names []string) {
	for name := range setting.Fields {
		if strings.HasPrefix(name, object+".") {
			names = append(names, name)
		}
	}

	slices.Sort(names)
	return names
}

// ensureSigningKey generates the key for v1a signatures, if the webhook uses them and has no key yet.
func (in *Input) ensureSigningKey() error {
	w := in.Webhook
	if !slices.Contains(w.Signing, "v1a") {
		w.SigningKey, w.PublicKey = nil, ""
		return nil
	}
	if w.SigningKey != nil {
		return nil
	}
	seed := web.RandomBytes(in.Random(), 32)
	key, err := webhook.NewPrivateKey(seed)
	if err != nil {
		return err
	}
	sealed, err := secrets.Seal(in.Node, w, "signing_key", seed)
	w.SigningKey, w.PublicKey = &sealed, key.Public()
	return err
}
