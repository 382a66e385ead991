package webhooks

import (
	"slices"
	"strings"

	"github.com/omnisales/edgerelay/relay"
	"github.com/omnisales/edgerelay/relay/internal/api/secrets"
	"github.com/omnisales/edgerelay/relay/webhooks/destination"
)

// credential is a saved value that may give access to a receiver or to its identity provider.
type credential struct {
	field string // url, auth, auth.token_url, tls.key, signature.secret or headers.<name in lower case>
	value string // decrypted
}

// credentialsOf returns the credentials of a webhook, except those that can't be decrypted.
func (h Handler) credentialsOf(w *relay.Webhook) map[credential]bool {
	all := map[credential]bool{}
	addURL := func(field, address string) {
		path, query, _ := strings.Cut(address, "?")
		for parameter := range strings.FieldsFuncSeq(query, func(r rune) bool { return r == '&' }) {
			all[credential{field, parameter}] = true
		}
		if shown, masked := strings.CutSuffix(maskURL(path), secrets.Mask); masked {
			for segment := range strings.FieldsFuncSeq(strings.TrimPrefix(path, shown), func(r rune) bool { return r == '/' }) {
				all[credential{field, segment}] = true
			}
		}
	}
	addURL("url", w.URL)
	if w.Auth != nil {
		addURL("auth.token_url", w.Auth.TokenURL)
	}

	_, _ = w.Reseal(func(sealedAs string, s relay.Sealed) (relay.Sealed, error) {
		if field := credentialField(sealedAs); field != "" {
			if value, err := secrets.Open(h.Node, w, sealedAs, s); err == nil {
				all[credential{field, string(value)}] = true
			}
		}
		return s, nil
	})
	return all
}

// credentialField returns credential.field for a name of relay.Webhook.Reseal, or "" for other encrypted values.
func credentialField(sealedAs string) string {
	switch sealedAs {
	case relay.FieldAuthSecret, relay.FieldRefreshToken, relay.FieldPrivateKey:
		return "auth"
	case "tls.key", "signature.secret":
		return sealedAs
	}

	if name, ok := strings.CutPrefix(sealedAs, "header:"); ok {
		return "headers." + strings.ToLower(name)
	}
	return ""
}

// compareCredentials returns the fields of the credentials that a change keeps, and of those that it adds. A value
// that is sent again counts as kept, because forms and files send values that their user has not looked at.
func (h Handler) compareCredentials(was, w *relay.Webhook) (kept, added []string) {
	before := h.credentialsOf(was)
	for c := range h.credentialsOf(w) {
		if before[c] {
			kept = append(kept, c.field)
		} else {
			added = append(added, c.field)
		}
	}

	slices.Sort(kept)
	return slices.Compact(kept), added
}

// checkMovedCredentials returns an error if a change would send stored credentials to another host. The request must
// have them again, or remove them. was is the webhook before the change.
func (in *Input) checkMovedCredentials(was *relay.Webhook) error {
	w := in.Webhook
	moved := was.URL != "" && destination.IsOtherHost(was.URL, w.URL)
	tokenMoved := tokenURLMoved(was, w)
	keepsSignatureSecret := w.Signature != nil && w.Signature.Secret != nil && was.Signature != nil &&
		w.Signature.Secret == was.Signature.Secret
	again := func(field, what, otherwise string) error { // people read this in the portal
		return relay.InvalidBecause(field, "saved secrets are not sent to another host; enter "+what+" again"+otherwise)
	}

	// A plugin may put its config into the request.
	switch {
	case moved && in.Principal.Customer != "" && in.Node.Registry.HasPluginConfig(w.Ordinal):
		return relay.InvalidBecause("url", "the sender of the events has set up this webhook for its current host, so it "+
			"can't get another one; ask the sender to change the URL")
	case moved && in.keeps("plugins") && slices.ContainsFunc(w.Plugins, hasConfig):
		return again("plugins", "the config of each plugin", ", or remove the plugins")
	case moved && in.kept["url"]:
		return again("url", "the whole URL", "")
	case moved && len(w.Headers) > 0 && in.keeps("headers"):
		return again("headers", "the value of each header", ", or remove the headers")
	case (moved || tokenMoved) && w.Auth != nil && in.keeps("auth") && w.Auth.Login != nil && w.Auth.Login.Rotated:
		return again("auth", authSecretNames(w.Auth), ", with the refresh token of a new login")
	case (moved || tokenMoved) && w.Auth != nil && in.keeps("auth"):
		return again("auth", authSecretNames(w.Auth), ", or remove the authentication")
	case (moved || tokenMoved) && w.Auth != nil && in.kept["auth.token_url"]:
		return again("auth.token_url", "the whole token URL", "")
	case (moved || tokenMoved) && keepsClientKey(was, w):
		return again("tls.key", "the key of the client certificate", ", or remove the certificate")
	case moved && keepsSignatureSecret:
		return again("signature.secret", "the secret of the additional signature", ", or remove that signature")
	}
	return nil
}

func hasConfig(use relay.ChainEntry) bool { return hasMembers(use.Config) || use.SealedConfig != nil }

// MovesCredentials reports whether a change gives the receiver or the identity provider another host.
func MovesCredentials(was, w *relay.Webhook) bool {
	return destination.IsOtherHost(was.URL, w.URL) || tokenURLMoved(was, w)
}

func tokenURLMoved(was, w *relay.Webhook) bool {
	if w.Auth == nil || w.Auth.TokenURL == "" {
		return false
	}
	return was.Auth == nil || destination.IsOtherHost(was.Auth.TokenURL, w.Auth.TokenURL)
}
