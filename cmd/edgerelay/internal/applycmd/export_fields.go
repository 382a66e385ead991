package applycmd

import (
	"bytes"
	"regexp"
	"slices"
	"strings"

	"go.yaml.in/yaml/v4"

	"github.com/omnisales/edgerelay/cmd/edgerelay/internal/cli"
	"github.com/omnisales/edgerelay/relay"
	"github.com/omnisales/edgerelay/relay/events/canonical"
	"github.com/omnisales/edgerelay/relay/events/catalogue"
	"github.com/omnisales/edgerelay/relay/webhooks/destination"
	"github.com/omnisales/edgerelay/relay/webhooks/retry"
	"github.com/omnisales/edgerelay/relay/webhooks/setting"
	"github.com/omnisales/edgerelay/sdk/client"
)

// keptIfDefault matches the fields that an export has even with their default. The default retry schedule differs
// between nodes, and apply would leave is_active alone. A batch and a signature are written in full.
var keptIfDefault = regexp.MustCompile(`^(is_active$|max_retries$|retry\.|batch\.|signature\.)`)

// isDefault reports whether an export can leave out a value because it is the default.
func isDefault(path string, raw []byte) bool {
	return setting.At(path).Default == string(raw) && !keptIfDefault.MatchString(path)
}

func isEmpty(raw []byte) bool {
	return slices.Contains([]string{"null", `""`, "[]", "{}"}, string(raw))
}

// eventTypeNode returns the YAML of an event type. Of a built-in one, it has only the changes.
func eventTypeNode(t *client.EventType) (*yaml.Node, error) {
	base := &catalogue.Type{Sample: []byte("null")}
	if builtIn, ok := catalogue.BuiltIn(t.Name); ok && t.BuiltIn {
		base = builtIn
	}
	defaultReferences := catalogue.TypeOf(&relay.EventType{Name: t.Name}).References

	return nodeOf("", t.Raw, func(path string, raw []byte) (*yaml.Node, error) {
		raw, _, err := canonical.Append(nil, raw)
		if err != nil {
			return nil, withPath(path, err)
		}

		if fieldType(sections["event_types"], path) == nil || path == "sample" && bytes.Equal(raw, base.Sample) ||
			path == "description" && t.Description == base.Description ||
			path == "references" && slices.Equal(t.References, defaultReferences) {
			return nil, nil
		}
		return unedited(path, raw)
	})
}

// keptAsStored matches the fields in which an empty value means something.
var keptAsStored = regexp.MustCompile(
	`^(headers|auth\.parameters|auth\.jwt\.claims|signature\.headers|plugins\.\d+\.config)\.|^auth\.token_prefix$`)

// webhookNode returns the YAML of a webhook without defaults. hide makes the values that are secret.
func webhookNode(w *client.Webhook, hide func(path, value string, from int) *yaml.Node) (*yaml.Node, error) {
	preset := presetOf(w)
	ownDefaults := w.Format != "json" || strings.Contains(strings.ToLower(w.URL), "hooks.slack.com") // mail and chat
	var edit editor
	edit = func(path string, raw []byte) (*yaml.Node, error) {
		text, err := stringOf(path, raw)
		if err != nil {
			return nil, err
		}

		switch {
		case !strings.Contains(path, ".") && fieldType(sections["webhooks"], path) == nil:
			return nil, nil
		case path == "paused": // a pause of staging must not reach production
			return nil, nil
		case isSecret(path, text):
			return hide(path, text, 0), nil
		case keptAsStored.MatchString(path), strings.HasSuffix(path, ".config") && raw[0] == '{':
		case ownDefaults && (path == "rate_limit" || path == "max_in_flight"):
		case isEmpty(raw), isDefault(path, raw), path == "max_retries" && preset != "":
			return nil, nil
		case path == "retry" && preset != "":
			content := []*yaml.Node{textNode("preset"), textNode(preset)}
			return &yaml.Node{Kind: yaml.MappingNode, Style: yaml.FlowStyle, Content: content}, nil
		case setting.At(path).Secret == setting.SecretURL:
			if destination.KindOf(text) != destination.Mail && destination.MaskURL(text) != text {
				return hide(path, text, strings.Index(destination.MaskURL(text), destination.Mask)), nil
			}
		case path == "tls" && w.TLS.Certificate != "":
			n, err := nodeOf(path, raw, edit)
			if err != nil {
				return nil, err
			}

			n.Content = append(n.Content, textNode("key"), hide("tls.key", "", 0))
			return n, nil
		}
		return nodeOf(path, raw, edit)
	}
	return nodeOf("", w.Raw, edit)
}

// presetOf returns the name of a webhook's retry schedule, or "".
func presetOf(w *client.Webhook) string {
	schedule := cli.ScheduleOf(w.MaxRetries, w.Retry)
	for _, p := range retry.Presets {
		if p.Schedule == schedule {
			return p.Name
		}
	}
	return ""
}
