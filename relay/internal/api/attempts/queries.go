package attempts

import (
	"encoding/json"
	"errors"
	"slices"
	"strings"

	"github.com/omnisales/edgerelay/relay"
	"github.com/omnisales/edgerelay/relay/internal/api/web"
	"github.com/omnisales/edgerelay/relay/internal/query"
	"github.com/omnisales/edgerelay/relay/internal/state"
	"github.com/omnisales/edgerelay/relay/internal/state/partitionstate"
	"github.com/omnisales/edgerelay/relay/webhooks/registry"
)

// logFilter selects attempts of a webhook.
type logFilter struct {
	Window                 web.Window
	Tenant, Webhook        uint32
	Status, Event, EventID string
	Code                   int
	Since, Until           int64
	Text                   string // in the event's data
	ForCustomer            bool
	HasPlugins             bool
	// SearchesBodies means that the sender looks for Text in the attempts whose data is hidden. 0.6.0 doesn't.
	SearchesBodies bool `json:",omitempty"`
}

// passes compares the fields of the attempt's row, and passesNamed those of its event.
func (f *logFilter) passes(a *relay.Attempt) bool {
	return (f.Status == "" || attemptStatus(a.State) == f.Status) && (f.Code == 0 || a.StatusCode == f.Code) &&
		a.StartedAt >= f.Since && a.StartedAt <= f.Until
}

func (f *logFilter) passesNamed(a *relay.Attempt) bool {
	return (f.Event == "" || a.EventType == f.Event) && (f.EventID == "" || a.EventID == f.EventID)
}

// hidesData reports whether the sender's search must not read an event's data, because plugins may have removed some.
func (f *logFilter) hidesData(webhooks *registry.Registry, e *relay.Event) bool {
	return f.ForCustomer &&
		(f.HasPlugins || hadPlugins(webhooks, f.Webhook, e) || webhooks.LastPluginRemoval(f.Webhook).Follows(e))
}

// eventHeaderRows is the cost of loading an attempt's event, in rows.
const eventHeaderRows = 8

// logQuery returns the attempts that pass a filter. Their fields that come from the event may be empty.
var logQuery = query.Define("attempts", func(s query.Source, f *logFilter) (page web.Rows[relay.Attempt], _ error) {
	names := partitionstate.NewAttemptEnricher(s)
	text := newTextSearch(s, f)
	checked := 0
	var last uint64
	var rowErr error

	err := f.walk(s, f.Window.Before(s.Index()), func(a *relay.Attempt) bool {
		if len(page.Rows) == f.Window.Limit || checked+text.rows >= web.ScanLimit {
			page.Rest = last
			return false
		}
		checked++
		last = a.LogIndex
		if !f.passes(a) {
			return true
		}

		checked += eventHeaderRows
		if f.Event != "" || f.EventID != "" {
			rowErr = names.Enrich(a)
		}
		found := false
		if rowErr == nil && f.passesNamed(a) {
			found, rowErr = text.in(a)
		}
		if found {
			page.Rows = append(page.Rows, *a)
		}
		return rowErr == nil
	})
	return page, errors.Join(err, rowErr)
})

// walk calls fn for the attempts that may pass the filter. Events of tests are not stored, so for the id of one it
// visits all attempts.
func (f *logFilter) walk(reader state.Reader, before uint64, fn func(*relay.Attempt) bool) error {
	if f.EventID != "" && !strings.HasPrefix(f.EventID, relay.TestEventPrefix) {
		sequences, err := partitionstate.FindEvents(reader, f.Tenant, f.EventID)
		if err != nil {
			return err
		}
		return partitionstate.AttemptsOf(reader, f.Webhook, sequences, before, fn)
	}

	from, end, err := partitionstate.AttemptRange(reader, f.Since, f.Until)
	if err != nil {
		return err
	}
	if end != 0 && (before == 0 || before > end) {
		before = end
	}
	return partitionstate.Attempts(reader, f.Webhook, from, before, fn)
}

