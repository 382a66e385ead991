package eventcmd

import (
	"bytes"
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"iter"
	"os"
	"strings"

	"github.com/omnisales/edgerelay/cmd/edgerelay/internal/cli"
	"github.com/omnisales/edgerelay/relay/input/userinput"
	"github.com/omnisales/edgerelay/sdk/client"
)

// Publishing stops early if too many events fail, for example because every event in the file has the same mistake.
const (
	MaxFailuresInARow = 20
	maxFailures       = 1000
	maxFailedText     = 64 << 20 // bytes of failed events kept for -o json
)

// published counts the results of a file's events.
type published struct {
	Accepted   int          `json:"accepted"`
	Duplicates int          `json:"duplicates"`
	Failed     int          `json:"failed"`
	Failures   []failedLine `json:"failures"`

	line       int // of the last event with a response
	inARow     int // failures since the last accepted event
	failedText int
	withoutID  int  // accepted events whose id was generated
	byProxy    bool // the last failure was not an answer of a node
	stopped    bool // because of too many failures
}

type failedLine struct {
	Line  int             `json:"line"`
	ID    string          `json:"id,omitempty"`
	Error json.RawMessage `json:"error"`
	Text  string          `json:"text"`
}

func (p *published) events() int { return p.Accepted + p.Duplicates + p.Failed }

func (p *published) tooManyFailures() bool {
	return p.inARow >= MaxFailuresInARow || p.Failed >= maxFailures || p.failedText >= maxFailedText
}

func (p *published) count(l client.Line) {
	p.line = l.Number
	switch {
	case l.Err != nil:
		p.fail(l.Number, l.ID, l.Err, string(l.Text))
		return
	case l.Duplicate:
		p.Duplicates++
	default:
		p.Accepted++
		if strings.HasPrefix(l.ID, "evt_") && !bytes.Contains(l.Text, []byte(l.ID)) { // the client generated the id
			p.withoutID++
		}
	}
	p.inARow = 0
}

func (p *published) fail(line int, id string, e *client.Error, text string) {
	p.Failed++
	p.inARow++
	p.byProxy = strings.HasPrefix(e.Code, "http_")
	p.failedText += len(text)

	fields := map[string]string{"code": e.Code, "message": e.Message, "field": e.Field}
	if e.Reason != "" {
		fields["reason"] = e.Reason
	}
	shape, _ := json.Marshal(fields)
	p.Failures = append(p.Failures, failedLine{line, id, shape, text})
}

func (p *published) printJSON(s *cli.Session) error {
	text, err := json.Marshal(p)
	if err != nil {
		return err
	}

	raw := json.RawMessage(text)
	if err := s.Hide(new(any), &raw, cli.Sensitive{Values: []string{"/failures/*/text"}}); err != nil {
		return err
	}
	return s.PrintRaw(raw)
}

func (p *Publish) publishFile(ctx context.Context, s *cli.Session) error {
	in, size, err := openInput(cmp.Or(p.File, "-"))
	if err != nil {
		return err
	}
	defer in.Close()
	bar := cli.NewProgress(s.Err, size)
	sum := published{Failures: []failedLine{}}
	publishing, stop := context.WithCancel(ctx)
	defer stop()
	err = s.PublishLines(publishing, fileEvents(bar.CountBytes(in), p.Skip), func(l client.Line) {
		explainSyntax(&l)
		sum.count(l)
		if l.Err != nil && !s.JSON && publishing.Err() == nil {
			bar.Line(fmt.Sprintf("line %d: %s", l.Number, cli.StripControl(l.Err.Error())))
		}
		if sum.tooManyFailures() {
			sum.stopped = true
			stop()
		}
		bar.Show(sum.events())
	})
	bar.End()
	if p.File == "" && err == nil && sum.events() == 0 {
		return errNothing
	}
	syntax, isSyntax := errors.AsType[*userinput.SyntaxError](err)
	err = p.resultError(ctx, &sum, err)
	if s.JSON {
		if isSyntax {
			sum.fail(syntax.Line, "", &client.Error{Code: "invalid", Message: syntax.Message}, "")
		}
		if err := sum.printJSON(s); err != nil {
			return err
		}
	} else if sum.events() > 0 || err == nil {
		fmt.Fprintf(s.Out, "%d accepted, %d duplicates, %d failed\n", sum.Accepted, sum.Duplicates, sum.Failed)
	}
	if err == nil && sum.events() == 0 {
		fmt.Fprintln(s.Err, "warning: "+userinput.Name(p.File)+" has no events")
	}
	if sum.withoutID > 0 {
		fmt.Fprintf(s.Err, "warning: %d accepted events have no \"id\": publishing them again would duplicate them\n", sum.withoutID)
	}
	return err
}

// fileEvents returns the events of r without the first skip events.
func fileEvents(r io.Reader, skip int) iter.Seq2[client.Line, error] {
	return func(yield func(client.Line, error) bool) {
		n := 0
		for e, err := range userinput.Events(r) {
			if n++; (n > skip || err != nil) && !yield(client.Line{Number: e.Line, Text: e.Text}, err) {
				return
			}
		}
	}
}

// explainSyntax replaces the message of the JSON parser with one that names the mistake.
func explainSyntax(l *client.Line) {
	var e *userinput.SyntaxError
	if l.Err != nil && l.Text[0] == '{' && errors.As(userinput.CheckJSON(l.Text), &e) {
		l.Err.Message = e.Message
	}
}

// resultError returns the error for a file that was published with failures or only in part. It says how to continue.
func (p *Publish) resultError(ctx context.Context, sum *published, err error) error {
	var refused *client.Error
	next := p.Skip + sum.events()
	switch {
	case sum.stopped && sum.byProxy:
		return fmt.Errorf("stopped, because too many events did not reach a node. Check --server and the proxy, "+
			"then continue with --skip %d", next-sum.inARow)
	case sum.stopped:
		return fmt.Errorf("stopped, because too many events were not accepted. Correct them, "+
			"then continue with --skip %d", next-sum.inARow)
	case err == nil && sum.Failed > 0:
		return fmt.Errorf("%d %s not accepted", sum.Failed, cli.Plural(sum.Failed, "event was", "events were"))
	case err == nil:
		return nil
	case ctx.Err() != nil:
		err = errors.New("interrupted")
	case !errors.As(err, &refused):
		err = fmt.Errorf("%s: %w", userinput.Name(p.File), err)
		if sum.events() == 0 {
			return err
		}
		return fmt.Errorf("%w. The events before it are published: correct the file, then continue with --skip %d", err, next)
	}
	if sum.events() == 0 {
		return err
	}
	return fmt.Errorf("stopped after line %d: %w. Continue with --skip %d. Up to 1000 events after that line may have been accepted: those with an \"id\" are not accepted twice", sum.line, cli.Explain(err), next)
}

// piped reports whether f is a file or the output of another program.
func piped(f *os.File) bool {
	info, err := f.Stat()
	return err == nil && info.Mode()&os.ModeCharDevice == 0
}

// openInput opens a file, or standard input for "-". The size is 0 if it is unknown.
func openInput(name string) (*os.File, int64, error) {
	if name == "-" {
		return os.Stdin, 0, nil
	}
	f, err := os.Open(name)
	if err != nil {
		return nil, 0, userinput.Mistake("open --file: " + err.Error())
	}
	info, err := f.Stat()
	if err != nil || !info.Mode().IsRegular() {
		return f, 0, nil
	}
	return f, info.Size(), nil
}
