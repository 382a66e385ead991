package eventcmd

import (
	"context"
	"fmt"
	"io"

	"github.com/omnisales/edgerelay/cmd/edgerelay/internal/cli"
)

type eventRefusedCmd struct {
	Dismiss bool `help:"Stop counting the events that were refused until now."`
}

// Run counts or dismisses the refused events.
func (c *eventRefusedCmd) Run(ctx context.Context, s *cli.Session) error {
	if c.Dismiss {
		d, err := s.DismissRefusedEvents(ctx)
		if err != nil {
			return err
		}
		return s.Print(d.Answer, func(w io.Writer) { fmt.Fprintln(w, "dismissed", d.Dismissed) })
	}

	refused, err := s.GetRefusedEvents(ctx)
	if err != nil {
		return err
	}

	return s.Print(refused.Answer, func(w io.Writer) {
		if refused.Count == 0 {
			fmt.Fprintln(w, "no refused events")
		}
		for _, r := range refused.Reasons {
			fmt.Fprintf(w, "%d refused from %s to %s. %s\n",
				r.Count, cli.LocalTime(r.Since), cli.LocalTime(r.LastAt), cli.StripControl(r.Message))
		}
	})
}
