package cli

import (
	"strings"

	"github.com/omnisales/edgerelay/relay"
	"github.com/omnisales/edgerelay/sdk/client"
)

// This file knows errors of older nodes by their messages. Those versions are released, so the messages can't change.

// ReasonOf returns the reason of an error, also if it is from a node before 0.6.0, which sends none.
func ReasonOf(e *client.Error) string {
	switch {
	case e.Reason != "":
		return e.Reason
	case e.Code == relay.CodeNotFound && strings.HasPrefix(e.Message, "no such route; "):
		return relay.ReasonNoRoute
	case e.Code == relay.CodeInvalid && strings.HasSuffix(e.Message, "fewer events in a batch or simplify the schema"):
		return relay.ReasonBatchTooCostly
	}
	return ""
}

// IsNewerField reports whether a request was refused because the node is older than one of its fields.
func IsNewerField(e *client.Error, field string) bool {
	return e.Field == field && strings.Contains(e.Message, "unknown field")
}
