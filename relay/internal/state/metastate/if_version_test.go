package metastate

import (
	"testing"

	"github.com/omnisales/edgerelay/relay"
)

func TestOutdatedChangeIsKnownByItsReason(t *testing.T) {
	for err, want := range map[error]bool{
		outdated("any sentence"): true,
		&relay.Error{Code: relay.CodeConflict, Message: "a tenant with this name already exists"}: false,
	} {
		if IsOutdated(err) != want {
			t.Errorf("%v: want %t", err, want)
		}
	}
}
