package relay

import "strings"

// The names of a webhook's rules.
const (
	RuleSuccess = "success"
	RuleGiveUp  = "give_up"
)

// RuleError starts the error of an attempt that failed because of a rule, or that a rule gave up. The rule's name
// follows.
const RuleError = "rule_"

// GaveUp reports whether an attempt's error means that the rule give_up ended the delivery.
func GaveUp(err string) bool { return strings.HasPrefix(err, RuleError+RuleGiveUp) }

// Rule returns the name of the rule that decided the attempt, or "".
func (a *Attempt) Rule() string {
	switch {
	case GaveUp(a.Error):
		return RuleGiveUp
	case a.Judged:
		return RuleSuccess
	}
	return ""
}

// ReceiverUp reports whether the attempt closes a circuit breaker.
func (a *Attempt) ReceiverUp() bool {
	if a.Judged && (HTTPFault(a.StatusCode) || a.Error != "") {
		return HTTPClass(a.StatusCode).Has(ClassAccepted)
	}
	return a.State == Succeeded
}

// RuleFault returns the part of an attempt's error that says why a rule could not be evaluated.
func RuleFault(rule, reason string) string { return "the rule " + rule + " failed: " + reason }

// mayQuoteRule reports whether an attempt's error has a RuleFault.
func mayQuoteRule(err string) bool {
	return strings.Contains(err, RuleFault(RuleSuccess, "")) || strings.Contains(err, RuleFault(RuleGiveUp, ""))
}
