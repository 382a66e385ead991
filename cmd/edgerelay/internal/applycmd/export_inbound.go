package applycmd

import (
	"fmt"
	"strings"

	"go.yaml.in/yaml/v4"

	"github.com/omnisales/edgerelay/sdk/client"
)

// exportInbound adds the inbound endpoints to files, and the variables for their secrets to found. Without endpoints it
// adds no file.
func exportInbound(files map[string][]byte, endpoints []*client.Inbound, found secrets) error {
	nodes, err := inboundNodes(endpoints, found)
	if err != nil || len(nodes) == 0 {
		return err
	}

	files["inbound.yaml"], err = encodeSection("inbound", &yaml.Node{Kind: yaml.SequenceNode, Content: nodes})
	return err
}

// inboundNodes returns the YAML of the inbound endpoints, with references such as ${INBOUND_SHOP_SECRET} for their
// secrets. It adds these variables to found.
func inboundNodes(endpoints []*client.Inbound, found secrets) (nodes []*yaml.Node, _ error) {
	byName := map[string][]secret{}
	for _, in := range endpoints {
		node, err := inboundNode(in, func(path, value string) *yaml.Node {
			s := secret{use: use{inbound: in.Name, path: dotted.Replace(path)}, value: value, node: textNode("")}
			if m := configField.FindStringSubmatch(path); m != nil {
				s.use.plugin, _, _ = strings.Cut(in.Plugin.Name, "@")
				path = s.use.plugin + "." + m[2]
			}

			name := notInVariable.ReplaceAllString(strings.ToUpper("inbound."+in.Name+"."+path), "_")
			byName[name] = append(byName[name], s)
			return s.node
		})
		if err != nil {
			return nil, fmt.Errorf("inbound endpoint %s: %w", in.Name, err)
		}
		nodes = append(nodes, node)
	}

	found.add(byName)
	return nodes, nil
}

// inboundNode returns the YAML of an inbound endpoint without defaults. hide makes the values that are secret.
func inboundNode(in *client.Inbound, hide func(path, value string) *yaml.Node) (*yaml.Node, error) {
	var edit editor
	edit = func(path string, raw []byte) (*yaml.Node, error) {
		text, err := stringOf(path, raw)
		if err != nil {
			return nil, err
		}

		switch {
		case path == "secret" && text != "", configField.MatchString(path) && isSecret(path, text):
			return hide(path, text), nil
		case path == "plugin.config" && string(raw) == "null":
			return nil, nil
		case path == "secret": // a new endpoint needs the field, even if it is null
		case strings.Contains(path, "."): // an object is written in full
		case fieldType(sections["inbound"], path) == nil, path == "previous_secret_expires_at", isEmpty(raw):
			return nil, nil
		}
		return nodeOf(path, raw, edit)
	}
	return nodeOf("", in.Raw, edit)
}
