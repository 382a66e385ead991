package stats

import "github.com/omnisales/edgerelay/relay"

// shownGroups is the number of groups that the statistics of a webhook name.
const shownGroups = 5

// Backlogs knows the groups of a webhook's waiting deliveries. replica.Service implements it.
type Backlogs interface {
	// LongestBacklogs returns the n groups with the most waiting deliveries in the cluster, the longest first.
	LongestBacklogs(webhook uint32, n int) []relay.GroupBacklog
}

type groupJSON struct {
	Name    string `json:"name"`
	Waiting int    `json:"waiting"`
}

// longestBacklogs returns the groups that the caller may see. s has the other statistics of the response.
func (h Handler) longestBacklogs(webhook *relay.Webhook, s *statsJSON) []groupJSON {
	groups := []groupJSON{}

	// Names can come from event data, which plugins may hide from customers.
	readsData := h.Principal.Role.Allows(relay.RoleRead)
	if s.Backlog.Pending == 0 || !readsData && webhook.FairBy != "" {
		return groups
	}

	for _, group := range h.Backlogs.LongestBacklogs(webhook.Ordinal, shownGroups) {
		// Just after a change to the default, a node can still report the names of the previous expression.
		isEventType := s.ByEvent[group.Name] != nil
		if readsData || isEventType {
			groups = append(groups, groupJSON(group))
		}
	}
	return groups
}
