package docs

import (
	"slices"
	"strings"
	"testing"
	"testing/fstest"
)

func searchedPassages(t *testing.T) (all []passage) {
	pages, err := readPages(fstest.MapFS{
		"disk.md": {Data: []byte("# Disk\n\nRetention, retention and more retention.\n\n## Flags\n\n" +
			"| Flag | Meaning |\n| --- | --- |\n| `--dir` | Where |\n| `--retention` | How long |\n\n" +
			"### Retention of `logs`\n\nAbout a\nweek & more.\n\n## Retention\n\n```sh\nset max_in_flight <n>\n```\n")},
		"long.md": {Data: []byte("# Long\n\n" + strings.Repeat("Größe ", 100) + "needle" + strings.Repeat(" Größe", 100))},
	})
	if err != nil {
		t.Fatal(err)
	}
	for _, p := range pages {
		all = append(all, passagesOf(p)...)
	}
	return all
}

func TestSearchFindsSectionsWithAllWordsAndHeadingsFirst(t *testing.T) {
	passages := searchedPassages(t)
	for query, want := range map[string][]string{
		"RETENTION":         {"disk#retention", "disk#retention-of-logs", "disk#disk", "disk#flags"},
		"--retention":       {"disk#flags"},
		"`max_in_flight`":   {"disk#retention"},
		"week retention":    {"disk#retention-of-logs"},
		"disk week":         {"disk#retention-of-logs"},
		"disk":              {"disk#disk"},
		"<n>":               {"disk#retention"},
		"GRÖßE":             {"long#long"},
		"week needle":       nil,
		"aweek":             nil,
		"code":              nil, // only in the markup
		".*":                nil,
		"( \\ [ \xff \x00 ": nil,
		" ? ":               nil,
	} {
		var got []string
		for _, r := range search(passages, query).Best {
			got = append(got, strings.TrimPrefix(r.Address, "/docs/"))
		}
		if !slices.Equal(got, want) {
			t.Errorf("%q finds %v, want %v", query, got, want)
		}
	}
}

func TestOrdinaryQueriesFindTheirPageFirst(t *testing.T) {
	pages, err := readPages(source)
	if err != nil {
		t.Fatal(err)
	}
	var passages []passage
	for _, p := range pages {
		passages = append(passages, passagesOf(p)...)
	}

	for query, want := range map[string]string{
		"retry":                        "retries",
		"how do I verify a signature?": "receiving",
		"backup":                       "backups",
		"rate limit":                   "retries",
		"resend failed":                "failures",
		"filter":                       "webhooks",
		"api key":                      "tenants",
		"plugin":                       "plugins",
		"port":                         "security",
		"install":                      "installing",
		"shopify":                      "inbound",
		"upgrade":                      "upgrading",
	} {
		if got := search(passages, query).Best[0].Address; !strings.HasPrefix(got, "/docs/"+want+"#") {
			t.Errorf("%q finds %s first, want the page %s", query, got, want)
		}
	}
}

func TestExcerptsHaveTheWordsMarked(t *testing.T) {
	passages := searchedPassages(t)
	for query, want := range map[string]string{
		"--retention long": "[--retention] · How [long]",
		"what are weeks?":  "About a [week] & more.",
		"& wee week":       "About a [week] [&] more.",
		"needle":           "…" + strings.Repeat(" Größe", 8) + " [needle]" + strings.Repeat(" Größe", 21) + " …",
	} {
		got := ""
		for _, s := range search(passages, query).Best[0].Excerpt {
			if s.IsMarked {
				s.Text = "[" + s.Text + "]"
			}
			got += s.Text
		}
		if got != want {
			t.Errorf("%q has the excerpt %q, want %q", query, got, want)
		}
	}
}

func TestPageOfResults(t *testing.T) {
	m := New()
	for query, want := range map[string]string{
		"max_in_flight":       "<mark>max_in_flight</mark>",
		"changing the secret": `<a href="/docs/receiving#changing-the-secret">`,
		"e":                   "The best 30 of",
		`"><script>x`:         `value="&#34;&gt;&lt;script&gt;x"`,
	} {
		text, _, err := m.Search(query)
		page := string(text)
		if err != nil || !strings.Contains(page, want) || strings.Contains(page, "<script>") {
			t.Errorf("%q: %v, want %s in\n%s", query, err, want, page)
		}
		if n := strings.Count(page, "<h2><a "); n > maxResults {
			t.Errorf("%q: %d results", query, n)
		}
	}
}
