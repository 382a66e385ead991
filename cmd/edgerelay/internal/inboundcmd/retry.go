package inboundcmd

import (
	"context"
	"encoding/json"
	"fmt"
	"io"

	"github.com/omnisales/edgerelay/cmd/edgerelay/internal/cli"
	"github.com/omnisales/edgerelay/sdk/client"
)

type retryCmd struct{ endpointArg }

// Run retries the kept requests.
func (c *retryCmd) Run(ctx context.Context, s *cli.Session) error {
	r, err := s.RetryInbound(ctx, c.ID)
	if err != nil && r.Retried > 0 {
		return fmt.Errorf("after %s: %w", requests(r.Retried), err)
	}
	if err != nil {
		return err
	}

	var raw json.RawMessage
	raw, _ = json.Marshal(r) // texts and numbers can always be encoded
	if err := s.Hide(&r, &raw, cli.Sensitive{Values: []string{"/failures/*/reason"}}); err != nil {
		return err
	}

	if err := s.Print(client.Answer{Raw: raw}, func(w io.Writer) { printRetry(w, r) }); err != nil {
		return err
	}
	if r.Failed == 0 {
		return nil
	}
	return fmt.Errorf("the endpoint still keeps %s. See the oldest and its error with `edgerelay inbound test %s --kept`, "+
		"or delete one with `edgerelay events erase EVENT_ID`", requests(r.Failed+r.Waiting), c.ID)
}

func requests(n int) string { return fmt.Sprintf("%d %s", n, cli.Plural(n, "request", "requests")) }

func printRetry(w io.Writer, r client.InboundRetry) {
	if r.Retried+r.Failed == 0 {
		fmt.Fprintln(w, "the endpoint keeps no requests")
		return
	}

	fmt.Fprintf(w, "retried %s, and stored %d new %s\n", requests(r.Retried), r.Events,
		cli.Plural(r.Events, "event", "events"))
	if r.Failed > 0 {
		fmt.Fprintf(w, "%s failed again:\n", requests(r.Failed))
	}
	for _, f := range r.Failures {
		fmt.Fprintf(w, "  %s  %s\n", f.EventID, f.Reason)
	}
	if r.Waiting > 0 {
		fmt.Fprintf(w, "%s stayed behind a failed one with the same ordering key\n", requests(r.Waiting))
	}
}
