package cli

import (
	"fmt"
	"regexp"
	"slices"
	"strings"

	"github.com/alecthomas/kong"

	"github.com/omnisales/edgerelay/relay/input/userinput"
)

// selector describes the flags and arguments of one name that select what a command reads or changes.
type selector struct {
	// emptyIn has the commands in which an empty value has a meaning of its own, such as "none".
	emptyIn []string
	// form is set if a node would ignore a value of another form. rule describes the form.
	form *regexp.Regexp
	rule string
}

// selectors has the flags that select, in all commands that call a node. Arguments select even if they are not listed.
var selectors = map[string]selector{
	"actor": {}, "cases": {}, "dismiss": {}, "error": {}, "events": {}, "field": {}, "file": {}, "into-tenant": {},
	"only": {}, "project": {}, "ref": {}, "since": {}, "state": {}, "status": {}, "store": {}, "tenant": {}, "text": {},
	"until": {}, "verify": {}, "webhook": {}, "window": {},

	"after":    {emptyIn: []string{"events tail", "listen"}}, // the first run of a script has no cursor
	"channels": {emptyIn: []string{"publish", "webhooks create", "webhooks update"}},
	"customer": {emptyIn: []string{"publish"}},
	"event":    {emptyIn: []string{"publish", "source kafka"}},
	"event-id": {emptyIn: []string{"inbound create", "inbound update"}},
	"filter":   {emptyIn: []string{"webhooks create", "webhooks update", "webhooks filter"}},
	"ordering-key": {emptyIn: []string{
		"publish", "events get", "inbound create", "inbound update", "plugins test",
		"webhooks give-up", "webhooks resend", "webhooks skip", "webhooks filter",
	}},

	"response-code": {form: regexp.MustCompile(`^[1-9]\d\d$`), rule: "an HTTP status code, such as 500"},
}

// CheckSelection refuses a command line that would select something other than it says. An empty value, as from a shell
// variable that is not set, would select everything. The second value of a flag would replace the first one.
func CheckSelection(k *Parsed) error {
	if k.Selected() == nil {
		return nil
	}
	command := strings.Join(CommandPath(k.Selected()), " ")

	earlier := map[*kong.Value]string{}
	for _, v := range typedValues(k) {
		s, listed := selectors[v.Name]
		if v.Flag != nil && !listed {
			continue
		}

		if err := s.check(command, v); err != nil {
			return err
		}
		if text, repeated := earlier[v.Value]; repeated && text != v.text && !v.IsCumulative() {
			return fmt.Errorf("%s takes one value; run the command once for each", v.label())
		}
		earlier[v.Value] = v.text
	}
	return nil
}

func (s selector) check(command string, v typedValue) error {
	empty := userinput.TrimString(v.text) == ""

	switch {
	case empty && !slices.Contains(s.emptyIn, command):
		return fmt.Errorf("%s is empty; give it a value", v.label())
	case s.form != nil && !s.form.MatchString(v.text):
		return fmt.Errorf("%s: %q is not %s", v.label(), v.text, s.rule)
	}
	return nil
}

// typedValue is one value of a flag or argument, as the command line has it.
type typedValue struct {
	*kong.Value
	text string
}

func (v typedValue) label() string {
	if v.Flag != nil {
		return "--" + v.Name
	}
	return "<" + v.Name + ">"
}

// typedValues returns the values in a command line, without defaults and environment variables. The parser keeps only
// the last value of a flag, but it records how many words were left after each step.
func typedValues(k *Parsed) (values []typedValue) {
	start := 0
	for _, step := range k.Path {
		end := len(k.Args) - len(step.Remainder())
		if end <= start {
			continue
		}
		words := k.Args[start:end]
		start = end

		switch {
		case step.Positional != nil:
			for _, word := range words {
				if word != "--" {
					values = append(values, typedValue{step.Positional, word})
				}
			}
		case step.Flag != nil && !step.Flag.IsBool() && !step.Resolved:
			text := words[len(words)-1]
			if _, value, joined := strings.Cut(text, "="); joined && len(words) == 1 {
				text = value
			}
			values = append(values, typedValue{step.Flag.Value, text})
		}
	}
	return values
}
