package cli

import (
	"encoding/json"
	"slices"
	"strings"
	"time"

	"github.com/alecthomas/kong"

	"github.com/omnisales/edgerelay/relay/webhooks/setting"
	"github.com/omnisales/edgerelay/sdk/client"
)

// settingVars returns the values of --clear as clearable, and the default of each field of a webhook under a name such
// as batch_max_events.
func settingVars() kong.Vars {
	var clearable []string
	for _, s := range setting.All {
		if s.Clearable {
			clearable = append(clearable, strings.ReplaceAll(s.Name, "_", "-"))
		}
	}

	vars := kong.Vars{"clearable": strings.Join(clearable, ",")}
	for path, f := range setting.Fields {
		if f.Default != "" {
			vars[strings.ReplaceAll(path, ".", "_")] = settingText(path, []byte(f.Default))
		}
	}
	return vars
}

// settingText returns the JSON of a setting as its flag takes it.
func settingText(path string, raw []byte) string {
	var text string
	var list []string
	var n time.Duration
	isInteger := json.Unmarshal(raw, &n) == nil

	switch {
	case json.Unmarshal(raw, &text) == nil:
		return text
	case json.Unmarshal(raw, &list) == nil:
		return strings.Join(list, ",")
	case isInteger && strings.HasSuffix(path, "_seconds"):
		return (n * time.Second).String()
	case isInteger && strings.HasSuffix(path, "_ms"):
		return (n * time.Millisecond).String()
	}
	return string(raw)
}

// plainSettings returns the labels and values of a webhook's plain settings for PrintPairs, without some of them.
func plainSettings(w *client.Webhook, without ...string) (pairs []string) {
	var fields map[string]json.RawMessage
	_ = json.Unmarshal(w.Raw, &fields) // the client has decoded the same text

	for _, s := range setting.All {
		if s.Plain && !slices.Contains(without, s.Name) {
			pairs = append(pairs, strings.ReplaceAll(s.Name, "_", " "), settingText(s.Name, fields[s.Name]))
		}
	}
	return pairs
}
