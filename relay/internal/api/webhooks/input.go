package webhooks

import (
	"bytes"
	"reflect"
	"slices"
	"strings"

	"github.com/omnisales/edgerelay/relay"
	"github.com/omnisales/edgerelay/relay/destination"
	"github.com/omnisales/edgerelay/relay/internal/api/decode"
	"github.com/omnisales/edgerelay/relay/internal/api/eventtypes"
	"github.com/omnisales/edgerelay/relay/internal/api/secrets"
	"github.com/omnisales/edgerelay/relay/internal/api/web"
	"github.com/omnisales/edgerelay/relay/retry"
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

	credentials *destination.TLSConfig // from the field tls, if it was given
}

// Apply changes Webhook by a request's body, and validates the result.
func (in *Input) Apply(body []byte) error {
	in.Given, in.kept = map[string]bool{}, map[string]bool{}
	was := *in.Webhook
	if err := decode.Fields(body, in.field); err != nil {
		return err
	}
	if err := in.checkEvents(was.Events); err != nil {
		return err
	}
	if err := in.setMailFormat(was.URL); err != nil {
		return err
	}
	if err := in.checkBatch(); err != nil {
		return err
	}
	if err := in.readSchedule(); err != nil {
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
	if in.Principal.Customer != "" {
		if err := in.limitCustomer(was.RateLimit); err != nil {
			return err
		}
		if err := in.checkKeptSecrets(&was); err != nil {
			return err
		}
	}
	if err := in.checkAuthorization(); err != nil {
		return err
	}
	if in.Given["headers"] || in.Given["signature"] {
		if err := CheckHeaderNames(in.Node.KeyStore.SettingsOf(w.Store), w); err != nil {
			return err
		}
	}
	in.addWarnings()
	return in.ensureSigningKey()
}

func (in *Input) field(key string, raw []byte) error {
	w := in.Webhook
	if hidden, err := in.hiddenField(key, raw); hidden {
		return err
	}
	in.Given[key] = true
	switch key {
	case "name":
		return decode.String(raw, key, &w.Name, 200)
	case "url":
		return in.url(raw)
	case "customer":
		return in.customer(raw)
	case "events":
		return in.events(raw)
	case "description":
		if string(raw) == "null" {
			w.Description = ""
			return nil
		}
		return decode.String(raw, key, &w.Description, 1000)
	case "is_active":
		if err := decode.Bool(raw, key, &w.Active); err != nil {
			return err
		}
		if w.Active {
			w.DisabledReason, w.DisabledAt = "", 0
		}
		return nil
	case "paused":
		return decode.Bool(raw, key, &w.Paused)
	case "headers":
		return in.headers(raw)
	case "ip_whitelist":
		return in.whitelist(raw)
	case "tls":
		return in.tls(raw)
	case "auth":
		return in.auth(raw)
	case "channels":
		return in.channels(raw)
	case "filter":
		return in.filter(raw)
	case "method":
		return in.method(raw)
	case "success":
		return readRule(raw, key, &w.Success)
	case "give_up":
		return readRule(raw, key, &w.GiveUp)
	case "signing":
		return in.signing(raw)
	case "format":
		return in.format(raw)
	case "signature":
		return in.signature(raw)
	case "timeout_seconds":
		return decode.Int(raw, key, &w.TimeoutSeconds, 1, 120)
	case "max_retries":
		in.retries = true
		return decode.Int(raw, key, &w.MaxRetries, 1, retry.MaxAttempts)
	case "retry":
		in.schedule = bytes.Clone(raw)
		return nil
	case "ordered":
		if string(raw) == "null" {
			w.Ordered = false
			return nil
		}
		return decode.Bool(raw, key, &w.Ordered)
	case "auto_replay":
		return decode.Bool(raw, key, &w.AutoReplay)
	case "rate_limit":
		var err error
		w.RateLimit, err = ReadRateLimit(raw, key)
		return err
	case "batch":
		var err error
		w.Batch, err = readBatch(raw)
		return err
	case "max_in_flight":
		return decode.Int(raw, key, &w.MaxInFlight, 1, 1000)
	case "plugins":
		return in.plugins(raw)
	}
	return in.otherField(key, raw)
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
		if in.Secret, err = webhook.ParseSecret(text); err != nil {
			return relay.InvalidBecause(key, err.Error()+"; leave it out to have one generated, or use signature.secret for a secret of another system")
		}
		return nil
	}
	switch {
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
	"updated_at", "public_key", "secret_rotation_ends_at", "switched_on_at",
}

// settableFields returns the fields that a request can set, for suggestions.
func settableFields() (names []string) {
	for f := range reflect.TypeFor[JSON]().Fields() {
		if name, _, _ := strings.Cut(f.Tag.Get("json"), ","); !slices.Contains(SetByGateway, name) {
			names = append(names, name)
		}
	}
	return names
}

func (in *Input) url(raw []byte) error {
	var s string
	if err := decode.String(raw, "url", &s, destination.MaxURL); err != nil {
		return err
	}
	if in.Webhook.SealedURL != nil && strings.Contains(s, secrets.Mask) {
		return undecryptable("url", "URL")
	}
	typed := s
	s, err := destination.UnmaskURL(typed, in.Webhook.URL)
	if err != nil {
		return err
	}
	in.kept["url"] = s != typed
	if _, mails := destination.MailAddress(s); mails && s == in.Webhook.URL {
		return nil // earlier releases accepted addresses such as a#b@example.com
	}
	if s, err = destination.StoredURL(s, in.RequireHTTPS); err != nil {
		return err
	}
	if err := in.checkMail(s); err != nil {
		return err
	}
	in.Webhook.URL = s
	return nil
}

// customer sets the owner of a new webhook. It cannot change, because the new one would see the old one's deliveries.
func (in *Input) customer(raw []byte) error {
	customer := ""
	if err := decode.Customer(raw, &customer); err != nil {
		return err
	}
	if own := in.Principal.Customer; own != "" && customer != own {
		return relay.Invalid("customer", "is set by your link or key; leave it out")
	}
	if !in.IsNew && customer != in.Webhook.Customer {
		return relay.Invalid("customer", "can't be changed; create another webhook for the other customer")
	}
	in.Webhook.Customer = customer
	return nil
}

func (in *Input) events(raw []byte) error {
	var list []string
	if err := decode.Strings(raw, "events", &list, 100); err != nil {
		return err
	}
	if len(list) == 0 {
		return relay.Invalid("events", "must have 1 to 100 event types, such as order.created, order.* or *")
	}
	in.Webhook.Events = nil
	for _, e := range list {
		if !slices.Contains(in.Webhook.Events, e) {
			in.Webhook.Events = append(in.Webhook.Events, e)
		}
	}
	return nil
}

// checkEvents returns an error for a new entry of events that matches no type which the webhook can get. That depends on
// its customer, so all fields must have been read.
func (in *Input) checkEvents(was []string) error {
	types := eventtypes.Of(in.Request).Of(in.Webhook)
	for _, e := range in.Webhook.Events {
		switch {
		case !in.Given["events"] || types.Covered(e):
		case !slices.Contains(was, e):
			return types.UnknownPattern("events", e)
		default:
			in.warn("type_unknown", "events", "events contains "+e+", an event type that was deleted or is no longer offered; "+
				"it brings nothing until the type is back")
		}
	}
	return nil
}

func (in *Input) headers(raw []byte) error {
	sealed := map[string]relay.Sealed{}
	if string(raw) == "null" {
		in.Webhook.Headers = nil
		return nil
	}
	lower := map[string]bool{}
	err := decode.Members(raw, "headers", func(name string, raw []byte) error {
		var value string
		low := strings.ToLower(name)
		switch {
		case len(sealed) == 50:
			return relay.Invalid("headers", "must have at most 50 entries")
		case !relay.ValidHeaderName(name):
			return relay.Invalid("headers", "contains a name that is not a valid HTTP header name")
		case relay.ReservedHeader(name):
			return relay.Invalid("headers", "must not contain "+name+", which edgerelay sets itself")
		case lower[low]:
			return relay.Invalid("headers", "contains "+name+" twice")
		}
		lower[low] = true
		if err := decode.String(raw, "headers."+name, &value, relay.MaxHeaderValue); err != nil {
			return err
		}
		if !relay.ValidHeaderValue(value) {
			return relay.Invalid("headers."+name, "contains a control character, such as a line break; remove it")
		}
		var err error
		if value == secrets.Mask {
			if value, err = in.storedHeader(name); err != nil {
				return err
			}
			in.kept["headers"] = true
		}
		sealed[name], err = secrets.Seal(in.Node, in.Webhook, "header:"+name, []byte(value))
		return err
	})
	in.Webhook.Headers = sealed
	return err
}

func (in *Input) whitelist(raw []byte) error {
	var list []string
	if err := decode.Strings(raw, "ip_whitelist", &list, 100); err != nil {
		return err
	}
	if _, err := destination.ParseWhitelist(list); err != nil {
		return relay.Invalid("ip_whitelist", err.Error())
	}
	in.Webhook.IPWhitelist = list
	return nil
}

func (in *Input) channels(raw []byte) error {
	var list []string
	if err := decode.Strings(raw, "channels", &list, 10); err != nil {
		return err
	}
	for _, c := range list {
		if !relay.ValidChannel(c) {
			return relay.Invalid("channels", "must be names of 1 to 64 characters of A-Z, a-z, 0-9, _ . : and -")
		}
	}
	in.Webhook.Channels = list
	return nil
}

func (in *Input) signing(raw []byte) error {
	var list []string
	if err := decode.Strings(raw, "signing", &list, 2); err != nil {
		return err
	}
	if len(list) == 0 || list[0] != "v1" || len(list) == 2 && list[1] != "v1a" {
		return relay.Invalid("signing", `must be ["v1"] or ["v1","v1a"]`)
	}
	in.Webhook.Signing = list
	return nil
}

// ReadRateLimit reads a rate limit; null means none. The default burst is the number of attempts in 10 ms, because
// timers cannot spread attempts more evenly.
func ReadRateLimit(raw []byte, field string) (*relay.RateLimit, error) {
	if string(raw) == "null" {
		return nil, nil
	}
	var l relay.RateLimit
	err := decode.Members(raw, field, func(key string, raw []byte) error {
		switch name := field + "." + key; key {
		case "per_second":
			return decode.Float(raw, name, &l.PerSecond, 0.001, 10_000)
		case "burst":
			return decode.Int(raw, name, &l.Burst, 1, 10_000)
		default:
			return decode.UnknownField(name)
		}
	})
	switch {
	case err != nil:
		return nil, err
	case l.PerSecond == 0:
		return nil, relay.Invalid(field+".per_second", "is required: the number of attempts per second, from 0.001 to 10000")
	case l.Burst == 0:
		l.Burst = max(1, int(l.PerSecond/100))
	}
	return &l, nil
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
