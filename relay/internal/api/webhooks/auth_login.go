package webhooks

import (
	"cmp"
	"crypto/sha256"
	"fmt"
	"slices"

	"github.com/omnisales/edgerelay/relay"
	"github.com/omnisales/edgerelay/relay/internal/api/secrets"
	"github.com/omnisales/edgerelay/relay/webhooks/destination"
)

// maxSpentLogins limits relay.Auth.SpentLogins.
const maxSpentLogins = 8

// WarningTokenKept is the code of the warning that a refresh token was ignored.
const WarningTokenKept = "refresh_token_kept"

// setLogin stores the refresh token of the request, if it has one. Only a new token starts a new login. It runs after
// all fields were read, because it needs the customer. stored is the webhook before the change.
func (in *Input) setLogin(stored *relay.Webhook) error {
	w := in.Webhook
	a := w.Auth
	if in.refreshToken == "" || a == nil || a.Grant != relay.GrantRefreshToken {
		return nil
	}
	was := cmp.Or(stored.Auth, &relay.Auth{})
	old := was.Login

	given := in.refreshToken
	neverWorked := old != nil && old.RefusedAt != 0 && old.Tokens == nil
	spent := slices.Contains(was.SpentLogins, hashOf(given)) || slices.Contains(was.SpentLogins, fingerprint(w, given))
	if spent && !neverWorked {
		in.warn(WarningTokenKept, relay.FieldRefreshToken,
			"auth.refresh_token is that of an earlier login and no longer works, so the current one stays")
		given = secrets.Mask
	}

	token, sealed, err := in.unmask(relay.FieldRefreshToken, given, was.RefreshToken)
	if err != nil {
		return err
	}
	a.RefreshToken = &sealed
	a.Login = old
	a.SpentLogins = was.SpentLogins

	id := fingerprint(w, token)
	oldToken := in.firstToken(stored)
	sameToken := old != nil && (token == oldToken || id == old.ID) // the stored token may be undecryptable
	if sameToken {
		if id != fingerprint(stored, token) && !old.Rotated { // a mistake may have kept it out of its login
			if others := in.findLogin(token); len(others) > 0 && others[0].LoginID() != old.ID {
				return in.joinLogin(id, others)
			}
		}
		in.keepLogin(was)
		return nil
	}

	isCurrent := func(hash string) bool { return hash == id || hash == hashOf(token) }
	a.SpentLogins = slices.DeleteFunc(slices.Clone(a.SpentLogins), isCurrent)
	if old != nil && (old.Rotated || old.RefusedAt != 0) {
		hash := old.ID
		if oldToken != "" { // this also matches with another provider or client
			hash = hashOf(oldToken)
		}
		earlier := a.SpentLogins[:min(len(a.SpentLogins), maxSpentLogins-1)]
		a.SpentLogins = append([]string{hash}, earlier...)
	}
	return in.joinLogin(id, in.findLogin(token))
}

// keepLogin keeps the stored login, even for another client or token URL, because other webhooks may share it.
func (in *Input) keepLogin(was *relay.Auth) {
	a := in.Webhook.Auth
	a.Login = new(*was.Login)

	if a.User != was.User || a.TokenURL != was.TokenURL { // the mistake in them may have caused the refusal
		a.Login.RefusedAt = 0
	}
	if a.Login.Rotated { // a spent token gives no right to the current one
		in.kept["auth"] = true
	}
}

// joinLogin gives the webhook the login of others. If there are none, it starts one with the id.
func (in *Input) joinLogin(id string, others []*relay.Webhook) error {
	w := in.Webhook
	w.Auth.Login = &relay.Login{ID: id}
	if len(others) == 0 {
		return nil
	}
	shared := others[0].Auth.Login

	sameUse := func(other *relay.Webhook) bool {
		mayAim := other.LoginByCustomer || other.URL == w.URL && other.Method == w.Method
		return mayAim && sameOrigin(other.URL, w.URL) && sameUseOfLogin(other, w)
	}
	if in.Principal.Customer != "" && shared.Rotated && !slices.ContainsFunc(others, sameUse) {
		return relay.Invalid(relay.FieldRefreshToken,
			"was used up by a webhook with another host or other settings; log in again to get a new one")
	}

	isSenders := func(other *relay.Webhook) bool { return !other.LoginByCustomer }
	in.joinsSendersLogin = shared.Rotated && slices.ContainsFunc(others, isSenders)

	w.Auth.Login.ID = shared.ID // the metadata group adds the tokens
	return nil
}

// findLogin returns the webhooks of the login that the webhook shares if it has a first token. Of several such logins,
// it takes the one that was refreshed last. It warns if the token is only in use with another provider or client.
func (in *Input) findLogin(token string) (found []*relay.Webhook) {
	id := fingerprint(in.Webhook, token)

	var rival *relay.Webhook
	for other := range in.othersOfOwner {
		sameToken := in.firstToken(other) == token
		if other.LoginID() == id || sameToken && fingerprint(other, token) == id {
			found = append(found, other)
		} else if sameToken && other.LoginID() != in.Webhook.LoginID() {
			rival = other
		}
	}

	if found == nil {
		if rival != nil {
			in.warn("refresh_token_in_use", relay.FieldRefreshToken, fmt.Sprintf("the webhook %q has the same refresh "+
				"token, so one may end the login of the other; give both the same token_url and client_id", rival.Name))
		}
		return nil
	}

	byRefresh := func(a, b *relay.Webhook) int { return cmp.Compare(a.Auth.Login.Version, b.Auth.Login.Version) }
	newest := slices.MaxFunc(found, byRefresh).LoginID()
	return slices.DeleteFunc(found, func(w *relay.Webhook) bool { return w.LoginID() != newest })
}

// othersOfOwner iterates over the other webhooks of the same customer, or of the tenant itself.
func (in *Input) othersOfOwner(yield func(*relay.Webhook) bool) {
	const pageSize = 500 // the registry is locked while it reads a page

	for before := uint32(0); ; {
		page := in.Node.Registry.OfCustomer(in.Webhook.Tenant, in.Webhook.Customer, before, pageSize)
		for _, w := range page {
			before = w.Ordinal
			if w.ID != in.Webhook.ID && !yield(w) {
				return
			}
		}
		if len(page) < pageSize {
			return
		}
	}
}

// fingerprint identifies a first refresh token together with a webhook's owner, provider and client.
func fingerprint(w *relay.Webhook, token string) string {
	provider := ""
	if target, err := destination.ParseURL(w.Auth.TokenURL, false); err == nil {
		provider = target.Addr
	}

	return hashOf(fmt.Sprintf("%d %q %q %q %q", w.Tenant, w.Customer, provider, w.Auth.User, token))
}

func hashOf(text string) string { return fmt.Sprintf("%x", sha256.Sum256([]byte(text))) }

// firstToken returns the refresh token that a user has entered, or "" if there is none or it can't be decrypted.
func (in *Input) firstToken(w *relay.Webhook) string {
	if w.LoginID() == "" {
		return ""
	}

	token, err := secrets.Open(in.Node, w, relay.FieldRefreshToken, *w.Auth.RefreshToken)
	if err != nil {
		return ""
	}
	return string(token)
}
