package state

import "encoding/binary"

// AlertRow is what a tenant has been told about a webhook's failures.
type AlertRow struct {
	Webhook uint32 `json:"webhook"`
	// The last summary covers the deliveries that failed after From, up to Until (unix ms).
	From  int64 `json:"from,omitempty"`
	Until int64 `json:"until,omitempty"`
	// DownSince is since when the webhook has been failing or disabled (unix ms); 0: it works.
	DownSince int64 `json:"down_since,omitempty"`
}

// PutAlert begins the next summary of a webhook, if Until is later than that of the last one. It also records that the
// webhook is down, if DownSince is set, or that it has recovered from being down since Recovered.
type PutAlert struct {
	Webhook   uint32 `json:"webhook"`
	From      int64  `json:"from,omitempty"`
	Until     int64  `json:"until,omitempty"`
	DownSince int64  `json:"down_since,omitempty"`
	Recovered int64  `json:"recovered,omitempty"`
}

// Encode writes the command.
func (p *PutAlert) Encode() ([]byte, error) { return encodeJSON(kindPutAlert, p) }

func keyAlert(webhook uint32) []byte {
	return binary.BigEndian.AppendUint32([]byte{tableAlert}, webhook)
}

func putAlert(w Batch, c *PutAlert) (*MetaResult, error) {
	if id, err := DeletedWebhookID(w, c.Webhook); err != nil || id != "" {
		return &MetaResult{}, err
	}
	row, err := LoadAlert(w, c.Webhook)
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
	return &MetaResult{}, setJSON(w, keyAlert(c.Webhook), row)
}

// LoadAlert returns what a tenant has been told about a webhook's failures.
func LoadAlert(r Reader, webhook uint32) (*AlertRow, error) {
	row, err := getJSON[AlertRow](r, keyAlert(webhook))
	if row == nil {
		row = &AlertRow{Webhook: webhook}
	}
	return row, err
}

// Alerts calls fn for the row of every webhook that has one.
func Alerts(r Reader, fn func(*AlertRow)) error { return eachJSON(r, tableAlert, fn) }
