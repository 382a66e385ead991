package token

import (
	"cmp"
	"crypto/rand"
	"encoding/json"
	"maps"
	"strings"
	"time"

	"github.com/golang-jwt/jwt/v5"

	"github.com/omnisales/edgerelay/relay"
	"github.com/omnisales/edgerelay/relay/input/certs"
)

const (
	// assertionAge dates an assertion back, because providers refuse one from their future.
	assertionAge = 10 * time.Second
	// assertionLifetime is short enough for Salesforce.
	assertionLifetime = 3 * time.Minute
)

// assertion returns a signed JWT for one token request (RFC 7523, 3), or "" if the settings have no private key.
func (c settings) assertion(now time.Time) (string, error) {
	if c.PrivateKey == "" {
		return "", nil
	}
	key, _, err := certs.JWTKey(c.PrivateKey)
	if err != nil {
		return "", err
	}

	issued := now.Add(-assertionAge)
	claims := jwt.MapClaims{
		"iss": c.id,
		"aud": c.url,
		"iat": issued.Unix(),
		"exp": issued.Add(assertionLifetime).Unix(),
		"jti": rand.Text(),
	}
	if c.scopes != "" {
		claims["scope"] = c.scopes
	}

	own := json.NewDecoder(strings.NewReader(cmp.Or(c.claims, "{}")))
	own.UseNumber()
	if err := own.Decode(&claims); err != nil {
		return "", err
	}
	if _, given := claims["sub"]; !given && c.grant != relay.GrantJWTBearer {
		claims["sub"] = claims["iss"]
	}
	maps.DeleteFunc(claims, func(_ string, value any) bool { return value == nil })

	token := jwt.NewWithClaims(jwt.GetSigningMethod(c.algorithm), claims)
	if c.keyID != "" {
		token.Header["kid"] = c.keyID
	}
	return token.SignedString(key)
}
