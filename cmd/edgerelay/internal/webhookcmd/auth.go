package webhookcmd

import (
	"encoding/json"
	"reflect"
	"strings"

	"github.com/omnisales/edgerelay/relay/input/userinput"
	"github.com/omnisales/edgerelay/sdk/client"
)

// authFlags set how a webhook authenticates itself at its receiver.
type authFlags struct {
	BasicAuth string      `placeholder:"USER:PASSWORD" help:"Send this user name and password (HTTP Basic, or a broker's login). @FILE reads them from a file."`
	SASL      string      `name:"sasl" placeholder:"MECHANISM" help:"Log in at Kafka with --basic-auth and this mechanism: plain, scram-sha-256 or scram-sha-512."`
	OAuth2    oauth2Flags `embed:"" prefix:"oauth2-"`
	AWS       awsFlags    `embed:"" prefix:"aws-"`
}

type oauth2Flags struct {
	TokenURL     string   `placeholder:"URL" help:"Send an OAuth 2.0 access token, which this endpoint gives for the credentials below."`
	Grant        string   `placeholder:"GRANT" help:"client_credentials (the default), jwt_bearer or refresh_token."`
	ClientID     string   `placeholder:"ID" help:"Client id for --oauth2-token-url."`
	ClientSecret string   `placeholder:"SECRET" help:"Client secret for --oauth2-token-url. @FILE reads it from a file."`
	RefreshToken string   `placeholder:"TOKEN" help:"Refresh token from your login at the provider. @FILE reads it from a file."`
	Scopes       []string `name:"scope" placeholder:"SCOPE" help:"Scope of the access token. Repeat the flag for more."`
	Parameters   []string `name:"parameter" sep:"none" placeholder:"NAME=VALUE" help:"Parameter of the token request, such as audience=https://api.example.com/. Repeat the flag for more."`
	InBody       bool     `name:"credentials-in-body" help:"Send the client id and secret in the body of the token request, not in a header."`
	TokenHeader  string   `placeholder:"NAME" help:"Header for the access token, instead of Authorization."`
	TokenPrefix  *string  `placeholder:"TEXT" help:"Text before the access token (Bearer in Authorization, otherwise none)."`
	JWT          jwtFlags `embed:"" prefix:"jwt-"`
}

type jwtFlags struct {
	Key       string   `placeholder:"@FILE" help:"Private key in PEM. It signs the grant jwt_bearer. With other grants, it replaces the client secret."`
	Algorithm string   `placeholder:"NAME" help:"Algorithm of the JWT, such as PS256 (RS256 for an RSA key)."`
	KeyID     string   `placeholder:"ID" help:"Id of the key at the provider."`
	Claims    []string `name:"claim" sep:"none" placeholder:"NAME=VALUE" help:"Claim of the JWT, such as sub=shop@example.com. Repeat the flag for more."`
}

type awsFlags struct {
	Region          string `placeholder:"REGION" help:"Sign requests for this region of AWS, such as eu-west-1."`
	Service         string `placeholder:"NAME" help:"Signing name of the service, such as s3 or sqs."`
	AccessKeyID     string `placeholder:"ID" help:"Id of the access key that signs."`
	SecretAccessKey string `placeholder:"SECRET" help:"Secret of the access key. @FILE reads it from a file."`
	RoleARN         string `name:"role-arn" placeholder:"ARN" help:"Role to assume. It needs no access key if the nodes allow it."`
	ExternalID      string `placeholder:"ID" help:"External id that the role demands."`
}

// anyGiven reports whether a struct of flags has one that is set.
func anyGiven(flags any) bool { return !reflect.ValueOf(flags).IsZero() }

// auth returns the settings, or nil if no flag is given.
func (f *authFlags) auth() (*client.Auth, error) {
	basic := f.BasicAuth != ""
	oauth2 := anyGiven(f.OAuth2)
	aws := anyGiven(f.AWS)

	switch {
	case basic && oauth2:
		return nil, userinput.Mistake("--basic-auth can't be combined with --oauth2 flags")
	case aws && (basic || oauth2):
		return nil, userinput.Mistake("--aws flags can't be combined with --basic-auth or --oauth2 flags")
	case basic:
		return f.passwordAuth()
	case f.SASL != "":
		return nil, userinput.Mistake("--sasl needs --basic-auth USER:PASSWORD; a token needs only --oauth2 flags")
	case oauth2:
		return f.OAuth2.auth()
	case aws:
		return f.AWS.auth()
	}
	return nil, nil
}

