package destination

import (
	"net/url"
	"slices"
	"strings"
	"unicode"
	"unicode/utf8"

	"github.com/omnisales/edgerelay/relay"
)

// Mask replaces secrets in output.
const Mask = relay.Mask

// MaskURL returns a webhook's URL with its secrets masked: the query, and the path from the first segment that looks
// like a token.
func MaskURL(address string) string {
	path, query, _ := strings.Cut(address, "?")
	shown, token := splitToken(path)
	if token != "" {
		shown += Mask
	}
	if query != "" {
		shown += "?" + Mask
	}
	return shown
}

// UnmaskURL returns the given URL. If parts of it are masked, it takes them from the stored URL.
func UnmaskURL(given, stored string) (string, error) {
	path, query, hasQuery := strings.Cut(given, "?")
	storedPath, storedQuery, _ := strings.Cut(stored, "?")
	_, typed := splitURL(path)
	segments := strings.Split(typed, "/")
	if at := slices.IndexFunc(segments, isMask); at >= 0 {
		_, token := splitToken(storedPath)
		if at < len(segments)-1 {
			return "", invalid("contains " + Mask + " within its path, but it stands for the end of the stored path; send it last, or send the whole path")
		}
		if token == "" {
			return "", invalid("has a masked path (" + Mask + "), but no such path is stored; send the whole path")
		}
		path = path[:strings.LastIndexByte(path, '/')+1] + token
	}
	if parameters := strings.Split(query, "&"); slices.ContainsFunc(parameters, isMask) {
		if len(parameters) > 1 {
			return "", invalid("contains " + Mask + ", which stands for the whole stored query; send it alone, or send the whole query")
		}
		if storedQuery == "" {
			return "", invalid("has a masked query (" + Mask + "), but no query is stored; send the query itself, or leave it out")
		}
		query = storedQuery
	}
	if hasQuery {
		path += "?" + query
	}
	return path, nil
}

// isMask reports whether part is the mask, possibly in the encoding that URL libraries use.
func isMask(part string) bool {
	plain, err := url.PathUnescape(strings.TrimSuffix(part, "="))
	return err == nil && plain == Mask
}

// splitToken splits a URL without a query before the first path segment that looks like a token.
func splitToken(address string) (readable, token string) {
	origin, path := splitURL(address)
	at := len(origin)
	for segment := range strings.SplitSeq(path, "/") {
		if isToken(segment) {
			return address[:at], address[at:]
		}
		at += len(segment) + len("/")
	}
	return address, ""
}

// isToken reports whether a path segment looks like a token: it is long, and one of its words mixes letters and digits
// or is longer than natural words are.
func isToken(segment string) bool {
	if plain, err := url.PathUnescape(segment); err == nil {
		segment = plain
	}
	long := utf8.RuneCountInString(segment) >= 16
	separates := func(c rune) bool { return !unicode.IsLetter(c) && !unicode.IsDigit(c) }
	return slices.ContainsFunc(strings.FieldsFunc(segment, separates), func(word string) bool {
		n := utf8.RuneCountInString(word)
		mixed := strings.ContainsFunc(word, unicode.IsLetter) && strings.ContainsFunc(word, unicode.IsDigit)
		return n >= 20 || long && n >= 4 && mixed
	})
}
