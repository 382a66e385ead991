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

// Consent is the flag of a command that may do more than its arguments name.
type Consent struct {
	Yes bool `short:"y" help:"Continue after a warning without asking. Only a terminal is asked."`
}

// ConfirmLosses prints a warning for each loss that it has not printed before. If there is one, it asks at a terminal,
// and returns an error unless the user agrees.
func (c *Consent) ConfirmLosses(ctx context.Context, s *Session, losses []string) error {
	hasNew := slices.ContainsFunc(losses, func(loss string) bool { return !slices.Contains(s.warned, loss) })
	s.Warn(losses...)

	if !hasNew || !c.asks(ctx, s) || s.Asker(ctx)("Continue?") {
		return nil
	}
	return errors.New("cancelled, because the answer was not yes")
}

func (c *Consent) asks(ctx context.Context, s *Session) bool {
	// A script that reads the output may have been started at a terminal.
	isScript := s.Asker(ctx) == nil || !IsTerminal(s.Out)
	return !c.Yes && !isScript
}

// Confirmed makes a request. At a terminal, it asks first if the node sees a risk in it. See client.AskFirst.
func Confirmed[T any](
	ctx context.Context, s *Session, c *Consent, request func(context.Context) (*T, error),
) (*T, error) {
	if !c.asks(ctx, s) {
		return request(ctx)
	}

	result, err := request(client.AskFirst(ctx))
	refusal, ok := errors.AsType[*client.Error](err)
	if !ok || refusal.Code != client.CodeUnconfirmed {
		return result, err
	}

	if err := c.ConfirmLosses(ctx, s, s.WarningTexts(client.Warning{Message: refusal.Message})); err != nil {
		return nil, err
	}
	return request(ctx)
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

// Asker returns a function that asks the user a question and reports whether the answer is yes. It returns nil if
// nobody is at the terminal, or if the output is JSON.
func (s *Session) Asker(ctx context.Context) func(question string) bool {
	answers := s.Answers
	if answers == nil && IsTerminal(os.Stdin) && IsTerminal(s.Err) {
		answers = os.Stdin
	}
	if s.JSON || answers == nil {
		return nil
	}

	return func(question string) bool {
		answer := make(chan bool, 1)
		go func() { answer <- Confirm(answers, s.Err, question) }()

		select {
		case yes := <-answer:
			return yes
		case <-ctx.Done(): // Ctrl+C does not end the read
			return false
		}
	}
}

// Confirm asks a question and reports whether the answer is yes.
func Confirm(in io.Reader, out io.Writer, question string) bool {
	fmt.Fprintf(out, "%s [y/N] ", question)
	answer, _ := bufio.NewReader(in).ReadString('\n') // the end of the input means no
	answer = strings.ToLower(strings.TrimSpace(answer))
	return answer == "y" || answer == "yes"
}
