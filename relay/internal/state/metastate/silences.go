package metastate

import (
	"cmp"
	"encoding/binary"
	"math"

	"github.com/omnisales/edgerelay/relay/health/concern"
	"github.com/omnisales/edgerelay/relay/internal/state"
)

// NoteSilences opens, updates, ends or dismisses silences.
type NoteSilences struct {
	Put     []concern.Silence `json:"put,omitempty"` // a dismissed silence stays dismissed
	End     []concern.Silence `json:"end,omitempty"`
	Dismiss []concern.Silence `json:"dismiss,omitempty"` // a later silence of the same flow stays open
}

// Encode writes the command.
func (n *NoteSilences) Encode() ([]byte, error) { return encodeJSON(kindNoteSilences, n) }

func keySilences(tenant, webhook uint32) []byte {
	return binary.BigEndian.AppendUint32(state.KeyByOrdinal(tableSilence, tenant), webhook)
}

// keySilence gives a type two rows, because it can stop while some of its events are unwanted.
func keySilence(s concern.Silence) []byte {
	class := byte('s')
	if s.Kind.Unmatched() {
		class = 'u'
	}
	return append(append(keySilences(s.Tenant, s.Webhook), class), s.Type...)
}

func noteSilences(w state.Batch, c *NoteSilences) (_ *Result, err error) {
	for _, s := range c.End {
		err = cmp.Or(err, w.Delete(keySilence(s)))
	}
	for _, s := range c.Put {
		err = cmp.Or(err, putSilence(w, s))
	}
	for _, s := range c.Dismiss {
		err = cmp.Or(err, dismissSilence(w, s))
	}
	return &Result{}, err
}

func putSilence(w state.Batch, s concern.Silence) error {
	if deleted, err := TenantDeleted(w, s.Tenant); err != nil || deleted {
		return err
	}
	if id, err := DeletedWebhookID(w, s.Webhook); err != nil || id != "" {
		return err
	}

	stored, err := getJSON[concern.Silence](w, keySilence(s))
	if err != nil {
		return err
	}

	s.Dismissed = stored != nil && stored.Dismissed && stored.Kind == s.Kind
	return setJSON(w, keySilence(s), s)
}

func dismissSilence(w state.Batch, s concern.Silence) error {
	stored, err := getJSON[concern.Silence](w, keySilence(s))
	if stored == nil || stored.Since != s.Since {
		return err
	}

	stored.Dismissed = true
	return setJSON(w, keySilence(s), stored)
}

// Silences returns the silences of the tenants from first to last, including dismissed ones.
func Silences(r state.Reader, first, last uint32) (all []concern.Silence, err error) {
	lower := keySilences(first, 0)
	upper := keySilences(last, math.MaxUint32)
	for _, row := range state.Rows(r, lower, upper, false, rowJSON[concern.Silence], &err) {
		all = append(all, *row)
	}
	return all, err
}
