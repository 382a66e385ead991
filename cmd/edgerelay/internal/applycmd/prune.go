package applycmd

import (
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"regexp"
	"strings"

	"github.com/omnisales/edgerelay/cmd/edgerelay/internal/cli"
	"github.com/omnisales/edgerelay/cmd/edgerelay/internal/yamlfile"
	"github.com/omnisales/edgerelay/relay/input/userinput"
	"github.com/omnisales/edgerelay/sdk/client"
)

// listOfKind has the name of the list for each kind of step.
var listOfKind = map[string]string{
	"webhook": "webhooks", "event_type": "event_types", "inbound": "inbound", "plugin": pluginFolder,
}

// companionFile matches the tests and type declarations of a script, which may outlast it.
var companionFile = regexp.MustCompile(`\.(test|spec|d)\.[jt]s$`)

// gap is a sign that the files lack something by accident.
type gap struct {
	list, name string // of the objects that may be missing; "": any
	reason     string // with the remedy
}

// preparePrune looks for gaps in the directory of the configuration.
func (c *configuration) preparePrune(dir string) error {
	if c.lists["webhooks"] == nil {
		return errors.New("--prune would delete all webhooks, because no file has a list of them; " +
			"if you want that, write webhooks: []")
	}
	return c.findGaps(dir, false)
}

// findGaps adds the gaps in and below a directory: empty folders, broken links and files that apply doesn't read.
func (c *configuration) findGaps(dir string, inPlugins bool) error {
	entries, err := os.ReadDir(dir)
	if err != nil {
		return err
	}
	if len(entries) == 0 && !inPlugins { // such as a submodule that isn't checked out
		c.gaps = append(c.gaps, gap{reason: "the folder " + dir + " is empty; restore its files, or remove it"})
	}

	for _, e := range entries {
		if isIgnored(e.Name()) || companionFile.MatchString(e.Name()) {
			continue
		}

		path := filepath.Join(dir, e.Name())
		switch info, err := os.Stat(path); {
		case err != nil:
			c.gaps = append(c.gaps, gap{reason: path + " can't be read; repair or remove it"})
		case info.IsDir():
			if err := c.findGaps(path, inPlugins || e.Name() == pluginFolder); err != nil {
				return err
			}
		case cli.TrimPluginEnding(path) != path: // a plugin that was read has no deletion to prevent
			name, _, _ := strings.Cut(cli.PluginNameOf(path), ".")
			c.addSkipped(path, pluginFolder, name)
		case info.Mode().IsRegular() && (inPlugins && isYAML(path) || strings.EqualFold(filepath.Ext(path), ".json")):
			c.addSkippedLists(path)
		}
	}
	return nil
}

func (c *configuration) addSkipped(path, list, name string) {
	if name != "" {
		c.gaps = append(c.gaps, gap{list, name, "apply doesn't read " + path + "; rename, move or remove that file"})
	}
}

// addSkippedLists adds a gap for each object in a file that apply doesn't read. It ignores errors, because the file
// may belong to another program.
func (c *configuration) addSkippedLists(path string) {
	text, _ := userinput.ReadUntrimmed(path)
	documents, _ := parseYAML(path, text)
	for _, d := range documents {
		for i := 1; i < len(d.Content); i += 2 {
			list := d.Content[i-1].Value
			if sections[list] == nil {
				continue
			}

			for _, item := range d.Content[i].Content {
				c.addSkipped(path, list, textOf(yamlfile.Resolve(item), "name"))
			}
		}
	}
}

// limitDeletions removes the deletions of the kinds that the files say nothing about from a plan. It returns an error
// if a gap may be the cause of another deletion.
func (c *configuration) limitDeletions(plan *client.Plan) error {
	var steps []client.PlanStep
	var types, plugins []string
	for _, step := range plan.Steps {
		switch {
		case step.Action != "delete":
			steps = append(steps, step)
		case step.Kind == "event_type" && c.lists["event_types"] == nil:
			types = append(types, step.Name)
		case step.Kind == "plugin" && c.plugins == nil:
			plugins = append(plugins, step.Name)
		default:
			if err := c.checkGaps(step); err != nil {
				return err
			}
			steps = append(steps, step)
		}
	}
	plan.Steps = steps

	if types != nil {
		plan.Warnings = append(plan.Warnings, client.Warning{Message: "these event types are not deleted, because no " +
			"file has a list of them: " + shortList(types) + ". To delete them, write event_types: []"})
	}
	if plugins != nil {
		plan.Warnings = append(plan.Warnings, client.Warning{Message: "these plugins are not deleted, because the " +
			"files have no plugin: " + shortList(plugins) + ". To delete one, run `edgerelay plugins delete`"})
	}
	return nil
}

func (c *configuration) checkGaps(deletion client.PlanStep) error {
	for _, g := range c.gaps {
		if (g.list == "" || g.list == listOfKind[deletion.Kind]) && (g.name == "" || g.name == deletion.Name) {
			subject := c.mask.step(reportedStep{PlanStep: deletion}).subject()
			return fmt.Errorf("--prune would delete the %s, but %s", subject, g.reason)
		}
	}
	return nil
}
