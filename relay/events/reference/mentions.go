package reference

import (
	"bytes"
	"regexp"
	"slices"
	"unicode"
	"unicode/utf8"
)

// MentionedIn reports whether any string or number in canonical data, or one of an event's labels, is the value. An
// e-mail address also counts as a key or inside a text, as in "Ann <ann@example.com>", but not inside a longer address.
func (v Value) MentionedIn(data []byte, labels []string) bool {
	inLabel := func(label string) bool {
		text := escape(label)
		return v.equals(text) || v.isAddressIn(text)
	}
	return v.AnywhereIn(data) || v.isAddressIn(data) || slices.ContainsFunc(labels, inLabel)
}

// isAddressIn reports whether the value is one of the e-mail addresses in an escaped text.
func (v Value) isAddressIn(text []byte) bool {
	mailbox, domain, _ := bytes.Cut(v.text, []byte("@"))
	if len(mailbox) == 0 || len(domain) == 0 || bytes.IndexByte(text, '@') < 0 {
		return false
	}

	text = bytes.ToLower(text)
	for start := 0; ; start++ {
		skipped := bytes.Index(text[start:], v.text)
		if skipped < 0 {
			return false
		}

		start += skipped
		if !extendsMailbox(text[:start]) && !extendsDomain(text[start+len(v.text):]) {
			return true
		}
	}
}

// extendsMailbox reports whether the escaped text before an address makes it another address.
func extendsMailbox(before []byte) bool {
	backslashes := len(before) - len(bytes.TrimRight(before, `\`))
	if backslashes%2 == 1 { // the address would start inside an escape
		return true
	}

	before = bytes.TrimRight(before, "'&") // they count only after a letter, as in o'neil
	if finalEscape.Match(before[max(0, len(before)-len(`\u003c`)):]) {
		return false
	}

	last, _ := utf8.DecodeLastRune(before)
	return isInWord(last) || last == '.' || last == '_' || last == '+' || last == '-'
}

// finalEscape matches an escaped control character, quote or angle bracket, also in JSON that is inside a string.
var finalEscape = regexp.MustCompile(`\\([tnr]|u00([01].|2[027]|3[ce]))$`)

// extendsDomain reports whether the text after an address makes it another address. The dot of a sentence doesn't.
func extendsDomain(after []byte) bool {
	next, _ := utf8.DecodeRune(bytes.TrimLeft(bytes.TrimPrefix(after, []byte(".")), "-"))
	return isInWord(next)
}

// isInWord reports whether a character continues an address. Some scripts put no space between it and their own words.
func isInWord(r rune) bool {
	hasNoSpaces := unicode.In(r, unicode.Han, unicode.Hiragana, unicode.Katakana, unicode.Hangul, unicode.Thai)
	return !hasNoSpaces && unicode.In(r, unicode.Letter, unicode.Digit, unicode.Mark)
}
