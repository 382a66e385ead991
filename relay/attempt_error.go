package relay

import (
	"cmp"
	"fmt"
	"slices"
)

// AttemptError says why an attempt has failed. Senders create it. Rows, the API and other nodes get its text, from
// which ParseAttemptError reads it again. The zero value means that the attempt has not failed.
type AttemptError struct {
	Code   AttemptCode
	Reason AttemptReason

	Status   int           // of the receiver, or of the server that Reason names
	Rule     string        // with AttemptRule: its name
	Plugin   string        // with AttemptPlugin: the version's Ref
	TokenURL string        // with AttemptToken; it is masked
	Cause    *AttemptError // with TokenRequestFailed

	// Detail is for people, and decides nothing. It continues the words of Reason.
	Detail string
	// QuotesRule is true if Detail may have parts of a rule, which customers must not see.
	QuotesRule bool
	// Quote is the text of a plugin, a filter, a mail server or an item's result. It may have event data. nil: none.
	Quote *string
	// Advice says how to start the nodes so that they allow the attempt. Only their operator can follow it.
	Advice string
}

// AttemptCode is the stable start of an AttemptError.
type AttemptCode string

// The values of AttemptCode.
const (
	AttemptStatus AttemptCode = "status" // the receiver has answered with an HTTP status
	AttemptSMTP   AttemptCode = "smtp"   // the mail server has refused the mail
	AttemptRule   AttemptCode = "rule"   // a rule has refused the response, or has given the delivery up
	AttemptPlugin AttemptCode = "plugin" // nothing was sent
	AttemptFilter AttemptCode = "filter" // nothing was sent
	AttemptCircle AttemptCode = "circle" // nothing was sent, because the event has MaxSteps
	AttemptToken  AttemptCode = "token"  // there is no access token

	AttemptResponse AttemptCode = "response_event" // the response can't become an event

	AttemptTimeout            AttemptCode = "timeout"
	AttemptConnectionRefused  AttemptCode = "connection_refused"
	AttemptConnectionReset    AttemptCode = "connection_reset"
	AttemptConnectionFailed   AttemptCode = "connection_failed"
	AttemptDNS                AttemptCode = "dns"
	AttemptTLS                AttemptCode = "tls"
	AttemptDestinationRefused AttemptCode = "destination_refused"
	AttemptProtocol           AttemptCode = "protocol"
	AttemptProxy              AttemptCode = "proxy"
	AttemptMail               AttemptCode = "mail"
	AttemptInternal           AttemptCode = "internal"

	// A delivery can also fail without an attempt.
	AttemptGivenUp     AttemptCode = "given_up"
	AttemptExpired     AttemptCode = "expired"
	AttemptBacklogFull AttemptCode = "backlog_full"
)

// HasKnownCode reports whether the code is one of those above, with the status or rule that belongs to it.
func (e AttemptError) HasKnownCode() bool {
	switch e.Code {
	case AttemptStatus, AttemptSMTP:
		return e.Status != 0
	case AttemptRule:
		return slices.Contains(ruleNames, e.Rule)
	case AttemptPlugin, AttemptToken, AttemptTimeout, AttemptConnectionRefused, AttemptConnectionReset,
		AttemptConnectionFailed, AttemptDNS, AttemptTLS, AttemptDestinationRefused, AttemptProtocol, AttemptProxy,
		AttemptMail, AttemptInternal, AttemptGivenUp, AttemptExpired, AttemptBacklogFull, AttemptFilter,
		AttemptResponse, AttemptCircle:
		return true
	}
	return false
}

// AttemptReason distinguishes errors that have the same code but different effects. Most errors have none.
type AttemptReason uint8

// The values of AttemptReason.
const (
	HandshakeEnded AttemptReason = 1 + iota
	ProxyAnswered
	ProxyRefusedLogin
	TokenAnswered
	TokenRequestFailed
	TokenTimedOut
	TokenNeedsLogin
	TokenAwaitsCluster
)

// Class returns the class of an attempt that got no response.
func (e AttemptError) Class() Class {
	switch e.Reason {
	case HandshakeEnded, TokenTimedOut:
		return ClassUnavailable
	case TokenRequestFailed:
		return e.Cause.Class()
	case TokenAnswered: // unless the identity provider is down, its response says nothing about the receiver
		return HTTPClass(e.Status) & ClassUnavailable
	}

	switch e.Code {
	case AttemptConnectionRefused, AttemptConnectionReset, AttemptConnectionFailed, AttemptTimeout, AttemptDNS,
		AttemptProxy:
		return ClassUnavailable
	}
	return 0
}

