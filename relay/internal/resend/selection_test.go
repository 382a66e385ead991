package resend

import (
	"reflect"
	"slices"
	"strings"
	"testing"

	"github.com/omnisales/edgerelay/relay"
)

// settings gives fixed answers. With its zero value, the webhook wants the event.
type settings struct {
	unsubscribed, filtered, filteredEarlier, lostPlugins bool
	missingFor                                           Reason
}

func (s settings) Subscribes() bool              { return !s.unsubscribed }
func (s settings) PassesFilter() bool            { return !s.filtered }
func (s settings) MissingFor(reason Reason) bool { return s.missingFor == reason }
func (s settings) FilteredEarlier() bool         { return s.filteredEarlier }
func (s settings) LostPlugins() bool             { return s.lostPlugins }

func TestSelectionOfEvents(t *testing.T) {
	missed := Selection{Statuses: Missed}
	ofCustomer := Selection{Statuses: Missed | Delivered, Customer: "cus_1"}
	skip := Selection{Basis: ByDelivery, Statuses: Skippable}

	for name, c := range map[string]struct {
		selection Selection
		status    Status
		settings  settings
		want      bool
	}{
		"failed":                   {missed, Failed, settings{}, true},
		"delivered":                {missed, Delivered, settings{}, false},
		"dismissed":                {missed, Dismissed, settings{}, false},
		"replaced":                 {missed, Replaced, settings{}, false},
		"skipped by a user":        {missed, Skipped, settings{}, true},
		"no longer subscribed":     {missed, Failed, settings{unsubscribed: true}, false},
		"filtered now":             {missed, NotSent, settings{filtered: true}, false},
		"filtered, but waiting":    {Selection{Statuses: Waiting}, Waiting, settings{filtered: true}, true},
		"at both ends of the time": {Selection{Statuses: Missed, Since: 5, Until: 5}, Failed, settings{}, true},
		"too early":                {Selection{Statuses: Missed, Since: 6}, Failed, settings{}, false},
		"too late":                 {Selection{Statuses: Missed, Until: 4}, Failed, settings{}, false},
		"type":                     {Selection{Statuses: Missed, Event: "order.*"}, Failed, settings{}, true},
		"other type":               {Selection{Statuses: Missed, Event: "product.*"}, Failed, settings{}, false},
		"other id":                 {Selection{Statuses: Missed, EventID: "evt_2"}, Failed, settings{}, false},
		"other reason":             {Selection{Statuses: Missed, Reason: SwitchedOff}, NotSent, settings{}, false},

		"customer":                    {ofCustomer, Delivered, settings{}, true},
		"customer, skipped":           {ofCustomer, Skipped, settings{}, false},
		"customer, dropped":           {ofCustomer, Dropped, settings{}, false},
		"customer, filtered earlier":  {ofCustomer, NotSent, settings{filteredEarlier: true}, false},
		"customer, a plugin was lost": {ofCustomer, Delivered, settings{lostPlugins: true}, false},

		"skip, no longer subscribed": {skip, Waiting, settings{unsubscribed: true}, true},
		"skip, failed":               {skip, Failed, settings{}, false},
	} {
		facts := Facts{Status: c.status, EventID: "evt_1", Type: "order.created", Time: 5, Settings: c.settings}
		if got := c.selection.Matches(facts); got != c.want {
			t.Errorf("%s: selected is %v", name, got)
		}
	}
}

func TestSelectionOfFailures(t *testing.T) {
	failures := map[string]*relay.Failure{
		"open":      {State: relay.Dead, StatusCode: 500},
		"timeout":   {State: relay.Dead, Error: "timeout: the time ran out after 5s", Outage: true},
		"dismissed": {State: relay.Dead, Dismissed: true},
		"recovered": {State: relay.Succeeded, Outage: true},
		"replayed":  {State: relay.Succeeded},
		"replaying": {State: relay.Replaying},
	}

	for want, job := range map[string]*relay.ReplayJob{
		"open timeout":        {},
		"open":                {ResponseCode: 500},
		"timeout":             {Error: "timeout: the time ran out after 30s"},
		"":                    {Automatic: true, ResponseCode: 500},
		"dismissed":           {Dismissed: true},
		"dismissed recovered": {Failures: []string{"dismissed", "recovered", "replayed", "replaying"}},
	} {
		job.Kind = relay.JobReplay
		for id, f := range failures {
			f.ID = id
			if got := SelectionOf(job).MatchesFailure(f); got != slices.Contains(strings.Fields(want), id) {
				t.Errorf("%+v: %s is selected: %v", job, id, got)
			}
		}
	}
}

func TestStoredJobKeepsItsSelection(t *testing.T) {
	named := Selection{Basis: ByFailure}
	named.Name([]string{"fail_1", "fail_2"})

	for _, s := range []Selection{
		{Statuses: Missed, Since: 1, Until: 2, Event: "order.*", Customer: "cus_1"},
		{Statuses: Missed | Delivered},
		{Statuses: Missed | Delivered | Waiting},
		{Statuses: Missed | Waiting},
		{Statuses: Missed, Reason: SwitchedOff},
		{Statuses: Missed, Reason: Unsent},
		{Statuses: NotSent},
		{Basis: ByFailure, Statuses: OpenFailures, Cause: relay.FailureCause{ResponseCode: 5, Error: "e", Digest: "d"}},
		{Basis: ByFailure, Statuses: OpenFailures, Reason: Outage},
		{Basis: ByFailure, Statuses: Dismissed},
		{Basis: ByDelivery, Statuses: Skippable, EventID: "evt_1"},
		named,
	} {
		if got := SelectionOf(s.Job(&relay.Webhook{})); !reflect.DeepEqual(*got, s) {
			t.Errorf("%+v has become %+v", s, *got)
		}
	}
}
