package sender

import (
	"cmp"
	"encoding/base64"
	"strings"
	"unicode"
	"unicode/utf8"

	"github.com/omnisales/edgerelay/relay"
	"github.com/omnisales/edgerelay/relay/internal/deliver/token"
	"github.com/omnisales/edgerelay/relay/internal/deliver/wire"
)

// openAuth prepares the webhook's type of authentication.
func (p *Preparer) openAuth(h *httpSender) error {
	a := h.webhook.Auth
	if a == nil {
		return nil
	}
	secrets, err := p.openAuthSecrets(h.webhook)
	if err != nil {
		return err
	}

	switch a.Type {
	case relay.AuthOAuth2:
		h.tokenPrefix = tokenPrefix(a)
		h.tokens, err = p.Tokens.Source(h.webhook, secrets, h.userAgent(), h.credentials)
	case relay.AuthAWS:
		h.aws = newAWSSigner(a, secrets.Client)
		if a.RoleARN != "" {
			h.tokens, err = p.roleSource(h, secrets.Client)
		}
	default:
		both := base64.StdEncoding.EncodeToString([]byte(a.User + ":" + secrets.Client))
		h.addDefault("Authorization", "Basic "+both)
	}
	return err
}

// roleSource returns the source of the credentials for the webhook's role. secret belongs to its access key.
func (p *Preparer) roleSource(h *httpSender, secret string) (*token.Source, error) {
	a := h.webhook.Auth
	sts := newAWSSigner(&relay.Auth{Type: relay.AuthAWS, User: a.User, Region: a.Region, Service: "sts"}, secret)

	return p.Tokens.RoleSource(h.webhook, token.Role{
		AWSRoles:  p.AWSRoles,
		Tenant:    p.TenantName(h.webhook.Tenant),
		UserAgent: h.userAgent(),
		Secret:    secret,
		Sign: func(req wire.Request) (*wire.Request, error) {
			signed, _, err := sts.sign(req, sts.key)
			return signed, err
		},
	})
}

func (p *Preparer) openAuthSecrets(w *relay.Webhook) (secrets token.Secrets, failed error) {
	open := func(field string, sealed relay.Sealed) string {
		plain, err := p.open(w, field, sealed)
		failed = cmp.Or(failed, err)
		return string(plain)
	}

	if w.Auth.HasSecret() {
		secrets.Client = open(relay.FieldAuthSecret, w.Auth.Secret)
	}
	if w.Auth.JWT != nil {
		secrets.PrivateKey = open(relay.FieldPrivateKey, w.Auth.JWT.PrivateKey)
	}
	if w.Auth.RefreshToken != nil {
		secrets.RefreshToken = open(relay.FieldRefreshToken, *w.Auth.RefreshToken)
	}
	return secrets, failed
}

// tokenPrefix returns the text before the access token in its header.
func tokenPrefix(a *relay.Auth) string {
	prefix := ""
	if a.TokenPrefix != nil {
		prefix = *a.TokenPrefix
	} else if strings.EqualFold(a.Header(), "Authorization") {
		prefix = "Bearer"
	}

	if last, _ := utf8.DecodeLastRuneInString(prefix); unicode.IsLetter(last) || unicode.IsDigit(last) {
		prefix += " "
	}
	return prefix
}

// sendAuthenticated makes the request in b. It adds an access token or a signature for AWS, unless a plugin has set
// that header.
func (h *httpSender) sendAuthenticated(b *Buffers, pluginHeaders [][2]string) *relay.AttemptError {
	if h.tokens == nil && h.aws == nil || hasHeader(pluginHeaders, h.webhook.Auth.Header()) {
		return h.client.Do(&b.request, &b.response)
	}
	if h.tokens != nil {
		return h.sendWithToken(b)
	}
	return h.sendSigned(b, h.aws.key)
}

// sendOnce makes the request in b with a token of h.tokens. header has the request's other header lines.
func (h *httpSender) sendOnce(b *Buffers, header []byte, value string) *relay.AttemptError {
	if h.aws != nil {
		c := token.ParseAWSCredentials(value)
		b.secrets = append(b.secrets, c.Secret, c.Session)
		return h.sendSigned(b, c)
	}

	b.request.HeaderLines = headerLine(header, h.webhook.Auth.Header(), h.tokenPrefix+value)
	return h.client.Do(&b.request, &b.response)
}

// sendSigned makes the request in b with a signature for AWS.
func (h *httpSender) sendSigned(b *Buffers, c token.AWSCredentials) *relay.AttemptError {
	signed, signature, err := h.aws.sign(b.request, c)
	if err != nil {
		b.response = wire.Response{}
		return wire.NewError(relay.AttemptProtocol, "the request can't be signed for AWS: "+err.Error())
	}
	b.secrets = append(b.secrets, signature)
	return h.client.Do(signed, &b.response)
}

// AwaitsLogin reports whether there was no access token because the webhook needs a new login, or because the cluster
// has not finished a refresh.
func (r Result) AwaitsLogin() bool {
	return r.Error.Reason == relay.TokenNeedsLogin || r.Error.Reason == relay.TokenAwaitsCluster
}
