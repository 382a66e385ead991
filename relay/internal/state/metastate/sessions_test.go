package metastate

import (
	"slices"
	"testing"

	"github.com/omnisales/edgerelay/relay/internal/state/statetest"
)

func TestEndedSessionsAreKeptUntilTheyExpire(t *testing.T) {
	rows := statetest.NewMemory(nil)
	for _, c := range []EndSession{{"1a", "0"}, {"2a", "1"}, {"3a", "2"}} {
		if _, err := endSession(rows, &c); err != nil {
			t.Fatal(err)
		}
	}

	if ids, err := EndedSessions(rows); !slices.Equal(ids, []string{"2a", "3a"}) {
		t.Errorf("ended sessions: %q, %v", ids, err)
	}
}
