package applycmd

import (
	"fmt"
	"strconv"
	"strings"

	"go.yaml.in/yaml/v4"

	"github.com/omnisales/edgerelay/sdk/client"
)

// exportSettings adds the tenant's settings to files, and the variables for their secrets to found.
func exportSettings(files map[string][]byte, settings *client.Settings, found secrets) error {
	node, err := settingsNode(settings, found)
	if err != nil {
		return err
	}

	files["settings.yaml"], err = encodeSection("settings", node)
	return err
}

// settingsNode returns the YAML of the settings, with references such as ${CUSTOMERS_REDACT_SALT} for the secrets in
// the configs of plugins. It adds these variables to found. It has the defaults too, because they show what can be set.
func settingsNode(settings *client.Settings, found secrets) (*yaml.Node, error) {
	byName := map[string][]secret{}

	var edit editor
	edit = func(path string, raw []byte) (*yaml.Node, error) {
		text, err := stringOf(path, raw)
		if err != nil {
			return nil, err
		}
		m := configField.FindStringSubmatch(path)
		if m == nil || !isSecret(path, text) {
			return nodeOf(path, raw, edit)
		}

		i, _ := strconv.Atoi(m[1]) // an index that sequenceOf wrote
		plugin, _, _ := strings.Cut(settings.Customers.Plugins[i].Name, "@")
		s := secret{use: use{plugin: plugin, path: dotted.Replace(path)}, value: text, node: textNode("")}

		name := notInVariable.ReplaceAllString(strings.ToUpper("customers."+plugin+"."+m[2]), "_")
		byName[name] = append(byName[name], s)
		return s.node, nil
	}

	node, err := nodeOf("", settings.Raw, edit)
	if err != nil {
		return nil, fmt.Errorf("settings: %w", err)
	}

	found.add(byName)
	return node, nil
}
