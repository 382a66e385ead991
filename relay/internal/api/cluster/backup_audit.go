package cluster

import (
	"sync"
	"time"

	"github.com/omnisales/edgerelay/relay/internal/api/web"
)

// dailyAudit has the callers that got an audit record in the day that began at since.
type dailyAudit struct {
	mu       sync.Mutex
	since    time.Time
	recorded map[string]bool
}

// auditBackup records a backup. Backups without events run every few minutes and would displace all other records, so
// they get one record a day for each actor and address.
func (h Handler) auditBackup(noEvents bool) error {
	if !noEvents {
		return h.RecordAudit("")
	}

	day := &h.auditedBackups
	day.mu.Lock()
	defer day.mu.Unlock()

	if time.Since(day.since) >= 24*time.Hour {
		day.since = time.Now()
		day.recorded = map[string]bool{}
	}
	caller := h.Principal.Actor + " " + h.ClientAddress().String()
	if day.recorded[caller] {
		return nil
	}

	err := h.RecordAudit("", web.Detail("no_events", true))
	day.recorded[caller] = err == nil
	return err
}
