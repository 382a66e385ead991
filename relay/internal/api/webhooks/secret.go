package webhooks

import (
	"cmp"

	"github.com/omnisales/edgerelay/relay"
	"github.com/omnisales/edgerelay/relay/internal/api/decode"
	"github.com/omnisales/edgerelay/relay/internal/api/secrets"
	"github.com/omnisales/edgerelay/relay/internal/api/web"
	"github.com/omnisales/edgerelay/sdk/webhook"
)

// rotation is the body of POST .../secret/rotate.
type rotation struct {
	grace  int64
	finish bool
}

func readRotation(r *web.Request) (c rotation, err error) {
	c.grace = 86_400
	given := false
	err = r.ReadOptionalFields(func(key string, raw []byte) error {
		switch key {
		case "grace_seconds":
			given = true
			return decode.Int(raw, key, &c.grace, 0, 30*86_400)
		case "finish":
			return decode.Bool(raw, key, &c.finish)
		}
		return decode.UnknownField(key)
	})
	if err == nil && given && c.finish {
		err = relay.InvalidBecause("finish", "send either finish or grace_seconds, not both")
	}
	return c, err
}

// RotateSecret serves POST /api/webhooks/{id}/secret/rotate.
func (h Handler) RotateSecret() error {
	c, err := readRotation(h.Request)
	if err != nil {
		return err
	}
	now := h.Node.Now().Unix()
	var fresh *webhook.Secret
	if !c.finish {
		if fresh, err = webhook.NewSecret(h.Random()); err != nil {
			return err
		}
	}
	var warnings []relay.Warning
	w, err := h.change(func(w *relay.Webhook) error {
		warnings = nil
		if c.finish {
			if w.NextSecret == nil {
				return relay.InvalidBecause("finish", "no secret rotation is in progress, so there is nothing to finish")
			}
			FinishRotation(w, w.RotationEnds)
			return nil
		}
		if FinishRotation(w, now); w.NextSecret != nil {
			warnings = []relay.Warning{{
				Code:  "secret_replaced",
				Field: "secret",
				Message: "the secret from the previous rotation is no longer valid, " +
					"because that rotation was still in progress; configure the receiver with this new secret",
			}}
		}
		if s := w.Signature; s != nil && s.Secret != nil && !s.SecretIsRotated() {
			warnings = append(warnings, relay.Warning{
				Code:  "secret_kept",
				Field: "signature.secret",
				Message: "the additional signature keeps its own secret, because that is in hex; " +
					"set signature.secret to change it",
			})
		}
		sealed, err := secrets.Seal(h.Node, w, "secret", []byte(fresh.Reveal()))
		if err != nil {
			return err
		}
		w.NextSecret, w.RotationEnds = &sealed, now+c.grace
		FinishRotation(w, now)
		return nil
	})
	if err != nil {
		return err
	}
	s, err := h.newJSONWithState(w)
	if err != nil {
		return err
	}
	secret, err := secrets.Open(h.Node, w, "secret", NewestSecret(w))
	if err != nil {
		return err
	}
	s.Secret = string(secret)
	h.SetETag(web.WebhookTag(w))
	return h.Succeed(200, s, warnings...)
}

// FinishRotation replaces the secret with the next one if the grace period is over.
func FinishRotation(w *relay.Webhook, now int64) {
	if w.NextSecret != nil && now >= w.RotationEnds {
		w.Secret = *w.NextSecret
		w.NextSecret = nil
		w.RotationEnds = 0
		if w.Signature.SecretIsRotated() {
			without := *w.Signature // the stored webhook has the same pointer
			without.Secret = nil
			w.Signature = &without
		}
	}
}

// NewestSecret returns the signing secret, or the next one during a rotation.
func NewestSecret(w *relay.Webhook) relay.Sealed {
	return *cmp.Or(w.NextSecret, &w.Secret)
}

// undecryptable returns the error for a change that would lose a stored value which this node cannot decrypt.
func undecryptable(field, what string) error {
	return relay.Invalid(field, "has a stored value that can't be decrypted, and this change would lose it; "+
		"restart the node with the cluster's secret.key, or send the whole "+what)
}
