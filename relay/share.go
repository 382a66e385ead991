package relay

// Owner is who uses a part of a shared resource: a customer of a tenant, or the tenant itself if Customer is "".
type Owner struct {
	Tenant   uint32 `json:"tenant"`
	Customer string `json:"customer,omitempty"`
}

// Owner returns the tenant and the customer of the webhook.
func (w *Webhook) Owner() Owner { return Owner{w.Tenant, w.Customer} }

// Resource names something that all tenants and customers share.
type Resource string

// The shared resources.
const (
	ResourceSlots        Resource = "slots"
	ResourceBacklog      Resource = "backlog"
	ResourcePublishQueue Resource = "publish_queue"
	ResourceStreams      Resource = "streams"
	ResourcePluginTime   Resource = "plugin_time"
	ResourceDetails      Resource = "details"
	ResourceRequests     Resource = "requests"
	ResourceLinks        Resource = "links"
)

// Refusal tells that an owner wanted more than its share of a resource.
type Refusal struct {
	Owner
	Resource Resource `json:"resource"`
	At       int64    `json:"at"` // the last time, in unix ms
}
