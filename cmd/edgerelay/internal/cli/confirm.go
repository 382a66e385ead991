package cli

import (
	"bufio"
	"context"
	"errors"
	"fmt"
	"io"
	"net/http"
	"os"
	"slices"
	"strings"

	"github.com/omnisales/edgerelay/sdk/client"
)

// Consent is the flag of a command that may do more than its arguments name. All questions of commands go through it.
type Consent struct {
	Yes bool `short:"y" help:"Continue after a warning without asking. Without a terminal, the command refuses otherwise."`
}

// ConfirmLosses prints a warning for each loss or risk. It returns an error unless the user has agreed to all of them:
// earlier, with --yes, or now at the terminal.
func (c *Consent) ConfirmLosses(ctx context.Context, s *Session, risks []string) error {
	s.Warn(risks...)

	isNew := func(risk string) bool { return !slices.Contains(s.agreed, risk) }
	if c.Yes || !slices.ContainsFunc(risks, isNew) {
		return nil
	}

	answers := s.answers()
	if answers == nil {
		return errors.New("cancelled, because there is no terminal to ask at. To continue anyway, add --yes")
	}
	if !ask(ctx, answers, s.Err) {
		return errors.New("cancelled, because the answer was not yes")
	}

	s.agreed = append(s.agreed, risks...)
	return nil
}

// Confirmed makes a request. If the node sees a risk in it, that needs consent. See client.AskFirst.
func Confirmed[T any](
	ctx context.Context, s *Session, c *Consent, request func(context.Context) (*T, error),
) (*T, error) {
	if c.Yes {
		return request(client.Confirmed(ctx))
	}

	result, err := request(client.AskFirst(ctx))
	refusal, ok := errors.AsType[*client.Error](err)
	if !ok || refusal.Code != client.CodeUnconfirmed {
		return result, err
	}

	if err := c.ConfirmLosses(ctx, s, s.WarningTexts(client.Warning{Message: refusal.Message})); err != nil {
		return nil, err
	}
	return request(client.Confirmed(ctx))
}

// answers returns where the user answers questions, or nil if nobody can.
func (t *Terminal) answers() io.Reader {
	if t.Answers == nil && attended(os.Stdin, t.Err) {
		return os.Stdin
	}
	return t.Answers
}

// ask reports whether the user wants to continue.
func ask(ctx context.Context, in io.Reader, out io.Writer) bool {
	fmt.Fprint(out, "Continue? [y/N] ")

	typed := make(chan string, 1)
	go func() {
		line, _ := bufio.NewReader(in).ReadString('\n') // the end of the input means no
		typed <- strings.ToLower(strings.TrimSpace(line))
	}()

	select {
	case answer := <-typed:
		return answer == "y" || answer == "yes"
	case <-ctx.Done(): // Ctrl+C does not end the read
		return false
	}
}

// Warn prints warnings of the command itself, each only once.
func (s *Session) Warn(messages ...string) {
	for _, message := range messages {
		if !slices.Contains(s.warned, message) {
			s.warned = append(s.warned, message)
			fmt.Fprintln(s.Err, "warning: "+StripControl(message))
		}
	}
}

// maxOvertaken is how often a change is repeated. Each time, the change of another client has succeeded.
const maxOvertaken = 100

// RepeatIfOvertaken calls a function that reads a resource and changes it with client.IfMatch. It calls the function
// again if someone else has changed the resource in between.
func RepeatIfOvertaken(readAndChange func() error) error {
	for try := 0; ; try++ {
		err := readAndChange()
		if try == maxOvertaken || !HasStatus(err, http.StatusPreconditionFailed) {
			return err
		}
	}
}
