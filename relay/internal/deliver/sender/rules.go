package sender

import (
	"fmt"
	"strings"

	"github.com/omnisales/edgerelay/relay"
	"github.com/omnisales/edgerelay/relay/filter"
	"github.com/omnisales/edgerelay/relay/internal/deliver/wire"
)

// Rules are the compiled rules of a webhook. One of them may be nil.
type Rules struct{ Success, GiveUp *filter.Rule }

// compileRules returns nil if a webhook has no rules.
func compileRules(w *relay.Webhook) (_ *Rules, err error) {
	var r Rules
	if w.Success != "" {
		if r.Success, err = filter.CompileRule(w.Success); err != nil {
			return nil, fmt.Errorf("success %w", err)
		}
	}
	if w.GiveUp != "" {
		if r.GiveUp, err = filter.CompileRule(w.GiveUp); err != nil {
			return nil, fmt.Errorf("give_up %w", err)
		}
	}
	if r == (Rules{}) {
		return nil, nil
	}
	return &r, nil
}

// NeedWholeResponse reports whether a rule reads more than the status. r may be nil.
func (r *Rules) NeedWholeResponse() bool {
	return r != nil && !(r.Success.StatusOnly() && r.GiveUp.StatusOnly())
}

// Apply decides whether an attempt has succeeded, and if not, whether it is the last one. It changes the class and the
// error of the result.
func (r *Rules) Apply(result *Result, response *filter.Response) {
	var notes []string
	holds := func(name string, rule *filter.Rule) bool {
		ok, err := rule.Holds(response)
		if err != nil {
			notes = append(notes, relay.RuleFault(name, err.Error()))
		} else if name == relay.RuleSuccess {
			notes = append(notes, "the rule success is false")
		}
		return ok
	}

	switch {
	case r.Success == nil:
	case holds(relay.RuleSuccess, r.Success):
		result.Class = relay.ClassAccepted | result.Class&relay.ClassOverloaded
		result.Error = ""
	case result.Class.Has(relay.ClassAccepted):
		result.Class = relay.ClassRejected | relay.ClassUp
		result.Error = relay.RuleError + relay.RuleSuccess
	}
	if result.Class.Has(relay.ClassAccepted) {
		return
	}

	if r.GiveUp != nil && holds(relay.RuleGiveUp, r.GiveUp) {
		result.Class = result.Class&^relay.ClassUnavailable | relay.ClassFinal
		result.Error = relay.RuleError + relay.RuleGiveUp + ": the rule give_up is true"
	}

	if _, detail, ok := strings.Cut(result.Error, ": "); ok {
		notes = append([]string{detail}, notes...)
	}
	if len(notes) > 0 {
		result.Error = result.ErrorWith(strings.Join(notes, "; "))
	}
}

// Response returns the HTTP response of the last attempt for rules. It is valid until the next attempt.
func (b *Buffers) Response() *filter.Response {
	r := &b.response
	full := len(r.Body) >= wire.MaxBody
	return &filter.Response{
		Status:      r.Status,
		VisitHeader: r.VisitHeader,
		Body:        r.Body,
		TooLong:     r.Truncated && full,
		Incomplete:  r.Truncated && !full,
	}
}
