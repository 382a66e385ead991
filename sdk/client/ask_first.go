package client

import (
	"context"
	"net/http"
)

// CodeUnconfirmed is the code of a request that was refused because of AskFirst. The message names the risk.
const CodeUnconfirmed = "unconfirmed"

type askFirstKey struct{}

// AskFirst returns the context for a request that is refused if it would send old events to an ordered webhook, or
// saved credentials to another host. Nodes before 0.5.0 refuse nothing.
func AskFirst(ctx context.Context) context.Context {
	return context.WithValue(ctx, askFirstKey{}, true)
}

func setAskFirst(req *http.Request) {
	if req.Context().Value(askFirstKey{}) != nil {
		req.Header.Set("Edgerelay-Ask-First", "true")
	}
}
