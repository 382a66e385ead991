package relay

import (
	"slices"
	"strings"
)

// The names of a webhook's rules.
const (
	RuleSuccess     = "success"
	RuleGiveUp      = "give_up"
	RuleItemSuccess = "item_success"
	RuleItemGiveUp  = "item_give_up"
)

// RuleError starts the error of an attempt that failed because of a rule, or that a rule gave up. The rule's name
// follows.
const RuleError = "rule_"

// ItemResult ends the reason in the error of an item of a batch. The receiver's result for that item follows.
const ItemResult = "; the item's result is "

// WithoutItemResult returns an attempt's error without the result of its item, which may quote event data.
func WithoutItemResult(err string) string {
	if strings.HasPrefix(err, RuleError) {
		err, _, _ = strings.Cut(err, ItemResult)
	}
	return err
}

// OmitItemResult removes the result of the item from the error.
func (o *Outcome) OmitItemResult() { o.Error = WithoutItemResult(o.Error) }

// RuleOf returns the name of the rule that has caused an attempt's error, or "".
func RuleOf(err string) string {
	code, _, _ := strings.Cut(err, ": ")
	if name, ok := strings.CutPrefix(code, RuleError); ok {
		return name
	}
	return ""
}

// GaveUp reports whether an attempt's error means that a rule ended the delivery.
func GaveUp(err string) bool {
	rule := RuleOf(err)
	return rule == RuleGiveUp || rule == RuleItemGiveUp
}

// Rule returns the name of the rule that decided the attempt, or "".
func (a *Attempt) Rule() string {
	rule := RuleOf(a.Error)
	if rule == "" && a.Judged {
		return RuleSuccess
	}
	return rule
}

// ReceiverUp reports whether the attempt closes a circuit breaker.
func (a *Attempt) ReceiverUp() bool {
	if HTTPClass(a.StatusCode).Has(ClassUp) && !strings.HasPrefix(a.Error, SMTPError) {
		return true
	}
	if a.Judged && (HTTPFault(a.StatusCode) || a.Error != "") {
		return HTTPClass(a.StatusCode).Has(ClassAccepted)
	}
	return a.State == Succeeded
}

// RuleFault returns the part of an attempt's error that says why a rule could not be evaluated.
func RuleFault(rule, reason string) string { return "the rule " + rule + " failed: " + reason }

// mayQuoteRule reports whether an attempt's error has a RuleFault.
func mayQuoteRule(err string) bool {
	rules := []string{RuleSuccess, RuleGiveUp, RuleItemSuccess, RuleItemGiveUp}
	return slices.ContainsFunc(rules, func(rule string) bool { return strings.Contains(err, RuleFault(rule, "")) })
}
