package relay

import (
	"fmt"
	"strconv"
	"strings"
	"time"

	"github.com/omnisales/edgerelay/relay/webhooks/setting"
)

// Plugin is one version of a tenant's plugin: a WebAssembly module with a name. A stored value is immutable.
type Plugin struct {
	Tenant  uint32 `json:"store"`
	Name    string `json:"name"`
	Version int    `json:"version"` // from 1; never reused
	SHA256  string `json:"sha256"`  // of the uploaded module, hex
	Size    int    `json:"size"`    // of the uploaded module, bytes
	// Engine is the SHA-256 of the module that runs this one, in hex, if this one is a script. That module is stored, too.
	Engine string `json:"engine,omitempty" since:"6"`
	// LaterImports is true if the module or its engine imports a function that came with format 8, as for a path.
	LaterImports bool `json:"later_imports,omitempty" since:"8"`
	// AttemptClock is true if the plugin's clock and random numbers are those of the attempt. Versions from before
	// format 12 have those of the event, because their authors may have made idempotency keys from them.
	AttemptClock bool `json:"attempt_clock,omitempty" since:"12"`

	Exports []string `json:"exports"`
	Trial   Trial    `json:"trial"`

	CreatedAt int64 `json:"created_at"` // unix seconds
	// Events with a revision r may use this version if FirstRevision <= r < EndRevision. EndRevision 0: not deleted.
	FirstRevision uint32 `json:"begins"`
	EndRevision   uint32 `json:"ends,omitempty"`
	DeletedAt     int64  `json:"ends_at,omitempty"` // unix ms
}

// RunsLike reports whether two versions behave the same.
func (p *Plugin) RunsLike(other *Plugin) bool {
	return p.SHA256 == other.SHA256 && p.AttemptClock == other.AttemptClock
}

// Ref returns the version's full name, such as "redact@3".
func (p *Plugin) Ref() string { return fmt.Sprintf("%s@%d", p.Name, p.Version) }

// Trial is the result of running a version once on a sample event, at upload.
type Trial struct {
	Event string `json:"event"` // the sample's type
	// WebhookID is the webhook whose config was used; "": no config.
	WebhookID string `json:"webhook_id,omitempty" since:"6,gateway"`

	Decision string `json:"decision"` // of PluginStep
	Reason   string `json:"reason,omitempty"`
	MicroS   int64  `json:"duration_us"`
	Fuel     int64  `json:"fuel"`
	Memory   int64  `json:"memory_bytes"`
}

// ChainEntry is a plugin in a webhook's chain, as the tenant configured it.
type ChainEntry struct {
	Name    string `json:"name"`             // "redact": the newest version; "redact@3": that one
	Config  []byte `json:"config,omitempty"` // canonical JSON object, at most MaxPluginConfig bytes; nil: none
	OnError string `json:"on_error" values:"retry,deliver_original,drop"`
	// SealedConfig is the stored form of Config. In memory it is nil, unless it cannot be decrypted.
	SealedConfig *Sealed `json:"sealed_config,omitempty" since:"8"`
}

// SplitRef splits a ChainEntry.Name such as "redact@3" into name and version. Without "@", the version is 0, which
// means the newest.
func SplitRef(ref string) (name string, version int, ok bool) {
	name, digits, pinned := strings.Cut(ref, "@")
	if pinned {
		n, err := strconv.ParseUint(digits, 10, 31)
		if version = int(n); err != nil || n == 0 || digits[0] == '0' || digits[0] == '+' {
			return name, 0, false
		}
	}
	return name, version, ValidPluginName(name)
}

// Chain is a webhook's plugin chain. It applies from its Revision up to that of the webhook's next chain.
type Chain struct {
	Webhook  uint32       `json:"webhook"`
	Revision uint32       `json:"revision"`
	At       int64        `json:"at"` // unix ms
	Plugins  []ChainEntry `json:"plugins,omitempty"`
	// Truncated is true if earlier chains were deleted because no event uses them. Looking up a deleted chain is an
	// error. It doesn't mean that the webhook had no plugins.
	Truncated bool `json:"floor,omitempty"`
}

// RevisionAsAccepted is a flag in the revision of a replay. The replay uses the chain that the webhook had when the
// event was accepted. The other bits have the revision at which the replay was requested, so a later change of the
// plugins still applies.
const RevisionAsAccepted uint32 = 1 << 31

// Quarantine pauses a webhook's deliveries because a plugin version crashed repeatedly. It ends when the chain no longer
// uses that version, or when an operator releases it.
type Quarantine struct {
	Name    string `json:"name"`
	Version int    `json:"version"`
	Reason  string `json:"reason"`
	At      int64  `json:"at"` // unix seconds
}

// Values of ChainEntry.OnError: what happens to a delivery if the plugin fails.
const (
	OnErrorRetry           = "retry"            // the attempt fails and is retried by the webhook's schedule
	OnErrorDeliverOriginal = "deliver_original" // skip this plugin
	OnErrorDrop            = "drop"             // don't deliver the event
)

// Limits of chains.
const (
	MaxPluginConfig  = 16 << 10
	MaxChain         = setting.LimitPlugins
	MaxPluginName    = 64
	MaxTenantPlugins = 1000 // versions, including deleted ones that stored events still use
	MaxPluginHeaders = 16
)

// ResolvedPlugin is a plugin of a chain with the version that applies to an event. If Plugin is nil, the version was
// deleted before the event was accepted, or never existed, and running the chain fails.
type ResolvedPlugin struct {
	Use    ChainEntry
	Plugin *Plugin
}

