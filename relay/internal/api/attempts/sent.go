package attempts

import (
	"github.com/omnisales/edgerelay/relay"
	"github.com/omnisales/edgerelay/relay/internal/query"
	"github.com/omnisales/edgerelay/relay/internal/state/partitionstate"
)

// Logged is an attempt with all that is needed to rebuild its request, except for the event.
type Logged struct {
	Attempt  relay.Attempt
	Evidence evidence
}

// LoadLastSent returns, by webhook, the last attempt of an event that has made a request, and their approximate size.
func LoadLastSent(s query.Source, sequence uint64, webhooks []uint32) (all map[uint32]Logged, size int, err error) {
	if len(webhooks) == 0 {
		return nil, 0, nil
	}
	newest, err := partitionstate.LatestDetails(s, sequence)
	if err != nil {
		return nil, 0, err
	}

	sent := func(a *relay.Attempt) bool { return !unsent(a) }
	last, err := partitionstate.LastAttempts(s, sequence, newest, webhooks, sent)
	if err != nil {
		return nil, 0, err
	}

	all = map[uint32]Logged{}
	for webhook, a := range last {
		stored, _, err := loadEvidence(s, evidenceKeyOf(a))
		if err != nil {
			return nil, 0, err
		}

		stored.Event = nil
		all[webhook] = Logged{*a, stored}
		size += len(stored.Details)
	}
	return all, size, nil
}

// SentBodies rebuilds the bodies that one request of a search reads.
type SentBodies struct{ shared bodies }

// SentBodies returns a SentBodies for the request. The caller must call stop.
func (h Handler) SentBodies() (s *SentBodies, stop func()) {
	b := bodies{Handler: h, isSearch: true, until: h.Node.Now().Add(RebuildTime)}
	b.clientCtx, stop = h.ClientContext()
	return &SentBodies{b}, stop
}

// Of returns the request body that the log shows for an attempt of an event, or "" if it shows none. If the time for
// plugins is used up, the error has relay.CodeOverloaded.
func (s *SentBodies) Of(w *relay.Webhook, e *relay.Event, logged Logged) (string, error) {
	b := s.shared
	b.webhook = w
	logged.Evidence.Event = e

	shown, err := b.newJSON(&logged.Attempt, logged.Evidence)
	if err != nil {
		return "", err
	}
	return shown.requestText(), nil
}

func (a *JSON) requestText() string {
	if a.Request == nil || a.Request.Body == nil || a.Request.BodyEncoding != "" {
		return ""
	}
	return *a.Request.Body
}
