package metastate

import (
	"cmp"

	"github.com/omnisales/edgerelay/relay/internal/state"
)

// EndSession records that the user of a session has signed out. Ids of sessions sort by expiry.
type EndSession struct {
	ID string `json:"id"`
	// ExpiredBelow is an id below which all sessions have expired, so that their records can be deleted.
	ExpiredBelow string `json:"expired_below"`
}

// Encode writes the command.
func (e *EndSession) Encode() ([]byte, error) { return encodeJSON(kindEndSession, e) }

func keyEndedSession(id string) []byte { return append([]byte{tableEndedSession}, id...) }

// maxExpiredSessions limits how many records are deleted when one is added.
const maxExpiredSessions = 16

func endSession(w state.Batch, c *EndSession) (*Result, error) {
	expired, err := deleteFirst(w, keyEndedSession(""), keyEndedSession(c.ExpiredBelow), maxExpiredSessions)

	return &Result{EndedSession: c.ID, ExpiredSessions: expired}, cmp.Or(err, w.Set(keyEndedSession(c.ID), []byte{0}))
}

// EndedSessions returns the ids of the sessions whose users have signed out.
func EndedSessions(r state.Reader) (ids []string, err error) {
	err = r.Scan([]byte{tableEndedSession}, []byte{tableEndedSession + 1}, false, func(key, _ []byte) bool {
		ids = append(ids, string(key[1:]))
		return true
	})
	return ids, err
}
