//go:build e2e

package ui

import (
	"encoding/json"
	"os"
	"os/exec"
	"strings"
	"testing"
	"time"

	"github.com/omnisales/edgerelay/relay"
	"github.com/omnisales/edgerelay/relay/webhooks/retry"
)

// The UI's preview of a retry schedule shows the same times as the gateway uses. The test needs node.
func TestE2E_SchedulePreviewMatchesTheGateway(t *testing.T) {
	schedules := []retry.Schedule{{MaxRetries: 1, Retry: relay.DefaultRetry}, {MaxRetries: 50, Retry: relay.Retry{InitialDelayMS: 7, MaxDelayMS: 86_400_000, Multiplier: 1.7}}, {MaxRetries: 4}}
	for _, p := range retry.Presets {
		schedules = append(schedules, p.Schedule)
	}
	rule, err := os.ReadFile("assets/pages/webhook-settings/schedule.js")
	if err != nil {
		t.Fatal(err)
	}
	asked, err := json.Marshal(schedules)
	if err != nil {
		t.Fatal(err)
	}
	cmd := exec.Command("node", "--input-type=module")
	cmd.Stdin = strings.NewReader(string(rule) + "\nconsole.log(JSON.stringify(" + string(asked) + ".map(s => attemptTimes(s.max_retries, s.retry))));")
	out, err := cmd.Output()
	if err != nil {
		t.Fatal(err)
	}
	var drawn [][]float64
	if err := json.Unmarshal(out, &drawn); err != nil {
		t.Fatal(err)
	}
	for i, s := range schedules {
		if len(drawn[i]) != s.MaxRetries {
			t.Errorf("%+v: %d attempts are drawn", s, len(drawn[i]))
			continue
		}
		at := time.Duration(0)
		for attempt := 1; attempt <= s.MaxRetries; attempt++ {
			if off := at - time.Duration(drawn[i][attempt-1]*float64(time.Millisecond)); off.Abs() > time.Microsecond {
				t.Errorf("%+v: attempt %d is drawn at %v ms and made at %v", s, attempt, drawn[i][attempt-1], at)
			}
			at += retry.Backoff(s.Retry, attempt, 0.5)
		}
	}
}
