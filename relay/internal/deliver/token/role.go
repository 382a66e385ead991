package token

import (
	"cmp"
	"encoding/xml"
	"errors"
	"fmt"
	"net/url"
	"os"
	"regexp"
	"strings"
	"time"

	"github.com/omnisales/edgerelay/relay"
	"github.com/omnisales/edgerelay/relay/internal/deliver/wire"
	"github.com/omnisales/edgerelay/relay/webhooks/destination"
)

// AWSCredentials sign requests for AWS. Session is "" for a permanent key.
type AWSCredentials struct{ KeyID, Secret, Session string }

// ParseAWSCredentials reads a token of a RoleSource.
func ParseAWSCredentials(token string) AWSCredentials {
	parts := strings.Fields(token)
	return AWSCredentials{KeyID: parts[0], Secret: parts[1], Session: parts[2]}
}

// roleToken matches the three parts of AWSCredentials, which must be safe in a header.
var roleToken = regexp.MustCompile(`^[!-~]+ [!-~]+ [!-~]+$`)

// Role has what RoleSource needs besides the webhook.
type Role struct {
	destination.AWSRoles
	Tenant    string // its name
	UserAgent string
	Secret    string // of the webhook's access key; "": it has none
	// Sign signs a request to STS with that key.
	Sign func(wire.Request) (*wire.Request, error)
}

// roleSettings is the part of settings for a role of AWS.
type roleSettings struct {
	arn, externalID, region string
	allowed                 bool
}

// RoleSource returns the source of the temporary credentials for a webhook's role. Its requests don't use the webhook's
// CA certificates, because the tenant must not decide who gets the node's token.
func (c *Cache) RoleSource(w *relay.Webhook, role Role) (*Source, error) {
	address, err := role.Endpoint(w.Auth.Region)
	if err != nil {
		return nil, fmt.Errorf("auth.region %w", err)
	}
	endpoint, err := destination.ParseURL(address, false)
	if err != nil {
		return nil, err
	}

	key := settings{
		Secrets:   Secrets{Client: role.Secret},
		tenant:    w.Tenant,
		url:       address,
		id:        w.Auth.User,
		userAgent: role.UserAgent,
		role: roleSettings{
			arn:        w.Auth.RoleARN,
			externalID: w.Auth.ExternalID,
			region:     w.Auth.Region,
			allowed:    role.Allows(w, role.Tenant),
		},
	}
	return c.sourceOf(w, &client{settings: key, endpoint: endpoint, role: &role}), nil
}

// maxSessionName is the limit of STS, in characters.
const maxSessionName = 64

// newRoleRequest returns a request for AssumeRole, or with a web identity token for AssumeRoleWithWebIdentity.
func (s *Source) newRoleRequest(identity string) (*wire.Request, error) {
	session := "edgerelay-" + s.role.Tenant // CloudTrail shows it
	form := url.Values{
		"Version":         {"2011-06-15"},
		"Action":          {"AssumeRole"},
		"RoleArn":         {s.settings.role.arn},
		"RoleSessionName": {session[:min(len(session), maxSessionName)]},
	}
	if identity != "" {
		form.Set("Action", "AssumeRoleWithWebIdentity")
		form.Set("WebIdentityToken", identity)
		return s.formRequest(form, ""), nil
	}

	if id := s.settings.role.externalID; id != "" {
		form.Set("ExternalId", id)
	}
	return s.role.Sign(*s.formRequest(form, ""))
}

// readIdentity returns the node's web identity token, or "" if the webhook has an access key. Its errors don't name
// the file, because tenants see them.
func (s *Source) readIdentity() (string, error) {
	if s.settings.id != "" {
		return "", nil
	}

	content, err := os.ReadFile(s.role.TokenFile)
	if err != nil {
		return "", fmt.Errorf("the node can't read its --aws-token-file: %w", errors.Unwrap(err))
	}
	identity := strings.TrimSpace(string(content))
	if identity == "" {
		return "", errors.New("the node's --aws-token-file is empty")
	}
	return identity, nil
}

// stsAnswer is the body of any response of STS.
type stsAnswer struct {
	ByKey      *stsCredentials `xml:"AssumeRoleResult>Credentials"`
	ByIdentity *stsCredentials `xml:"AssumeRoleWithWebIdentityResult>Credentials"`
	Code       string          `xml:"Error>Code"`
	Message    string          `xml:"Error>Message"`
}

type stsCredentials struct {
	KeyID      string    `xml:"AccessKeyId"`
	Secret     string    `xml:"SecretAccessKey"`
	Session    string    `xml:"SessionToken"`
	Expiration time.Time `xml:"Expiration"`
}

// assumeRole requests temporary credentials from STS.
func (s *Source) assumeRole() result {
	if !s.settings.role.allowed {
		r := notAsked("this webhook may not assume its role without an access key")
		r.failure.Advice = "with --aws-roles " + s.role.Tenant + "=" + s.settings.role.arn
		return r
	}

	identity, err := s.readIdentity()
	if err != nil {
		return notAsked(err.Error())
	}
	req, err := s.newRoleRequest(identity)
	if err != nil {
		return notAsked("the request can't be signed: " + err.Error())
	}

	resp, r := s.ask(req)
	if r.failure != nil {
		return r
	}

	var a stsAnswer
	body, _ := resp.Text()
	_ = xml.Unmarshal([]byte(body), &a) // an unreadable body has no credentials
	if resp.Status >= 300 {
		detail := s.quote(answer{code: a.Code, description: a.Message}, "", identity)
		r.failure = &relay.AttemptError{Reason: relay.TokenAnswered, Status: resp.Status, Detail: detail}
		return r
	}
	return cmp.Or(a.ByKey, a.ByIdentity, &stsCredentials{}).result(time.Now())
}

// result returns the credentials as a token. They are renewed after half of their lifetime, so that they outlast an
// outage of STS. The last twentieth, three minutes of the usual hour, is left for slow requests and wrong clocks.
func (c *stsCredentials) result(now time.Time) result {
	value := c.KeyID + " " + c.Secret + " " + c.Session
	lifetime := c.Expiration.Sub(now)

	switch {
	case !roleToken.MatchString(value), c.Expiration.IsZero():
		return result{failure: &relay.AttemptError{Detail: "sent no valid credentials"}}
	case lifetime <= 0:
		return result{failure: &relay.AttemptError{Detail: "sent credentials that have expired: check the node's clock"}}
	}
	return result{token: accessToken{value: value, renewAt: now.Add(lifetime / 2), expires: now.Add(lifetime / 20 * 19)}}
}
