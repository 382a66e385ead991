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
	text                   string   // the heading and the blocks, in lower case
	isReference            bool     // the page is generated or lists changes, so it explains no task

	pageStems, headingStems, textStems []string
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

		s.text = strings.ToLower(s.Heading + "\n" + strings.Join(s.blocks, "\n"))
		s.isReference = p.Path() == "/docs/cli" || p.Path() == "/docs/changelog"
		s.pageStems = stemsOf(s.Page)
		s.headingStems = stemsOf(s.Heading)
		s.textStems = stemsOf(s.text)
		all = append(all, s)
	}
	return all
}

func plainText(markup string) string {
	return strings.Join(strings.Fields(html.UnescapeString(anyTag.ReplaceAllString(markup, ""))), " ")
}

// endings matches the English endings that a search ignores, so that "retry" finds "Retries".
const endings = `(?:ie[sd]|ing|ed|[esy])*`

var (
	wordPattern = regexp.MustCompile(`[\w-]+`)
	stemPattern = regexp.MustCompile(`^(.{3,}?)` + endings + `$`) // "key" keeps its three letters
)

// stem returns a word in lower case without its endings.
func stem(word string) string { return stemPattern.ReplaceAllString(word, "$1") }

func stemsOf(text string) (stems []string) {
	for _, word := range wordPattern.FindAllString(strings.ToLower(text), -1) {
		stems = append(stems, stem(word))
	}
	return stems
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
	for i := range passages {
		if score := passages[i].score(words); score > 0 {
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

// fillers are left out of a query that has other words, so that a question finds its answer.
var fillers = strings.Fields("a an and are can do does for how i in is it my of the to what when why with")

// wordsOf returns the different words of a query in lower case. Dashes and underscores stay, because they are parts of
// flags and names. The longest word is first, so that it is marked whole if it starts with another one.
func wordsOf(query string) (words []string) {
	for word := range strings.FieldsSeq(strings.ToLower(strings.ToValidUTF8(query, " "))) {
		if word = strings.Trim(word, "\"'`,?"); word != "" && !slices.Contains(words, word) {
			words = append(words, word)
		}
	}

	isFiller := func(word string) bool { return slices.Contains(fillers, word) }
	if others := slices.DeleteFunc(slices.Clone(words), isFiller); len(others) > 0 {
		words = others
	}

	slices.SortStableFunc(words, func(a, b string) int { return cmp.Compare(len(b), len(a)) })
	return words
}

// What a word of the query adds to the score. Each outweighs the next, so headings decide before the text does.
const (
	inHeading   = 1000
	inTitle     = 300
	fullHeading = 200 // shared by the words of the heading, so a heading without other words is best
	inText      = 5   // for each of the first five times
)

// score returns how well a passage matches, or 0 if it lacks a word. The page's title can supply words, but not all.
func (s *passage) score(words []string) (score int) {
	hasAny := false
	for _, word := range words {
		wanted := stem(word)
		count := 0
		for _, other := range s.textStems {
			if other == wanted {
				count++
			}
		}

		isInText := count > 0 || strings.Contains(s.text, word)
		isInTitle := slices.Contains(s.pageStems, wanted)
		if !isInText && !isInTitle {
			return 0
		}

		hasAny = hasAny || isInText
		score += 2 + inText*min(count, 5)
		if isInTitle {
			score += inTitle
		}
		if slices.Contains(s.headingStems, wanted) {
			score += inHeading + fullHeading/len(s.headingStems)
		}
	}

	switch {
	case !hasAny:
		return 0
	case s.isReference:
		return score * 2 / 3
	}
	return score
}

// excerpt returns the text around the first match in the block that has the most words.
func (s *passage) excerpt(words []string, pattern *regexp.Regexp) string {
	text, most := "", -1
	for _, block := range s.blocks {
		lower, count := strings.ToLower(block), 0
		for _, word := range words {
			if strings.Contains(lower, stem(word)) {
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

// anyOf returns a pattern that matches each of the words in any case, and with any ending.
func anyOf(words []string) *regexp.Regexp {
	quoted := make([]string, len(words))
	for i, word := range words {
		forms := `\b` + regexp.QuoteMeta(stem(word)) + endings + `\b`
		quoted[i] = forms + "|" + regexp.QuoteMeta(word)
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
