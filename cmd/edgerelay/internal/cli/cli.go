// Package cli has what the client commands share: the flags that select a node, the output, and the handling of errors.
package cli

import (
	"bufio"
	"cmp"
	"crypto/tls"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"net/http"
	"os"
	"slices"
	"strings"
	"time"

	"github.com/alecthomas/kong"

	"github.com/omnisales/edgerelay/relay/input/userinput"
	"github.com/omnisales/edgerelay/sdk/client"
)

// Terminal is the output of a command. In the one that Execute gives to a command, control characters are escaped.
type Terminal struct {
	Out, Err io.Writer
	// Answers replaces the person at the terminal, and answers questions. Only tests set it.
	Answers io.Reader
	suggester
}

// Connection has the flags of every command that is a client of a running node.
type Connection struct {
	NodeFlags
	Tenant string `group:"connection" env:"EDGERELAY_TENANT" placeholder:"NAME" help:"Tenant to act on. Only for admin keys."`
}

// NodeFlags are the flags of a Connection without the tenant.
type NodeFlags struct {
	Server   string `group:"connection" env:"EDGERELAY_SERVER" default:"${server}" placeholder:"URL" help:"URL of any node, or several separated by commas (${default})."`
	ServerCA string `group:"connection" name:"server-ca" env:"EDGERELAY_SERVER_CA" type:"path" placeholder:"FILE" help:"CA certificates (PEM) to verify the node with, instead of the system's."`
	APIKey   string `group:"connection" name:"api-key" env:"EDGERELAY_API_KEY" placeholder:"KEY" help:"API key. Prefer the environment variable."`
	Output   string `group:"connection" short:"o" enum:"text,json" default:"text" help:"Output format: text or json."`

	ShowValues bool `group:"connection" help:"Print values of real events and secrets also if the output is not a terminal."`
}

// AfterApply gives a command its Session.
func (c *Connection) AfterApply(k *kong.Context, t *Terminal) error {
	return c.BindSession(k, t, c.Tenant)
}

// Parsed is a parsed command line.
type Parsed = kong.Context

// BindSession gives a command its Session for a tenant, after it has checked what the command line selects.
func (f *NodeFlags) BindSession(k *Parsed, t *Terminal, tenant string) error {
	if err := CheckSelection(k); err != nil {
		return err
	}

	api, err := f.Client(tenant, client.Options{})
	if err != nil {
		return err
	}

	t.repeatFlags(k, f, tenant)
	s := &Session{Client: api, JSON: f.Output == "json", Terminal: t}
	s.ShowsValues = f.ShowValues || t.Answers != nil || attended(t.Out, t.Err)
	api.OnEmptyPageWarning(func(w client.Warning) { s.Warn(s.WarningTexts(w)...) })
	api.OnEmptyList(func(since time.Time) { s.emptyListNote = s.describeEmptyList(since) })
	k.Bind(s)
	return nil
}

// Client returns a client for a tenant. o has the options that are not flags.
func (f *NodeFlags) Client(tenant string, o client.Options) (*client.Client, error) {
	if os.Getenv("EDGERELAY_STORE") != "" { // ignoring it would select another tenant
		return nil, userinput.Mistake("EDGERELAY_STORE is no longer read: unset it, and set EDGERELAY_TENANT")
	}

	if o.HTTP == nil {
		transport, err := f.Transport()
		if err != nil {
			return nil, err
		}
		o.HTTP = &http.Client{Transport: transport}
	}

	o.Server = Unquote(f.Server)
	o.Key = userinput.TrimString(f.APIKey)
	o.Tenant = cmp.Or(Unquote(tenant), tenant) // a blank name must not select the default tenant
	o.Retries = cmp.Or(o.Retries, 4)           // a person who waits should hear quickly that the node is not running
	if strings.ContainsAny(o.Key+o.Tenant, "\r\n") {
		return nil, errors.New("--api-key and --tenant must be one line each")
	}
	api, err := client.New(o)
	if err != nil {
		return nil, fmt.Errorf("--server: %w", err)
	}
	return api, nil
}

// Transport returns a transport that trusts the certificates of --server-ca.
func (f *NodeFlags) Transport() (*http.Transport, error) {
	transport := http.DefaultTransport.(*http.Transport).Clone()
	if f.ServerCA == "" {
		return transport, nil
	}
	pool, err := userinput.ReadPool("--server-ca", f.ServerCA)
	if err != nil {
		return nil, err
	}
	transport.TLSClientConfig = &tls.Config{RootCAs: pool}
	return transport, nil
}

// Session is a command's client of a node, and its output.
type Session struct {
	*client.Client
	*Terminal
	JSON bool // -o json

	// ShowsValues is false if the output may end up in a log. See Hide.
	ShowsValues bool

	// IfListIsEmpty replaces the general note below a list of events, attempts or failures that has no rows.
	IfListIsEmpty string

	warned      []string // by Warn
	agreed      []string // the risks that the user has accepted at the terminal
	notedHidden bool

	emptyListNote string // how far back the last list without rows could look
}

// PrintWarnings prints the warnings of the API, except those that Warn has printed before a question.
func (s *Session) PrintWarnings(warnings []client.Warning) {
	for _, text := range s.WarningTexts(warnings...) {
		// A node that asks first joins its warnings in one message.
		if !slices.ContainsFunc(s.warned, func(printed string) bool { return strings.Contains(printed, text) }) {
			fmt.Fprintln(s.Err, "warning: "+StripControl(text))
		}
	}
}

// WarningTexts returns the messages of the API's warnings, with commands instead of routes.
func (s *Session) WarningTexts(warnings ...client.Warning) (texts []string) {
	for _, w := range warnings {
		texts = append(texts, s.CompleteCommands(InCommands(w.Message)))
	}
	return texts
}

// PrintRaw prints a value as the API wrote it.
func (s *Session) PrintRaw(raw json.RawMessage) error {
	_, err := fmt.Fprintf(s.Out, "%s\n", raw)
	return err
}

// Print prints a value as JSON, or calls text to print it as text.
func (s *Session) Print(a client.Answer, text func(w io.Writer)) error {
	s.PrintWarnings(a.Warnings)
	if s.JSON {
		return s.PrintRaw(a.Raw)
	}
	b := bufio.NewWriter(s.Out)
	text(b)
	return b.Flush()
}

// PrintDone prints the id of an object and what was done with it, such as deleted.
func (s *Session) PrintDone(what, id string) error {
	if s.JSON {
		return json.NewEncoder(s.Out).Encode(map[string]string{"id": id})
	}
	_, err := fmt.Fprintln(s.Out, what, id)
	return err
}

// PrintEach calls do with each id, and prints what was done with it. It stops at the first error.
func (s *Session) PrintEach(ids []string, what string, do func(id string) error) error {
	for _, id := range ids {
		if err := do(id); err != nil {
			return err
		}
		if err := s.PrintDone(what, id); err != nil {
			return err
		}
	}
	return nil
}
