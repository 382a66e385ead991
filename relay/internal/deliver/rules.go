package deliver

import (
	"strings"
	"time"

	"github.com/omnisales/edgerelay/relay"
	"github.com/omnisales/edgerelay/relay/filter"
	"github.com/omnisales/edgerelay/relay/internal/deliver/sender"
)

// judge applies the rules of a webhook to the response of an attempt that started at a time, and changes the result.
func (w *worker) judge(r *sender.Result, dl *delivery, rules *sender.Rules, started time.Time) {
	if dl.lane != nil { // a test has none
		dl.lane.endpoint.judging.Lock()
		defer dl.lane.endpoint.judging.Unlock()
	}
	applyRules(r, rules, w.buffers.Response())
	if rules.NeedWholeResponse() { // the time for the body counts, because the attempt holds its slots meanwhile
		r.Duration = max(r.Duration, w.engine.opt.Now().Sub(started))
	}
}

// applyRules decides whether an attempt has succeeded, and if not, whether it is the last one.
func applyRules(r *sender.Result, rules *sender.Rules, response *filter.Response) {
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
	case rules.Success == nil:
	case holds(relay.RuleSuccess, rules.Success):
		r.Class, r.Error = relay.ClassAccepted|r.Class&relay.ClassOverloaded, ""
	case r.Class.Has(relay.ClassAccepted):
		r.Class, r.Error = relay.ClassRejected|relay.ClassUp, relay.RuleError+relay.RuleSuccess
	}
	if r.Class.Has(relay.ClassAccepted) {
		return
	}
	if rules.GiveUp != nil && holds(relay.RuleGiveUp, rules.GiveUp) {
		r.Class = r.Class&^relay.ClassUnavailable | relay.ClassFinal
		r.Error = relay.RuleError + relay.RuleGiveUp + ": the rule give_up is true"
	}
	if code, detail, ok := strings.Cut(r.Error, ": "); ok {
		r.Error, notes = code, append([]string{detail}, notes...)
	}
	if len(notes) > 0 {
		r.Error += ": " + strings.Join(notes, "; ")
	}
}
