package relay

import (
	"bytes"
	"cmp"
	"fmt"
	"iter"
	"maps"
	"slices"
	"time"

	"github.com/omnisales/edgerelay/relay/webhooks/setting"
)

// Webhook is a subscription, as stored by the metadata group. A stored value is immutable: a change stores a new value
// with a higher Version. A new field needs a since tag: see relay/internal/state/format.go.
type Webhook struct {
	Ordinal  uint32 `json:"ordinal"` // assigned at creation, never reused
	Version  uint64 `json:"version"` // metadata index of the last change; detects concurrent updates
	Revision uint32 `json:"revision"`
	Tenant   uint32 `json:"store"`
	ID       string `json:"id"` // UUID
	// Customer is the tenant's customer who owns the webhook, or "" if the tenant itself does. It never changes.
	Customer string `json:"customer,omitempty" since:"7"`

	Name        string   `json:"name"`
	URL         string   `json:"url"`
	Events      []string `json:"events"`
	Description string   `json:"description,omitempty"`
	Channels    []string `json:"channels,omitempty"`
	IPWhitelist []string `json:"ip_whitelist,omitempty"`
	Filter      string   `json:"filter,omitempty"` // a CEL expression; "": all events match
	Signing     []string `json:"signing" values:"v1,v1a"`
	// SignatureHeaders is OnlyStandard or OnlyOmniSales; "" is both.
	SignatureHeaders string `json:"signature_headers,omitempty" since:"11" values:"standard:11,omnisales:11"`
	// Method is one of Methods; "" is POST. A plugin can replace it.
	Method string `json:"method,omitempty" since:"8" values:"POST:8,PUT:8,PATCH:8,DELETE:8,GET:12"`
	// AllowEncodedSlashes lets plugins set a path with %2F.
	AllowEncodedSlashes bool `json:"allow_encoded_slashes,omitempty" since:"9"`
	// Format is the form of the request body, one of package message; "" is the event's JSON.
	Format string `json:"format,omitempty" since:"7"`
	// Signature is an additional signature. nil: that of the tenant's settings.
	Signature *Signature `json:"signature,omitempty" since:"7"`
	// Requests has the earlier URLs and other settings that the log of attempts shows.
	Requests RequestHistory `json:"requests,omitzero" since:"9,gateway"`

	Active bool `json:"active"`
	Paused bool `json:"paused,omitempty"`
	// LoginByCustomer is set if the webhook's customer is known to have entered all credentials for the receiver.
	LoginByCustomer bool `json:"login_by_customer,omitempty" since:"10,gateway"`
	// AddressByTenant is set if the tenant is known to have entered the URL and the token URL of a customer's webhook.
	AddressByTenant bool `json:"address_by_tenant,omitempty" since:"12,gateway"`
	// Local is set if the webhook delivered to the node's own machine when the first API key was created. It may go on
	// doing so until it gets another host.
	Local bool `json:"local,omitempty" since:"12"`
	// OffByTenant and PausedByTenant are set if the webhook's customer may not switch it on, or resume it.
	OffByTenant    bool `json:"off_by_tenant,omitempty" since:"9,gateway"`
	PausedByTenant bool `json:"paused_by_tenant,omitempty" since:"9,gateway"`
	// DisabledReason and DisabledAt are only in the rows of webhooks that 0.6.0 or older has switched off. In memory,
	// Active is false instead: see package metadata.
	DisabledReason string `json:"disabled_reason,omitempty"`
	DisabledAt     int64  `json:"disabled_at,omitempty" since:"5,gateway"`
	// SubscribedAt is when the current Subscription began, in unix ms; 0 from older releases. Earlier has the last ones
	// before it, oldest first. They tell why an event was not sent.
	SubscribedAt int64          `json:"subscribed_at,omitempty" since:"8,gateway"`
	Earlier      []Subscription `json:"earlier,omitempty" since:"8,gateway"`
	// UnsentDismissedAt is the time up to which events don't count as Unsent, in unix ms.
	UnsentDismissedAt int64 `json:"unsent_dismissed_at,omitempty" since:"9"`

	TimeoutSeconds int   `json:"timeout_seconds"`
	MaxRetries     int   `json:"max_retries"` // maximum attempts, including the first
	Retry          Retry `json:"retry"`
	// Success and GiveUp are CEL expressions over a response. Success replaces the test for a 2xx status. GiveUp ends
	// the retries of a delivery. "": no rule.
	Success string `json:"success,omitempty" since:"8"`
	GiveUp  string `json:"give_up,omitempty" since:"8"`
	// BackOff is such a rule too. It makes a response that is not a success count like the status 503.
	BackOff string `json:"back_off,omitempty" since:"11"`
	// ResponseEvent is the type of the event that each successful response becomes; "": none does.
	ResponseEvent string `json:"response_event,omitempty" since:"12"`
	// Ordered sends the events of an ordering key one at a time, in the order in which they were accepted.
	Ordered bool `json:"ordered,omitempty"`
	// LatestOnly skips waiting events that newer ones replace. nil: all are sent. It is only set with Ordered.
	LatestOnly *LatestOnly `json:"latest_only,omitempty" since:"11"`
	// DelayMS is how long after its acceptance an event is due.
	DelayMS int64 `json:"delay_ms,omitempty" since:"12"`
	// FairBy is a CEL expression that names an event's group. Groups take turns. "" stands for the event's type.
	FairBy string `json:"fair_by,omitempty" since:"12"`
	// AutoReplay resends failures when the receiver works again, unless it has blamed their events.
	AutoReplay  bool       `json:"auto_replay,omitempty" since:"7"`
	MaxInFlight int        `json:"max_in_flight"`
	RateLimit   *RateLimit `json:"rate_limit,omitempty"`
	// Batch sends several events in one request. nil: no batches. It is only set if Format is "".
	Batch *Batch `json:"batch,omitempty" since:"8"`

	// SealedURL is the stored form of a URL with a token. URL then has the masked form. In memory it is nil, unless it
	// cannot be decrypted: see access.Keyring.OpenMasked.
	SealedURL *Sealed `json:"sealed_url,omitempty" since:"8"`

	// Secrets and header values are stored encrypted only.
	Secret       Sealed            `json:"secret"`
	NextSecret   *Sealed           `json:"next_secret,omitempty"` // during a rotation
	RotationEnds int64             `json:"grace_ends,omitempty"`  // unix seconds
	SigningKey   *Sealed           `json:"signing_key,omitempty"` // v1a, ed25519 seed
	PublicKey    string            `json:"public_key,omitempty"`
	Headers      map[string]Sealed `json:"headers,omitempty"`
	TLS          *TLS              `json:"tls,omitempty"` // nil: the system's CA certificates, and no client certificate
	Auth         *Auth             `json:"auth,omitempty" since:"7"`

	// Plugins is the current chain, and Revision the revision at which it last changed.
	Plugins     []ChainEntry `json:"plugins,omitempty"`
	Quarantined []Quarantine `json:"quarantined,omitempty"`
	// MinRevision is the oldest revision whose chain a resend may ask for. It rises when the host changes, so that the
	// configs of earlier chains stay with theirs.
	MinRevision uint32 `json:"min_revision,omitempty" since:"9"`

	CreatedAt int64 `json:"created_at"` // unix seconds
	UpdatedAt int64 `json:"updated_at"`

	// HasCustomerRules is set in a copy whose Plugins and Filter include the tenant's rules for customers.
	HasCustomerRules bool `json:"-" since:"-"`
	// Deleted is set in the result of DeletedWebhook.ForLog.
	Deleted bool `json:"-" since:"-"`
}

