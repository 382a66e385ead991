package web

import (
	"fmt"

	"github.com/omnisales/edgerelay/relay"
)

// DeletedWebhooks reads what is kept of deleted webhooks. metadata.Changes implements it.
type DeletedWebhooks interface {
	DeletedWebhookID(ordinal uint32) (string, error)
	FindRemains(tenant uint32, id string) (*relay.DeletedWebhook, error)
	RemainingIDs(tenant uint32, customer string) (map[uint32]string, error)
}

const noWebhook = "no such webhook; GET /api/webhooks lists yours"

// ErrNoWebhookID is the error for a webhook_id that the tenant doesn't have.
var ErrNoWebhookID = &relay.Error{Code: relay.CodeNotFound, Field: "webhook_id", Message: noWebhook}

// seesWebhooksOf reports whether the sender may see the webhooks of a customer, or the tenant's own for "".
func (r *Request) seesWebhooksOf(customer string) bool {
	return r.Principal.Customer == "" || r.Principal.Customer == customer
}

// lookUpWebhook returns a webhook that the sender may see, or nil. If the webhook was deleted, the result is that
// of relay.DeletedWebhook.ForLog.
func (r *Request) lookUpWebhook(id string) (*relay.Webhook, error) {
	w := r.Node.Registry.Find(r.Tenant, id)
	if w == nil {
		remains, err := r.Node.Deleted.FindRemains(r.Tenant, id)
		if remains == nil {
			return nil, err
		}
		w = remains.ForLog()
	}

	if !r.seesWebhooksOf(w.Customer) {
		return nil, nil
	}
	return w, nil
}

// FindWebhookOrDeleted is lookUpWebhook for the webhook in the path. It returns an error if there is none.
func (r *Request) FindWebhookOrDeleted() (*relay.Webhook, error) {
	w, err := r.lookUpWebhook(r.PathID)
	if err == nil && w == nil {
		return nil, relay.NotFound(noWebhook)
	}
	return w, err
}

// FindWebhook returns the webhook in the path, if it exists and the sender may see it.
func (r *Request) FindWebhook() (*relay.Webhook, error) {
	w, err := r.FindWebhookOrDeleted()
	if err == nil && w.Deleted {
		const message = "no such webhook; it was deleted, but GET /api/webhooks/%s/logs still lists its attempts"
		return nil, relay.NotFound(fmt.Sprintf(message, w.ID))
	}
	return w, err
}

// WebhookArg returns the ordinal of the webhook in the parameter webhook_id, or 0 if there is none.
func (r *Request) WebhookArg() (ordinal uint32, err error) {
	ordinal, err = r.WebhookOrDeletedArg()
	if ordinal != 0 && r.Node.Registry.Webhook(ordinal) == nil {
		return 0, ErrNoWebhookID
	}
	return ordinal, err
}

// WebhookOrDeletedArg is like WebhookArg, but the webhook may have been deleted.
func (r *Request) WebhookOrDeletedArg() (ordinal uint32, err error) {
	id := string(r.QueryArgs().Peek("webhook_id"))
	if id == "" {
		return 0, nil
	}

	w, err := r.lookUpWebhook(id)
	if err != nil {
		return 0, err
	}
	if w == nil {
		return 0, ErrNoWebhookID
	}
	return w.Ordinal, nil
}

// DeletedWebhookJSON is the JSON of a deleted webhook.
type DeletedWebhookJSON struct {
	ID        string  `json:"id"`
	Name      string  `json:"name"`
	URL       string  `json:"url"`
	Customer  *string `json:"customer"`
	DeletedAt any     `json:"deleted_at"`
}

// DeletedWebhook returns the JSON of one of the tenant's deleted webhooks, or nil if nothing remains of it.
func (r *Request) DeletedWebhook(id string) (*DeletedWebhookJSON, error) {
	if known, ok := r.deleted[id]; ok {
		return known, nil
	}
	d, err := r.Node.Deleted.FindRemains(r.Tenant, id)
	if err != nil {
		return nil, err
	}

	var shown *DeletedWebhookJSON
	if d != nil {
		shown = &DeletedWebhookJSON{d.ID, d.Name, d.Last.URL, OrNull(d.Customer), TimeOfMS(d.DeletedAt)}
	}
	if r.deleted == nil {
		r.deleted = map[string]*DeletedWebhookJSON{}
	}
	r.deleted[id] = shown
	return shown, nil
}
