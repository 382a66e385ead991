package cli

import (
	"encoding/json"
	"errors"
	"fmt"
	"strings"

	"github.com/omnisales/edgerelay/relay/input/userinput"
)

// ReadJSONFlag returns the JSON that a flag names: the value itself, a file (@file), or standard input (-).
func ReadJSONFlag(value string) (json.RawMessage, error) {
	path, isFile := strings.CutPrefix(value, "@")
	if isFile || value == "-" {
		path, err := FindPath(path)
		if err != nil {
			return nil, userinput.Mistake(err.Error())
		}
		return ReadJSON(path)
	}
	b := userinput.Trim([]byte(value))
	if e, ok := errors.AsType[*userinput.SyntaxError](userinput.CheckJSON(b)); ok {
		return nil, userinput.Mistake(fmt.Sprintf("%.40q is not JSON: it %s. Put JSON in single quotes, or give it as @file, or as - for stdin", b, e.Message))
	}
	return b, nil
}

// ReadOptionalJSON does the same as ReadJSONFlag for a flag that may be missing.
func ReadOptionalJSON(value string) (json.RawMessage, error) {
	if value == "" {
		return nil, nil
	}
	return ReadJSONFlag(value)
}

// ReadJSON reads a file that contains one JSON value.
func ReadJSON(path string) (json.RawMessage, error) {
	b, err := userinput.ReadText(path)
	if err != nil {
		return nil, userinput.Mistake(err.Error())
	}
	if err := userinput.CheckJSON(b); err != nil {
		return nil, userinput.Mistake(userinput.Name(path) + " is not JSON: " + err.Error())
	}
	return b, nil
}
