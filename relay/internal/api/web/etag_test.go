package web

import (
	"strings"
	"testing"

	"github.com/valyala/fasthttp"

	"github.com/omnisales/edgerelay/relay"
)

func TestRefreshedTokensKeepTheTag(t *testing.T) {
	tag := func(name string, version uint64) ETag {
		auth := &relay.Auth{Login: &relay.Login{ID: "login", Version: version}}
		return WebhookTag(&relay.Webhook{Name: name, Version: version, Auth: auth})
	}

	if tag("a", 1) != tag("a", 2) || tag("a", 1) == tag("b", 2) {
		t.Error("the tag must change with the settings only")
	}
}

func FuzzIfMatch(f *testing.F) {
	for _, seed := range []string{``, `*`, `"abc"`, `W/"abd", "x-gzip"`, `,"`} {
		f.Add(seed)
	}

	f.Fuzz(func(t *testing.T, header string) {
		r := Request{RequestCtx: &fasthttp.RequestCtx{}}
		r.Header().Set("If-Match", header)

		mayMatch := strings.Contains(header, "abc") || strings.TrimSpace(header) == "*"
		if r.CheckIfMatch("") == nil || r.CheckIfMatch(`"abc"`) == nil && !mayMatch {
			t.Errorf("%q matches", header)
		}
	})
}
