package api

import (
	"testing"
)

// A change of a disabled webhook doesn't move the time since when it has been disabled. Older releases didn't store it.
func TestDisabledWebhookIsAProblemSinceItWasDisabled(t *testing.T) {
	r := testRequest(t)
	r.tenant = 1
	r.opt.Receivers, r.opt.Partitions = well{}, noFailures{}
	for disabledAt, since := range map[int64]any{1_700_000_000: "2023-11-14T22:13:20.000Z", 0: nil} {
		w := defaultWebhook()
		w.Ordinal, w.Store, w.DisabledReason, w.DisabledAt, w.UpdatedAt = 7, r.tenant, "gone", disabledAt, 1_800_000_000
		r.opt.Registry.Put(w)
		all := findProblems(&r.opt, r.tenant)
		if len(all) != 1 {
			t.Fatalf("%d problems", len(all))
		}
		if p, err := (problemHandler{r}).newJSON(nil, &all[0]); err != nil || p.Since != since {
			t.Errorf("since %v, %v, want %v", p.Since, err, since)
		}
	}
}

func TestProblemOfOneWebhookIsFoundOnlyByItsTenant(t *testing.T) {
	r := testRequest(t)
	r.opt.Receivers, r.opt.Partitions = well{}, noFailures{}
	for _, ordinal := range []uint32{7, 8} {
		w := defaultWebhook()
		w.Ordinal, w.Store, w.DisabledReason = ordinal, 1, "gone"
		r.opt.Registry.Put(w)
	}
	if own := findProblems(&r.opt, 1, 8); len(own) != 1 || own[0].webhook.Ordinal != 8 {
		t.Errorf("its tenant finds %+v", own)
	}
	if other := findProblems(&r.opt, 2, 8); len(other) != 0 {
		t.Errorf("another tenant finds %+v", other)
	}
}
