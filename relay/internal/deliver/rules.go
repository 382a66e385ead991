package deliver

import (
	"strings"
	"sync"
	"time"

	"github.com/omnisales/edgerelay/relay"
	"github.com/omnisales/edgerelay/relay/filter"
	"github.com/omnisales/edgerelay/relay/internal/deliver/sender"
)

// maxCheapRules is the highest filter.Response.Cost of rules that run without waiting for ruleSlots: 0.2 ms.
const maxCheapRules = 2000

// ruleSlots limits costly rules to half of the cores, so that the rest of the node doesn't wait for them. Tenants take
// turns, because only one attempt of each waits for a slot.
type ruleSlots struct {
	taken   chan struct{}
	tenants sync.Map // a *sync.Mutex by tenant
}

// wait takes a slot. The caller must call release.
func (s *ruleSlots) wait(tenant uint32) (release func()) {
	v, _ := s.tenants.LoadOrStore(tenant, new(sync.Mutex))
	turn := v.(*sync.Mutex)
	turn.Lock()
	s.taken <- struct{}{}
	return func() {
		<-s.taken
		turn.Unlock()
	}
}

// judge applies the rules of a webhook to the response of an attempt that started at a time, and changes the result.
func (w *worker) judge(r *sender.Result, dl *delivery, rules *sender.Rules, started time.Time) {
	response := w.buffers.Response()
	if dl.lane != nil { // a test has none
		ep := dl.lane.endpoint
		ep.judging.Lock()
		defer ep.judging.Unlock()
		if ep.ruleCost > maxCheapRules {
			defer w.engine.costlyRules.wait(dl.tenant)()
		}
		defer func() { ep.ruleCost = max(response.Cost, ep.ruleCost*7/8) }()
	}
	applyRules(r, rules, response)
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
