package webhookcmd

import (
	"cmp"

	"github.com/omnisales/edgerelay/cmd/edgerelay/internal/cli"
	"github.com/omnisales/edgerelay/relay/input/userinput"
	"github.com/omnisales/edgerelay/sdk/client"
)

// latestFlags are the parts of the setting latest_only.
type latestFlags struct {
	LatestOnly []string          `placeholder:"TYPE" help:"Event types of which only the newest waiting event of an ordering key is sent. The webhook must be ordered."`
	LatestWait *cli.Milliseconds `placeholder:"DURATION" help:"How long such an event waits for newer ones (${latest_only_wait_ms})."`
	LatestBy   string            `enum:"arrival,created_at," default:"" placeholder:"WHAT" help:"What makes an event the newest: created_at (the default) or arrival."`
}

func (f latestFlags) changesLatest() bool {
	return f.LatestOnly != nil || f.LatestWait != nil || f.LatestBy != ""
}

// latestOnly returns the setting with the current values where no flag sets one, because the API would reset them to
// their defaults. It returns nil if no flag changes the setting. current may be nil.
func (f latestFlags) latestOnly(current *client.LatestOnly) (*client.LatestOnly, error) {
	if !f.changesLatest() {
		return nil, nil
	}

	l := *cmp.Or(current, &client.LatestOnly{})
	l.By = cmp.Or(f.LatestBy, l.By)
	if f.LatestOnly != nil {
		l.Events = f.LatestOnly
	}
	if f.LatestWait != nil {
		l.WaitMS = int(*f.LatestWait)
	}

	if len(l.Events) == 0 {
		return nil, userinput.Mistake("--latest-wait and --latest-by need --latest-only with at least one event type")
	}
	return &l, nil
}