// ChainInput is the input of a chain. The same chain and input always give the same result.
type ChainInput struct {
	StoreName   string
	WebhookID   string
	WebhookName string
	EventID     string
	EventType   string
	CreatedAt   int64       // of the event, unix seconds
	AttemptAt   int64       // unix ms; 0: the same as CreatedAt
	Body        []byte      // canonical, as it would be delivered
	Headers     [][2]string // the webhook's static headers, for header_get
	// OrderingKey, Customer and Channels are those of the event. They are empty if it has none.
	OrderingKey string
	Customer    string
	Channels    []string
	// AllowEncodedSlashes is the setting of the webhook, for path_set.
	AllowEncodedSlashes bool
	// LastAttempt is true if no retry follows. OnError then also applies to a plugin that ran out of the node's time.
	LastAttempt bool
	// ExtraTime gives each plugin ten times as long, with the same fuel. A plugin that exceeds even that has crashed.
	ExtraTime bool
	// Inbound means that Body is a request to an inbound endpoint. --strict-numbers doesn't apply to those.
	Inbound bool
	// CaptureSteps fills in PluginStep.Output.
	CaptureSteps bool
	// DryRun leaves the run out of all statistics. It is set for tests of a plugin, and when a past delivery is shown.
	DryRun bool
}

// ChainResult is the result of running a chain on an event.
type ChainResult struct {
	Verdict ChainAction
	Body    []byte      // with ChainDeliver: the bytes to sign and send; canonical JSON unless ContentType is set
	Headers [][2]string // set by plugins; they replace static headers of the same name
	Reason  string      // with ChainDrop and ChainFail; starts with the version's Ref
	Steps   []PluginStep

	// StoppedBy and StopReason are the two parts of Reason: the plugin that ended the chain, and why.
	StoppedBy  string
	StopReason string

	ContentType string // of a raw body; "": the body is JSON
	Method      string // one of Methods; "": the webhook's
	Path        string // path and query, for JoinPath
	// UsesAttemptAt is true if a plugin has read ChainInput.AttemptAt, or random numbers that derive from it.
	UsesAttemptAt bool
	// Reusable is true if no plugin failed or read anything about the webhook or the attempt. Other webhooks with the
	// same chain then get the same result for this event.
	Reusable bool
}

// DroppedByError reports whether a plugin with OnErrorDrop has failed, which makes the delivery fail at once.
func (r *ChainResult) DroppedByError() bool {
	return r.Verdict == ChainDrop && len(r.Steps) > 0 && r.Steps[len(r.Steps)-1].Decision == DecisionError
}

// ChainAction is what a chain decided about the delivery.
type ChainAction uint8

// The actions of a chain.
const (
	ChainDeliver ChainAction = iota
	ChainDrop                // filtered
	ChainFail                // the attempt fails
)

// PluginStep is the result of one plugin of a chain.
type PluginStep struct {
	Name       string      `json:"name"`
	Version    int         `json:"version"`
	Decision   string      `json:"decision"` // unchanged output drop error
	Reason     string      `json:"reason,omitempty"`
	Logs       []PluginLog `json:"logs,omitempty"`
	DurationUS int64       `json:"duration_us"`
	Fuel       int64       `json:"fuel,omitempty"`
	Memory     int64       `json:"memory_bytes,omitempty"`
	// Crashed is true if the plugin trapped or used up its budget. Crashes lead to quarantine.
	Crashed bool `json:"broken,omitempty"`
	// NodeFailed is true if the call may succeed on another node or later, for example because it ran out of time.
	NodeFailed bool   `json:"-" since:"-"`
	Output     []byte `json:"-"`
}

// PluginCrashes is what one node knows about a plugin version at one place of a webhook's chain. Nodes exchange it as
// JSON. It has ages instead of times, because their clocks differ.
type PluginCrashes struct {
	Name           string
	Version, Index int
	UpdatedAt      int64           // of the webhook
	Survived       time.Duration   // age of the last call without a crash; the maximum if there was none
	Crashes        []time.Duration // ages of the newest crashes on new events since then
}

// PluginLog is a log line of a plugin.
type PluginLog struct {
	Level   string `json:"level"` // debug info warn error
	Message string `json:"message"`
}

// Values of PluginStep.Decision.
const (
	DecisionUnchanged = "unchanged"
	DecisionOutput    = "output"
	DecisionDrop      = "drop"
	DecisionError     = "error"
)

// PluginLatencyBuckets are the upper bounds of PluginStats.Buckets, in seconds. The last bucket has none.
var PluginLatencyBuckets = [...]float64{5e-6, 1e-5, 2.5e-5, 5e-5, 1e-4, 2.5e-4, 5e-4, 1e-3, 2.5e-3, 5e-3, 1e-2, 2.5e-2, 0.1, 0.25, 1}

// PluginStats are the statistics of a plugin version on one node, since the node loaded it.
type PluginStats struct {
	Tenant  uint32 `json:"Store"`
	Name    string
	Version int
	Calls   uint64
	Errors  uint64
	Seconds float64                               // total of all calls
	Buckets [len(PluginLatencyBuckets) + 1]uint64 // calls by duration; not cumulative
	Memory  int64                                 // bytes used by the loaded module, including code; 0: it was unloaded
}

// Add adds the statistics of another node. Memory is the maximum, because each node loads the module.
func (s *PluginStats) Add(o *PluginStats) {
	s.Calls, s.Errors, s.Seconds, s.Memory = s.Calls+o.Calls, s.Errors+o.Errors, s.Seconds+o.Seconds, max(s.Memory, o.Memory)
	for i, n := range o.Buckets {
		s.Buckets[i] += n
	}
}

// ValidPluginName reports whether s can be a plugin's name: 1 to MaxPluginName of a-z 0-9 _ -, starting with a letter or
// digit.
func ValidPluginName(s string) bool { return validName(s, MaxPluginName) }
