package webhooks

import "github.com/omnisales/edgerelay/relay"

// applyLocks records that the tenant has switched off or paused a customer's webhook, and returns an error if the
// customer undoes that. was is the webhook before the change.
func (in *Input) applyLocks(was *relay.Webhook) error {
	w := in.Webhook
	switch {
	case w.Customer == "", in.IsNew: // the tenant may prepare a webhook for its customer to switch on
	case in.Principal.Customer == "":
		// The tenant can also lock a webhook that is off already. A response that is sent back doesn't ask for that.
		asked := func(field string) bool { return in.Given[field] && !in.Given["id"] }
		w.OffByTenant = !w.Active && (was.OffByTenant || was.AcceptsEvents() || asked("is_active"))
		w.PausedByTenant = w.Paused && (was.PausedByTenant || !was.Paused || asked("paused"))
	case w.OffByTenant && w.Active:
		return errLocked("is_active", "switched this webhook off; ask the sender to switch it on")
	case w.PausedByTenant && !w.Paused:
		return errLocked("paused", "paused this webhook; ask the sender to resume it")
	}
	return nil
}

func errLocked(field, what string) error {
	return &relay.Error{Code: relay.CodeForbidden, Field: field, Message: "the sender of the events has " + what}
}

// lockedFields returns the fields that the webhook's customer can't change at the moment.
func lockedFields(w *relay.Webhook) (fields []string) {
	if w.OffByTenant {
		fields = append(fields, "is_active")
	}
	if w.PausedByTenant {
		fields = append(fields, "paused")
	}
	return fields
}
