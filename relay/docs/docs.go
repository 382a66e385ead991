// Package docs is the user manual: the Markdown pages of this folder, and the HTML
// that every node serves of them at /docs. README.md is the index; its headings and
// links are the navigation of all pages.
package docs

import (
	"bytes"
	"crypto/sha256"
	"embed"
	"encoding/hex"
	"fmt"
	"html/template"
	"io/fs"
	"path"
	"strings"
	"sync"
)

//go:embed *.md assets
var source embed.FS

const (
	root  = "/docs"
	index = "README.md"
)

// Manual is the manual as a node serves it. It is safe for concurrent use.
type Manual struct {
	site func() *site // renders the pages at the first call
}

// New returns the manual of this program.
func New() *Manual {
	return &Manual{sync.OnceValue(func() *site {
		s, err := newSite(source)
		if err != nil {
			panic(err) // the pages are part of the program, and a test renders them
		}
		return s
	})}
}

// File returns what is served at a path. Pages are found with and without .md, so that
// a link that was copied from a repository works too. If there is no such page, found is
// false and the text is a page that says so.
func (m *Manual) File(name string) (text []byte, mediaType, tag string, found bool) {
	s := m.site()
	f, found := s.files[strings.TrimSuffix(name, ".md")]
	if !found {
		f = s.missing
	}
	return f.text, f.mediaType, f.tag, found
}

// Search returns a page with the sections that have all words of a query.
func (m *Manual) Search(query string) (text []byte, tag string, err error) {
	s := m.site()
	f, err := s.show(view{page: searchPage, Query: query, Results: search(s.passages, query)})
	return f.text, f.tag, err
}

// site is everything that a node serves of the manual.
type site struct {
	files    map[string]file // by path
	missing  file            // for every other path
	passages []passage
	frame    *template.Template
	groups   []group
}

// show renders a page in the frame of all pages.
func (s *site) show(v view) (file, error) {
	var b bytes.Buffer
	v.Groups = s.groups
	err := s.frame.Execute(&b, v)
	return newFile(b.Bytes(), "text/html; charset=utf-8"), err
}

type file struct {
	text      []byte
	mediaType string
	tag       string // changes with the text
}

func newSite(folder fs.FS) (*site, error) {
	pages, err := readPages(folder)
	if err != nil {
		return nil, err
	}
	frame, err := template.ParseFS(folder, "assets/page.html")
	if err != nil {
		return nil, err
	}
	s := &site{files: map[string]file{}, frame: frame, groups: navigation(pages)}
	for _, p := range pages {
		s.passages = append(s.passages, passagesOf(p)...)
		if s.files[p.Path()], err = s.show(view{page: p}); err != nil {
			return nil, fmt.Errorf("%s: %w", p.File, err)
		}
	}
	if s.missing, err = s.show(view{page: missingPage}); err != nil {
		return nil, err
	}
	for name, mediaType := range map[string]string{"manual.css": "text/css; charset=utf-8", "manual.js": "text/javascript; charset=utf-8"} {
		text, err := fs.ReadFile(folder, "assets/"+name)
		if err != nil {
			return nil, err
		}
		s.files[path.Join(root, name)] = newFile(text, mediaType)
	}
	return s, nil
}

func newFile(text []byte, mediaType string) file {
	sum := sha256.Sum256(text)
	return file{text, mediaType, `W/"` + hex.EncodeToString(sum[:8]) + `"`}
}
