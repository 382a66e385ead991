package web

import (
	"strings"

	"github.com/omnisales/edgerelay/relay"
)

const (
	headerAskFirst  = "Edgerelay-Ask-First"
	codeUnconfirmed = "unconfirmed"
)

// AskFirst returns an error with the risks of a request, if there are any and the client wants to ask its user about
// them. The client then repeats the request without the header. A handler calls AskFirst before it changes anything.
func (r *Request) AskFirst(risks []relay.Warning) error {
	switch value := string(r.Header().Peek(headerAskFirst)); {
	case value != "" && value != "true" && value != "false":
		return relay.Invalid(headerAskFirst, "must be true or false")
	case value != "true" || len(risks) == 0:
		return nil
	}

	var messages []string
	for _, risk := range risks {
		messages = append(messages, risk.Message)
	}
	return &relay.Error{Code: codeUnconfirmed, Message: strings.Join(messages, ". Also, ")}
}
