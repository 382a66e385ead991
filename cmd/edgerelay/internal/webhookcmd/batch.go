package webhookcmd

import (
	"cmp"

	"github.com/omnisales/edgerelay/cmd/edgerelay/internal/cli"
	"github.com/omnisales/edgerelay/relay/input/userinput"
	"github.com/omnisales/edgerelay/sdk/client"
)

// batchFlags are the settings of batches. Each of them turns batches on.
type batchFlags struct {
	Batch       *bool             `negatable:"" help:"Send several events in each request. The flags below turn it on too."`
	BatchEvents cli.Positive      `placeholder:"N" help:"Maximum events in a batch (${batch_max_events})."`
	BatchBytes  cli.Positive      `placeholder:"BYTES" help:"Maximum size of a batch, in bytes (${batch_max_bytes})."`
	BatchWait   *cli.Milliseconds `placeholder:"DURATION" help:"Longest wait for more events of a batch (${batch_max_wait_ms})."`

	BatchFormat      *string `placeholder:"FORMAT" help:"How events are joined: array (JSON) or lines (NDJSON)."`
	BatchBody        *string `placeholder:"TEXT" help:"Envelope of a batch, such as {\"records\":{items}}. An empty text removes it."`
	BatchPath        *string `placeholder:"PATH" help:"Path after the URL, such as /{date}/{time}-{id}.ndjson. An empty text removes it."`
	BatchItemSuccess *string `placeholder:"CEL" help:"Events of a batch that have succeeded, such as body[index].ok."`
	BatchItemGiveUp  *string `placeholder:"CEL" help:"Events of a batch that fail without retries, such as body[index].status == 400."`
}

// batch returns the setting, or nil if no flag changes it.
func (f batchFlags) batch() (*client.BatchFields, error) {
	off := f.Batch != nil && !*f.Batch
	switch {
	case f == batchFlags{}:
		return nil, nil
	case off && f != batchFlags{Batch: f.Batch}:
		return nil, userinput.Mistake("use either --no-batch, or the flags that start with --batch-")
	case off:
		return &client.BatchFields{Off: true}, nil
	}
	return f.changeBatch(nil), nil
}

// changeBatch returns the setting with the current values where no flag sets one, because the API would reset them to
// their defaults. current may be nil.
func (f batchFlags) changeBatch(current *client.BatchLimits) *client.BatchFields {
	wait := (*int)(f.BatchWait)
	if current == nil {
		current = &client.BatchLimits{}
	} else if wait == nil {
		wait = &current.MaxWaitMS
	}

	return &client.BatchFields{
		MaxEvents:   cmp.Or(int(f.BatchEvents), current.MaxEvents),
		MaxBytes:    cmp.Or(int(f.BatchBytes), current.MaxBytes),
		MaxWaitMS:   wait,
		Format:      *cmp.Or(f.BatchFormat, &current.Format),
		Body:        *cmp.Or(f.BatchBody, &current.Body),
		Path:        *cmp.Or(f.BatchPath, &current.Path),
		ItemSuccess: *cmp.Or(f.BatchItemSuccess, &current.ItemSuccess),
		ItemGiveUp:  *cmp.Or(f.BatchItemGiveUp, &current.ItemGiveUp),
	}
}
