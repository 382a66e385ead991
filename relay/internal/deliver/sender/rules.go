package sender

import (
	"errors"
	"fmt"
	"net/http"
	"slices"

	"github.com/omnisales/edgerelay/relay"
	"github.com/omnisales/edgerelay/relay/events/filter"
	"github.com/omnisales/edgerelay/relay/internal/deliver/wire"
	"github.com/omnisales/edgerelay/relay/webhooks/destination"
	"github.com/omnisales/edgerelay/relay/webhooks/retry"
)

// Rules are the compiled rules of a webhook.
type Rules struct{ request, item ruleSet }

// ruleSet judges a whole request or one item of it. Only a request can have backOff.
type ruleSet struct{ success, backOff, giveUp namedRule }

type namedRule struct {
	*filter.Rule // nil: the webhook lacks this rule
	name         string
	skips2xx     bool // see skips2xx
}

// compileRules returns nil if a webhook has no rules.
func compileRules(w *relay.Webhook) (_ *Rules, err error) {
	compile := func(name, source string, with func(string) (*filter.Rule, error)) namedRule {
		if source == "" {
			return namedRule{}
		}
		rule, invalid := with(source)
		if invalid != nil {
			err = fmt.Errorf("%s %w", name, invalid)
			return namedRule{}
		}
		return namedRule{rule, name, skips2xx(rule)}
	}

	var r Rules
	r.request.success = compile(relay.RuleSuccess, w.Success, filter.CompileRule)
	r.request.backOff = compile(relay.RuleBackOff, w.BackOff, filter.CompileRule)
	r.request.giveUp = compile(relay.RuleGiveUp, w.GiveUp, filter.CompileRule)
	if w.Batch != nil {
		r.item.success = compile(relay.RuleItemSuccess, w.Batch.ItemSuccess, filter.CompileItemRule)
		r.item.giveUp = compile(relay.RuleItemGiveUp, w.Batch.ItemGiveUp, filter.CompileItemRule)
	}

	if err != nil || r == (Rules{}) {
		return nil, err
	}
	return &r, nil
}

// skips2xx reports whether a rule has the same result for every 2xx response. If that is true, as for status != 500,
// the rule is meant for failures, because otherwise no event could be delivered.
func skips2xx(rule *filter.Rule) bool {
	if !rule.StatusOnly() || rule.ReadsItem() {
		return false
	}

	first, _ := rule.Holds(&filter.Response{Status: http.StatusOK})
	for status := http.StatusCreated; status < http.StatusMultipleChoices; status++ {
		if holds, _ := rule.Holds(&filter.Response{Status: status}); holds != first {
			return false
		}
	}
	return true
}

// NeedWholeResponse reports whether a rule reads more than the status. r may be nil.
func (r *Rules) NeedWholeResponse() bool {
	return r != nil && !(r.request.statusOnly() && r.item.statusOnly())
}

func (s ruleSet) statusOnly() bool {
	return s.success.StatusOnly() && s.backOff.StatusOnly() && s.giveUp.StatusOnly()
}

// Apply decides whether a request has succeeded, and if not, whether the receiver is in trouble or the request is the
// last one. It changes the class and the error of the result.
func (r *Rules) Apply(result *Result, response *filter.Response) {
	// A rule about the whole response may match the error of one item, and would then repeat the accepted ones.
	leftToItems := r.request.success.Rule == nil && r.item.success.Rule != nil && result.Class.Has(relay.ClassAccepted)
	if !leftToItems {
		r.request.apply(result, response)
	}

	if r.JudgeItems(*result) && r.request.backOff.appliesTo(true) {
		result.backedOff, _ = r.request.backOff.Holds(response)
	}
	if result.backedOff {
		result.Class |= relay.ClassOverloaded
	}
}

// JudgeItems reports whether each item of a request has a result of its own.
func (r *Rules) JudgeItems(request Result) bool {
	return r.item != ruleSet{} && request.Class.Has(relay.ClassAccepted)
}

// ApplyToItem returns the result of the response's current item. The rule back_off decides for an item that would
// otherwise be retried.
func (r *Rules) ApplyToItem(request Result, response *filter.Response) Result {
	item := request
	item.ofItem = true
	r.item.apply(&item, response)

	if request.backedOff && !item.Class.Has(relay.ClassAccepted) && !item.Class.Has(relay.ClassFinal) {
		item.backOff(r.request.backOff, response)
	}
	return item
}

