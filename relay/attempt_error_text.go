package relay

import (
	"slices"
	"strconv"
	"strings"
)

// This file writes and reads the text of an AttemptError. Its words are a stored format and must not change, because
// rows and nodes of all releases have them.

const (
	beforeItemResult = "; the item's result is "
	beforeAdvice     = "; to allow it, start edgerelay "
)

var reasonTexts = [...]struct {
	code      AttemptCode
	words     string
	hasStatus bool // three digits follow
}{
	HandshakeEnded:     {AttemptTLS, "the peer ended the connection", false},
	ProxyAnswered:      {AttemptProxy, "the egress proxy answered ", true},
	ProxyRefusedLogin:  {AttemptProxy, "the egress proxy refuses the credentials", false},
	TokenAnswered:      {AttemptToken, "answered ", true},
	TokenRequestFailed: {AttemptToken, "failed: ", false},
	TokenTimedOut:      {AttemptToken, "did not answer in time", false},
	TokenNeedsLogin:    {AttemptToken, "needs a new login", false},
	TokenAwaitsCluster: {AttemptToken, "can't be used until the cluster has stored the current refresh token", false},
}

func beforeRuleFault(rule string) string { return "the rule " + rule + " failed: " }

// String returns the text of the error, or "" for the zero value.
func (e AttemptError) String() string {
	explanation := e.Explanation()
	if explanation == "" && e.Quote == nil {
		return e.FullCode()
	}
	return e.FullCode() + ": " + explanation
}

// FullCode returns the code as users see it, such as timeout, status_500 or rule_success.
func (e AttemptError) FullCode() string {
	switch {
	case e.Rule != "":
		return string(e.Code) + "_" + e.Rule
	case e.Status != 0 && (e.Code == AttemptStatus || e.Code == AttemptSMTP):
		return string(e.Code) + "_" + strconv.Itoa(e.Status)
	}
	return string(e.Code)
}

// Explanation returns the text that follows the code.
func (e AttemptError) Explanation() string {
	text := e.Plugin
	if e.TokenURL != "" {
		text += e.TokenURL + " "
	}

	text += reasonTexts[e.Reason].words
	if reasonTexts[e.Reason].hasStatus {
		text += strconv.Itoa(e.Status)
	}
	if e.Cause != nil {
		text += e.Cause.String()
	}

	text += e.Detail
	if e.Advice != "" {
		text += beforeAdvice + e.Advice
	}
	if e.Quote != nil {
		separator, _ := e.beforeQuote()
		text += separator + *e.Quote
	}
	return text
}

// beforeQuote returns the separator of a quote, and whether an error with this code can have one.
func (e AttemptError) beforeQuote() (separator string, ok bool) {
	switch e.Code {
	case AttemptPlugin, AttemptResponse:
		return ": ", true
	case AttemptRule:
		return beforeItemResult, true
	}
	return "", e.Code == AttemptSMTP || e.Code == AttemptFilter
}

// WithNote returns the error with a further detail at its end.
func (e AttemptError) WithNote(note string) AttemptError {
	switch {
	case e.Quote != nil: // nothing marks the end of a quote
		e.Quote = new(*e.Quote + "; " + note)
	case e.Explanation() == "":
		e.Detail = note
	default:
		e.Detail += "; " + note
	}
	return e
}

// WithRuleFault returns the error with a note that a rule could not be evaluated.
func (e AttemptError) WithRuleFault(rule string, fault error) AttemptError {
	e.QuotesRule = true
	return e.WithNote(beforeRuleFault(rule) + fault.Error())
}

// ParseAttemptError reads the result of AttemptError.String. It accepts any text, and keeps an unknown code.
func ParseAttemptError(text string) AttemptError {
	code, rest, explained := strings.Cut(text, ": ")
	e := parseCode(code)
	if !explained {
		return e
	}

	e.QuotesRule = slices.ContainsFunc(ruleNames, func(rule string) bool {
		return strings.Contains(rest, beforeRuleFault(rule))
	})
	if separator, mayQuote := e.beforeQuote(); mayQuote {
		if before, quote, found := strings.Cut(rest, separator); found {
			rest = before
			e.Quote = new(quote)
		}
	}
	if e.Code == AttemptPlugin {
		e.Plugin = rest
		return e
	}

	if before, advice, _ := strings.Cut(rest, beforeAdvice); advice != "" {
		rest = before
		e.Advice = advice
	}
	if url, after, found := strings.Cut(rest, " "); e.Code == AttemptToken && found && url != "" {
		rest = after
		e.TokenURL = url
	}
	e.parseReason(rest)
	return e
}

func parseCode(text string) AttemptError {
	start, end, _ := strings.Cut(text, "_")

	switch code := AttemptCode(start); code {
	case AttemptRule:
		if end != "" {
			return AttemptError{Code: code, Rule: end}
		}
	case AttemptStatus, AttemptSMTP:
		if status, rest := cutStatus(end); status != 0 && rest == "" {
			return AttemptError{Code: code, Status: status}
		}
	}
	return AttemptError{Code: AttemptCode(text)}
}

// parseReason sets Reason, what belongs to it, and Detail.
func (e *AttemptError) parseReason(text string) {
	e.Detail = text

	for reason, t := range reasonTexts {
		rest, found := strings.CutPrefix(text, t.words)
		if !found || t.code != e.Code {
			continue
		}

		if t.hasStatus {
			e.Status, rest = cutStatus(rest)
			if e.Status == 0 {
				return
			}
		}
		if AttemptReason(reason) == TokenRequestFailed {
			// A token request needs no token. Users' filters are parsed too, and must not nest without a limit.
			if strings.HasPrefix(rest, string(AttemptToken)) {
				return
			}
			e.Cause = new(ParseAttemptError(rest))
			rest = ""
		}

		e.Reason = AttemptReason(reason)
		e.Detail = rest
		return
	}
}

// cutStatus returns the number of three digits with which a text starts, or 0.
func cutStatus(text string) (status int, rest string) {
	status, _ = strconv.Atoi(text[:min(3, len(text))])
	if status < 100 {
		return 0, text
	}
	return status, text[3:]
}

// MarshalText implements encoding.TextMarshaler.
func (e AttemptError) MarshalText() ([]byte, error) { return []byte(e.String()), nil }

// UnmarshalText implements encoding.TextUnmarshaler.
func (e *AttemptError) UnmarshalText(text []byte) error {
	*e = ParseAttemptError(string(text))
	return nil
}
