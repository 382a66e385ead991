package events

import (
	"testing"

	"github.com/omnisales/edgerelay/relay"
	"github.com/omnisales/edgerelay/relay/internal/api/webtest"
)

type unhashed struct{ webtest.Readers }

func (unhashed) HashedTo(uint32, string, string) []int { return []int{} }

func TestEventIsNotFoundOnlyIfAllPartitionsHaveAnswered(t *testing.T) {
	for code, readers := range map[string]webtest.Readers{relay.CodeNotFound: {}, relay.CodeUnavailable: {nil}} {
		_, err := lookUpEvent(unhashed{readers}, eventLookup{Tenant: 1, ID: "e"})
		if e, ok := relay.AsError(err); !ok || e.Code != code {
			t.Errorf("got %v, want %s", err, code)
		}
	}
}