// evidence is what is stored about an attempt besides its row.
type evidence struct {
	Details     StoredDetails
	Proof       relay.Proof  `json:",omitzero"`
	Event       *relay.Event // nil: it is gone, or the attempt was a test
	DetailsFrom uint64       // see partitionstate.Status; only set without Details
}

type evidenceKey struct {
	Sequence uint64 // 0 for a test
	LogIndex uint64
	Details  DetailsKey
}

func evidenceKeyOf(a *relay.Attempt) evidenceKey {
	return evidenceKey{a.Sequence, a.LogIndex, DetailsOfAttempt(a)}
}

var evidenceLoader = query.DefineLoader("attempts.evidence", loadEvidence)

func loadEvidence(s query.Source, key evidenceKey) (e evidence, bytes int, err error) {
	e.Details, err = key.Details.Load(s)
	if err == nil {
		e.Proof, err = partitionstate.LoadProof(s, key.LogIndex)
	}
	if err == nil {
		e.Event, err = partitionstate.LoadEvent(s, key.Sequence)
	}
	if err != nil || e.Event == nil {
		return e, len(e.Details), err
	}

	var status partitionstate.Status
	if e.Details == nil {
		status, err = partitionstate.LoadStatus(s)
	}
	e.DetailsFrom = status.DetailsFrom
	e.Event.Targets = slices.DeleteFunc(e.Event.Targets, func(t relay.Target) bool {
		return t.Webhook != key.Details.Webhook
	})
	return e, len(e.Details) + len(e.Event.Data), err
}

// StoredDetails are the encoded details of an attempt, or nil if there are none.
type StoredDetails []byte

// Decode returns the details, or nil.
func (d StoredDetails) Decode() (*relay.AttemptDetails, error) {
	if d == nil {
		return nil, nil
	}
	v := &relay.AttemptDetails{}
	return v, json.Unmarshal(d, v)
}

// DetailsKey selects the details of an attempt in a partition. Without LogIndex and LastOf, it selects none.
type DetailsKey struct {
	Webhook  uint32
	LogIndex uint64
	LastOf   uint64 // the sequence of the event whose newest details are wanted
}

// DetailsOfAttempt returns the key of an attempt's details.
func DetailsOfAttempt(a *relay.Attempt) DetailsKey {
	if !a.HasDetails {
		return DetailsKey{Webhook: a.Webhook}
	}
	return DetailsKey{Webhook: a.Webhook, LogIndex: a.LogIndex}
}

// DetailsOfFailure returns the key of the details that have the response to a failure's last attempt.
func DetailsOfFailure(f *relay.Failure) DetailsKey {
	if f.StatusCode == 0 || f.State != relay.Dead {
		return DetailsKey{Webhook: f.Webhook} // there was no response, or newer attempts may have another one
	}
	return DetailsKey{Webhook: f.Webhook, LastOf: f.Sequence}
}

// Load returns the details, or nil if they are not stored.
func (k DetailsKey) Load(reader state.Reader) (StoredDetails, error) {
	if k.LogIndex == 0 {
		return nil, nil
	}
	return partitionstate.LoadDetails(reader, k.LogIndex)
}

// responseLoader loads details that have an attempt's response, or at least its start.
var responseLoader = query.DefineLoader("attempts.details", loadResponse)

func loadResponse(s query.Source, key DetailsKey) (StoredDetails, int, error) {
	if key.LastOf != 0 {
		newest, err := partitionstate.LatestDetails(s, key.LastOf)
		if err != nil {
			return nil, 0, err
		}
		key.LogIndex = newest[key.Webhook]
	}

	proof, err := partitionstate.LoadProof(s, key.LogIndex)
	if err != nil {
		return nil, 0, err
	}
	if proof.Response != nil {
		details, err := json.Marshal(DetailsOfResponse(proof.Response))
		return details, len(details), err
	}

	details, err := key.Load(s)
	return details, len(details), err
}

// DetailsOfResponse returns details that have only the start of a response.
func DetailsOfResponse(r *relay.ResponseStart) *relay.AttemptDetails {
	return &relay.AttemptDetails{ResponseBody: r.Body, Truncated: r.Truncated, Masked: true}
}
