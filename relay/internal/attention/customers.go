package attention

import (
	"cmp"
	"fmt"
	"maps"
	"slices"
	"time"

	"github.com/omnisales/edgerelay/relay"
	"github.com/omnisales/edgerelay/relay/health/concern"
	"github.com/omnisales/edgerelay/relay/health/remedy"
)

// Some customers' receivers are always down. If many begin to fail together, the cause is probably at the sender. Many
// is a quarter of the customers, within these bounds. The upper one is for platforms whose customers are mostly idle.
const (
	fewestTogether = 5
	alwaysMany     = 100
	togetherWithin = 15 * time.Minute
	// forgottenAfter is when a failing customer becomes ordinary, so that an alarm ends although some stay down.
	forgottenAfter = 6 * time.Hour
)

// addCustomers adds one concern for each tenant whose customers have problems.
func (r *review) addCustomers() {
	byTenant := map[uint32][]*Problem{}
	for _, p := range r.problems {
		if !p.IsOwn() || !p.isAllOwn() && p.fails() {
			byTenant[p.Webhook.Tenant] = append(byTenant[p.Webhook.Tenant], p)
		}
	}

	for tenant, theirs := range byTenant {
		worst := theirs[0]
		c := concern.Concern{
			Attention: concern.Attention{Customers: len(theirs)},
			Key:       concern.Key{Tenant: tenant, Kind: concern.KindCustomers},
			Severity:  concern.SeverityNotice,
			Text: fmt.Sprintf("%s a problem, such as %s of %s (%s).",
				Counted(len(theirs), "webhook of a customer has", "webhooks of customers have"),
				worst.Webhook.ID, worst.Webhook.Customer, worst.Summary),
			Remedy:  "Customers can repair their webhooks in the portal.",
			Command: "To list them, run " + remedy.Command(r.tenant, "webhooks list --status problem"),
			Link:    problemsPage,
		}

		c.Count = r.countFailingTogether(tenant, failingSince(theirs))
		if c.Count > 0 {
			c.Severity = concern.SeverityProblem
			c.Text = fmt.Sprintf("The webhooks of %d customers are failing or delayed, so the cause may be yours.", c.Count)
			c.Remedy = "Compare their errors. Check the nodes' network, and recent changes of your events."
		}
		r.add(c)
	}
}

func (p *Problem) fails() bool { return p.Severity == concern.SeverityProblem || p.LateSince != 0 }

// failingSince returns when the trouble of each customer began, in unix ms and in ascending order. It leaves out
// webhooks that are stopped, or only have failures from the past.
func failingSince(problems []*Problem) []int64 {
	byCustomer := map[string]int64{}
	for _, p := range problems {
		if p.fails() && p.Webhook.HeldBy() == "" {
			since := cmp.Or(relay.Earliest(p.attempts.First, p.LateSince), p.Since)
			byCustomer[p.Webhook.Customer] = max(byCustomer[p.Webhook.Customer], since)
		}
	}
	return slices.Sorted(maps.Values(byCustomer))
}

// countFailingTogether returns the number of failing customers if they are the majority, or if many began to fail at
// about the same time. Otherwise it returns 0.
func (j *Judge) countFailingTogether(tenant uint32, starts []int64) int {
	if len(starts) < fewestTogether {
		return 0
	}

	customers := j.countCustomers(tenant)
	if 2*len(starts) > customers {
		return len(starts)
	}

	old, _ := slices.BinarySearch(starts, j.Now().Add(-forgottenAfter).UnixMilli())
	recent := starts[old:]
	many := min(max(fewestTogether, customers/4+1), alwaysMany)
	for i := many - 1; i < len(recent); i++ {
		if recent[i]-recent[i-many+1] <= togetherWithin.Milliseconds() {
			return len(recent)
		}
	}
	return 0
}

func (j *Judge) countCustomers(tenant uint32) int {
	customers := map[string]bool{}
	for _, ordinal := range j.Registry.OfTenant(tenant).Ordinals {
		if w := j.Registry.Webhook(ordinal); w != nil && w.Customer != "" && w.HeldBy() == "" {
			customers[w.Customer] = true
		}
	}
	return len(customers)
}
