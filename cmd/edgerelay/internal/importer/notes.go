package importer

import (
	"fmt"
	"slices"
)

// Note is a setting that was left out, and what to do about it.
type Note struct {
	LeftOut string `json:"left_out"`
	ToDo    string `json:"to_do"`
	// SwitchesOff is set if the receiver would get something else than before, so that a new webhook is inactive.
	SwitchesOff bool `json:"switches_off,omitempty"`
}

const (
	doUpdate   = "run edgerelay webhooks update WEBHOOK "
	doMetadata = "keep it in your own database, with the webhook's id"
	doPlugin   = "write it as a plugin, and " + doUpdate + "--plugin NAME"
	doHeaders  = doUpdate + "with a --header for each header of the webhook"
	doOAuth    = doUpdate + "with the --oauth2 flags"
	doCert     = doUpdate + "--client-cert FILE --client-key FILE"
	doEvents   = doUpdate + "--events TYPES with the event types that the receiver may get"
)

// closed is the filter that passes nothing.
const closed = "false"

// leaveOut notes a setting without which the receiver still gets its events.
func (w *Webhook) leaveOut(toDo, leftOut string, values ...any) {
	w.note(Note{LeftOut: fmt.Sprintf(leftOut, values...), ToDo: toDo})
}

// switchOff notes a setting without which the receiver may refuse or misread requests.
func (w *Webhook) switchOff(toDo, leftOut string, values ...any) {
	w.note(Note{LeftOut: fmt.Sprintf(leftOut, values...), ToDo: toDo, SwitchesOff: true})
}

// block notes a setting without which the receiver may get data that it must not get. A customer can switch a webhook
// on, but can't change its filter, so the webhook also gets a filter that passes nothing.
func (w *Webhook) block(toDo, leftOut string, values ...any) {
	w.Fields.Filter = new(closed)
	w.switchOff(toDo, leftOut, values...)
}

func (w *Webhook) note(n Note) {
	if !slices.Contains(w.Notes, n) {
		w.Notes = append(w.Notes, n)
	}
}

// blockForGaps blocks the webhook for everything that the import does not understand and the user has not checked.
func (w *Webhook) blockForGaps(ignore []string) {
	for _, g := range w.gaps {
		if !slices.Contains(ignore, g.name) {
			w.block("compare the webhook with the endpoint, and correct it. If no correction is needed, import with --ignore "+g.name+
				" (delete the webhook first if it exists)", "%s %s", g.name, g.problem)
		}
	}
}

// switchOnCommand returns the command that ends what the notes have imposed, or "". An endpoint that was disabled in
// its source stays off.
func (w *Webhook) switchOnCommand() string {
	flags := ""
	if w.Fields.Filter != nil && !w.needsFilter {
		flags = " --clear filter"
	}
	if w.Fields.IsActive == nil {
		flags += " --active"
	}
	if flags == "" {
		return ""
	}
	return "edgerelay webhooks update WEBHOOK" + flags
}
