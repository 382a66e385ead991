package relay

import "testing"

// Errors that differ in a number, an address or a duration have the same cause.
func TestFailureCause(t *testing.T) {
	for _, c := range []struct {
		cause FailureCause
		code  int
		err   string
		want  bool
	}{
		{FailureCause{}, 500, "status_500", true},
		{FailureCause{ResponseCode: 500}, 500, "status_500", true},
		{FailureCause{ResponseCode: 500}, 503, "status_503", false},
		{FailureCause{ResponseCode: 500}, 0, "timeout: the time ran out while connecting", false},
		{FailureCause{Error: "status_500"}, 500, "status_500", true},
		{FailureCause{Error: "status_50"}, 500, "status_500", false},
		{FailureCause{Error: "status_413"}, 413, "status_413: raise the limit", true},
		{FailureCause{Error: "status_413: old advice"}, 413, "status_413: new advice", true},
		{FailureCause{Error: "timeout"}, 0, "timeout: the time ran out while connecting", true},
		{FailureCause{Error: "timeout: the time ran out while connecting"}, 0, "timeout: the time ran out while looking up the host", false},
		{FailureCause{Error: "tls: expired: 2026-01-01T00:00:00Z is after 2025-12-31"}, 0, "tls: expired: 2026-02-03T10:11:12Z is after 2025-12-31", true},
		{FailureCause{Error: "destination_refused: 10.0.0.1 is private"}, 0, "destination_refused: 10.0.0.27 is private", true},
		{FailureCause{Error: "plugin: erp@3: no customer c_1 in 4.5ms"}, 0, "plugin: erp@3: no customer c_27 in 9ms", true},
		{FailureCause{Error: "plugin: erp@3: no customer c_1"}, 0, "plugin: erp@4: no customer c_1", false},
		{FailureCause{Error: "plugin: erp@3"}, 0, "plugin: erp@3: no customer c_1", false},
		{FailureCause{Error: "plugin"}, 0, "plugin: erp@3: no customer c_1", true},
		{FailureCause{ResponseCode: 500, Error: "plugin"}, 0, "plugin: erp@3", false},
	} {
		if got := c.cause.Matches(&Failure{StatusCode: c.code, Error: c.err}); got != c.want {
			t.Errorf("%+v matches %d %q: %v", c.cause, c.code, c.err, got)
		}
	}
}
