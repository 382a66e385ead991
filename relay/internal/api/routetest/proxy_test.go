package routetest_test

import (
	"strings"
	"testing"

	"github.com/omnisales/edgerelay/relay/server/servertest"
)

func TestLinksBeginWithThePathOfThePublicURL(t *testing.T) {
	servertest.Run(t, func(t *testing.T) {
		n := servertest.Start(t, "--public-url", "https://example.com/hooks/")
		for path, want := range map[string]string{
			"":                        "/hooks/webhooks/overview",
			"/docs/":                  "/hooks/docs",
			"/docs/missing":           `<a href="/hooks/docs">`,
			"/docs?q=a+href%3D%22/b":  `value="a href=&#34;/b"`, // text is not a link
			"/api/openapi.json":       `"servers":[{"url":"/hooks"`,
			"/portal/default/help?a=": `src="/hooks/webhooks/-/`,
		} {
			for _, target := range []string{path, "/hooks" + path} {
				if resp, text := n.Fetch(t, "GET", target, ""); !strings.Contains(resp.Header.Get("Location")+text, want) {
					t.Errorf("%s lacks %s: %d %.300s", target, want, resp.StatusCode, text)
				}
			}
		}
		page, _ := servertest.Start(t).Fetch(t, "GET", "/docs", "")
		if resp, _ := n.Fetch(t, "GET", "/docs", "", "If-None-Match: "+page.Header.Get("ETag")); resp.StatusCode != 200 {
			t.Errorf("a page that was cached without the path is still valid: %d", resp.StatusCode)
		}
	})
}

func TestSigningOutAlsoEndsASessionFromBeforeThePath(t *testing.T) {
	servertest.Run(t, func(t *testing.T) {
		n := servertest.Start(t, "--public-url", "https://example.com/hooks")
		resp, _ := n.Fetch(t, "DELETE", "/hooks/webhooks/session", "")
		if c := resp.Cookies(); len(c) != 2 || c[0].Path != "/hooks/" || c[1].Path != "/" || c[1].MaxAge >= 0 {
			t.Errorf("cookies: %v", c)
		}
	})
}
