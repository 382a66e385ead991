package source

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"net/http"
	"net/url"
	"regexp"
	"slices"
	"strings"
	"sync"
	"time"

	"github.com/twmb/franz-go/pkg/sasl"
	"github.com/twmb/franz-go/pkg/sasl/oauth"
)

const (
	// tokenTimeout is shorter than the time for a check of the brokers, so that the error names the provider.
	tokenTimeout = sourceTimeout/2 - time.Second
	// tokenReuse is how long logins share a token at most. It is short, so a revoked token is soon replaced.
	tokenReuse = time.Minute
)

// oauthParameter matches the address's parameters for OAUTHBEARER. Names of extensions are letters (RFC 7628, 3.1).
var oauthParameter = regexp.MustCompile(`^(token_url|scope|audience|extension_[A-Za-z]+)$`)

// oauthErrors has the error codes of RFC 6749, 5.2. No other part of an answer is shown, because it may quote a secret.
var oauthErrors = []string{
	"invalid_request", "invalid_client", "invalid_grant", "unauthorized_client", "unsupported_grant_type",
	"invalid_scope",
}

// tokenSource gets access tokens with client credentials (RFC 6749, 4.4). Kafka's client asks for a token for each
// connection, and again before the broker ends the connection's session.
type tokenSource struct {
	url, clientID, secret string
	form                  url.Values
	extensions            map[string]string

	mu      sync.Mutex
	token   string
	err     error
	renewAt time.Time // until then, token and err are reused
}

// tokenError says why the provider gave no token.
type tokenError struct {
	reason    string
	permanent bool // it is typical of a wrong setting
}

func (e tokenError) Error() string { return "the token endpoint " + e.reason }

// newOAuth returns the mechanism OAUTHBEARER for the parameters of an address.
func newOAuth(clientID, secret string, parameters url.Values) (sasl.Mechanism, error) {
	s := &tokenSource{
		url: parameters.Get("token_url"), clientID: clientID, secret: secret,
		form: url.Values{"grant_type": {"client_credentials"}}, extensions: map[string]string{},
	}
	u, err := url.Parse(s.url)
	if err != nil || u.Hostname() == "" || u.Scheme != "https" && u.Scheme != "http" {
		return nil, badKafkaAddress("has sasl=oauthbearer, so it needs a token_url such as https://login.example/token")
	}

	for name, values := range parameters {
		switch extension, isExtension := strings.CutPrefix(name, "extension_"); {
		case name == "scope", name == "audience":
			s.form[name] = values
		case !isExtension:
		case extension == "auth", values[0] == "", notASCII.MatchString(values[0]):
			return nil, badKafkaAddress("must have printable ASCII in each extension_NAME, and no extension_auth")
		default:
			s.extensions[extension] = values[0]
		}
	}
	return oauth.Oauth(s.login), nil
}

func (s *tokenSource) login(ctx context.Context) (oauth.Auth, error) {
	s.mu.Lock()
	defer s.mu.Unlock()

	if time.Now().After(s.renewAt) {
		var reuse time.Duration
		s.token, reuse, s.err = s.request(ctx)
		if s.err != nil {
			reuse = longestPause
		}
		s.renewAt = time.Now().Add(reuse)
	}
	return oauth.Auth{Token: s.token, Extensions: s.extensions}, s.err
}

// request returns a new token and how long to use it for logins, or a tokenError.
func (s *tokenSource) request(ctx context.Context) (token string, reuse time.Duration, err error) {
	ctx, cancel := context.WithTimeout(ctx, tokenTimeout)
	defer cancel()

	body := strings.NewReader(s.form.Encode())
	req, _ := http.NewRequestWithContext(ctx, http.MethodPost, s.url, body) // newOAuth has checked the URL
	req.Close = true
	req.Header.Set("Content-Type", "application/x-www-form-urlencoded")
	req.Header.Set("Accept", "application/json")
	req.SetBasicAuth(url.QueryEscape(s.clientID), url.QueryEscape(s.secret))

	// Unlike a client, a transport follows no redirects and doesn't quote the URL in its errors.
	resp, err := http.DefaultTransport.RoundTrip(req)
	if errors.Is(err, context.DeadlineExceeded) {
		return "", 0, tokenError{reason: "did not answer within " + tokenTimeout.String()}
	}
	if err != nil {
		return "", 0, tokenError{reason: "can't be reached: " + err.Error()}
	}
	defer resp.Body.Close()

	return readToken(resp)
}

func readToken(resp *http.Response) (token string, reuse time.Duration, err error) {
	var answer struct {
		Token     string      `json:"access_token"`
		ExpiresIn json.Number `json:"expires_in"` // some providers send a string or a fraction
		Error     string      `json:"error"`
	}
	_ = json.NewDecoder(io.LimitReader(resp.Body, 1<<20)).Decode(&answer) // only a missing token matters

	if status := resp.StatusCode; status >= 300 || answer.Token == "" {
		reason := fmt.Sprintf("answered %d without an access_token", status)
		if slices.Contains(oauthErrors, answer.Error) {
			reason += ": " + answer.Error
		}
		busy := status >= 500 || status == http.StatusTooManyRequests || status == http.StatusRequestTimeout
		return "", 0, tokenError{reason: reason, permanent: !busy}
	}

	seconds, err := answer.ExpiresIn.Float64()
	if err != nil || seconds/2 > tokenReuse.Seconds() {
		return answer.Token, tokenReuse, nil
	}
	return answer.Token, time.Duration(seconds / 2 * float64(time.Second)), nil
}
