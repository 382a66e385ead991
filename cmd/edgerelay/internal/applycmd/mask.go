package applycmd

import (
	"encoding/base64"
	"encoding/hex"
	"encoding/json"
	"index/suffixarray"
	"regexp"
	"slices"
	"strings"

	"github.com/omnisales/edgerelay/relay/events/canonical"
	"github.com/omnisales/edgerelay/relay/webhooks/destination"
	"github.com/omnisales/edgerelay/relay/webhooks/setting"
	"github.com/omnisales/edgerelay/sdk/client"
)

const (
	maskedJSON   = `"` + destination.Mask + `"`
	maskedConfig = "{" + maskedJSON + ":" + maskedJSON + "}"
)

// Lengths in bytes from which text is masked wherever it occurs. Shorter text would match by chance.
const (
	minWholeValue    = 4
	minPartWithDigit = 6
	minValueInWord   = 8 // as in destination.Masker
	minPart          = 12
)

var (
	wordPattern  = regexp.MustCompile(`[\pL\pN_]+(\.\d+)*`) // an IP address is one word
	quotedPart   = regexp.MustCompile(`(?s)\B["'].*["']`)
	tokenPattern = regexp.MustCompile(`[\w+-]{12,}`)
	// commonValue matches values such as production and 5000, which other text has by chance.
	commonValue = regexp.MustCompile(`^(\pL{1,11}|[\d.]{1,5})$`)
	// loginField matches the fields that often hold a key, although the API shows them.
	loginField = regexp.MustCompile(`^auth\.(username|client_id|access_key_id|parameters\.|jwt\.claims)`)
)

// masker keeps the values of references out of the output. The node can't do that, because it gets only the values.
// Changes are masked by their field, which also covers old and short values. Other text is searched for the values.
type masker struct {
	expanded map[string][]expansion // see variables
	long     destination.Masker
	short    []*regexp.Regexp
	parts    *suffixarray.Index // of all values, in lower case
}

func newMasker(expanded map[string][]expansion) *masker {
	var values []string
	for _, ofItem := range expanded {
		for _, e := range ofItem {
			values = append(values, searchedValues(e)...)
		}
	}
	slices.Sort(values)

	m := &masker{expanded: expanded}
	var forms []string
	for _, value := range slices.Compact(values) {
		raw := []byte(value)
		forms = append(forms, value, hex.EncodeToString(raw),
			base64.RawStdEncoding.EncodeToString(raw), base64.RawURLEncoding.EncodeToString(raw))

		if len(value) >= minWholeValue && len(value) < minValueInWord {
			literal := regexp.QuoteMeta(strings.ToValidUTF8(value, "\ufffd"))
			m.short = append(m.short, regexp.MustCompile(`(^|\b|[\W_])`+literal+`($|\b|[\W_])`))
		}
	}

	m.long = m.long.With(forms...)
	m.parts = suffixarray.New([]byte(strings.ToLower(strings.Join(forms, " "))))
	return m
}

// searchedValues returns the values of an expansion that are masked outside of its field too.
func searchedValues(e expansion) []string {
	mayBePassword := e.path == "secret" || isSecret(e.path, e.value) ||
		loginField.MatchString(e.path) || configField.MatchString(e.path)
	return slices.DeleteFunc(slices.Clone(e.secrets), func(value string) bool {
		return booleans[strings.ToLower(value)] != "" || commonValue.MatchString(value) && !mayBePassword
	})
}

// addRemovedTokens makes m mask the tokens that steps remove, because earlier files may have had references for them.
func (m *masker) addRemovedTokens(steps []client.PlanStep) {
	var tokens []string
	for _, step := range steps {
		for _, c := range step.Changes {
			if c.Old == nil || c.Field == "sample" { // samples are full of ids
				continue
			}

			for _, word := range tokenPattern.FindAllString(*c.Old, -1) {
				if looksLikeToken(word) && (c.New == nil || !strings.Contains(*c.New, word)) {
					tokens = append(tokens, word)
				}
			}
		}
	}
	m.long = m.long.With(tokens...)
}

// looksLikeToken reports whether the API would mask a word in the path of a URL.
func looksLikeToken(word string) bool { return destination.MaskURL("/"+word) != "/"+word }

// text masks the values in a text, and the words that look like a part of one.
func (m *masker) text(text string) string {
	pieces := strings.SplitAfter(text, "…") // the node cuts long values
	for i, piece := range pieces {
		pieces[i] = m.long.PluginText(piece)
	}
	text = strings.Join(pieces, "")

	for _, value := range m.short {
		text = value.ReplaceAllString(text, "${1}"+destination.Mask+"${2}")
	}
	return maskWords(text, func(word string) bool {
		unusual := len(word) >= minPart || len(word) >= minPartWithDigit && strings.ContainsAny(word, "0123456789")
		return unusual && len(m.parts.Lookup([]byte(strings.ToLower(word)), 1)) > 0
	})
}

func maskWords(text string, isSecret func(word string) bool) string {
	return wordPattern.ReplaceAllStringFunc(text, func(word string) string {
		if isSecret(word) {
			return destination.Mask
		}
		return word
	})
}

