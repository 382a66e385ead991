package token

import (
	"bytes"
	"cmp"
	"encoding/json"
	"fmt"
	"math"
	"net/http"
	"net/url"
	"regexp"
	"strconv"
	"strings"
	"time"

	"golang.org/x/net/http/httpguts"
)

// answer is the body of a token endpoint's response (RFC 6749, 5.1 and 5.2).
type answer struct {
	token             string
	refreshToken      string        // "": the old one stays valid
	lifetime          time.Duration // 0: unknown
	noTimeLeft        bool          // expires_in is 0 or negative
	code, description string        // of an error; they may repeat secrets
	html              bool
	defect            string // why there is no usable token; "": there is one
}

// maxToken limits a token, in bytes. Each webhook of a login stores a copy.
const maxToken = 16 << 10

// neverExpires is the usual expires_in of a permanent token.
const neverExpires = -1

const tooLong = "sent a token that is longer than 16 KiB"

// parseAnswer reads JSON or a form. It goes by the content, because providers send wrong Content-Types.
func parseAnswer(body []byte) (a answer) {
	body = bytes.TrimSpace(body)
	var fields struct {
		Token       any `json:"access_token"`
		Refresh     any `json:"refresh_token"`
		Type        any `json:"token_type"`
		ExpiresIn   any `json:"expires_in"`
		Error       any `json:"error"`
		Description any `json:"error_description"`
		Message     any `json:"message"` // of a gateway in front of the provider
	}
	form, _ := url.ParseQuery(string(body)) // keeps the valid pairs
	switch {
	case len(body) == 0:
		return answer{defect: "sent an empty answer" + checkURL}
	case body[0] == '{':
		if json.Unmarshal(body, &fields) != nil {
			return answer{defect: "sent invalid JSON"}
		}
	case strings.HasPrefix(http.DetectContentType(body), "text/html"):
		return answer{html: true, defect: "sent an HTML page" + checkURL}
	case form.Has("access_token") || form.Has("error"):
		fields.Token, fields.Type, fields.ExpiresIn = form.Get("access_token"), form.Get("token_type"), form.Get("expires_in")
		fields.Refresh = form.Get("refresh_token")
		fields.Error, fields.Description = form.Get("error"), form.Get("error_description")
	default:
		return answer{defect: "sent an answer that is not a JSON object or a form" + checkURL}
	}

	nested, _ := fields.Error.(map[string]any)
	a.token = text(fields.Token)
	a.refreshToken = text(fields.Refresh)
	if len(a.refreshToken) > maxToken {
		return answer{defect: tooLong}
	}

	a.code = text(fields.Error)
	if a.code == "" && a.token == "" {
		a.code = text(nested["code"])
	}
	a.description = cmp.Or(text(fields.Description), text(nested["message"]), text(fields.Message))

	seconds, err := strconv.ParseFloat(strings.TrimSpace(fmt.Sprint(fields.ExpiresIn)), 64)
	if seconds > 0 {
		a.lifetime = time.Duration(min(max(seconds, 1), math.MaxInt32)) * time.Second
	}
	a.noTimeLeft = err == nil && seconds <= 0 && seconds != neverExpires

	switch kind := strings.ToLower(text(fields.Type)); {
	case fields.Token == nil:
		a.defect = "sent no access_token" + checkURL
	case a.token == "":
		a.defect = "sent an access_token that is empty or not a string"
	case len(a.token) > maxToken:
		a.defect = tooLong
	case !httpguts.ValidHeaderFieldValue(a.token):
		a.defect = "sent an access_token with a control character"
	case kind == "dpop" || kind == "mac": // providers have many names for bearer tokens, but these need a proof
		a.defect = "sent a token of the type " + kind + ": set the client up for bearer tokens"
	}
	return a
}

var (
	namesRefreshToken = regexp.MustCompile(`(?i)refresh[ _-]?token`)
	saysUnusable      = regexp.MustCompile(`(?i)invalid|bad|expired|revoked|unknown|active`)
)

// refusesGrant reports whether an error means that a refresh token no longer works. Not all providers use the code of
// RFC 6749 for that.
func (a answer) refusesGrant() bool {
	says := func(text string) bool { return namesRefreshToken.MatchString(text) && saysUnusable.MatchString(text) }
	return a.code == "invalid_grant" || a.code == "invalid_code" || says(a.code) || says(a.description)
}

// text returns a JSON value if it is a string, or else "".
func text(value any) string {
	s, _ := value.(string)
	return s
}
