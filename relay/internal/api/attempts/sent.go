package attempts

import (
	"github.com/omnisales/edgerelay/relay"
	"github.com/omnisales/edgerelay/relay/internal/query"
)

// Logged is an attempt with all that is needed to rebuild its request, except for the event.
type Logged struct {
	Attempt  relay.Attempt
	Evidence evidence
}

// LoadLogged loads the evidence of an attempt.
func LoadLogged(s query.Source, a *relay.Attempt) (logged Logged, bytes int, err error) {
	logged.Attempt = *a
	logged.Evidence, _, err = loadEvidence(s, evidenceKeyOf(a))
	logged.Evidence.Event = nil
	return logged, len(logged.Evidence.Details), err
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
