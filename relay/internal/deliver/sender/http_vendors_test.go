//go:build slow

package sender_test

import (
	"bytes"
	"crypto"
	"crypto/x509"
	"encoding/json"
	"encoding/pem"
	"os/exec"
	"testing"

	"github.com/omnisales/edgerelay/relay"
	"github.com/omnisales/edgerelay/relay/internal/deliver/render"
	"github.com/omnisales/edgerelay/relay/webhooks/setting"
)

// checkWithLibrary calls a function of check.py with each set of arguments.
func checkWithLibrary(t *testing.T, function string, cases ...map[string]any) {
	t.Helper()
	input, err := json.Marshal(cases)
	if err != nil {
		t.Fatal(err)
	}

	const dir = "../../../../testdata/signatures/"
	python := exec.Command(dir+".venv/bin/python", dir+"check.py", function)
	python.Stdin = bytes.NewReader(input)
	if out, err := python.CombinedOutput(); err != nil {
		t.Errorf("%v (testdata/signatures/install installs the libraries)\n%s", err, out)
	}
}

func publicPEM(t *testing.T, key crypto.Signer) string {
	der, err := x509.MarshalPKIXPublicKey(key.Public())
	if err != nil {
		t.Fatal(err)
	}
	return string(pem.EncodeToMemory(&pem.Block{Type: "PUBLIC KEY", Bytes: der}))
}

func TestInterop_SignaturesMatchBotocore(t *testing.T) {
	requests := []render.Request{
		{Body: []byte(`{"name":"ü"}`)},
		{Method: "DELETE"},
		{Method: "PUT", Body: []byte{0, 0xff}, Headers: [][2]string{
			{"Content-Type", "text/plain;  charset=utf-8"}, {"x-amz-meta-a", " b   c "}, {"X-Amz-Security-Token", "t"},
		}},
	}

	var cases []map[string]any
	for _, service := range []string{"s3", "sqs", "es"} {
		for _, target := range awsTargets {
			for _, request := range requests {
				request.Path = target.path
				got := deliver(t, awsAuth(service), target.base, request)
				cases = append(cases, map[string]any{
					"service": service, "method": got.Method, "host": got.Host, "target": got.RequestURI,
					"headers": got.Header, "body": got.body,
				})
			}
		}
	}
	checkWithLibrary(t, "aws", cases...)
}

func TestInterop_SignaturesMatchGoogleAuth(t *testing.T) {
	a, key := jwtAuth(t, relay.GrantJWTBearer, "RS256")
	form := tokenRequest(t, a)

	checkWithLibrary(t, "google", map[string]any{
		"assertion": form.Get("assertion"), "audience": a.TokenURL,
		"private_key": string(a.JWT.PrivateKey.Ciphertext), "public_key": publicPEM(t, key),
	})
}

func TestInterop_SignaturesMatchPyJWT(t *testing.T) {
	var cases []map[string]any
	for _, algorithm := range setting.Fields["auth.jwt.algorithm"].Values {
		a, key := jwtAuth(t, "", algorithm)
		form := tokenRequest(t, a)
		cases = append(cases, map[string]any{
			"assertion": form.Get("client_assertion"), "audience": a.TokenURL,
			"algorithm": algorithm, "public_key": publicPEM(t, key),
		})
	}
	checkWithLibrary(t, "client_assertion", cases...)
}
