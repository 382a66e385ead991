package problems

import (
	"encoding/json"
	"strings"
	"unicode/utf8"

	"github.com/omnisales/edgerelay/relay"
	"github.com/omnisales/edgerelay/relay/internal/api/attempts"
)

// maxCause is the length of a response's first line in the cause of a problem, in characters.
const maxCause = 120

// causeOf returns why an attempt failed, with the start of the response: "HTTP 401: Invalid signature".
func causeOf(statusCode int, err string, excerpt *string) string {
	cause := relay.DescribeFailure(statusCode, err)
	if excerpt != nil {
		if text := attempts.FirstCharacters(errorText(*excerpt), maxCause); text != "" {
			cause += ": " + text
		}
	}
	return capitalized(cause)
}

// errorText returns what a response says about an error: a common field of a JSON object, or else its first line. It
// returns "" for a web page, whose first line says nothing.
func errorText(response string) string {
	var object map[string]any
	if json.Unmarshal([]byte(response), &object) == nil {
		for _, name := range []string{"message", "detail", "error_description", "error", "title"} {
			value := object[name]
			if inner, ok := value.(map[string]any); ok {
				value = inner["message"]
			}
			if text, ok := value.(string); ok && text != "" {
				response = text
				break
			}
		}
	}
	if strings.HasPrefix(response, "<") {
		return ""
	}
	line, _, _ := strings.Cut(response, "\n")
	return strings.TrimSpace(line)
}

func capitalized(text string) string {
	_, size := utf8.DecodeRuneInString(text)
	return strings.ToUpper(text[:size]) + text[size:]
}

// WithCause returns how an attempt failed, to follow the word "failed".
func WithCause(a *relay.Attempt) string {
	cause := relay.DescribeFailure(a.StatusCode, a.Error)
	code := relay.ParseAttemptError(a.Error).Code
	if code == relay.AttemptStatus || code == relay.AttemptRule || code == "" && a.StatusCode != 0 {
		return " with " + cause
	}
	return ": " + cause
}
