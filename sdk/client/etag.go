package client

import (
	"context"
	"net/http"
)

// CodePreconditionFailed is the code of a change that was refused because of IfMatch.
const CodePreconditionFailed = "precondition_failed"

type ifMatchKey struct{}

// IfMatch returns the context for a change or deletion that succeeds only if the resource still has an Answer's ETag.
// An empty tag sets no condition.
//
// If a response is lost, the client's retry can fail with CodePreconditionFailed although the change was made. Read the
// resource again to find out.
func IfMatch(ctx context.Context, etag string) context.Context {
	return context.WithValue(ctx, ifMatchKey{}, etag)
}

func setIfMatch(req *http.Request) {
	if etag, _ := req.Context().Value(ifMatchKey{}).(string); etag != "" && req.Method != http.MethodGet {
		req.Header.Set("If-Match", etag)
	}
}
