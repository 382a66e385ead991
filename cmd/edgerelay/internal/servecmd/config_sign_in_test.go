package servecmd_test

import (
	"fmt"
	"slices"
	"strings"
	"testing"

	"github.com/omnisales/edgerelay/cmd/edgerelay/internal/cli/clitest"
	"github.com/omnisales/edgerelay/cmd/edgerelay/internal/servecmd"
)

func TestPrintConfigHidesClientSecret(t *testing.T) {
	for _, secret := range []string{"s3cret", "a@s3cret", "${s3cret}", "$s3cret"} {
		t.Setenv("EDGERELAY_OIDC_CLIENT_SECRET", secret)
		got := clitest.Local(t, "serve", "--print-config")
		if text := got.Out + got.Err; strings.Contains(text, "s3cret") || !strings.Contains(text, "client-secret") {
			t.Errorf("%s: %s", secret, text)
		}
	}
}

func TestConfigKeepsNamesOfGroups(t *testing.T) {
	file, err := servecmd.ParseConfig([]byte(`oidc-roles:
  - read:*=Sales\, EMEA
  - admin=CORP\$ops
`))
	if err != nil {
		t.Fatal(err)
	}
	serve, err := file.Parse([]string{"serve"})
	if err != nil {
		t.Fatal(err)
	}

	if !slices.Equal(serve.OIDCRoles, []string{"read:*=Sales, EMEA", `admin=CORP\$ops`}) {
		t.Errorf("the roles are %q", serve.OIDCRoles)
	}
}

func TestMistakesInSingleSignOnNameTheRemedy(t *testing.T) {
	const valid = "serve --public-url=https://a.example --oidc-issuer=https://b.example --oidc-client-id=a " +
		"--oidc-roles=admin=a "
	for flag, want := range map[string]string{
		"--oidc-issuer=http://b.example": "only localhost",
		"--oidc-issuer=":                 "--oidc-issuer is required",
		"--public-url=":                  "needs --public-url",
		"--oidc-roles=ops=admin":         "must be ROLE=GROUP",
		"--oidc-roles=read=cn=a,ou=b":    `write \,`,
		"--oidc-roles=admin:eu=a":        "use the role manage",
	} {
		serve, err := (&servecmd.ConfigFile{}).Parse(strings.Fields(valid + flag))
		if err == nil {
			err = serve.Check()
		}
		if !strings.Contains(fmt.Sprint(err), want) {
			t.Errorf("%s: %v", flag, err)
		}
	}
}
