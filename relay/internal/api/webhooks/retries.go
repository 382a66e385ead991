package webhooks

import (
	"bytes"
	"fmt"

	"github.com/omnisales/edgerelay/relay"
	"github.com/omnisales/edgerelay/relay/internal/api/decode"
	"github.com/omnisales/edgerelay/relay/internal/api/web"
	"github.com/omnisales/edgerelay/relay/webhooks/retry"
)

// DefaultPreset is the name of the schedule of new webhooks without one.
const DefaultPreset = "default"

// DefaultRetry returns the schedule of new webhooks without one: the tenant's, or else this node's default.
func DefaultRetry(r *web.Request, ofNode retry.Schedule) retry.Schedule {
	if s := r.Node.KeyStore.SettingsOf(r.Tenant); s.Retry != nil {
		return retry.Schedule{MaxRetries: s.MaxRetries, Retry: *s.Retry}
	}
	return ofNode
}

func (in *Input) readMaxRetries(raw []byte) error {
	in.retries = true
	return readInt(raw, "max_retries", &in.Webhook.MaxRetries)
}

// readRetry keeps the field for readSchedule.
func (in *Input) readRetry(raw []byte) error {
	in.schedule = bytes.Clone(raw)
	return nil
}

// readSchedule reads the field retry. max_retries overrides that of a preset. The default preset depends on the URL and
// the format, so all other fields must have been read.
func (in *Input) readSchedule() error {
	if in.schedule == nil {
		return nil
	}
	s := retry.Schedule{MaxRetries: in.Webhook.MaxRetries, Retry: in.Webhook.Retry}
	given, err := ReadRetry(in.schedule, &s, in.defaultsOf(receiverKindOf(in.Webhook)).schedule)
	in.retries = in.retries || given
	in.Webhook.Retry = s.Retry
	if !in.Given["max_retries"] {
		in.Webhook.MaxRetries = s.MaxRetries
	}
	return err
}

// ReadRetry changes a schedule by the JSON object retry. The preset is applied first, wherever it is in the JSON. The
// other fields override parts of it. given reports whether the object has fields.
func ReadRetry(raw []byte, s *retry.Schedule, byDefault retry.Schedule) (given bool, err error) {
	err = decode.Members(raw, "retry", func(key string, raw []byte) (err error) {
		if given = true; key == "preset" {
			*s, err = readPreset(raw, byDefault)
		}
		return err
	})
	if err != nil {
		return given, err
	}
	return given, decode.Members(raw, "retry", func(key string, raw []byte) error {
		if key == "preset" {
			return nil
		}
		return readPart(raw, "retry", key, &s.Retry)
	})
}

func readPreset(raw []byte, byDefault retry.Schedule) (s retry.Schedule, err error) {
	var name string
	if err := decode.String(raw, "retry.preset", &name, 64); err != nil {
		return s, err
	}
	if name == DefaultPreset {
		return byDefault, nil
	}
	s, ok := retry.FindPreset(name)
	if !ok {
		return s, relay.Invalid("retry.preset", fmt.Sprintf("must be %s, %s; GET /api/retry-presets describes them", DefaultPreset, retry.PresetNames()))
	}
	return s, nil
}

// CheckDelays returns an error if the delays of a schedule contradict each other.
func CheckDelays(c *relay.Retry) error {
	if c.MaxDelayMS < c.InitialDelayMS {
		return relay.Invalid("retry.max_delay_ms", "must not be less than retry.initial_delay_ms")
	}
	return nil
}
