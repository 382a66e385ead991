package api

import (
	"slices"
	"strings"
	"testing"
)

// With any valid base path, each route is reached both with and without it.
func FuzzBasePath(f *testing.F) {
	for _, path := range []string{
		"/hooks/", "/a/b.c", "/webhooks", "/webhooks/session", "/webhooks/webhooks", "/tools/api", "/web", "/ap",
		"/api", "/docs", "/metrics", `/a"b`, "/a;b", "/a%2Fb", "//a.example", "/a/..",
	} {
		f.Add(path)
	}
	all := slices.Concat(routes(&Options{}, &resources{}), sessionRoutes(&resources{}), []route{{path: "/"}, {path: uiPath}, {path: "/portal/a"}})
	f.Fuzz(func(t *testing.T, path string) {
		base, ok := BasePath("https://example.com" + path)
		if !ok {
			return
		}
		if strings.ContainsAny(base, "\"'<>&;%\\ \r\n") || strings.Contains(base, "//") || strings.Contains(base, "/.") {
			t.Fatalf("%q is accepted", base)
		}
		for _, r := range all {
			want := r.path + "?q=/api"
			for _, target := range []string{want, base + want} {
				if got := withoutBasePath(target, base); got != want {
					t.Errorf("with the base path %s, %s becomes %s", base, target, got)
				}
			}
		}
	})
}
