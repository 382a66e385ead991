package clustercmd

import (
	"testing"

	"github.com/omnisales/edgerelay/sdk/client"
)

func TestChecklistAcceptsHTTPSAtTheNodesOrAtAProxy(t *testing.T) {
	plain := client.Node{ID: "a", Settings: map[string]string{"public-url": "https://example.com"}}
	secure := client.Node{ID: "b", Settings: plain.Settings, Certificates: []client.Certificate{{Name: "api"}}}

	for name, c := range map[string]struct {
		server string
		nodes  []client.Node
		passes bool
	}{
		"at the nodes":         {"https://b", []client.Node{secure}, true},
		"at a proxy":           {"https://example.com", []client.Node{plain}, true},
		"only in a setting":    {"http://a", []client.Node{plain}, false},
		"one node is left out": {"https://b", []client.Node{plain, secure}, false},
		"no public address":    {"https://example.com", []client.Node{{ID: "c"}}, false},
	} {
		in := installation{cluster: &client.Cluster{Nodes: c.nodes}, servers: []string{c.server}}
		if missing := in.checkHTTPS(); (missing == "") != c.passes {
			t.Errorf("%s: %q", name, missing)
		}
	}
}

func TestChecklistWantsASignInAtTheProvider(t *testing.T) {
	node := client.Node{ID: "a", Settings: map[string]string{"oidc-issuer": "https://login.example.com"}}

	for _, signedIn := range []bool{false, true} {
		in := installation{cluster: &client.Cluster{Nodes: []client.Node{node}}, personSignedIn: signedIn}
		if missing := in.checkSignIn(); (missing == "") != signedIn {
			t.Errorf("signed in %v: %q", signedIn, missing)
		}
	}
}
