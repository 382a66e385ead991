package docs

import (
	"io/fs"
	"net/url"
	"os"
	"path"
	"path/filepath"
	"regexp"
	"strings"
	"testing"
	"unicode/utf8"

	"github.com/yuin/goldmark/v2/ast"
	"github.com/yuin/goldmark/v2/extension"
	"github.com/yuin/goldmark/v2/parser"
)

// document is a Markdown file of the repository.
type document struct {
	text    string
	links   []string
	anchors map[string]bool
}

// readRepository reads every Markdown file, by its path in the repository.
func readRepository(t *testing.T) map[string]document {
	t.Helper()
	documents := map[string]document{}
	repository := os.DirFS("../..")
	err := fs.WalkDir(repository, ".", func(name string, d fs.DirEntry, err error) error {
		switch {
		case err != nil:
			return err
		case name == "." || name == ".github":
			return nil
		case d.IsDir() && (name == "bin" || d.Name() == "node_modules" || strings.HasPrefix(d.Name(), ".")):
			return fs.SkipDir
		case path.Ext(name) != ".md":
			return nil
		}
		text, err := fs.ReadFile(repository, name)
		documents[name] = parseDocument(text)
		return err
	})
	if err != nil || len(documents) < 10 {
		t.Fatalf("%d documents: %v", len(documents), err)
	}
	return documents
}

func parseDocument(text []byte) document {
	d := document{text: string(text), anchors: map[string]bool{}}
	used := map[string]int{}
	tree := parser.New(parser.WithExtensions(extension.NewTableParser(), extension.NewLinkifyParser())).Parse(text)
	_ = ast.Walk(tree, func(n ast.Node, entering bool) (ast.WalkStatus, error) {
		if entering {
			switch n := n.(type) {
			case *ast.Heading:
				d.anchors[slug(textOf(n, text), used)] = true
			case *ast.Link:
				d.links = append(d.links, n.Destination.Value(text))
			case *ast.Image:
				d.links = append(d.links, n.Destination.Value(text))
			case *ast.AutoLink:
				d.links = append(d.links, n.Destination.Value(text))
			}
		}
		return ast.WalkContinue, nil
	})
	return d
}

// Links lead to files and headings that exist. Other sites are not asked.
func TestLinks(t *testing.T) {
	documents := readRepository(t)
	for name, d := range documents {
		for _, link := range d.links {
			u, err := url.Parse(link)
			if err != nil || u.Scheme != "" && u.Scheme != "mailto" && u.Host == "" {
				t.Errorf("%s: %s is not a URL", name, link)
				continue
			}
			if u.Scheme != "" {
				continue
			}
			target := name
			if page, ok := strings.CutPrefix(u.Path, root+"/"); ok {
				target = path.Join("relay/docs", page+".md")
			} else if u.Path != "" {
				target = path.Join(path.Dir(name), u.Path)
			}
			if path.Dir(name) == "relay/docs" && path.Dir(target) != "relay/docs" {
				t.Errorf("%s links to %s, which a node doesn't serve", name, link)
			}
			if _, err := os.Stat(filepath.Join("../..", target)); err != nil {
				t.Errorf("%s links to %s, which doesn't exist", name, link)
			} else if u.Fragment != "" && !documents[target].anchors[u.Fragment] {
				t.Errorf("%s links to %s, but %s has no such heading", name, link, target)
			}
		}
	}
}

var address = regexp.MustCompile(`\]\([^)]*\)|https?://\S+`)

// Lines are at most 120 characters, except in tables, code and addresses of links.
func TestLineLengths(t *testing.T) {
	for name, d := range readRepository(t) {
		code := false
		for i, line := range strings.Split(d.text, "\n") {
			if strings.HasPrefix(strings.TrimSpace(line), "```") {
				code = !code
			}
			if n := utf8.RuneCountInString(address.ReplaceAllString(line, "")); n > 120 && !code && !strings.HasPrefix(line, "|") {
				t.Errorf("%s:%d has %d characters: wrap it at 120", name, i+1, n)
			}
		}
	}
}