// CustomerRulesID is the ID of the row that has the plugins and the filter for all webhooks of a tenant's customers.
// That row is a Webhook without a URL, so that its configs are encrypted and its chains are kept like any others.
const CustomerRulesID = "customers"

// The values of Webhook.SignatureHeaders.
const (
	OnlyStandard  = "standard"
	OnlyOmniSales = "omnisales"
)

// Sealed is a value encrypted with AES-256-GCM by the key KeyID.
type Sealed struct {
	KeyID      string `json:"k"`
	Nonce      []byte `json:"n"`
	Ciphertext []byte `json:"c"`
}

// TLS has a webhook's CA certificates and client certificate, in PEM.
type TLS struct {
	CA          string  `json:"ca,omitempty"` // replaces the system's CA certificates
	Certificate string  `json:"certificate,omitempty"`
	Key         *Sealed `json:"key,omitempty"`
}

// Retry is a webhook's retry schedule. The wait before attempt n+1 is InitialDelayMS × Multiplier^(n-1), at most
// MaxDelayMS, varied randomly by the fraction ±Jitter.
type Retry struct {
	InitialDelayMS int64   `json:"initial_delay_ms"`
	MaxDelayMS     int64   `json:"max_delay_ms"`
	Multiplier     float64 `json:"multiplier"`
	Jitter         float64 `json:"jitter"`
}

