package api

import (
	"fmt"

	"github.com/omnisales/edgerelay/relay"
	"github.com/omnisales/edgerelay/relay/retry"
)

// defaultPreset is the name of the schedule of new webhooks without one.
const defaultPreset = "default"

// defaultRetry returns the schedule of new webhooks without one: the tenant's, or else this node's default.
func defaultRetry(opt *Options, tenant uint32) retry.Schedule {
	if s := opt.KeyStore.SettingsOf(tenant); s.Retry != nil {
		return retry.Schedule{MaxRetries: s.MaxRetries, Retry: *s.Retry}
	}
	return opt.DefaultRetry
}

// readSchedule reads the field retry. max_retries overrides that of a preset. The default preset depends on the URL and
// the format, so all other fields must have been read.
func (in *webhookInput) readSchedule() error {
	if in.schedule == nil {
		return nil
	}
	s := retry.Schedule{MaxRetries: in.webhook.MaxRetries, Retry: in.webhook.Retry}
	given, err := readRetry(in.schedule, &s, in.defaultsOf(serviceOf(in.webhook)).schedule)
	in.retries = in.retries || given
	in.webhook.Retry = s.Retry
	if !in.given["max_retries"] {
		in.webhook.MaxRetries = s.MaxRetries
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
