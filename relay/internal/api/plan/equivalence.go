package plan

import (
	"encoding/json"
	"fmt"
	"net/netip"
	"regexp"
	"slices"
	"strings"

	"github.com/omnisales/edgerelay/relay/events/canonical"
	"github.com/omnisales/edgerelay/relay/webhooks/destination"
)

var schemaSet = regexp.MustCompile(`^schema\.(.*\.)?(required|enum|type)$`)

// comparedPath returns the same text for all spellings of a field's path.
func comparedPath(path string) string {
	if strings.HasPrefix(path, "headers.") || strings.HasPrefix(path, "signature.headers.") {
		return strings.ToLower(path)
	}
	return path
}

// comparedValue returns the same text for all values of a field that mean the same. value is JSON, or "" for none.
// The order of keys in a plugin's config counts, because the plugin can see it.
func comparedValue(path, value string) string {
	switch path {
	case "events", "latest_only.events", "channels", "auth.scopes", "references", "portal.origins":
		return asSet(value)
	case "ip_whitelist":
		return asRanges(value)
	case "token_header", "auth.token_header", "header_prefix", "portal.color":
		return strings.ToLower(value)
	case "description", "filter", "success", "give_up", "back_off", "batch.item_success", "batch.item_give_up",
		"topic", "event_id", "ordering_key", "event_time", "fair_by":
		return asLines(value)
	}

	switch {
	case schemaSet.MatchString(path) && !strings.Contains(path, ".const."):
		return asSet(value)
	case path == "sample", strings.HasPrefix(path, "schema"):
		return withoutKeyOrder(value)
	}
	return value
}

// webhookValuesOf is exactValuesOf without the defaults that a webhook stores if they are written out.
func webhookValuesOf(webhook any) map[string]string {
	const header, prefix = "auth.token_header", "auth.token_prefix"
	values := exactValuesOf(webhook)

	defaultPrefixes := []string{`""`}
	if values[header] == "" || strings.EqualFold(values[header], `"Authorization"`) {
		defaultPrefixes = []string{`"Bearer"`, `"Bearer "`}
		delete(values, header)
	}
	if slices.Contains(defaultPrefixes, values[prefix]) {
		delete(values, prefix)
	}
	return values
}

func withoutKeyOrder(value string) string {
	if sum := canonical.Fingerprint([]byte(value)); sum != nil {
		return fmt.Sprintf("%x", sum)
	}
	return value
}

func asSet(value string) string {
	var list []json.RawMessage
	if json.Unmarshal([]byte(value), &list) != nil || list == nil {
		return withoutKeyOrder(value)
	}
	return setOf(list, func(raw json.RawMessage) string { return withoutKeyOrder(string(raw)) })
}

func asRanges(value string) string {
	var list []string
	if json.Unmarshal([]byte(value), &list) != nil {
		return value
	}

	ranges, err := destination.ParseWhitelist(list)
	if err != nil {
		return value
	}
	return setOf(ranges, netip.Prefix.String)
}

func setOf[T any](list []T, text func(T) string) string {
	texts := make([]string, len(list))
	for i, element := range list {
		texts[i] = text(element)
	}

	slices.Sort(texts)
	return fmt.Sprint(slices.Compact(texts))
}

// asLines ignores the kind of line endings, and those that a block of YAML adds at the end.
func asLines(value string) string {
	var text string
	if json.Unmarshal([]byte(value), &text) != nil {
		return value
	}
	return strings.TrimRight(strings.ReplaceAll(text, "\r\n", "\n"), "\n")
}
