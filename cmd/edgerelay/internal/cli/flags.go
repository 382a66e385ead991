package cli

import (
	"encoding/json"
	"errors"
	"fmt"
	"strconv"
	"strings"
	"time"

	"github.com/omnisales/edgerelay/relay/input/userinput"
	"github.com/omnisales/edgerelay/sdk/client"
)

// The types of flags that need more than kong's own. Kong calls their UnmarshalText, and names the flag in the error.

// Positive is a number of 1 or more. Its zero value means that the flag was not given.
type Positive int

// UnmarshalText refuses 0, because it would mean that the flag was not given.
func (p *Positive) UnmarshalText(text []byte) error {
	v, err := strconv.ParseInt(string(text), 10, 32)
	if err != nil || v < 1 {
		return errors.New("must be a whole number of 1 or more")
	}
	*p = Positive(v)
	return nil
}

// NonEmpty is a text that must have a value. Its zero value means that the flag was not given.
type NonEmpty string

// UnmarshalText refuses an empty text, so that a shell variable that is not set is noticed. It also
// refuses a second text, which would replace the first one unnoticed.
func (n *NonEmpty) UnmarshalText(text []byte) error {
	if len(text) == 0 {
		return errors.New("must not be empty")
	}
	if *n != "" {
		return errors.New("takes one value; run the command once for each")
	}

	*n = NonEmpty(text)
	return nil
}

// Rate is a number above 0, which may have decimals.
type Rate float64

// UnmarshalText refuses 0 for the same reason as positive.
func (r *Rate) UnmarshalText(text []byte) error {
	v, err := strconv.ParseFloat(string(text), 64)
	if err != nil || !(v > 0) {
		return errors.New("must be a number above 0")
	}
	*r = Rate(v)
	return nil
}

// Seconds is a duration of 1 or more whole seconds. Its zero value means that the flag was not given.
type Seconds int

// UnmarshalText accepts a duration such as 10s, or a number of seconds.
func (s *Seconds) UnmarshalText(text []byte) error {
	n, err := strconv.ParseInt(string(text), 10, 32)
	if err != nil {
		n, err = countUnits(text, time.Second)
	}
	if err != nil {
		return err
	}
	if n < 1 {
		return errors.New("must be at least 1s")
	}

	*s = Seconds(n)
	return nil
}

// Milliseconds is a duration in whole milliseconds.
type Milliseconds int

// UnmarshalText accepts a duration such as 10s. It refuses a bare number except 0, because most people mean seconds.
func (m *Milliseconds) UnmarshalText(text []byte) error {
	n, err := countUnits(text, time.Millisecond)
	*m = Milliseconds(n)
	return err
}

// countUnits returns a duration such as 10s as a number of units. It refuses to round.
func countUnits(text []byte, unit time.Duration) (int64, error) {
	var d userinput.Duration
	if d.UnmarshalText(text) != nil {
		return 0, fmt.Errorf("%q is not a duration such as 10s or 2m", text)
	}
	if time.Duration(d)%unit != 0 {
		return 0, fmt.Errorf("must be a multiple of %s", unit)
	}
	return int64(time.Duration(d) / unit), nil
}

// TrialFlags select the event for a dry run.
type TrialFlags struct {
	Event       string `placeholder:"TYPE" help:"Event type. Without --data, its sample is used, or else its newest event. Default: the first type that has a sample."`
	Data        string `placeholder:"JSON|@FILE|-" help:"Data of the event: JSON, a file, or - for standard input."`
	EventID     string `placeholder:"ID" help:"Id of an accepted event to use."`
	OrderingKey string `placeholder:"KEY" help:"Ordering key of the event. With --event-id, only needed if several events have this id."`
}

// Trial returns the event that the flags select.
func (t *TrialFlags) Trial() (e client.TrialEvent, err error) {
	switch {
	case t.EventID != "" && (t.Event != "" || t.Data != ""):
		return e, userinput.Mistake("use either --event-id, or --event and --data")
	case t.Data != "" && t.Event == "":
		return e, userinput.Mistake("--data needs --event, the type of the event")
	}
	e = client.TrialEvent{EventID: t.EventID, OrderingKey: t.OrderingKey, Event: t.Event}
	if t.Data != "" {
		e.Data, err = ReadJSONFlag(t.Data)
	}
	return e, err
}

// ReadSignature reads the flag --signature: the name of a preset, JSON, or @ and a file with JSON. It returns nil if
// the flag is missing.
func ReadSignature(text string) (*client.Signature, error) {
	if text == "" {
		return nil, nil
	}
	if !strings.ContainsAny(text[:1], "{@") {
		return &client.Signature{Preset: text}, nil
	}
	raw, err := ReadJSONFlag(text)
	if err != nil {
		return nil, err
	}
	s := &client.Signature{}
	d := json.NewDecoder(strings.NewReader(string(raw)))
	d.DisallowUnknownFields()
	if err := d.Decode(s); err != nil {
		return nil, userinput.Mistake("--signature: " + err.Error())
	}
	return s, nil
}

// ParseHeaders reads the values of a flag. It returns nil if there are none.
func ParseHeaders(flag string, lines []string) (map[string]string, error) {
	if len(lines) == 0 {
		return nil, nil
	}

	headers := map[string]string{}
	for _, line := range lines {
		name, value, ok := strings.Cut(line, ":")
		if !ok {
			return nil, userinput.Mistake(flag + " must have the form 'Name: value'")
		}
		headers[strings.TrimSpace(name)] = strings.TrimSpace(value)
	}
	return headers, nil
}

const onError = ",on_error="

// ParsePluginUse parses a plugin of a chain, such as name={"key":1}. The on-error setting comes last, where it can't be
// mistaken for a part of the JSON configuration.
func ParsePluginUse(text string) (u client.PluginUse, err error) {
	if at := strings.LastIndex(text, onError); at >= 0 && !strings.HasSuffix(text, "}") {
		text, u.OnError = text[:at], text[at+len(onError):]
	}
	name, config, given := strings.Cut(text, "=")
	u.Name = name
	if given {
		u.Config, err = ReadJSONFlag(config)
	}
	return u, err
}
