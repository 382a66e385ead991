package problems

import (
	"encoding/json"
	"strings"

	"github.com/omnisales/edgerelay/relay"
	"github.com/omnisales/edgerelay/relay/internal/api/attempts"
	"github.com/omnisales/edgerelay/relay/internal/attention"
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
	return attention.Capitalized(cause)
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