// GaveUp reports whether a rule has ended the delivery.
func (e AttemptError) GaveUp() bool { return e.Rule == RuleGiveUp || e.Rule == RuleItemGiveUp }

// BackedOff reports whether a rule has blamed the receiver for the response, whatever its status says.
func (e AttemptError) BackedOff() bool { return e.Rule == RuleBackOff }

// InPlugin reports whether a plugin has failed, so that nothing was sent.
func (e AttemptError) InPlugin() bool { return e.Code == AttemptPlugin }

// AtSender reports whether nothing was sent because of the tenant's plugins, filter or circle of webhooks.
func (e AttemptError) AtSender() bool {
	return e.InPlugin() || e.Code == AttemptFilter || e.Code == AttemptCircle
}

// ByPolicy reports whether the node's rules for destinations, or its egress proxy, have forbidden the connection.
func (e AttemptError) ByPolicy() bool {
	forbidden := e.Reason == ProxyAnswered && e.Status == 403
	return forbidden || e.Reason == ProxyRefusedLogin || e.Code == AttemptDestinationRefused
}

// OnlyCode returns the error without its explanation.
func (e AttemptError) OnlyCode() AttemptError {
	return AttemptError{Code: e.Code, Status: e.Status, Rule: e.Rule}
}

// WithoutQuote returns the error without anything that may have event data.
func (e AttemptError) WithoutQuote() AttemptError {
	e.Quote = nil
	return e
}

// WithoutItemResult returns the error without the receiver's result for an item of a batch.
func (e AttemptError) WithoutItemResult() AttemptError {
	if e.Code == AttemptRule {
		return e.WithoutQuote()
	}
	return e
}

// ForCustomer returns the error for the customer who owns the webhook: without the text of a plugin or filter, without
// parts of a rule or schema, and without advice to the operator.
func (e AttemptError) ForCustomer() AttemptError {
	if e.AtSender() || e.QuotesRule || e.Code == AttemptResponse {
		return e.OnlyCode() // a code selects failures, but a part of an error would not
	}

	e.Advice = ""
	return e
}

// failureTexts has the text for each code at the start of an attempt's error, and whether the details that follow the
// code add something for the reader.
var failureTexts = map[AttemptCode]struct {
	text     string
	detailed bool
}{
	AttemptCircle:             {"the webhooks form a circle", true},
	AttemptConnectionFailed:   {"the connection failed", true},
	AttemptConnectionRefused:  {"the connection was refused", false},
	AttemptConnectionReset:    {"the receiver closed the connection", false},
	AttemptDestinationRefused: {"the address is not allowed", true},
	AttemptDNS:                {"the host name was not found", true},
	AttemptFilter:             {"the filter failed", true},
	AttemptGivenUp:            {"somebody stopped its retries", false},
	AttemptExpired:            {"the retention ended before it was delivered", false},
	AttemptBacklogFull:        {"the receiver was down, and too many deliveries were waiting", false},
	AttemptInternal:           {"internal error", true},
	AttemptPlugin:             {"a plugin failed", true},
	AttemptProtocol:           {"the response was not valid HTTP", true},
	AttemptProxy:              {"the egress proxy failed", true},
	AttemptResponse:           {"the response could not become an event", true},
	AttemptTimeout:            {"the receiver did not answer in time", false},
	AttemptTLS:                {"the TLS connection failed", true},
	AttemptToken:              {"there is no access token", true},
}

// DescribeFailure returns why an attempt failed, as a part of a sentence, such as "HTTP 401".
func DescribeFailure(statusCode int, err string) string {
	e := ParseAttemptError(err)
	detail := e.Explanation()
	known, ok := failureTexts[e.Code]

	switch {
	case e.Code == AttemptStatus && detail != "" && !e.QuotesRule:
		return fmt.Sprintf("HTTP %d (%s)", e.Status, detail)
	case e.Code == AttemptStatus:
		return fmt.Sprint("HTTP ", e.Status)
	case e.Code == AttemptRule:
		return fmt.Sprintf("HTTP %d (%s)", statusCode, cmp.Or(detail, e.FullCode()))
	case ok && known.detailed && detail != "":
		return known.text + " (" + detail + ")"
	case ok:
		return known.text
	case err == "" && statusCode != 0:
		return fmt.Sprint("HTTP ", statusCode)
	}
	return err
}
