package metastate

import "github.com/omnisales/edgerelay/relay/internal/state"

// ConfirmBackup records that a client has verified and stored a backup. It also replaces a later time, so that the
// next backup corrects the time of a wrong clock.
type ConfirmBackup struct {
	Time int64 `json:"time"` // of the backup, in unix seconds
}

// Encode writes the command.
func (c *ConfirmBackup) Encode() ([]byte, error) { return encodeJSON(kindConfirmBackup, c) }

var rowLastBackup = []byte{tableMeta, 'b'}

func confirmBackup(w state.Batch, c *ConfirmBackup) (*Result, error) {
	return &Result{}, setJSON(w, rowLastBackup, c)
}

// LastBackup returns the time of the last confirmed backup in unix seconds, or 0 if there is none.
func LastBackup(r state.Reader) (int64, error) {
	c, err := getOrZero[ConfirmBackup](r, rowLastBackup)
	return c.Time, err
}
