package cli

import (
	"bytes"
	"context"
	"encoding/json"
	"encoding/json/jsontext"
	"fmt"
	"io"
	"net/http"
	"path"
	"slices"

	"github.com/omnisales/edgerelay/relay/webhooks/destination"
	"github.com/omnisales/edgerelay/sdk/client"
)

// Hidden is printed in place of a value.
const Hidden = "***"

// Sensitive names the parts of an answer that may have values of real events or secrets. They are JSON pointers, in
// which * stands for any one name or index.
type Sensitive struct {
	Values []string
	URLs   []string // of which only the secret parts are hidden
}

// Hide masks the sensitive parts of an answer, unless the session shows values. It changes both the JSON and the value
// that was decoded from it.
//
// A command calls it for all that it prints besides what it was asked for, because the output may be the log of a CI
// job. Showing an object or a list, and creating a key, count as asking.
func (s *Session) Hide(decoded any, raw *json.RawMessage, parts Sensitive) error {
	if s.ShowsValues {
		return nil
	}

	masked, changed, err := parts.mask(*raw)
	if err != nil || !changed {
		return err
	}

	s.NoteHidden()
	*raw = masked
	return json.Unmarshal(masked, decoded)
}

// NoteHidden says once how to see the values that a command has left out.
func (s *Session) NoteHidden() {
	if !s.notedHidden {
		s.notedHidden = true
		fmt.Fprintln(s.Err, "note: values of events and secrets are hidden without a terminal; --show-values prints them")
	}
}

// TrialIsReal reports whether a trial may have used a real event instead of a sample or given data. eventType is ""
// for a built-in sample.
func (s *Session) TrialIsReal(ctx context.Context, flags TrialFlags, eventType string) bool {
	if flags.EventID != "" {
		return true
	}
	if flags.Data != "" || eventType == "" {
		return false
	}

	t, err := s.GetEventType(ctx, eventType)
	if err != nil {
		return !HasStatus(err, http.StatusNotFound)
	}
	return len(t.Sample) == 0 || string(t.Sample) == "null" || t.ProviderSample
}

// mask returns a JSON text with its sensitive parts masked, and whether it has any.
func (p Sensitive) mask(text []byte) (_ []byte, changed bool, _ error) {
	var out bytes.Buffer
	lenient := []jsontext.Options{jsontext.AllowDuplicateNames(true), jsontext.AllowInvalidUTF8(true)}
	dec := jsontext.NewDecoder(bytes.NewReader(text), lenient...)
	enc := jsontext.NewEncoder(&out, lenient...)

	for {
		token, err := dec.ReadToken()
		if err == io.EOF {
			return bytes.TrimSpace(out.Bytes()), changed, nil
		}
		if err != nil {
			return nil, false, err
		}
		if err := enc.WriteToken(token); err != nil {
			return nil, false, err
		}

		maskValue := p.maskOfNextValue(dec)
		if maskValue == nil {
			continue
		}
		value, err := dec.ReadValue()
		if err != nil {
			return nil, false, err
		}

		masked := maskValue(value)
		changed = changed || !bytes.Equal(masked, value)
		if err := enc.WriteValue(masked); err != nil {
			return nil, false, err
		}
	}
}

// maskOfNextValue returns nil unless the decoder has just read the name of a sensitive member.
func (p Sensitive) maskOfNextValue(dec *jsontext.Decoder) func(jsontext.Value) jsontext.Value {
	kind, tokens := dec.StackIndex(dec.StackDepth())
	isAfterName := kind == '{' && tokens%2 == 1
	if !isAfterName {
		return nil
	}

	matches := func(pattern string) bool {
		ok, _ := path.Match(pattern, string(dec.StackPointer())) // the patterns are constants
		return ok
	}
	switch {
	case slices.ContainsFunc(p.Values, matches):
		return maskAll
	case slices.ContainsFunc(p.URLs, matches):
		return maskURL
	}
	return nil
}

// maskAll keeps the type of an object or array, so that programs can still decode it.
func maskAll(value jsontext.Value) jsontext.Value {
	isEmpty := slices.Contains([]string{`null`, `""`, `{}`, `[]`}, string(value))
	switch {
	case isEmpty:
		return value
	case value.Kind() == '{':
		return jsontext.Value(`{"***":"***"}`)
	case value.Kind() == '[':
		return jsontext.Value(`["***"]`)
	}
	return jsontext.Value(`"***"`)
}

func maskURL(value jsontext.Value) jsontext.Value {
	var address string
	if json.Unmarshal(value, &address) != nil || destination.MaskURL(address) == address {
		return value
	}

	masked, _ := jsontext.AppendQuote(nil, destination.MaskURL(address)) // a decoded text is valid UTF-8
	return masked
}

// RequestValues returns the sensitive parts of a request at a JSON pointer. A plugin can put values into each of them.
func RequestValues(at string) []string {
	return []string{at + "/url", at + "/headers/*", at + "/body", at + "/body_base64"}
}

// HidePreviews is Hide for the previews at a JSON pointer. It changes only the JSON, because PrintPreview needs the
// values to tell what differs.
func (s *Session) HidePreviews(raw *json.RawMessage, at string) error {
	outcome := at + "/differences/*/*"
	return s.Hide(new(any), raw, Sensitive{Values: append(RequestValues(outcome+"/request"), outcome+"/reason")})
}

// hideSecretsOf masks the settings of a webhook that may be secret.
func (s *Session) hideSecretsOf(w *client.Webhook) error {
	return s.Hide(w, &w.Raw, Sensitive{Values: []string{"/headers/*", "/plugins/*/config"}, URLs: []string{"/url"}})
}