func (f *authFlags) passwordAuth() (*client.Auth, error) {
	both, err := readSecretFlag(f.BasicAuth)
	if err != nil {
		return nil, err
	}

	user, password, ok := strings.Cut(both, ":")
	if !ok {
		return nil, userinput.Mistake("--basic-auth must have the form USER:PASSWORD")
	}
	if f.SASL != "" {
		return &client.Auth{Type: "sasl", Mechanism: strings.ToLower(f.SASL), Username: user, Password: password}, nil
	}
	return &client.Auth{Type: "basic", Username: user, Password: password}, nil
}

func (f *awsFlags) auth() (*client.Auth, error) {
	hasKey := f.AccessKeyID != "" && f.SecretAccessKey != ""
	if f.Region == "" || f.Service == "" || !hasKey && f.RoleARN == "" {
		return nil, userinput.Mistake("--aws-region, --aws-service, --aws-access-key-id and --aws-secret-access-key " +
			"are needed together, also to change one of them; --aws-role-arn can replace the key")
	}

	secret, err := readSecretFlag(f.SecretAccessKey)
	return &client.Auth{
		Type:            "aws",
		Region:          f.Region,
		Service:         f.Service,
		AccessKeyID:     f.AccessKeyID,
		SecretAccessKey: secret,
		RoleARN:         f.RoleARN,
		ExternalID:      f.ExternalID,
	}, err
}

func (f *oauth2Flags) auth() (a *client.Auth, err error) {
	needsSecret := f.Grant == "" && f.RefreshToken == "" && !anyGiven(f.JWT)
	switch {
	case needsSecret && (f.TokenURL == "" || f.ClientID == "" || f.ClientSecret == ""):
		return nil, userinput.Mistake("--oauth2-token-url, --oauth2-client-id and --oauth2-client-secret are needed " +
			"together, also to change one of them")
	case f.TokenURL == "":
		return nil, userinput.Mistake("--oauth2-token-url is missing; the --oauth2 flags replace all settings of the " +
			"authentication, and '***' keeps a stored secret")
	}

	a = &client.Auth{
		Type:        "oauth2",
		Grant:       f.Grant,
		TokenURL:    f.TokenURL,
		ClientID:    f.ClientID,
		Scopes:      f.Scopes,
		TokenHeader: f.TokenHeader,
		TokenPrefix: f.TokenPrefix,
	}
	if f.Grant == "" && f.RefreshToken != "" {
		a.Grant = "refresh_token"
	}
	if anyGiven(f.JWT) && f.Grant != "jwt_bearer" {
		a.CredentialsIn = "assertion"
	} else if f.InBody {
		a.CredentialsIn = "body"
	}

	a.Parameters, err = namedValues("--oauth2-parameter", f.Parameters)
	if err == nil {
		a.ClientSecret, err = readSecretFlag(f.ClientSecret)
	}
	if err == nil {
		a.RefreshToken, err = readSecretFlag(f.RefreshToken)
	}
	if err == nil && anyGiven(f.JWT) {
		a.JWT, err = f.JWT.jwt()
	}
	return a, err
}

func (f *jwtFlags) jwt() (*client.JWT, error) {
	key, err := readSecretFlag(f.Key)
	if err != nil {
		return nil, err
	}
	claims, err := namedValues("--oauth2-jwt-claim", f.Claims)
	if err != nil {
		return nil, err
	}

	object, err := json.Marshal(claims)
	return &client.JWT{PrivateKey: key, Algorithm: f.Algorithm, KeyID: f.KeyID, Claims: object}, err
}

// namedValues reads the values of a flag that has the form NAME=VALUE.
func namedValues(flag string, pairs []string) (map[string]string, error) {
	values := map[string]string{}
	for _, pair := range pairs {
		name, value, ok := strings.Cut(pair, "=")
		if !ok {
			return nil, userinput.Mistake(flag + " must have the form NAME=VALUE")
		}
		values[name] = value
	}
	return values, nil
}

// readSecretFlag returns the value of a flag, or the text of the file that it names as @FILE. Other users of the machine
// can see command lines.
func readSecretFlag(value string) (string, error) {
	path, isFile := strings.CutPrefix(value, "@")
	if !isFile {
		return value, nil
	}
	text, err := userinput.ReadText(path)
	if err != nil {
		return "", userinput.Mistake(err.Error())
	}
	return string(text), nil
}
