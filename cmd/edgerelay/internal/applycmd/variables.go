package applycmd

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"sync"

	"github.com/omnisales/edgerelay/cmd/edgerelay/internal/cli"
	"github.com/omnisales/edgerelay/relay/input/userinput"
	"github.com/omnisales/edgerelay/relay/webhooks/destination"
	"github.com/omnisales/edgerelay/sdk/client"
)

var (
	referenceStart = regexp.MustCompile(`\$?\$\{`)
	variableForm   = regexp.MustCompile(`(?s)^([A-Za-z_]\w*)(?:(:-|:\?)(.*))?$`)
	withoutBraces  = regexp.MustCompile(`\$([A-Z][A-Z0-9_]{2,})\}?$`)
)

// maxBraces limits the depth of the braces in a reference.
const maxBraces = 20

var errReferenceForm = errors.New("a reference must be ${NAME}, ${NAME:-default}, ${NAME:?message} or ${file:PATH}; " +
	"write $${ for the text ${")

// escape returns the text that expands to s.
func escape(s string) string { return strings.ReplaceAll(s, "${", "$${") }

// variables replaces references such as ${NAME} in values.
type variables struct {
	// stored returns what an export of the tenant would replace with variables.
	stored        func() (secrets, error)
	kept, missing []string // unset variables with and without a stored value
	keptIn        []string // the item of each variable in kept
	noticed       []client.Warning

	item     string                 // that is being read, such as settings or webhooks[2]
	expanded map[string][]expansion // by item
}

// expansion is a value that has references.
type expansion struct {
	path    string // within its item, such as plugins.0.name
	value   string
	shown   string   // the value with references in place of the secrets
	secrets []string // from variables and files
}

// expander builds an expansion.
type expander struct {
	*variables
	use use
	at  place

	value, shown strings.Builder
	secrets      []string
	hasReference bool
}

func newVariables(ctx context.Context, api *client.Client) *variables {
	return &variables{stored: sync.OnceValues(func() (secrets, error) {
		webhooks, _, err := ownWebhooks(ctx, api)
		if err != nil {
			return nil, err
		}

		settings, err := api.GetSettings(ctx)
		if err != nil {
			return nil, err
		}

		_, found, err := webhookNodes(webhooks)
		_, settingsErr := settingsNode(settings, found)
		endpoints, listErr := cli.Collect(api.ListInbound(ctx))
		_, inboundErr := inboundNodes(endpoints, found)
		return found, cmp.Or(err, settingsErr, listErr, inboundErr)
	})}
}

// expand replaces the references in a value.
func (v *variables) expand(u use, at place) (string, error) {
	if m := withoutBraces.FindStringSubmatch(u.text); m != nil && os.Getenv(m[1]) != "" {
		message := fmt.Sprintf("%s: $%s is only text; write ${%[2]s} for the variable", at, m[1])
		v.noticed = append(v.noticed, client.Warning{Message: message})
	}

	x := &expander{variables: v, use: u, at: at}
	if err := x.add(u.text); err != nil {
		return "", err
	}

	if x.hasReference {
		if v.expanded == nil {
			v.expanded = map[string][]expansion{}
		}
		e := expansion{path: u.path, value: x.value.String(), shown: x.shown.String(), secrets: x.secrets}
		v.expanded[v.item] = append(v.expanded[v.item], e)
	}
	return x.value.String(), nil
}

// add adds a text that may have references.
func (x *expander) add(text string) error {
	for {
		start := referenceStart.FindStringIndex(text)
		if start == nil {
			x.addPlain(text)
			return nil
		}

		x.addPlain(text[:start[0]])
		escaped := text[start[0]:start[1]] == "$${"
		text = text[start[1]:]
		if escaped {
			x.addPlain("${")
			continue
		}

		end := closingBrace(text)
		if end < 0 {
			return x.at.errorf("%w", errReferenceForm)
		}
		if err := x.addReference(text[:end]); err != nil {
			return err
		}
		text = text[end+1:]
	}
}

// closingBrace returns the index of the first } without a { before it, or -1.
func closingBrace(text string) int {
	depth := 0
	for i := 0; i < len(text) && depth < maxBraces; i++ {
		switch {
		case text[i] == '{':
			depth++
		case text[i] == '}' && depth == 0:
			return i
		case text[i] == '}':
			depth--
		}
	}
	return -1
}

