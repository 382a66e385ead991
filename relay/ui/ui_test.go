package ui

import (
	"bytes"
	"compress/gzip"
	"crypto/sha256"
	"encoding/hex"
	"path"
	"regexp"
	"slices"
	"strings"
	"testing"
)

func load(t *testing.T) *UI {
	t.Helper()
	u, err := New()
	if err != nil {
		t.Fatal(err)
	}
	return u
}

// assetDirectory returns the path at which the folder assets is served.
func assetDirectory(u *UI) string {
	return string(regexp.MustCompile(`/webhooks/-/\w+`).Find(u.page))
}

// namedFiles returns the paths of the files that a page refers to, each once.
func namedFiles(page []byte) (names []string) {
	for _, m := range regexp.MustCompile(`(?:href|src)="(/webhooks/-/[^"]+)"`).FindAllSubmatch(page, -1) {
		names = append(names, string(m[1]))
	}
	slices.Sort(names)
	return slices.Compact(names)
}

// Every page has a path, and every file that the page or a script refers to exists.
func TestEveryReferencedFileExists(t *testing.T) {
	u := load(t)
	for _, name := range []string{"/webhooks", "/webhooks/550e8400-e29b-41d4-a716-446655440000", "/webhooks/events/evt_1"} {
		if text, kind, tag, immutable := u.File(name); !bytes.Equal(text, u.page) || kind != "text/html; charset=utf-8" || tag == "" || immutable {
			t.Errorf("%s is %s %s %v", name, kind, tag, immutable)
		}
	}
	for _, name := range []string{"/webhooks/session", "/webhooksx", "/api/webhooks", "/webhooks/-/old/main.js"} {
		if text, _, _, _ := u.File(name); text != nil {
			t.Errorf("%s is something", name)
		}
	}
	if text, _, _, _ := u.File("/portal/default/create"); !bytes.Equal(text, u.portal) {
		t.Error("/portal/default/create is another page")
	}
	named := slices.Concat(namedFiles(u.page), namedFiles(u.portal))
	if len(named) < 10 {
		t.Fatalf("the pages name %d files", len(named))
	}
	for _, name := range named {
		if text, kind, _, immutable := u.File(name); text == nil || kind == "" || !immutable {
			t.Errorf("%s: %s %v", name, kind, immutable)
		}
	}
	imports := regexp.MustCompile(`(?:from ?|new URL\()["'](\.[^"']+\.\w+)["']`)
	loadedPages := regexp.MustCompile(`loadedPage\(\s*'([^']+)'`)
	for name, text := range u.files {
		for _, m := range imports.FindAllSubmatch(text, -1) {
			if wanted := path.Join(path.Dir(name), string(m[1])); u.files[wanted] == nil {
				t.Errorf("%s imports %s", name, m[1])
			}
		}

		for _, m := range loadedPages.FindAllSubmatch(text, -1) {
			if wanted := path.Join(assetDirectory(u), string(m[1])); u.files[wanted] == nil {
				t.Errorf("%s loads the page %s", name, m[1])
			}
		}
	}
}

// The files contain nothing that the pages' content security policy would block, nothing that could turn user text into
// markup, and no reference to another host.
func TestFilesComplyWithTheContentSecurityPolicy(t *testing.T) {
	u := load(t)
	inline := regexp.MustCompile(`(?i)<script>|<style|\son[a-z]+="|style="|innerHTML|outerHTML|insertAdjacentHTML|document\.write|\beval\(|new Function|dangerously`)
	for name, text := range u.files {
		if strings.Contains(name, "/lib/") {
			continue
		}
		if m := inline.Find(text); m != nil {
			t.Errorf("%s has %q", name, m)
		}
		if regexp.MustCompile(`(?:src|href|from|fetch\(|import)[ =(]*["'](?:https?:)?//`).Match(text) {
			t.Errorf("%s loads from another host", name)
		}
		if path.Ext(name) == ".js" && regexp.MustCompile(`<a [^>]*href="/`).Match(text) {
			t.Errorf("%s has a link without basePath", name)
		}
	}
}

// The vendored libraries are the reviewed versions.
func TestVendoredLibrariesAreUnchanged(t *testing.T) {
	u := load(t)
	dir := assetDirectory(u)
	lines := strings.Split(strings.TrimSpace(string(u.files[dir+"/lib/SHA256SUMS"])), "\n")
	for _, line := range lines {
		sum, name, _ := strings.Cut(line, "  ")
		got := sha256.Sum256(u.files[dir+"/lib/"+name])
		if hex.EncodeToString(got[:]) != sum {
			t.Errorf("%s is not as fetched: run relay/ui/fetch", name)
		}
	}
	if len(lines) != 10 {
		t.Errorf("%d libraries and licences", len(lines))
	}
}

// The files of a first visit, which the page names, stay small when compressed. The portal loads nothing that only the
// admin UI shows.
func TestCompressedSizeOfTheFirstVisit(t *testing.T) {
	u := load(t)
	checkSize(t, u, u.page, 200_000)
	checkSize(t, u, u.portal, 100_000)
	foreign := regexp.MustCompile(`/(main|plugins|cluster|audit|keys|editor|charts|uplot|codemirror)\b`)
	for _, name := range namedFiles(u.portal) {
		if foreign.MatchString(name) {
			t.Errorf("the portal loads %s", name)
		}
	}
}

func checkSize(t *testing.T, u *UI, page []byte, most int) {
	t.Helper()
	var b bytes.Buffer
	z, _ := gzip.NewWriterLevel(&b, gzip.BestSpeed)
	add := func(text []byte) {
		z.Reset(&b)
		if _, err := z.Write(text); err != nil || z.Close() != nil {
			t.Fatal(err)
		}
	}
	add(page)
	for _, name := range namedFiles(page) {
		add(u.files[name])
	}
	t.Logf("%d bytes compressed", b.Len())
	if b.Len() > most {
		t.Errorf("%d bytes", b.Len())
	}
}
