package commandtest_test

import (
	"crypto/ecdsa"
	"crypto/elliptic"
	"crypto/rand"
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/omnisales/edgerelay/cmd/edgerelay/internal/cli/clitest"
	"github.com/omnisales/edgerelay/relay/input/certs"
	"github.com/omnisales/edgerelay/relay/server/servertest"
)

func newPrivateKey(t *testing.T) string {
	key, err := ecdsa.GenerateKey(elliptic.P256(), rand.Reader)
	if err != nil {
		t.Fatal(err)
	}
	text, err := certs.EncodeKey(key)
	if err != nil {
		t.Fatal(err)
	}
	return text
}

func TestApplyKeepsTheCurrentRefreshToken(t *testing.T) {
	servertest.Run(t, func(t *testing.T) {
		n := servertest.Start(t)
		p := servertest.StartProvider(t)
		text := strings.Replace(orders, "http://127.0.0.1:1", p.URL, 1) + "    auth: " + p.LogIn() + "\n"
		apply(t, n, files{"a.yaml": text}).Want(t, 0, "created")
		id := n.Must(t, 200, "GET", "/api/webhooks", "").IDs(t)[0]
		works := func() {
			t.Helper()
			time.Sleep(servertest.TokenLifetime)
			clitest.Run(t, n.URL, "webhooks", "test", id).Want(t, 0, "delivered")
		}
		works()

		apply(t, n, files{"a.yaml": text}).Want(t, 0, noChanges)
		apply(t, n, files{"a.yaml": strings.Replace(text, "s3cret", "other", 1)}).Want(t, 0, "auth.client_secret")
		works()

		n.Must(t, 200, "PATCH", "/api/webhooks/"+id, `{"auth":`+p.LogIn()+`}`)
		apply(t, n, files{"a.yaml": text}).Want(t, 0, noChanges, "an earlier login")
		apply(t, n, files{"a.yaml": text}, "--dry-run").Want(t, 4, "differs: ")
		works()
	})
}

func TestApplyRemovesAClaimWithNull(t *testing.T) {
	const auth = `    auth: {type: oauth2, grant: jwt_bearer, token_url: "http://127.0.0.1:1/", client_id: a,
      jwt: {private_key: %q, claims: {iss: b%s}}}`
	key := newPrivateKey(t)

	servertest.Run(t, func(t *testing.T) {
		n := servertest.Start(t)
		apply(t, n, files{"a.yaml": orders + fmt.Sprintf(auth, key, "")}).Want(t, 0, "created")

		withNull := files{"a.yaml": orders + fmt.Sprintf(auth, key, ", sub: null")}
		apply(t, n, withNull).Want(t, 0, "auth.jwt.claims")
		apply(t, n, withNull).Want(t, 0, noChanges)
	})
}

func TestLoginsFromFlagsAreExported(t *testing.T) {
	const oauth2 = "--oauth2-token-url=http://127.0.0.1:1/ --oauth2-client-id=7 "
	key := filepath.Join(t.TempDir(), "key.pem")
	must(t, os.WriteFile(key, []byte(newPrivateKey(t)), 0o600))

	servertest.Run(t, func(t *testing.T) {
		n := servertest.Start(t)
		for _, flags := range []string{
			"--name=a --aws-region=auto --aws-service=s3 --aws-access-key-id=1 --aws-secret-access-key=s3cret",
			oauth2 + "--name=b --oauth2-refresh-token=s3cret --oauth2-token-prefix=",
			oauth2 + "--name=c --oauth2-grant=jwt_bearer --oauth2-jwt-claim=sub=007 --oauth2-jwt-key=@" + key,
			oauth2 + "--name=d --oauth2-token-header=X-Token --oauth2-jwt-key-id=k1 --oauth2-jwt-key=@" + key,
		} {
			command := "webhooks create --url=http://127.0.0.1:1/ --events=* " + flags
			clitest.Run(t, n.URL, strings.Fields(command)...).Want(t, 0)
		}

		exported := export(t, n)
		for _, want := range []string{
			"${WEBHOOK_A_AUTH_SECRET_ACCESS_KEY}", "${WEBHOOK_B_AUTH_REFRESH_TOKEN}", `token_prefix: ""`,
			"${WEBHOOK_C_AUTH_JWT_PRIVATE_KEY}", `sub: "007"`, "credentials_in: assertion", "X-Token", "key_id: k1",
		} {
			if !strings.Contains(fmt.Sprint(exported), want) {
				t.Errorf("%s is missing in %s", want, exported)
			}
		}
		apply(t, n, exported).Want(t, 0, noChanges)
	})
}
