package cli

import (
	"bufio"
	"context"
	"fmt"
	"io"
	"os"
	"strings"
)

// Asker returns a function that asks the user a question and reports whether the answer is yes. It returns nil if
// nobody is at the terminal, or if the output is JSON.
func (s *Session) Asker(ctx context.Context) func(question string) bool {
	if s.JSON || !IsTerminal(os.Stdin) || !IsTerminal(s.Err) {
		return nil
	}

	return func(question string) bool {
		answer := make(chan bool, 1)
		go func() { answer <- Confirm(os.Stdin, s.Err, question) }()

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
