package deliver

import (
	"sync"
	"time"

	"github.com/omnisales/edgerelay/relay"
	"github.com/omnisales/edgerelay/relay/events/filter"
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
	waiting := v.(*sync.Mutex)
	waiting.Lock()
	s.taken <- struct{}{}
	return func() {
		<-s.taken
		waiting.Unlock()
	}
}

// judge applies the rules of a webhook to the response of a request that started at a time, and changes the result. It
// returns the result of each attempt if rules have judged them one by one.
func (w *worker) judge(r *sender.Result, webhook *sender.Webhook, attempts []attempt, started time.Time) []sender.Result {
	first := attempts[0].dl
	rules := webhook.Rules

	var response *filter.Response
	if first.lane != nil { // a test has none
		ep := first.lane.endpoint
		ep.judging.Lock()
		defer ep.judging.Unlock()
		if ep.ruleCost > maxCheapRules {
			defer w.engine.costlyRules.wait(first.tenant)()
		}
		defer func() { ep.ruleCost = max(response.Cost, ep.ruleCost*7/8) }()
	}

	response = w.buffers.Response(rules)
	rules.Apply(r, response)
	if rules.NeedWholeResponse() { // the time for the body counts, because the attempt holds its slots meanwhile
		r.Duration = max(r.Duration, w.engine.opt.Now().Sub(started))
	}

	if !rules.JudgeItems(*r) {
		return nil
	}
	return w.judgeItems(*r, response, webhook, attempts)
}

// judgeItems returns the result of each attempt of a request.
func (w *worker) judgeItems(
	request sender.Result,
	response *filter.Response,
	webhook *sender.Webhook,
	attempts []attempt,
) []sender.Result {
	choose := func(i int) {
		dl := attempts[i].dl
		response.SetItem(i, webhook.Request(dl.payload, dl.chain.ChainResult).Body)
	}

	items := make([]sender.Result, len(attempts))
	for i := range items {
		choose(i)
		items[i] = webhook.Rules.ApplyToItem(request, response)
	}

	// Quotes come last, so that their cost can't make the rule of a later item fail.
	for i := range items {
		if !items[i].Class.Has(relay.ClassAccepted) {
			choose(i)
			webhook.Rules.Quote(&items[i], response, &w.buffers, w.engine.maskerOf(attempts[i].dl, webhook))
		}
	}

	// A result about several items may quote any of them, and erasing one event would not find the other copies.
	for _, i := range response.ItemsWithSharedResult() {
		items[i] = items[i].WithoutItemResult()
	}
	return items
}
