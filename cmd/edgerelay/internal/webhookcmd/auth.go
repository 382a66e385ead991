package webhookcmd

import (
	"strings"

	"github.com/omnisales/edgerelay/relay/userinput"
	"github.com/omnisales/edgerelay/sdk/client"
)

// authFlags set how a webhook authenticates itself at its receiver.
type authFlags struct {
	BasicAuth    string   `placeholder:"USER:PASSWORD" help:"Send this user name and password (HTTP Basic). @FILE reads them from a file."`
	TokenURL     string   `name:"oauth2-token-url" placeholder:"URL" help:"Send an OAuth 2.0 access token, which this endpoint gives for the client credentials below."`
	ClientID     string   `name:"oauth2-client-id" placeholder:"ID" help:"Client id for --oauth2-token-url."`
	ClientSecret string   `name:"oauth2-client-secret" placeholder:"SECRET" help:"Client secret for --oauth2-token-url. @FILE reads it from a file."`
	Scopes       []string `name:"oauth2-scope" placeholder:"SCOPE" help:"Scope of the access token. Repeat the flag for more."`
	Parameters   []string `name:"oauth2-parameter" sep:"none" placeholder:"NAME=VALUE" help:"Parameter of the token request, such as audience=https://api.example.com/. Repeat the flag for more."`
	InBody       bool     `name:"oauth2-credentials-in-body" help:"Send the client id and secret in the body of the token request, not in a header."`
}

// auth returns the settings, or nil if no flag is given.
func (f *authFlags) auth() (*client.Auth, error) {
	oauth2 := f.TokenURL != "" || f.ClientID != "" || f.ClientSecret != "" || f.Scopes != nil || f.Parameters != nil || f.InBody
	switch {
	case f.BasicAuth != "" && oauth2:
		return nil, userinput.Mistake("--basic-auth can't be combined with --oauth2 flags")
	case f.BasicAuth != "":
		both, err := readSecretFlag(f.BasicAuth)
		if err != nil {
			return nil, err
		}
		user, password, ok := strings.Cut(both, ":")
		if !ok {
			return nil, userinput.Mistake("--basic-auth must have the form USER:PASSWORD")
		}
		return &client.Auth{Type: "basic", Username: user, Password: password}, nil
	case !oauth2:
		return nil, nil
	case f.TokenURL == "" || f.ClientID == "" || f.ClientSecret == "":
		return nil, userinput.Mistake("--oauth2-token-url, --oauth2-client-id and --oauth2-client-secret are needed together, also to change one of them")
	}
	secret, err := readSecretFlag(f.ClientSecret)
	if err != nil {
		return nil, err
	}
	a := &client.Auth{Type: "oauth2", TokenURL: f.TokenURL, ClientID: f.ClientID, ClientSecret: secret, Scopes: f.Scopes}
	if f.InBody {
		a.CredentialsIn = "body"
	}
	for _, p := range f.Parameters {
		name, value, ok := strings.Cut(p, "=")
		if !ok {
			return nil, userinput.Mistake("--oauth2-parameter must have the form NAME=VALUE")
		}
		if a.Parameters == nil {
			a.Parameters = map[string]string{}
		}
		a.Parameters[name] = value
	}
	return a, nil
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
