package api

import (
	"encoding/json"
	"fmt"

	"github.com/omnisales/edgerelay/relay"
	"github.com/omnisales/edgerelay/relay/retry"
)

// defaultPreset is the name of the schedule of new webhooks without one.
const defaultPreset = "default"

type presetJSON struct {
	Name        string `json:"name"`
	Description string `json:"description"`
	retry.Schedule
}

// defaultRetry returns the schedule of new webhooks without one: the store's, or else this node's default.
func (r *request) defaultRetry() retry.Schedule {
	if s := r.opt.Directory.SettingsOf(r.store); s.Retry != nil {
		return retry.Schedule{MaxRetries: s.MaxRetries, Retry: *s.Retry}
	}
	return r.opt.DefaultRetry
}

// listPresets lists the named retry schedules, the default first.
func (r *request) listPresets() error {
	presets := append([]retry.Preset{{Name: defaultPreset, Schedule: r.defaultRetry()}}, retry.Presets...)
	items := make([]presetJSON, len(presets))
	for i, p := range presets {
		items[i] = presetJSON{p.Name, p.String(), p.Schedule}
	}
	return r.succeed(200, items)
}

// retry reads the retry schedule. max_retries overrides that of a preset.
func (in *webhookInput) retry(raw []byte) error {
	s := retry.Schedule{MaxRetries: in.h.MaxRetries, Retry: in.h.Retry}
	given, err := readRetry(raw, &s, in.defaultRetry())
	in.retries = in.retries || given
	in.h.Retry = s.Retry
	if !in.given["max_retries"] { // otherwise it was read before
		in.h.MaxRetries = s.MaxRetries
	}
	return err
}

// readRetry changes a schedule by the JSON object retry. The preset is applied first, wherever it is in the JSON. The
// other fields override parts of it. given reports whether the object has fields.
func readRetry(raw []byte, s *retry.Schedule, byDefault retry.Schedule) (given bool, err error) {
	err = members(raw, "retry", func(key string, raw []byte) (err error) {
		if given = true; key == "preset" {
			*s, err = readPreset(raw, byDefault)
		}
		return err
	})
	if err != nil {
		return given, err
	}
	c := &s.Retry
	return given, members(raw, "retry", func(key string, raw []byte) error {
		name := "retry." + key
		switch key {
		case "preset":
			return nil
		case "initial_delay_ms":
			return readInt(raw, name, &c.InitialDelayMS, 0, retry.MaxDelayMS)
		case "max_delay_ms":
			return readInt(raw, name, &c.MaxDelayMS, 0, retry.MaxDelayMS)
		case "multiplier":
			return readFloat(raw, name, &c.Multiplier, 1, retry.MaxMultiplier)
		case "jitter":
			return readFloat(raw, name, &c.Jitter, 0, retry.MaxJitter)
		}
		return unknownField(name)
	})
}

func readPreset(raw []byte, byDefault retry.Schedule) (s retry.Schedule, err error) {
	var name string
	if err := readString(raw, "retry.preset", &name, 64); err != nil {
		return s, err
	}
	if name == defaultPreset {
		return byDefault, nil
	}
	s, ok := retry.FindPreset(name)
	if !ok {
		return s, relay.Invalid("retry.preset", fmt.Sprintf("must be %s, %s; GET /api/retry-presets describes them", defaultPreset, retry.PresetNames()))
	}
	return s, nil
}

func checkDelays(c *relay.Retry) error {
	if c.MaxDelayMS < c.InitialDelayMS {
		return relay.Invalid("retry.max_delay_ms", "must not be less than retry.initial_delay_ms")
	}
	return nil
}

// changeDefaultRetry applies max_retries and retry of a settings request. The node's default applies again if they are
// null, or if retry is only the preset default.
func (r *request) changeDefaultRetry(to *relay.Settings, body []byte) error {
	given, reset := map[string][]byte{}, false
	err := fields(body, func(key string, raw []byte) error {
		switch {
		case key != "max_retries" && key != "retry":
		case string(raw) == "null" || key == "retry" && isDefaultPreset(raw):
			reset = true
		default:
			given[key] = raw
		}
		return nil
	})
	if err != nil {
		return err
	}
	s := retry.Schedule{MaxRetries: to.MaxRetries}
	if reset || to.Retry == nil {
		s, to.MaxRetries, to.Retry = r.opt.DefaultRetry, 0, nil
	} else {
		s.Retry = *to.Retry
	}
	if raw := given["retry"]; raw != nil {
		if _, err := readRetry(raw, &s, r.opt.DefaultRetry); err != nil {
			return err
		}
	}
	if raw := given["max_retries"]; raw != nil {
		if err := readInt(raw, "max_retries", &s.MaxRetries, 1, retry.MaxAttempts); err != nil {
			return err
		}
	}
	if len(given) > 0 {
		to.MaxRetries, to.Retry = s.MaxRetries, &s.Retry
	}
	return checkDelays(&s.Retry)
}

func isDefaultPreset(raw []byte) bool {
	var only map[string]any
	return json.Unmarshal(raw, &only) == nil && len(only) == 1 && only["preset"] == defaultPreset
}