// CountedItems returns the indexes of the items that count for the receiver's health. A receiver works if it has
// accepted any item, and it gets too many if it has throttled any. throttled is -1 if there is no such item.
func CountedItems(items []Result) (counted, throttled int) {
	counted = slices.IndexFunc(items, func(item Result) bool { return item.Class.Has(relay.ClassAccepted) })
	throttled = slices.IndexFunc(items, func(item Result) bool { return item.Error.BackedOff() })
	if counted < 0 {
		counted = max(throttled, 0)
	}
	return counted, throttled
}

// Quote adds the receiver's result for the response's current item to its error, with the secrets masked. b has the
// last attempt.
func (r *Rules) Quote(item *Result, response *filter.Response, b *Buffers, m destination.Masker) {
	text := r.item.success.ItemText(response)
	if text == "" {
		text = r.item.giveUp.ItemText(response)
	}
	if text == "" {
		return
	}

	m = m.With(b.signer.requestSecrets(&relay.AttemptDetails{ResponseBody: []byte(text)}, b)...)
	item.Error.Quote = new(m.PluginText(text))
}

func (s ruleSet) apply(result *Result, response *filter.Response) {
	var successFault, backOffFault, giveUpFault error

	if rule := s.success; rule.Rule != nil {
		holds, err := rule.Holds(response)
		if holds {
			result.Class = relay.ClassAccepted | result.Class&relay.ClassOverloaded
			result.Error = relay.AttemptError{}
			return
		}

		successFault = err
		if result.Class.Has(relay.ClassAccepted) {
			result.Class = relay.ClassRejected | relay.ClassUp
			result.Error = rule.newError()
			result.unreadable, _ = errors.AsType[filter.Unreadable](err)
		}
	}
	accepted := result.Class.Has(relay.ClassAccepted) // by its status, so only without a rule for success

	if rule := s.backOff; rule.appliesTo(accepted) {
		holds, err := rule.Holds(response)
		backOffFault = err
		if holds {
			result.backOff(rule, response)
			return
		}
	}

	if rule := s.giveUp; rule.appliesTo(accepted) {
		holds, err := rule.Holds(response)
		giveUpFault = err
		if holds {
			if accepted {
				result.Class = relay.ClassRejected | relay.ClassUp
			}
			result.Class = result.Class&^relay.ClassUnavailable | relay.ClassFinal
			result.Error = rule.newError().WithNote("the rule " + rule.name + " is true")
		}
	}

	if result.Class.Has(relay.ClassAccepted) {
		return // a rule for errors often fails on a good response, which lacks the fields that it reads
	}

	if successFault != nil {
		result.Error = result.Error.WithRuleFault(s.success.name, successFault)
	} else if s.success.Rule != nil {
		result.Error = result.Error.WithNote("the rule " + s.success.name + " is false")
	}
	if backOffFault != nil {
		result.Error = result.Error.WithRuleFault(s.backOff.name, backOffFault)
	}
	if giveUpFault != nil {
		result.Error = result.Error.WithRuleFault(s.giveUp.name, giveUpFault)
	}
}

// backOff gives a result the effects of the status 503.
func (r *Result) backOff(rule namedRule, response *filter.Response) {
	r.Class = relay.HTTPClass(http.StatusServiceUnavailable)
	r.Error = rule.newError().WithNote("the rule " + rule.name + " is true")
	r.unreadable = ""

	header := http.Header{}
	response.VisitHeader(func(name, value []byte) { header.Add(string(name), string(value)) })
	r.RetryAfter = retry.RelativeRetryAfter(header.Get("Retry-After"), header.Get("Date"))
}

// appliesTo reports whether back_off or give_up is evaluated for a response.
func (r namedRule) appliesTo(accepted bool) bool { return r.Rule != nil && !(accepted && r.skips2xx) }

func (r namedRule) newError() relay.AttemptError {
	return relay.AttemptError{Code: relay.AttemptRule, Rule: r.name}
}

// Response returns the HTTP response of the last attempt for rules. It is valid until the next attempt.
func (b *Buffers) Response(rules *Rules) *filter.Response {
	r := &b.response
	response := &filter.Response{Status: r.Status, VisitHeader: r.VisitHeader}
	if !rules.NeedWholeResponse() {
		return response
	}

	text, err := r.Text()
	response.Text = text
	response.Cost = uint64(len(text)) / filter.BytesPerCost
	if err != nil {
		response.Unreadable = filter.Unreadable(err.Error())
		response.Cost = wire.MaxText / filter.BytesPerCost
	}
	return response
}
