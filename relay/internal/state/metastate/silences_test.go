package metastate

import (
	"slices"
	"testing"

	"github.com/omnisales/edgerelay/relay"
	"github.com/omnisales/edgerelay/relay/health/concern"
	"github.com/omnisales/edgerelay/relay/internal/state/statetest"
)

var sampleSilence = concern.Silence{Kind: concern.SilenceUnwanted, Tenant: 1, Type: "a.b", Since: 5, Count: 6, Last: 7}

func TestSilencesFollowDismissalsAndDeletions(t *testing.T) {
	type command interface{ Encode() ([]byte, error) }
	type rows = []concern.Silence

	tenant := relay.DefaultTenant.Ordinal + 1
	ofTenant := concern.Silence{Kind: concern.SilenceStopped, Tenant: tenant, Type: "a.b", Since: 5}
	ofWebhook := ofTenant
	ofWebhook.Webhook = 1
	dismissed := ofTenant
	dismissed.Dismissed = true
	earlier := ofTenant
	earlier.Since--

	put := &NoteSilences{Put: rows{ofTenant, ofWebhook}}
	dismiss := &NoteSilences{Dismiss: rows{ofTenant}}
	end := &NoteSilences{End: rows{ofTenant}}
	deleteWebhook := &DeleteWebhook{Tenant: tenant, ID: "w"}
	setup := []command{
		&PutTenant{relay.Tenant{Name: "shop"}}, &PutWebhook{Webhook: &relay.Webhook{Tenant: tenant, ID: "w"}}, put,
	}

	for name, c := range map[string]struct {
		commands []command
		want     rows
	}{
		"update after a dismissal":    {[]command{dismiss, put}, rows{dismissed, ofWebhook}},
		"dismissal after the end":     {[]command{end, dismiss}, rows{ofWebhook}},
		"dismissal of an earlier one": {[]command{&NoteSilences{Dismiss: rows{earlier}}}, put.Put},
		"second silence":              {[]command{dismiss, end, put}, put.Put},
		"deleted webhook":             {[]command{deleteWebhook, put}, rows{ofTenant}},
		"deleted tenant":              {[]command{deleteWebhook, &DeleteTenant{Stamp: 1000, Tenant: tenant}, put}, nil},
	} {
		memory := statetest.NewMemory(nil)
		for i, next := range slices.Concat(setup, c.commands) {
			data, _ := next.Encode()
			if _, err := (FSM{}).Apply(memory, uint64(i+1), data); err != nil {
				t.Fatal(err)
			}
		}

		if got, err := Silences(memory, tenant, tenant); err != nil || !slices.Equal(got, c.want) {
			t.Errorf("%s: %+v, %v", name, got, err)
		}
	}
}
