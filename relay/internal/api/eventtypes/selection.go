package eventtypes

import (
	"context"
	"slices"
	"strings"

	"github.com/omnisales/edgerelay/relay"
	"github.com/omnisales/edgerelay/relay/events/catalogue"
	"github.com/omnisales/edgerelay/relay/internal/api/web"
)

// Param returns the parameter event, which is a type.
func Param(p *web.Params) string {
	if strings.Contains(p.Get("event"), "*") {
		p.Err = relay.Invalid("event", "must be one event type such as order.created, not a pattern")
	}
	return PatternParam(p)
}

// PatternParam returns the parameter event, which is a type or a pattern. A list may wait for the first event of an
// inbound type.
func PatternParam(p *web.Params) string {
	event := p.Get("event")
	if p.Err == nil {
		p.Err = checkSelection(p.Request, Of(p.Request), event)
	}
	return event
}

// CheckSelection returns an error if a type or pattern can't select any event, as when it is misspelled. A deleted type
// is accepted if it still has events. "" stands for all types.
func CheckSelection(r *web.Request, event string) error {
	existing := Of(r)
	existing.inbound = nil
	return checkSelection(r, existing, event)
}

func checkSelection(r *web.Request, types Visible, event string) error {
	if event == "" || event == "*" {
		return nil
	}

	prefix, isPattern := strings.CutSuffix(event, "*")
	validPrefix := relay.ValidTypeName(prefix+"x") && catalogue.IsSeparator(rune(prefix[len(prefix)-1]))
	if strings.Contains(event, ",") || isPattern && !validPrefix {
		return relay.Invalid("event", "must be one event type, or one pattern such as order.*")
	}

	// A customer must not learn from the result whether a hidden type has events.
	if isPattern {
		if r.Principal.Customer != "" || types.Covered(event) || types.Expected(event) {
			return nil
		}
	} else if _, err := types.Find(event); err == nil || r.Node.Types.Hidden(r.Tenant, event) {
		return err
	}

	if stored, err := mayBeStored(r, event); err != nil || stored {
		return err
	}
	return types.unknownType(event)
}

// mayBeStored reports whether the tenant has events that match a type or pattern, or a partition can't be read.
func mayBeStored(r *web.Request, pattern string) (bool, error) {
	results, err := StoredQuery.All(context.Background(), r.Node.Partitions, r.Tenant)
	if err != nil {
		return false, err
	}

	for names := range results.Values {
		if slices.ContainsFunc(names, func(name string) bool { return catalogue.PatternMatches(pattern, name) }) {
			return true, nil
		}
	}
	return len(results.Warnings) > 0, nil
}
