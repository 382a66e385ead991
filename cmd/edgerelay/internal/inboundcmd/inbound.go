// Package inboundcmd has the commands for inbound endpoints.
package inboundcmd

import (
	"cmp"
	"context"
	"fmt"
	"io"
	"slices"
	"strconv"
	"strings"

	"github.com/omnisales/edgerelay/cmd/edgerelay/internal/cli"
	"github.com/omnisales/edgerelay/relay"
	"github.com/omnisales/edgerelay/sdk/client"
)

// Inbound has the commands on inbound endpoints.
type Inbound struct {
	Remote cli.Connection `embed:""`

	Create   createCmd   `cmd:"" help:"Create an inbound endpoint. Prints the URL to enter at the provider."`
	List     listCmd     `cmd:"" help:"List inbound endpoints, each with its last request."`
	Get      getCmd      `cmd:"" help:"Show an inbound endpoint and its URL."`
	Update   updateCmd   `cmd:"" help:"Update an inbound endpoint. Its URL and settings without a flag stay the same."`
	Delete   deleteCmd   `cmd:"" help:"Delete inbound endpoints. Their URLs stop working permanently."`
	Requests requestsCmd `cmd:"" help:"List the last requests, newest first, and why any was refused."`
	Retry    retryCmd    `cmd:"" help:"Run the kept requests through the current plugin, oldest first. Exit code 1 if any stays kept."`
	Test     testCmd     `cmd:"" help:"Show the events and the response for a sample request, and store nothing. Exit code 1 if the plugin fails."`
}

type endpointArg struct {
	ID string `arg:"" name:"endpoint" help:"Name or id of the inbound endpoint."`
}

type listCmd struct{}

// Run lists the endpoints.
func (listCmd) Run(ctx context.Context, s *cli.Session) error {
	columns := []string{"NAME", "PROVIDER", "PLUGIN", "LAST REQUEST", "RESULT", "DETAILS"}
	answer := func(in *client.Inbound) client.Answer { return in.Answer }

	return cli.PrintList(s, s.ListInbound(ctx), 0, answer, columns, func(in *client.Inbound) []string {
		settings := []string{in.Name, in.Provider, cmp.Or(pluginOf(in), "-")}
		last := []string{"-", "-"}
		details := []string{"-"}
		if r := in.LastRequest; r != nil {
			last = []string{cli.LocalTime(r.At), inWords(r.Result)}
			details = detailsOf(r)
		}

		if in.Secret == "" { // a ping can succeed without it
			details = []string{"no secret is set"}
		}
		if in.KeptRequests > 0 {
			details = append(details, fmt.Sprintf("kept requests: %d", in.KeptRequests))
		}
		return slices.Concat(settings, last, details)
	})
}

type getCmd struct{ endpointArg }

// Run shows the endpoint.
func (c *getCmd) Run(ctx context.Context, s *cli.Session) error {
	in, err := s.GetInbound(ctx, c.ID)
	if err != nil {
		return err
	}
	return s.Print(in.Answer, func(w io.Writer) { printEndpoint(w, in) })
}

type deleteCmd struct {
	IDs []string `arg:"" name:"endpoint" help:"Names or ids of the inbound endpoints."`
}

// Run resolves all names first, so that a wrong one prevents every deletion.
func (c *deleteCmd) Run(ctx context.Context, s *cli.Session) error {
	var ids []string
	for _, given := range c.IDs {
		in, err := s.GetInbound(ctx, given)
		if err != nil {
			return fmt.Errorf("%s: %w", given, err)
		}
		if !slices.Contains(ids, in.ID) {
			ids = append(ids, in.ID)
		}
	}

	return s.PrintEach(ids, "deleted", func(id string) error { return s.DeleteInbound(ctx, id) })
}

type requestsCmd struct{ endpointArg }

// Run lists the requests.
func (c *requestsCmd) Run(ctx context.Context, s *cli.Session) error {
	columns := []string{"TIME", "RESULT", "STATUS", "FROM", "BYTES", "DETAILS"}
	answer := func(r *client.InboundRequest) client.Answer { return r.Answer }
	cells := func(r *client.InboundRequest) []string {
		row := []string{cli.LocalTime(r.At), inWords(r.Result), strconv.Itoa(r.Status), r.Address, strconv.Itoa(r.Bytes)}
		return append(row, detailsOf(r)...)
	}

	return cli.PrintList(s, s.ListInboundRequests(ctx, c.ID), 0, answer, columns, cells)
}

func inWords(result string) string { return strings.ReplaceAll(result, "_", " ") }

// pluginOf returns the plugin of an endpoint without its config, which may have secrets, or "".
func pluginOf(in *client.Inbound) string {
	if in.Plugin == nil {
		return ""
	}
	return in.Plugin.Name
}

// detailsOf returns a line with the events of a request or the reason for its refusal, and one for each warning.
func detailsOf(r *client.InboundRequest) []string {
	events := strings.TrimSpace(r.Event + " " + r.EventID)
	if r.Events > 1 {
		events += fmt.Sprintf(" and %d more", r.Events-1)
	}

	lines := []string{cmp.Or(cli.InCommands(r.Message), events, "-")}
	for _, warning := range r.Warnings {
		lines = append(lines, "warning: "+warning)
	}
	return lines
}

func printEndpoint(w io.Writer, in *client.Inbound) {
	secret := cmp.Or(in.Secret, "not set")
	if until := in.PreviousSecretExpiresAt; !until.IsZero() {
		secret += " (the previous one is valid until " + cli.LocalTime(until) + ")"
	}

	pairs := []string{
		"id", in.ID,
		"name", in.Name,
		"provider", in.Provider,
		"url", in.URL,
		"secret", secret,
		"signature", cli.SignatureName(in.Signature),
		"token header", in.TokenHeader,
		"topic", in.Topic,
		"event id", in.EventID,
		"ordering key", in.OrderingKey,
		"event time", in.EventTime,
		"plugin", pluginOf(in),
	}
	if in.Plugin != nil {
		pairs = append(pairs, "on error", cmp.Or(in.Plugin.OnError, relay.OnErrorRefuse))
	}
	if in.KeptRequests > 0 {
		remedy := "after correcting or attaching a plugin: edgerelay inbound retry " + in.Name
		pairs = append(pairs, "kept requests", fmt.Sprintf("%d; %s", in.KeptRequests, remedy))
	}
	if r := in.LastRequest; r != nil {
		pairs = append(pairs, "last request", cli.LocalTime(r.At)+", "+inWords(r.Result))
		for _, line := range detailsOf(r) {
			pairs = append(pairs, "", cli.Unless(line == "-", line))
		}
	}

	cli.PrintPairs(w, pairs...)
}
