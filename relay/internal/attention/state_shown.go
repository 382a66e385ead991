package attention

import (
	"strings"

	"github.com/omnisales/edgerelay/relay"
	"github.com/omnisales/edgerelay/relay/health/concern"
	"github.com/omnisales/edgerelay/relay/internal/access"
)

// ShownState is the state of a webhook as one reader may see it.
type ShownState struct {
	Name, Summary, Label string
	Severity             concern.Severity
	Reason, Advice, Link string // may be empty
	// EventID and OrderingKey name an event that shows the cause.
	EventID, OrderingKey string
}

// ShownTo returns the state for a reader. A customer learns nothing about plugins, filters and the cluster.
func (c Condition) ShownTo(reader *access.Principal) ShownState {
	s := ShownState{Name: c.name, Summary: c.Summary, Label: c.label, Severity: c.Severity}
	isProblem := c.Severity == concern.SeverityProblem

	if reader.Customer != "" && c.forCustomer != "" {
		s.Name = stateAtSender
		s.Reason = c.forCustomer
		s.Label = "Delayed"
		if isProblem {
			s.Label = "Sender fault"
		}
		if c.Wait == relay.WaitAllPaused {
			s.Summary = summaryDelayed
		}
		return s
	}

	s.Reason, s.Advice = c.Describe(reader)
	switch {
	case reader.Customer != "": // only the sender can change the events
	case s.Reason == "":
		s.Reason = c.ineffective
	default:
		s.Advice = strings.TrimSpace(s.Advice + " " + c.ineffective)
	}

	s.EventID = c.EventID
	s.OrderingKey = c.OrderingKey
	if isProblem && reader.Customer == "" {
		s.Link = c.Link()
	}
	return s
}
