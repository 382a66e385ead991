package servecmd

import (
	"errors"
	"fmt"
	"io"
	"os"
	"path/filepath"
	"regexp"
	"strings"

	"github.com/alecthomas/kong"

	"github.com/omnisales/edgerelay/cmd/edgerelay/internal/cli"
	"github.com/omnisales/edgerelay/relay/input/userinput"
)

var errEmptyPath = errors.New("the path is empty; write one, or remove the setting")

// removedSetting is a setting of 0.6.0 and older. removedAdvice follows its name in messages.
const (
	removedSetting = "disable-after"
	removedAdvice  = " is no longer a setting, because edgerelay switches no webhook off; remove it"
)

// finish completes the parsed settings of serve. It chooses the data directory, and collects the warnings.
func (c *ConfigFile) finish(k *kong.Context) error {
	for _, f := range Settings(k.Model.Node) {
		text, source := c.source(k, f)

		var err error
		if f.Name == dataDirName {
			err = c.chooseDataDir(k, f)
		} else if isPath(f) && source == fromFlag && f.Target.IsZero() { // probably a shell variable that is not set
			err = errEmptyPath
		}
		if err != nil {
			return userinput.Mistake("--" + f.Name + ": " + err.Error())
		}

		c.warnOfValue(f, text, source)
	}
	return c.warnOfMisspelledVariables()
}

var bareVariable = regexp.MustCompile(`\$\(?([A-Z_][A-Z\d_]+)`)

// warnOfValue warns of a valid value that may not mean what it seems to.
func (c *ConfigFile) warnOfValue(f *kong.Flag, text, source string) {
	m := bareVariable.FindStringSubmatch(f.Target.String())
	if m != nil && needsBraces(f) && source != fromFlag && os.Getenv(m[1]) != "" {
		c.warn(f, "$NAME is only text inside this setting; write ${NAME} for a variable")
	}
	if !isPath(f) {
		return
	}

	if _, isSet := os.LookupEnv(cli.Variable(f.Name)); isSet && source == fromDefault {
		c.warn(f, cli.Variable(f.Name)+" is empty and has no effect; give it a value, or unset it")
	}
	if source != fromDefault && f.Target.IsZero() {
		c.warn(f, "the path is empty, so no file is used; write one, or remove the setting")
	}

	path, err := cli.FindPath(text)
	isRelative := err == nil && path != "" && path != "-" && !filepath.IsAbs(path)
	if isRelative && c.used[f.Name] && !isSameFile(filepath.Dir(c.path), ".") {
		dir, _ := os.Getwd() // only for the message
		c.warn(f, fmt.Sprintf("the path is relative to the working directory %q, not to the file; write the full path",
			dir))
	}
}

// warnOfMisspelledVariables warns only of names that resemble a setting, because other commands and Kubernetes use the
// prefix too.
func (c *ConfigFile) warnOfMisspelledVariables() error {
	model, flags, err := serveModel()
	if err != nil {
		return err
	}

	for _, entry := range os.Environ() {
		name, value, _ := strings.Cut(entry, "=")
		hasPrefix := strings.HasPrefix(strings.ToUpper(userinput.TrimString(name)), "EDGERELAY_")
		isServiceLink := strings.HasPrefix(value, "tcp://") // Kubernetes sets NAME_PORT for each Service
		if !hasPrefix || value == "" || isServiceLink {
			continue
		}

		if name == cli.Variable(removedSetting) {
			c.warnings = append(c.warnings, mistake{message: "the environment variable " + name + removedAdvice})
			continue
		}

		similar := similarFlag(model, flags, name)
		if similar != "" && os.Getenv(cli.Variable(similar)) == "" {
			message := fmt.Sprintf("the environment variable %q is not a setting. Did you mean %s?", name, cli.Variable(similar))
			c.warnings = append(c.warnings, mistake{message: message})
		}
	}
	return nil
}

func (c *ConfigFile) warn(f *kong.Flag, message string) {
	c.warnings = append(c.warnings, c.locate(errors.New("--"+f.Name+": "+message)))
}

func (c *ConfigFile) printWarnings(w io.Writer) {
	for _, m := range c.warnings {
		fmt.Fprintln(w, "warning:", cli.StripControl(m.String()))
	}
}
