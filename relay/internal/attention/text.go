package attention

import (
	"fmt"
	"strings"
	"time"
	"unicode/utf8"

	"github.com/omnisales/edgerelay/relay"
)

// Sentence returns a text that begins with a capital letter and ends with a full stop.
func Sentence(text string) string {
	text = Capitalized(strings.TrimSpace(text))
	if strings.HasSuffix(text, ".") || strings.HasSuffix(text, "!") || strings.HasSuffix(text, "?") {
		return text
	}
	return text + "."
}

// Capitalized returns a text with a capital first letter.
func Capitalized(text string) string {
	_, size := utf8.DecodeRuneInString(text)
	return strings.ToUpper(text[:size]) + text[size:]
}

func uncapitalized(text string) string { return strings.ToLower(text[:1]) + text[1:] }

// WithCause returns how an attempt failed, to follow the word "failed".
func WithCause(a *relay.Attempt) string {
	cause := relay.DescribeFailure(a.StatusCode, a.Error)
	code := relay.ParseAttemptError(a.Error).Code
	if code == relay.AttemptStatus || code == relay.AttemptRule || code == "" && a.StatusCode != 0 {
		return " with " + cause
	}
	return ": " + cause
}

// Counted returns a number with the words that fit it.
func Counted(n int, one, many string) string {
	if n == 1 {
		return "1 " + one
	}
	return fmt.Sprint(n, " ", many)
}

func eventsWere(n int) string { return Counted(n, "event was", "events were") }

// TimeInText formats a time (unix ms) for a sentence.
func TimeInText(ms int64) string { return relay.FormatTime(time.UnixMilli(ms).Unix()) }

// DescribeUnsent returns a sentence about the unsent events of a webhook, or "" if there are none.
func DescribeUnsent(u relay.Unsent) string {
	if u.Count == 0 {
		return ""
	}
	return eventsWere(u.Count) + " skipped while the webhook was switched off."
}