func (x *expander) addPlain(text string) {
	x.value.WriteString(text)
	x.shown.WriteString(text)
}

func (x *expander) addSecret(name, value string) {
	x.value.WriteString(value)
	x.shown.WriteString("${" + name + "}")
	x.secrets = append(x.secrets, value)
}

// addReference adds the value for the text between ${ and }. Of the forms of Docker Compose, it reads those that treat
// an empty variable as missing, because CI systems give an empty value for a secret that they don't have.
func (x *expander) addReference(content string) error {
	x.hasReference = true
	if path, isFile := strings.CutPrefix(content, "file:"); isFile {
		return x.addFile(path)
	}

	m := variableForm.FindStringSubmatch(content)
	if m == nil {
		return x.at.errorf("%w", errReferenceForm)
	}
	name := m[1]
	operator := m[2]
	argument := m[3]

	value, set := os.LookupEnv(name)
	value = strings.TrimRight(value, "\r\n")

	var err error
	switch {
	case value != "":
	case operator == ":-":
		return x.add(argument)
	case operator == ":?":
		return x.at.errorf("${%s} is unset or empty: %s", name, cmp.Or(argument, "give it a value"))
	case set:
		return x.at.errorf("${%s} is empty; give it a value, or write ${%[1]s:-} to allow that", name)
	default:
		value, err = x.keep(name, x.use, x.at)
	}

	x.addSecret(name, value)
	return err
}

func (x *expander) addFile(written string) error {
	if strings.Contains(written, "${") {
		return x.at.errorf("the path in ${file:PATH} can't contain a reference; write the path itself")
	}

	path := strings.ReplaceAll(written, `\`, "/")
	if !filepath.IsAbs(path) {
		path = filepath.Join(filepath.Dir(x.at.file), path)
	}
	text, err := userinput.ReadText(path)
	if err != nil {
		return x.at.errorf("%w", err)
	}
	if len(text) == 0 {
		return x.at.errorf("${file:%s} is empty; give it a value, or write '' instead", written)
	}

	x.addSecret("file:"+written, strings.ReplaceAll(string(text), "\r\n", "\n"))
	return nil
}

// keep returns the stored value for an unset variable, if it is used exactly as an export would use it. So a secret
// never moves to another webhook or field, and a second apply gives the same result.
func (v *variables) keep(name string, u use, at place) (string, error) {
	stored, err := v.stored()
	if s, ok := stored[name]; ok && s.use == u {
		v.kept = append(v.kept, name)
		v.keptIn = append(v.keptIn, v.item)
		return s.value, nil // an error is about another field
	}
	v.missing = append(v.missing, fmt.Sprintf("%s: %s", at, name))
	return "", err
}

// check returns an error that names the variables without a value.
func (v *variables) check() error {
	if v.missing == nil {
		return nil
	}
	return errors.New("set these environment variables: " + shortList(v.missing))
}

// checkHosts returns an error if a stored value that stands in for an unset variable would go to another host. The node
// can't tell it from a value that the user has entered.
func (v *variables) checkHosts(steps []client.PlanStep) error {
	var names []string
	for _, step := range steps {
		if !slices.ContainsFunc(step.Changes, changesHost) {
			continue
		}
		for i, item := range v.keptIn {
			if item == step.Field {
				names = append(names, v.kept[i])
			}
		}
	}

	if names == nil {
		return nil
	}
	return errors.New("saved secrets are not sent to another host; set these environment variables: " + shortList(names))
}

func changesHost(c client.Change) bool {
	isURL := c.Field == "url" || c.Field == "auth.token_url"
	if !isURL || c.Old == nil || c.New == nil {
		return false
	}
	return destination.IsOtherHost(strings.Trim(*c.Old, `"`), strings.Trim(*c.New, `"`))
}

func (v *variables) warnings() []client.Warning {
	if v.kept == nil {
		return v.noticed
	}
	message := "the stored values stay for variables that are not set: " + shortList(v.kept)
	return append(v.noticed, client.Warning{Message: message})
}

func shortList(items []string) string {
	const most = 10
	if len(items) > most {
		return fmt.Sprintf("%s and %d more", strings.Join(items[:most], ", "), len(items)-most)
	}
	return strings.Join(items, ", ")
}
