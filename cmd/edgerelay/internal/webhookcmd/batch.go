package webhookcmd

import (
	"cmp"

	"github.com/omnisales/edgerelay/cmd/edgerelay/internal/cli"
	"github.com/omnisales/edgerelay/relay/userinput"
	"github.com/omnisales/edgerelay/sdk/client"
)

// batchFlags are the settings of batches. Each limit turns batches on.
type batchFlags struct {
	Batch       *bool             `negatable:"" help:"Send a JSON array of events in each request. The flags below turn it on too."`
	BatchEvents cli.Positive      `placeholder:"N" help:"Maximum events in a batch (${batch_max_events})."`
	BatchBytes  cli.Positive      `placeholder:"BYTES" help:"Maximum size of a batch, in bytes (${batch_max_bytes})."`
	BatchWait   *cli.Milliseconds `placeholder:"DURATION" help:"Longest wait for more events of a batch (${batch_max_wait_ms})."`
}

// batch returns the setting, or nil if no flag changes it.
func (f batchFlags) batch() (*client.BatchFields, error) {
	b := client.BatchFields{MaxEvents: int(f.BatchEvents), MaxBytes: int(f.BatchBytes), MaxWaitMS: (*int)(f.BatchWait)}
	limited := b != client.BatchFields{}
	b.Off = f.Batch != nil && !*f.Batch
	switch {
	case b.Off && limited:
		return nil, userinput.Mistake("use either --no-batch, or --batch-events, --batch-bytes and --batch-wait")
	case f.Batch == nil && !limited:
		return nil, nil
	}
	return &b, nil
}

// keepBatchLimits fills in the limits that no flag sets, because the API would reset them to their defaults.
func keepBatchLimits(b *client.BatchFields, current *client.BatchLimits) {
	if current != nil {
		b.MaxEvents, b.MaxBytes = cmp.Or(b.MaxEvents, current.MaxEvents), cmp.Or(b.MaxBytes, current.MaxBytes)
		b.MaxWaitMS = cmp.Or(b.MaxWaitMS, &current.MaxWaitMS)
	}
}
