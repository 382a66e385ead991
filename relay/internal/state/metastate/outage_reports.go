package metastate

import (
	"github.com/omnisales/edgerelay/relay/internal/state"
)

// OutageReport records what system events have reported about a webhook's failures.
type OutageReport struct {
	Webhook uint32 `json:"webhook"`
	// The last summary covers the deliveries that failed after From, up to Until (unix ms).
	From  int64 `json:"from,omitempty"`
	Until int64 `json:"until,omitempty"`
	// DownSince is when the webhook began to fail (unix ms); 0: it works.
	DownSince int64 `json:"down_since,omitempty"`
}

// PutOutageReport begins the next summary of a webhook, if Until is later than that of the last one. It also records
// that the webhook is down, if DownSince is set, or that it has recovered from being down since Recovered.
type PutOutageReport struct {
	Webhook   uint32 `json:"webhook"`
	From      int64  `json:"from,omitempty"`
	Until     int64  `json:"until,omitempty"`
	DownSince int64  `json:"down_since,omitempty"`
	Recovered int64  `json:"recovered,omitempty"`
}

// Encode writes the command.
func (p *PutOutageReport) Encode() ([]byte, error) { return encodeJSON(kindPutOutageReport, p) }

func keyOutageReport(webhook uint32) []byte { return state.KeyByOrdinal(tableOutageReport, webhook) }

func putOutageReport(w state.Batch, c *PutOutageReport) (*Result, error) {
	if id, err := DeletedWebhookID(w, c.Webhook); err != nil || id != "" {
		return &Result{}, err
	}
	row, err := LoadOutageReport(w, c.Webhook)
	if err != nil {
		return nil, err
	}
	if c.Until > row.Until {
		row.From, row.Until = max(c.From, row.Until), c.Until
	}
	if c.DownSince != 0 && (row.DownSince == 0 || c.DownSince < row.DownSince) {
		row.DownSince = c.DownSince
	}
	if c.Recovered != 0 && c.Recovered == row.DownSince {
		row.DownSince = 0
	}
	return &Result{}, setJSON(w, keyOutageReport(c.Webhook), row)
}

// LoadOutageReport returns the report of a webhook. It is empty if nothing was reported yet.
func LoadOutageReport(r state.Reader, webhook uint32) (*OutageReport, error) {
	row, err := getOrZero[OutageReport](r, keyOutageReport(webhook))
	row.Webhook = webhook
	return row, err
}

// OutageReports calls fn for the row of every webhook that has one.
func OutageReports(r state.Reader, fn func(*OutageReport)) error {
	return eachJSON(r, tableOutageReport, fn)
}
