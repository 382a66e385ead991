package webhooks

import (
	"cmp"
	"encoding/json"
	"path"
	"slices"
	"strings"

	"github.com/omnisales/edgerelay/relay"
	"github.com/omnisales/edgerelay/relay/input/certs"
	"github.com/omnisales/edgerelay/relay/internal/api/decode"
	"github.com/omnisales/edgerelay/sdk/client"
)

// maxClaims limits the JSON of the claims, in bytes.
const maxClaims = 4096

func readJWT(raw []byte, j *client.JWT) error {
	return decode.Members(raw, "auth.jwt", func(part string, raw []byte) error {
		if part == "claims" {
			return readClaims(raw, "auth.jwt.claims", j)
		}
		return readPart(raw, "auth.jwt", part, j)
	})
}

func readClaims(raw []byte, field string, j *client.JWT) error {
	object, inexact, err := decode.Object(raw, field, maxClaims)
	if err != nil {
		return err
	}
	if len(inexact) > 0 {
		return relay.Invalid(field, "has a number with too many digits; put it in quotes")
	}

	var claims map[string]any
	if err := json.Unmarshal(object, &claims); err != nil || len(claims) == 0 {
		return err
	}
	for _, name := range []string{"iat", "exp", "jti"} {
		if claims[name] != nil {
			return relay.Invalid(field, "must not contain "+name+", which edgerelay sets itself")
		}
	}

	j.Claims, err = json.Marshal(claims) // sorted, so that equal claims have equal bytes
	return err
}

// hasIssuer reports whether a JWT has the claim iss.
func hasIssuer(j *client.JWT) bool {
	var claims map[string]any
	return json.Unmarshal(j.Claims, &claims) == nil && claims["iss"] != nil
}

// newJWT checks that the key fits the algorithm, and returns the settings to store. was has the stored ones, or is nil.
func (in *Input) newJWT(s *client.JWT, was *relay.JWT) (*relay.JWT, error) {
	var stored *relay.Sealed
	if was != nil {
		stored = &was.PrivateKey
	}
	text, sealed, err := in.unmask(relay.FieldPrivateKey, strings.TrimSpace(s.PrivateKey), stored)
	if err != nil {
		return nil, err
	}

	if strings.HasPrefix(text, "{") {
		return nil, relay.Invalid(relay.FieldPrivateKey,
			"is JSON, not PEM; of a service account's file, use only the value of private_key")
	}
	if slices.Contains([]string{".pem", ".key", ".p8", ".json"}, path.Ext(text)) {
		return nil, relay.Invalid(relay.FieldPrivateKey, "is the name of a file; give the key itself, in PEM")
	}

	_, algorithms, err := certs.JWTKey(text)
	if err != nil {
		return nil, relay.Invalid(relay.FieldPrivateKey, err.Error())
	}

	algorithm := cmp.Or(s.Algorithm, algorithms[0])
	if !slices.Contains(algorithms, algorithm) {
		return nil, relay.Invalid("auth.jwt.algorithm",
			"doesn't fit the private key, which can sign with "+strings.Join(algorithms, ", "))
	}
	return &relay.JWT{PrivateKey: sealed, Algorithm: algorithm, KeyID: s.KeyID, Claims: s.Claims}, nil
}
