package eventcmd

import (
	"context"
	"errors"
	"fmt"
	"io"

	"github.com/omnisales/edgerelay/cmd/edgerelay/internal/cli"
	"github.com/omnisales/edgerelay/sdk/client"
)

// preview does the work of --dry-run and --strict. It prints nothing if the type is going to be saved.
func (c *typePutCmd) preview(ctx context.Context, s *cli.Session, fields client.EventTypeFields) error {
	p, err := s.PreviewEventType(ctx, c.Name, fields)
	if err != nil {
		return err
	}

	var refusal error
	switch {
	case c.Strict && p.Refused > 0:
		refusal = errors.New("nothing was changed, because the schema refuses recent events")
	case c.Strict && (p.TimedOut || len(p.Warnings) > 0):
		refusal = errors.New("nothing was changed, because not all recent events could be checked")
	case !c.DryRun:
		return nil
	}

	err = s.Print(p.Answer, func(w io.Writer) {
		printSchemaPreview(w, c.Name, p)
		fmt.Fprint(w, cli.Unless(refusal != nil, "Nothing was changed.\n"))
	})
	return errors.Join(refusal, err)
}

func printSchemaPreview(w io.Writer, name string, p *client.SchemaPreview) {
	fmt.Fprintf(w, "preview for %s, %d %s: %d accepted, %d refused\n",
		name, p.Checked, cli.Plural(p.Checked, "event", "events"), p.Checked-p.Refused, p.Refused)
	for _, r := range p.Reasons {
		fmt.Fprintln(w, cli.StripControl(fmt.Sprintf("  %d, such as %s: %s", r.Events, r.EventID, r.Message)))
	}

	if p.Skipped > 0 {
		fmt.Fprintf(w, "  Skipped because their data is not stored: %d\n", p.Skipped)
	}
	if p.TimedOut {
		fmt.Fprintln(w, "  The time ran out, so older events were left out.")
	}
}
