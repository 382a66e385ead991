package client

import (
	"context"
	"net/http"
)

// CodeUnconfirmed is the code of a request that was refused because of a risk, which the message names. See AskFirst and
// Confirmed.
const CodeUnconfirmed = "unconfirmed"

type askFirstKey struct{}

// AskFirst returns the context for a request that is refused if it would send old events to an ordered webhook.
func AskFirst(ctx context.Context) context.Context {
	return context.WithValue(ctx, askFirstKey{}, "true")
}

// Confirmed returns the context for a request whose risks the user accepts. Without it, a change is refused if it
// removes a plugin from deliveries that have not arrived yet.
func Confirmed(ctx context.Context) context.Context {
	return context.WithValue(ctx, askFirstKey{}, "false")
}

func setAskFirst(req *http.Request) {
	if value, ok := req.Context().Value(askFirstKey{}).(string); ok {
		req.Header.Set("Edgerelay-Ask-First", value)
	}
}
