package relay

// DeletedWebhook is what remains of a deleted webhook until its events expire, so that events and the log of attempts
// still say where deliveries went. It has no field for a secret.
type DeletedWebhook struct {
	Ordinal   uint32 `json:"ordinal"`
	Tenant    uint32 `json:"store"`
	ID        string `json:"id"`
	Customer  string `json:"customer,omitempty"`
	Name      string `json:"name"`
	DeletedAt int64  `json:"deleted_at"` // unix ms

	Last     RequestSettings `json:"last"`
	Requests RequestHistory  `json:"requests"`
}

// Remains returns what is kept of the webhook if it is deleted at the time now (unix ms).
func (w *Webhook) Remains(now int64, maskURL func(string) string) *DeletedWebhook {
	d := &DeletedWebhook{
		Ordinal:   w.Ordinal,
		Tenant:    w.Tenant,
		ID:        w.ID,
		Customer:  w.Customer,
		Name:      w.Name,
		DeletedAt: now,
		Last:      w.requestSettings(),
		Requests:  w.Requests,
	}
	d.Last.URL = maskURL(w.URL)
	d.Requests.Since = w.requestsKnownSince()
	return d
}

// ForLog returns a webhook that is only good for showing past attempts.
func (d *DeletedWebhook) ForLog() *Webhook {
	w := &Webhook{
		Ordinal:  d.Ordinal,
		Tenant:   d.Tenant,
		ID:       d.ID,
		Customer: d.Customer,
		Name:     d.Name,
		URL:      d.Last.URL,
		Requests: d.Requests,
		Deleted:  true,
	}
	return w.withRequestSettings(d.Last)
}