// message masks an error or warning about a field, such as webhooks[2].filter. It may quote any word of the field,
// or of the name of its item.
func (m *masker) message(field, message string) string {
	item, path, _ := strings.Cut(field, ".")
	own := m.expanded[item]
	if path != "" {
		own = append(overlapping(own, path), overlapping(own, "name")...)
	}

	var values []string
	for _, e := range own {
		values = append(values, e.secrets...)
	}
	words := wordPattern.FindAllString(strings.Join(values, " "), -1)

	message = m.text(message)
	quoted := wordPattern.FindAllString(quotedPart.FindString(message), -1)
	return maskWords(message, func(word string) bool {
		isValue := len(word) >= minWholeValue && slices.Contains(values, word)
		return isValue || slices.Contains(quoted, word) && slices.Contains(words, word)
	})
}

// overlapping returns the expansions at, below or above a path. It ignores case, as the names of headers do.
func overlapping(all []expansion, path string) (found []expansion) {
	path = strings.ToLower(dotted.Replace(path)) + "."
	for _, e := range all {
		if own := strings.ToLower(e.path) + "."; strings.HasPrefix(own, path) || strings.HasPrefix(path, own) {
			found = append(found, e)
		}
	}
	return found
}

// step returns a step as it may be printed.
func (m *masker) step(s reportedStep) reportedStep {
	own := m.expanded[s.Field]
	if name := overlapping(own, "name"); name != nil {
		s.Name = name[0].shown
	} else if s.Field == "" { // the name is a stored one
		s.Name = m.text(s.Name)
	}

	s.Changes = slices.Clone(s.Changes)
	for i, c := range s.Changes {
		inField := overlapping(own, c.Field)
		switch {
		case showsNothing(c.Old):
		case inField != nil, loginField.MatchString(c.Field): // the files may have had a reference there
			s.Changes[i].Old = new(maskedJSON)
		default:
			s.Changes[i].Old = new(m.jsonValue(*c.Old))
		}

		hasSecret := slices.ContainsFunc(inField, func(e expansion) bool { return e.secrets != nil })
		if hasSecret && !showsNothing(c.New) {
			s.Changes[i].New = new(withReferences(c, inField))
		}
	}

	s.Body = nil
	s.Field = ""
	return s
}

// jsonValue does the same as text, but keeps JSON valid.
func (m *masker) jsonValue(value string) string {
	if masked := m.text(value); json.Valid([]byte(masked)) {
		return masked
	}
	return maskedJSON
}

func showsNothing(value *string) bool {
	return value == nil || *value == maskedJSON || *value == maskedConfig || isEmpty([]byte(*value))
}

// withReferences returns the new value of a change, with references in place of their values.
func withReferences(c client.Change, inField []expansion) string {
	quote := func(s string) string { return string(canonical.AppendString(nil, s)) }

	var pairs []string
	for _, e := range inField {
		switch {
		case setting.At(e.path).Secret == setting.SecretURL:
			return quote(destination.MaskURL(e.shown))
		case e.path == dotted.Replace(c.Field):
			return quote(e.shown)
		case !strings.Contains(*c.New, quote(e.value)): // the node writes it in another form
			return maskedJSON
		}
		pairs = append(pairs, quote(e.value), quote(e.shown))
	}
	return strings.NewReplacer(pairs...).Replace(*c.New)
}

// preview masks a preview. items has the webhooks in the files that have its name.
func (m *masker) preview(p *client.Preview, items []string) {
	var own []expansion
	for _, item := range items {
		own = append(own, m.expanded[item]...)
	}
	if name := overlapping(own, "name"); name != nil {
		p.WebhookName = name[0].shown
	}

	for i := range p.Differences {
		d := &p.Differences[i]
		d.Event = m.text(d.Event)
		m.outcome(&d.Before, own)
		m.outcome(&d.After, own)
	}
}

func (m *masker) outcome(o *client.PreviewOutcome, own []expansion) {
	o.Reason = m.text(o.Reason)

	// A plugin can encode its config in any way, and the old values are not known.
	if overlapping(own, "plugins") != nil || overlapping(own, "batch.body") != nil {
		o.Request = nil
	}
	r := o.Request
	if r == nil {
		return
	}

	r.URL = m.requestURL(r.URL, overlapping(own, "url"))
	r.Headers = m.headers(r.Headers)
	if body := m.text(r.Body); body != r.Body {
		r.Body = body
		r.BodyBase64 = ""
	}
}

// headers masks the headers of a request. Previews use the new settings on both sides.
func (m *masker) headers(headers map[string]string) map[string]string {
	masked := map[string]string{}
	for name, value := range headers {
		for _, e := range m.expanded["settings"] {
			if e.path == "user_agent" && value == e.value {
				value = e.shown
			}
			if rest, ok := strings.CutPrefix(name, e.value); ok && e.path == "header_prefix" {
				name = e.shown + rest
			}
		}
		masked[name] = m.text(value)
	}
	return masked
}

// requestURL masks the URL of a request. It is the old or new one of the webhook, possibly with a plugin's path.
func (m *masker) requestURL(address string, configured []expansion) string {
	if configured == nil {
		return m.text(address)
	}

	rest, isNew := strings.CutPrefix(address, destination.MaskURL(configured[0].value))
	if !isNew || rest != "" && !strings.ContainsAny(rest[:1], "/?&") {
		return destination.Mask
	}
	return destination.MaskURL(configured[0].shown) + m.text(rest)
}
