package applycmd

import (
	"errors"
	"fmt"
	"hash/crc32"
	"regexp"
	"strconv"
	"strings"
	"unicode/utf8"

	"go.yaml.in/yaml/v4"

	"github.com/omnisales/edgerelay/cmd/edgerelay/internal/cli"
	"github.com/omnisales/edgerelay/relay/webhooks/setting"
	"github.com/omnisales/edgerelay/sdk/client"
)

var (
	configField   = regexp.MustCompile(`(?s)^(?:(?:customers\.)?plugins\.(\d+)|plugin)\.config\.(.*)`)
	secretWord    = regexp.MustCompile(`(?i)pass|pwd|secret|token|key|auth|credential|assertion|salt|\bpin\b`)
	notInVariable = regexp.MustCompile(`[^A-Z0-9]+`)
)

// minConfigSecret is the length from which the node masks the texts of a plugin's config in logs.
const minConfigSecret = 8

// isSecret reports whether the text in a field of a webhook, or in the config of any plugin, may be a secret.
func isSecret(path, text string) bool {
	kind := setting.At(path).Secret
	described := kind == setting.SecretText || kind == setting.SecretWriteOnly

	parameter, isParameter := strings.CutPrefix(path, "auth.parameters.")
	return text != "" && (described || isParameter && secretWord.MatchString(parameter) ||
		configField.MatchString(path) && (len(text) >= minConfigSecret || secretWord.MatchString(path)))
}

// use is a value with references, in a field of a webhook or an inbound endpoint. Their names and text are written as
// in a file.
type use struct{ webhook, inbound, plugin, path, text string }

// secret is what an export replaces with a variable. If the API never returns it, value keeps the stored one.
type secret struct {
	use   use
	value string
	node  *yaml.Node
}

// secrets has secrets by the names of their variables.
type secrets map[string]secret

// webhookNodes returns the YAML of webhooks, with references such as ${WEBHOOK_ORDERS_AUTH_PASSWORD} for their secrets.
// The error names the webhooks that can't be written. The results for the others are valid.
func webhookNodes(webhooks []*client.Webhook) (nodes []*yaml.Node, found secrets, failed error) {
	byName := map[string][]secret{}
	for _, w := range webhooks {
		node, err := webhookNode(w, func(path, value string, from int) *yaml.Node {
			u := use{webhook: escape(w.Name), path: dotted.Replace(path), text: escape(value[:from])}
			s := secret{u, value[from:], textNode("")}
			if m := configField.FindStringSubmatch(path); m != nil {
				i, _ := strconv.Atoi(m[1]) // an index that sequenceOf wrote
				s.use.plugin, _, _ = strings.Cut(w.Plugins[i].Name, "@")
				path = s.use.plugin + "." + m[2]
			}
			name := strings.ToUpper("webhook." + w.Name + "." + path + cli.Unless(from == 0, ".secret"))
			name = notInVariable.ReplaceAllString(name, "_")
			byName[name] = append(byName[name], s)
			return s.node
		})
		if err != nil {
			failed = errors.Join(failed, fmt.Errorf("webhook %q: %w", w.Name, err))
			continue
		}
		nodes = append(nodes, node)
	}

	found = secrets{}
	found.add(byName)
	return nodes, found, failed
}

// add gives secrets their variables, and writes the references into their nodes. If a name would be unclear, it gets a
// checksum, so that no variable ever stands for another secret.
func (ss secrets) add(byName map[string][]secret) {
	for name, same := range byName {
		for _, s := range same {
			field := []byte(s.use.webhook + s.use.inbound + "\x00" + s.use.path)
			distinct := len(same) == 1 && utf8.RuneCount(field) == len(field)
			name := name + cli.Unless(distinct, fmt.Sprintf("_%08X", crc32.ChecksumIEEE(field)))

			s.use.text += "${" + name + "}"
			*s.node = *textNode(s.use.text)
			ss[name] = s
		}
	}
}
