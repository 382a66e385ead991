package cli

import (
	"context"
	"fmt"
	"io"
	"os"
	"testing"

	"golang.org/x/sys/unix"

	"github.com/omnisales/edgerelay/sdk/client"
)

// terminalWithInput makes a pseudo-terminal the standard input, and types a text.
func terminalWithInput(t *testing.T, text string) *os.File {
	t.Helper()
	must := func(err error) {
		if err != nil {
			t.Fatal(err)
		}
	}

	keyboard, err := os.OpenFile("/dev/ptmx", os.O_RDWR|unix.O_NOCTTY, 0)
	must(err)
	must(unix.IoctlSetPointerInt(int(keyboard.Fd()), unix.TIOCSPTLCK, 0))
	number, err := unix.IoctlGetUint32(int(keyboard.Fd()), unix.TIOCGPTN)
	must(err)
	terminal, err := os.OpenFile(fmt.Sprint("/dev/pts/", number), os.O_RDWR|unix.O_NOCTTY, 0)
	must(err)
	_, err = keyboard.WriteString(text)
	must(err)

	t.Setenv("CI", "")
	stdin := os.Stdin
	os.Stdin = terminal
	t.Cleanup(func() {
		os.Stdin = stdin
		terminal.Close()
		keyboard.Close()
	})
	return terminal
}

func TestLossesNeedConsent(t *testing.T) {
	for _, c := range []struct {
		typed                            string
		yes, json, logged, ci, continues bool
	}{
		{typed: "y\n", continues: true},
		{typed: "n\n"},
		{typed: "\n"},
		{typed: "\x04"},
		{typed: "n\n", yes: true, continues: true},
		{typed: "n\n", json: true},
		{typed: "y\n", json: true, continues: true},
		{typed: "y\n", logged: true},
		{typed: "y\n", ci: true},
		{typed: "n\n", logged: true, yes: true, continues: true},
	} {
		terminal := terminalWithInput(t, c.typed)
		s := &Session{Terminal: &Terminal{Out: terminal, Err: terminal}, JSON: c.json}
		if c.logged {
			s.Err = io.Discard
		}
		if c.ci {
			t.Setenv("CI", "true")
		}

		s.Warn("a loss") // a warning that was only printed is not agreed to
		consent := Consent{Yes: c.yes}
		if err := consent.ConfirmLosses(t.Context(), s, []string{"a loss"}); (err == nil) != c.continues {
			t.Errorf("%+v: %v", c, err)
		}
	}
}

func TestRiskyRequestIsRepeatedOnlyWithConsent(t *testing.T) {
	for typed, agrees := range map[string]bool{"y\n": true, "n\n": false} {
		terminal := terminalWithInput(t, typed)
		s := &Session{Terminal: &Terminal{Out: terminal, Err: terminal}}

		requests := 0
		result, err := Confirmed(t.Context(), s, &Consent{}, func(context.Context) (*string, error) {
			if requests++; requests == 1 {
				return nil, &client.Error{Code: client.CodeUnconfirmed, Message: "a risk"}
			}
			return new("done"), nil
		})
		if (result != nil) != agrees || (err == nil) != agrees {
			t.Errorf("%q: %v, %v", typed, result, err)
		}
	}
}