// RateLimit limits how many attempts start: PerSecond on average, and up to Burst at once after a pause.
type RateLimit struct {
	PerSecond float64 `json:"per_second"`
	Burst     int     `json:"burst"`
}

// LatestOnly describes the events of which a webhook gets only the newest one that waits. An event replaces others
// with the same ordering key, type and customer.
type LatestOnly struct {
	Events []string `json:"events"`            // patterns, as in Webhook.Events
	WaitMs int      `json:"wait_ms,omitempty"` // how long after its acceptance an event waits for newer ones
	// By is LatestByCreatedAt, or "" if the event that was accepted last is the newest.
	By string `json:"by,omitempty" values:"created_at:11"`
}

// LatestByCreatedAt is the LatestOnly.By with which the event that was created last wins. Among equal times, the one
// that was accepted last wins.
const LatestByCreatedAt = "created_at"

// StateOrder has what decides which of two events is newer.
type StateOrder struct {
	Time     int64  // see Event.StateTime
	Set      uint32 // of its partition
	Sequence uint64
}

// Replaces reports whether the first of two events of the same subject is newer than the second.
func (l *LatestOnly) Replaces(a, b StateOrder) bool {
	if l.By == LatestByCreatedAt && a.Time != b.Time {
		return a.Time > b.Time
	}
	if a.Set != b.Set {
		return a.Set > b.Set
	}
	return a.Sequence > b.Sequence
}

// Batch describes the requests of a webhook that gets several events at once. The three limits are always set.
type Batch struct {
	MaxEvents int `json:"max_events"`
	MaxBytes  int `json:"max_bytes"`   // of the body
	MaxWaitMs int `json:"max_wait_ms"` // how long an event waits for others; 0: it doesn't wait

	// Format is how the events are joined; "" is a JSON array.
	Format string `json:"format,omitempty" since:"9" values:"lines:9"`
	// Body is the text around the events, which BatchItems stands for; "": there is none.
	Body string `json:"body,omitempty" since:"9"`
	// Path is appended to the URL of each request, with its placeholders filled in: see render.BatchPath.
	Path string `json:"path,omitempty" since:"11"`
	// ItemSuccess and ItemGiveUp are rules for each event of a request that has succeeded as a whole.
	ItemSuccess string `json:"item_success,omitempty" since:"9"`
	ItemGiveUp  string `json:"item_give_up,omitempty" since:"9"`
}

// Takes reports whether the result of a webhook's plugins can be an item. A raw body can't be part of an array. An
// empty line would get no result, and shift the results of the next items. chain may be nil.
func (b *Batch) Takes(chain *ChainResult) bool {
	raw := chain != nil && chain.ContentType != ""
	return !raw || b.Format == BatchLines && len(bytes.TrimSpace(chain.Body)) > 0
}

const (
	// BatchLines is the Batch.Format in which each event ends with a line feed.
	BatchLines = "lines"
	// BatchItems is the placeholder in Batch.Body.
	BatchItems = "{items}"
	// BatchID is the placeholder that each Batch.Path must have.
	BatchID = "{id}"
)

// DefaultBatch has the default limits of a batch. MaxBytes is the largest body that Express accepts by default.
var DefaultBatch = Batch{
	MaxEvents: setting.DefaultBatchMaxEvents,
	MaxBytes:  setting.DefaultBatchMaxBytes,
	MaxWaitMs: setting.DefaultBatchMaxWaitMS,
}

// DefaultRetry is the schedule of OmniSales (docs/omnisales.md): 1 s, 2 s, 4 s, … at most 60 s.
var DefaultRetry = Retry{
	InitialDelayMS: setting.DefaultRetryInitialDelayMS,
	MaxDelayMS:     setting.DefaultRetryMaxDelayMS,
	Multiplier:     setting.DefaultRetryMultiplier,
}

// Defaults of a webhook.
const (
	DefaultTimeoutSeconds = setting.DefaultTimeoutSeconds
	DefaultMaxRetries     = setting.DefaultMaxRetries
	DefaultMaxInFlight    = setting.DefaultMaxInFlight
)

// AcceptsEvents reports whether new events can match the webhook. They can't while it is switched off.
func (w *Webhook) AcceptsEvents() bool { return w.Active }

// DeliveriesPaused reports whether the webhook's pending deliveries wait.
func (w *Webhook) DeliveriesPaused() bool { return w.HeldBy() != "" }

