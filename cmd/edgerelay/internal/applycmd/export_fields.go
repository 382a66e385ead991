package applycmd

import (
	"bytes"
	"fmt"
	"hash/crc32"
	"regexp"
	"slices"
	"strings"

	"go.yaml.in/yaml/v3"

	"github.com/omnisales/edgerelay/cmd/edgerelay/internal/cli"
	"github.com/omnisales/edgerelay/relay"
	"github.com/omnisales/edgerelay/relay/canonical"
	"github.com/omnisales/edgerelay/relay/catalogue"
	"github.com/omnisales/edgerelay/relay/destination"
	"github.com/omnisales/edgerelay/relay/retry"
	"github.com/omnisales/edgerelay/sdk/client"
)

// defaults has the JSON of the values that an export leaves out, besides empty ones. It lacks the retry schedule, whose
// default differs between nodes, and is_active, which apply would otherwise leave alone.
var defaults = map[string]string{
	"method": `"POST"`, "format": `"json"`, "signing": `["v1"]`, "auth.credentials_in": `"header"`,
	"paused": "false", "ordered": "false", "auto_replay": "false",
	"timeout_seconds": fmt.Sprint(relay.DefaultTimeoutSeconds), "max_in_flight": fmt.Sprint(relay.DefaultMaxInFlight),
}

func isEmpty(raw []byte) bool {
	return slices.Contains([]string{"null", `""`, "[]", "{}"}, string(raw))
}

// eventTypeNode returns the YAML of an event type. Of a built-in one, it has only the changes.
func eventTypeNode(t *client.EventType) *yaml.Node {
	base := &catalogue.Type{Sample: []byte("null")}
	if builtIn, ok := catalogue.BuiltIn(t.Name); ok && t.BuiltIn {
		base = builtIn
	}
	return nodeOf("", t.Raw, func(path string, raw []byte) *yaml.Node {
		raw, _, _ = canonical.Append(nil, raw)
		if fieldType(sections["event_types"], path) == nil || path == "sample" && bytes.Equal(raw, base.Sample) ||
			path == "description" && t.Description == base.Description {
			return nil
		}
		return unedited(path, raw)
	})
}

var (
	// keptAsStored matches the fields in which an empty value means something.
	keptAsStored = regexp.MustCompile(`^(headers|auth\.parameters|signature\.headers|plugins\.\d+\.config)\.`)
	secretField  = regexp.MustCompile(`^(headers\..*|auth\.password|auth\.client_secret|signature\.secret)$`)
	configField  = regexp.MustCompile(`^plugins\.\d+\.config\.`)
	secretWord   = regexp.MustCompile(`(?i)pass|pwd|secret|token|key|auth|credential|salt|\bpin\b`)
)

// minConfigSecret is the length from which the node masks the texts of a plugin's config in logs.
const minConfigSecret = 8

// webhookNode returns the YAML of a webhook without defaults. It replaces secrets with variables, and adds them to found.
func webhookNode(w *client.Webhook, found secrets) *yaml.Node {
	preset := presetOf(w)
	ownDefaults := w.Format != "json" || strings.Contains(strings.ToLower(w.URL), "hooks.slack.com") // mail and chat
	var edit editor
	edit = func(path string, raw []byte) *yaml.Node {
		switch text := stringOf(raw); {
		case !strings.Contains(path, ".") && fieldType(sections["webhooks"], path) == nil:
			return nil
		case text != "" && secretField.MatchString(path),
			text != "" && configField.MatchString(path) && (len(text) >= minConfigSecret || secretWord.MatchString(path)):
			return found.hide(w.Name, path, text, 0)
		case keptAsStored.MatchString(path), strings.HasSuffix(path, ".config") && raw[0] == '{':
		case ownDefaults && (path == "rate_limit" || path == "max_in_flight"):
		case isEmpty(raw), defaults[path] == string(raw), path == "max_retries" && preset != "",
			strings.HasSuffix(path, ".on_error") && text == relay.OnErrorRetry:
			return nil
		case path == "retry" && preset != "":
			return &yaml.Node{Kind: yaml.MappingNode, Style: yaml.FlowStyle, Content: []*yaml.Node{textNode("preset"), textNode(preset)}}
		case path == "url", path == "auth.token_url":
			if _, mails := destination.MailAddress(text); !mails && destination.MaskURL(text) != text {
				return found.hide(w.Name, path, text, strings.Index(destination.MaskURL(text), destination.Mask))
			}
		case path == "tls" && w.TLS.Certificate != "":
			n := nodeOf(path, raw, edit)
			n.Content = append(n.Content, textNode("key"), found.hide(w.Name, "tls.key", "", 0))
			return n
		}
		return nodeOf(path, raw, edit)
	}
	return nodeOf("", w.Raw, edit)
}

// presetOf returns the name of a webhook's retry schedule, or "".
func presetOf(w *client.Webhook) string {
	r := relay.Retry{
		InitialDelayMS: int64(w.Retry.InitialDelayMS), MaxDelayMS: int64(w.Retry.MaxDelayMS),
		Multiplier: w.Retry.Multiplier, Jitter: w.Retry.Jitter,
	}
	for _, p := range retry.Presets {
		if p.MaxRetries == w.MaxRetries && p.Retry == r {
			return p.Name
		}
	}
	return ""
}

// use is a value with references, in a field of a webhook. webhook and text are written as in a file.
type use struct{ webhook, path, text string }

// secret is what an export replaces with a variable. If the API never returns it, value keeps the stored one.
type secret struct {
	use   use
	value string
}

// secrets has secrets by the names of their variables.
type secrets map[string]secret

var notInVariable = regexp.MustCompile(`[^A-Z0-9]+`)

// hide returns a value in which a reference such as ${WEBHOOK_ORDERS_AUTH_PASSWORD} replaces the bytes from an index on.
func (s secrets) hide(webhook, path, value string, from int) *yaml.Node {
	field := "webhook." + webhook + "." + path + cli.Unless(from == 0, ".secret")
	name := notInVariable.ReplaceAllString(strings.ToUpper(field), "_")
	for lossy := len(field) != len([]rune(field)); lossy || s[name] != (secret{}); lossy = false {
		name += fmt.Sprintf("_%08X", crc32.ChecksumIEEE([]byte(field)))
	}
	text := escape(value[:from]) + "${" + name + "}"
	s[name] = secret{use{escape(webhook), dotted.Replace(path), text}, value[from:]}
	return textNode(text)
}
