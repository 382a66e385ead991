package inboundcmd

import (
	"bytes"
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"maps"
	"net/url"
	"slices"
	"strconv"
	"strings"

	"github.com/omnisales/edgerelay/cmd/edgerelay/internal/cli"
	"github.com/omnisales/edgerelay/relay/input/userinput"
	"github.com/omnisales/edgerelay/sdk/client"
)

type testCmd struct {
	endpointArg
	Plugin cli.NonEmpty `placeholder:"NAME|FILE[=CONFIG]" help:"Plugin to try instead of the endpoint's: split, split@3 or split.js. Without =CONFIG, it gets the endpoint's configuration."`

	Method  string   `placeholder:"METHOD" help:"Method of the request. Default: POST."`
	Query   string   `placeholder:"QUERY" help:"Query of the request, such as 'a=1&b=2'."`
	Headers []string `name:"header" sep:"none" placeholder:"NAME: VALUE" help:"Header of the request. Repeat the flag for more."`
	Data    string   `placeholder:"TEXT|@FILE|-" help:"Body of the request: JSON or other text, a file, or - for standard input."`
	Kept    bool     `help:"Use the oldest kept request."`
}

// Help returns the text that follows the examples.
func (testCmd) Help() string {
	return `The request needs no signature. If no flag describes it, the provider's sample is used.`
}

// requestValues has the parts of a test's result that may show the request.
var requestValues = cli.Sensitive{Values: []string{
	"/input", "/error", "/warnings", "/logs/*/message", "/response/body", "/response_headers/*",
	"/events/*/data", "/events/*/id", "/events/*/ordering_key",
}}

// Run shows what the endpoint would do with the request.
func (c *testCmd) Run(ctx context.Context, s *cli.Session) error {
	test, err := testOf(string(c.Plugin))
	if err != nil {
		return err
	}
	test.Kept = c.Kept
	test.Request, err = c.request()
	if err != nil {
		return err
	}

	r, err := s.TestInbound(ctx, c.ID, test)
	if err != nil {
		return err
	}

	if c.Kept {
		if err := s.Hide(r, &r.Raw, requestValues); err != nil {
			return err
		}
	}

	s.Warn(r.Warnings...)
	if err := s.Print(r.Answer, func(w io.Writer) { printTest(w, r) }); err != nil {
		return err
	}
	if r.Error != "" {
		return errors.New(cli.StripControl(r.Error))
	}
	if c.Kept && (r.Result == "too_large" || r.Result == "rejected") {
		return errors.New("a retry would fail, because the result is " + inWords(r.Result))
	}
	return nil
}

// testOf returns a test of the stored plugin or the file in the flag --plugin.
func testOf(flag string) (client.InboundTest, error) {
	plugin, err := parsePlugin(flag)
	if err != nil || plugin == nil {
		return client.InboundTest{}, err
	}

	test := client.InboundTest{Config: plugin.Config}
	if !cli.NamesPluginFile(plugin.Name) {
		test.Plugin = plugin.Name
		return test, nil
	}

	file, err := cli.ReadPluginFile(plugin.Name)
	switch {
	case err != nil:
		return test, err
	case len(file.Content) == 0: // the node would run the endpoint's plugin
		return test, userinput.Mistake("--plugin: " + plugin.Name + " is empty; it must have a script or a module")
	case file.MediaType == cli.ScriptType:
		test.Source = string(file.Content)
	default:
		test.Module = file.Content
	}
	return test, nil
}

// request returns the request that the flags describe, or nil if they describe none.
func (c *testCmd) request() (*client.SampleRequest, error) {
	if c.Method == "" && c.Query == "" && len(c.Headers) == 0 && c.Data == "" {
		return nil, nil
	}

	headers, err := cli.ParseHeaders("--header", c.Headers)
	if err != nil {
		return nil, err
	}

	values, err := url.ParseQuery(strings.TrimPrefix(c.Query, "?"))
	if err != nil {
		return nil, userinput.Mistake("--query must be encoded as in a URL, such as 'a=1&b=x%20y': " + err.Error())
	}
	query := map[string]string{}
	for name := range values {
		query[name] = values.Get(name)
	}

	body := []byte(c.Data)
	if path, isFile := strings.CutPrefix(c.Data, "@"); isFile || path == "-" {
		body, err = userinput.ReadText(path)
		if err != nil {
			return nil, userinput.Mistake("--data: " + err.Error())
		}
	}

	method := strings.ToUpper(c.Method)
	return &client.SampleRequest{Method: method, Headers: headers, Query: query, Body: string(body)}, nil
}

func printTest(w io.Writer, r *client.InboundTestResult) {
	cost := fmt.Sprintf("%d µs, %d instructions, memory %s", r.DurationUS, r.Fuel, cli.Size(int(r.MemoryBytes)))
	pairs := []string{
		"result", inWords(r.Result),
		"events", strconv.Itoa(len(r.Events)),
		"cost", cli.Unless(r.Fuel == 0, cost),
	}
	for _, name := range slices.Sorted(maps.Keys(r.ResponseHeaders)) {
		pairs = append(pairs, "header", name+": "+r.ResponseHeaders[name])
	}
	for _, line := range r.Logs {
		pairs = append(pairs, line.Level, line.Message)
	}
	cli.PrintPairs(w, pairs...)

	for _, e := range r.Events {
		id := cmp.Or(e.ID, "none, so a repeated request makes a second event")
		created := "the node's time, because none is taken from the request"
		if !e.CreatedAt.IsZero() {
			created = cli.LocalTime(e.CreatedAt)
		}

		fmt.Fprintln(w)
		cli.PrintPairs(w, "event", e.Event, "id", id, "ordering key", e.OrderingKey, "created", created)
		fmt.Fprintln(w, indented(e.Data))
	}

	if x := r.Response; x != nil {
		fmt.Fprintf(w, "\nresponse  %d %s\n%s\n", x.Status, x.ContentType, x.Body) // the session escapes control characters
	}
	if r.Error != "" {
		fmt.Fprintf(w, "\ninput\n%s\n", indented(r.Input))
	}
}

func indented(value json.RawMessage) string {
	var text bytes.Buffer
	_ = json.Indent(&text, value, "", "  ") // the client has parsed it
	return text.String()
}
