package web

import (
	"cmp"
	"strings"

	"github.com/omnisales/edgerelay/relay"
)

const (
	headerAskFirst  = "Edgerelay-Ask-First"
	codeUnconfirmed = "unconfirmed"
)

// AskFirst returns an error with the risks of a request, if there are any and the client wants to ask its user about
// them. The client then repeats the request with the value false. A handler calls AskFirst before it changes anything.
func (r *Request) AskFirst(risks []relay.Warning) error { return r.refuseIf(risks, "false") }

// RequireConsent is AskFirst for risks that a client must accept explicitly, with the value false in the header.
func (r *Request) RequireConsent(risks []relay.Warning) error {
	err := r.refuseIf(risks, "true")
	if e, ok := relay.AsError(err); ok && len(r.Header().Peek(headerAskFirst)) == 0 {
		e.Message += ". To do so anyway, repeat the request with the header " + headerAskFirst + ": false"
	}
	return err
}

// refuseIf returns an error with the risks if the header is true. byDefault is its value if it is missing.
func (r *Request) refuseIf(risks []relay.Warning, byDefault string) error {
	switch value := cmp.Or(string(r.Header().Peek(headerAskFirst)), byDefault); {
	case value != "true" && value != "false":
		return relay.Invalid(headerAskFirst, "must be true or false")
	case value == "false" || len(risks) == 0:
		return nil
	}

	var messages []string
	for _, risk := range risks {
		messages = append(messages, risk.Message)
	}
	return &relay.Error{Code: codeUnconfirmed, Message: strings.Join(messages, ". Also, ")}
}
