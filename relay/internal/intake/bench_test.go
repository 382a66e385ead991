package intake

import (
	"context"
	"io"
	"math/rand/v2"
	"testing"
	"time"

	"github.com/omnisales/edgerelay/relay"
	"github.com/omnisales/edgerelay/relay/events/catalogue"
	"github.com/omnisales/edgerelay/relay/internal/state/partitionstate"
)

// nowhere accepts all events and discards them.
type nowhere struct{}

func (nowhere) Accept(_ context.Context, events []partitionstate.NewEvent) ([]partitionstate.Accepted, error) {
	return make([]partitionstate.Accepted, len(events)), nil
}

func (nowhere) PrefersID(uint32, string) bool { return true }

func (nowhere) Digest(e *relay.Event) [partitionstate.DigestSize]byte {
	return partitionstate.Digest(e)
}

func benchIntake(b *testing.B, body string) {
	types := catalogue.New()
	types.Put(&relay.EventType{Tenant: 1, Name: "order.plain"})
	types.Put(&relay.EventType{Tenant: 1, Name: "order.checked", Schema: []byte(`{"type":"object","required":["order_id","total","items"],"properties":{"order_id":{"type":"string"},"total":{"type":"number","minimum":0},"currency":{"enum":["USD","EUR"]},
		"items":{"type":"array","items":{"type":"object","required":["price","quantity"],"properties":{"price":{"type":"number"},"quantity":{"type":"integer"}}}}}}`)})
	in := New(Options{Acceptor: nowhere{}, MaxEventBytes: 98304, Now: func() time.Time { return now }, Random: io.Reader(rand.NewChaCha8([32]byte{1})), Types: types})
	b.ReportAllocs()
	b.SetBytes(int64(len(body)))
	for b.Loop() {
		if _, err := in.Publish(b.Context(), 1, []byte(body), ""); err != nil {
			b.Fatal(err)
		}
	}
}

// The same data is published with a built-in type, a tenant's own type, and one that has a schema.
func BenchmarkPublish(b *testing.B) {
	sample, _ := catalogue.BuiltIn("order.created")
	for _, name := range []string{"order.created", "order.plain", "order.checked"} {
		b.Run(name, func(b *testing.B) { benchIntake(b, `{"event":"`+name+`","data":`+string(sample.Sample)+`}`) })
	}
}
