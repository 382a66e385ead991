package sessions

import (
	"net/url"
	"path"
	"strings"
	"testing"
)

func FuzzOwnPage(f *testing.F) {
	for _, address := range []string{
		"", "/webhooks?q=a#b", "https://a.example/webhooks", "//a.example", "@a.example", "/webhooks.a.example",
		"/webhooks/../../a", "/webhooks/%2e%2E/a", `/webhooks/..\..\a`, "/webhooks/\r\nA: b", StartPath,
	} {
		f.Add(address)
	}
	f.Fuzz(func(t *testing.T, address string) {
		u, err := url.Parse("https://example.com" + ownPage(address))
		if err != nil {
			t.Fatal(err)
		}

		opened := path.Clean(strings.ReplaceAll(u.Path, `\`, "/")) // as in a browser
		if u.Host != "example.com" || !strings.HasPrefix(opened+"/", "/webhooks/") || opened == StartPath {
			t.Errorf("%q leads to %s", address, u)
		}
	})
}
