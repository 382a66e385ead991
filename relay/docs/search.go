package docs

import (
	"cmp"
	"html"
	"regexp"
	"slices"
	"strings"
)

const (
	maxResults    = 30
	excerptBytes  = 240
	excerptBefore = 60 // bytes before the first match
)

// passage is a heading of any level with the text up to the next heading.
type passage struct {
	Page, Heading, Address string
	blocks                 []string // paragraphs, items of lists, rows of tables and code blocks
	// In lower case:
	page, heading, text string
}

var (
	headingElement = regexp.MustCompile(`(?s)<h\d id="([^"]*)">(.*?)(?:<a [^>]*class="anchor">#</a>)?</h\d>`)
	blockEnd       = regexp.MustCompile(`</(?:p|li|tr|pre)>`)
	anyTag         = regexp.MustCompile(`<[^>]*>`)
)

// passagesOf splits a page at its headings. It reads the HTML, so the search finds exactly what the page shows.
func passagesOf(p *page) (all []passage) {
	texts := headingElement.Split(string(p.Body), -1)
	for i, h := range headingElement.FindAllStringSubmatch(string(p.Body), -1) {
		s := passage{Page: p.Title, Heading: plainText(h[2]), Address: p.Path() + "#" + h[1]}
		for _, block := range blockEnd.Split(strings.ReplaceAll(texts[i+1], "</td>\n<td", " · <td"), -1) {
			s.blocks = append(s.blocks, plainText(block))
		}
		s.page, s.heading = strings.ToLower(s.Page), strings.ToLower(s.Heading)
		s.text = strings.ToLower(strings.Join(s.blocks, "\n"))
		all = append(all, s)
	}
	return all
}

func plainText(markup string) string {
	return strings.Join(strings.Fields(html.UnescapeString(anyTag.ReplaceAllString(markup, ""))), " ")
}

// results is what the template shows of a search.
type results struct {
	Total int
	Best  []result
}

type result struct {
	*passage
	Title, Excerpt []span
	score          int
}

// span is a part of a text. The template escapes it.
type span struct {
	Text     string
	IsMarked bool
}

// search returns the passages that have all words of a query, the best first.
func search(passages []passage, query string) *results {
	words, found := wordsOf(query), []result{}
	phrase := strings.ToLower(strings.Join(strings.Fields(query), " "))
	for i := range passages {
		if score := passages[i].score(words, phrase); score > 0 {
			found = append(found, result{passage: &passages[i], score: score})
		}
	}
	slices.SortStableFunc(found, func(a, b result) int { return cmp.Compare(b.score, a.score) })
	best, pattern := found[:min(len(found), maxResults)], anyOf(words)
	for i, r := range best {
		best[i].Title, best[i].Excerpt = mark(r.Heading, pattern), mark(r.excerpt(words, pattern), pattern)
	}
	return &results{len(found), best}
}

// wordsOf returns the different words of a query in lower case. Dashes and underscores stay, because they are parts of
// flags and names. The longest word is first, so that it is marked whole if it starts with another one.
func wordsOf(query string) (words []string) {
	for word := range strings.FieldsSeq(strings.ToLower(strings.ToValidUTF8(query, " "))) {
		if word = strings.Trim(word, "\"'`,?"); word != "" && !slices.Contains(words, word) {
			words = append(words, word)
		}
	}
	slices.SortStableFunc(words, func(a, b string) int { return cmp.Compare(len(b), len(a)) })
	return words
}

// score returns how well a passage matches, or 0 if it lacks a word. The page's title can supply words, but not all.
func (s *passage) score(words []string, phrase string) (score int) {
	inTitle := 0
	for _, word := range words {
		count, isInTitle := min(strings.Count(s.text, word), 5), strings.Contains(s.page, word)
		if strings.Contains(s.heading, word) {
			count += 1000
		}
		if isInTitle {
			inTitle++
		} else if count == 0 {
			return 0
		}
		score += count
	}
	switch {
	case score == 0:
		return 0
	case s.heading == phrase:
		score += 100
	case strings.Contains(s.text, phrase):
		score += 10
	}
	return score + 5*inTitle
}

// excerpt returns the text around the first match in the block that has the most words.
func (s *passage) excerpt(words []string, pattern *regexp.Regexp) string {
	text, most := "", -1
	for _, block := range s.blocks {
		lower, count := strings.ToLower(block), 0
		for _, word := range words {
			if strings.Contains(lower, word) {
				count++
			}
		}
		if count > most && block != "" {
			text, most = block, count
		}
	}
	if at := pattern.FindStringIndex(text); at != nil && at[0] > excerptBefore && len(text) > excerptBytes {
		if space := strings.LastIndexByte(text[:at[0]-excerptBefore], ' '); space > 0 {
			text = "…" + text[space:]
		}
	}
	if len(text) > excerptBytes {
		if space := strings.IndexByte(text[excerptBytes:], ' '); space >= 0 {
			text = text[:excerptBytes+space] + " …"
		}
	}
	return text
}

// anyOf returns a pattern that matches each of the words in any case.
func anyOf(words []string) *regexp.Regexp {
	quoted := make([]string, len(words))
	for i, word := range words {
		quoted[i] = regexp.QuoteMeta(word)
	}
	return regexp.MustCompile("(?i)" + strings.Join(quoted, "|"))
}

// mark splits a text into the matches of a pattern and the parts between them.
func mark(text string, pattern *regexp.Regexp) (spans []span) {
	end := 0
	for _, at := range pattern.FindAllStringIndex(text, -1) {
		spans = append(spans, span{text[end:at[0]], false}, span{text[at[0]:at[1]], true})
		end = at[1]
	}
	return append(spans, span{text[end:], false})
}
