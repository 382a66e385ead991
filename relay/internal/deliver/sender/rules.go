package sender

import (
	"fmt"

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
