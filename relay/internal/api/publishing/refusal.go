package publishing

import (
	"fmt"
	"slices"

	"github.com/omnisales/edgerelay/relay"
)

// passingCodes has the codes of errors after which an event may be sent again. An unknown outcome is first, because the
// other codes promise that nothing was stored.
var passingCodes = []string{
	relay.CodeOutcomeUnknown, relay.CodeInternal, relay.CodeUnavailable, relay.CodeMetaUnavailable, relay.CodeOverloaded,
}

// refusalOf returns the error of a batch without a stored event, or else nil. Duplicates count as stored.
//
// If any event may pass later, the batch gets its error, so that a sender that reads only the status sends it again.
// Otherwise the error is invalid without a field, whatever the events' codes are. It describes the whole body, and a
// reader that doesn't know the results then halves the batch until it has the message of each event.
func refusalOf(results []relay.PublishResult) *relay.Error {
	if slices.ContainsFunc(results, func(r relay.PublishResult) bool { return r.Err == nil }) {
		return nil
	}

	for _, code := range passingCodes {
		if i := slices.IndexFunc(results, func(r relay.PublishResult) bool { return r.Err.Code == code }); i >= 0 {
			return &relay.Error{Code: code, Message: messageOf(results, i), RetryAfter: results[i].Err.RetryAfter}
		}
	}
	return &relay.Error{Code: relay.CodeInvalid, Message: messageOf(results, 0)}
}

// messageOf describes a refused batch by the error of one event.
func messageOf(results []relay.PublishResult, i int) string {
	if len(results) == 1 {
		return results[i].Err.Message
	}
	return fmt.Sprintf("none of the %d events was accepted, and data has the error of each. Event %d: %s",
		len(results), i+1, results[i].Err.Message)
}

// readsOnlySuccess reports whether a request is from a client or reader before 0.7.0. Those check each result of a 202,
// but after any other status they would report one error for all events.
func readsOnlySuccess(userAgent []byte) bool {
	switch string(userAgent) {
	case "edgerelay-client-go", "edgerelay-client-python", "edgerelay-client-typescript":
		return true
	}
	return false
}