// Stopped reports whether the gateway has stopped the webhook: a plugin is in quarantine, or it needs a new login.
func (w *Webhook) Stopped() bool { return len(w.Quarantined) > 0 || w.NeedsLogin() }

// Status returns the status that the API shows, and the reason if the webhook isn't active.
func (w *Webhook) Status() (status, reason string) {
	switch {
	case !w.Active:
		return "disabled", "is_active is false. Set it to true to resume deliveries"
	case len(w.Quarantined) > 0:
		q := &w.Quarantined[0]
		return "paused", fmt.Sprintf("plugin %s@%d was stopped (%s). Upload a corrected version, and if the webhook "+
			"names the old one, name the new one there. The waiting deliveries will use it. Or try the same version again "+
			"with POST /api/webhooks/%s/plugins/%s/release", q.Name, q.Version, q.Reason, w.ID, q.Name)
	case w.NeedsLogin():
		return "paused", "the identity provider has refused the refresh token. Log in there again, and set " +
			"auth.refresh_token to the new one"
	case w.Paused:
		return "paused", "deliveries wait until the webhook is resumed"
	}
	return "active", ""
}

// DeliveryCounts has the numbers of a webhook's unfinished deliveries, and of those that have failed and were not
// replayed.
type DeliveryCounts struct {
	Pending, Failed int
	// FailedAtSender is the part of Failed with AttemptError.AtSender. Only a customer's webhook has it.
	FailedAtSender int    `json:",omitempty"`
	Unsent         Unsent `json:",omitzero"`
	// LateSince is when the oldest pending delivery was first due (unix ms), if that is over concern.LateAfter ago.
	LateSince int64 `json:",omitempty"`
}

// Plus returns the sum of the counts of two partitions.
func (d DeliveryCounts) Plus(o DeliveryCounts) DeliveryCounts {
	d.Pending += o.Pending
	d.Failed += o.Failed
	d.FailedAtSender += o.FailedAtSender
	d.Unsent = d.Unsent.Plus(o.Unsent)
	d.LateSince = Earliest(d.LateSince, o.LateSince)
	return d
}

// Unsent counts the events that a webhook has skipped while it was switched off.
type Unsent struct {
	Count int   `json:"SwitchedOff,omitempty"`
	Since int64 `json:",omitempty"` // when the first was accepted, unix ms
}

// Plus returns the sum of two counts.
func (u Unsent) Plus(o Unsent) Unsent {
	return Unsent{u.Count + o.Count, Earliest(u.Since, o.Since)}
}

// Earliest returns the earlier of two times, of which 0 means never.
func Earliest(a, b int64) int64 { return min(cmp.Or(a, b), cmp.Or(b, a)) }

// DeliveryHealth tells how an active webhook's deliveries are doing. Status is "" (fine), "failing" or "breaker_open".
type DeliveryHealth struct {
	Status, Reason string
	Since          int64 // of the first failure in a row, unix ms
	NextAt         int64 // of the next attempt, unix ms; only with breaker_open or Asked
	Asked          bool  `json:",omitempty"` // the receiver has asked to wait until NextAt; Status may be ""
	OnlyRetries    bool  `json:",omitempty"` // with breaker_open: new events are still attempted
}

// Timeout returns the timeout of one attempt.
func (w *Webhook) Timeout() time.Duration { return time.Duration(w.TimeoutSeconds) * time.Second }

// WebhookSet names the webhooks that a request is about, so that its cost does not depend on the others.
type WebhookSet struct {
	All      bool     // the webhooks of all tenants
	Ordinals []uint32 // ascending; unused with All
}

// AllWebhooks has the webhooks of all tenants.
var AllWebhooks = WebhookSet{All: true}

// Among returns the entries of a map that belong to the webhooks of a set, in any order. It reads the map or the set,
// whichever is smaller.
func Among[V any](set WebhookSet, byWebhook map[uint32]V) iter.Seq2[uint32, V] {
	if set.All {
		return maps.All(byWebhook)
	}
	return func(yield func(uint32, V) bool) {
		if len(set.Ordinals) <= len(byWebhook) {
			for _, webhook := range set.Ordinals {
				if v, ok := byWebhook[webhook]; ok && !yield(webhook, v) {
					return
				}
			}
			return
		}
		for webhook, v := range byWebhook {
			if _, ok := slices.BinarySearch(set.Ordinals, webhook); ok && !yield(webhook, v) {
				return
			}
		}
	}
}
