package inbound

import (
	"cmp"
	"maps"
	"net/netip"
	"runtime"
	"slices"
	"sync"

	"github.com/omnisales/edgerelay/relay/internal/cputurn"
)

// Result is how a request ended.
type Result string

// The results of requests. All but the first five are refusals.
const (
	Accepted       Result = "accepted"
	Duplicate      Result = "duplicate"
	Ping           Result = "ping"
	NoEvent        Result = "no_event" // as the plugin has decided
	Kept           Result = "kept"     // because the plugin has failed, or an event is too large
	NoSecret       Result = "no_secret"
	NoSignature    Result = "no_signature"
	WrongSignature Result = "wrong_signature"
	WrongTime      Result = "wrong_time"
	WrongMethod    Result = "wrong_method"
	TooLarge       Result = "too_large"
	Incomplete     Result = "incomplete"
	NotStored      Result = "not_stored"
	Rejected       Result = "rejected" // by the plugin
	PluginFailed   Result = "plugin_failed"
)

// Results has all results.
var Results = []Result{
	Accepted, Duplicate, Ping, NoSecret, NoSignature, WrongSignature, WrongTime, WrongMethod, TooLarge, Incomplete,
	NotStored, NoEvent, Rejected, PluginFailed, Kept,
}

// Record describes a request. It has no secret and nothing of the event's data. Nodes exchange it as JSON.
type Record struct {
	At       int64      `json:"at"` // unix µs
	Result   Result     `json:"result"`
	Status   int        `json:"status"`
	Message  string     `json:"message,omitempty"` // why it was refused or kept
	Warnings []string   `json:"warnings,omitempty"`
	Event    string     `json:"event,omitempty"`
	EventID  string     `json:"event_id,omitempty"`
	Events   int        `json:"events,omitempty"` // stored ones; Event and EventID are those of the first
	Bytes    int        `json:"bytes"`
	Address  netip.Addr `json:"address"`
}

// IsVerified reports whether the request had a verified event, or has reached the plugin.
func (r *Record) IsVerified() bool {
	return r.Event != "" || r.Result == NoEvent || r.Result == Rejected
}

// KeptRecords is how many records are kept of each kind. So a flood of refused requests hides no accepted ones, and the
// reverse.
const KeptRecords = 10

type kind struct {
	result Result
	warned bool
}

func (r *Record) kind() kind { return kind{r.Result, len(r.Warnings) > 0} }

// maxRetrying limits the requests to one endpoint that wait for the cluster, because each holds a connection and data.
const maxRetrying = 256

// Activity has the past and present requests to an endpoint on one node.
type Activity struct {
	// Semaphores of the requests that add an event type, and of those that wait to try storing their event again.
	AddingType, Retrying chan struct{}
	PluginGate           *cputurn.PluginGate

	mu      sync.Mutex
	counts  map[Result]int64
	records []Record // oldest first
	kept    map[kind]int
}

func newActivity() *Activity {
	return &Activity{
		AddingType: make(chan struct{}, 1),
		Retrying:   make(chan struct{}, maxRetrying),
		PluginGate: cputurn.NewPluginGate(runtime.GOMAXPROCS(0)),
		counts:     map[Result]int64{},
		kept:       map[kind]int{},
	}
}

// Add records a request.
func (a *Activity) Add(r Record) {
	a.mu.Lock()
	defer a.mu.Unlock()

	a.counts[r.Result]++
	if a.kept[r.kind()] < KeptRecords {
		a.kept[r.kind()]++
	} else {
		oldest := slices.IndexFunc(a.records, func(old Record) bool { return old.kind() == r.kind() })
		a.records = slices.Delete(a.records, oldest, oldest+1)
	}
	a.records = append(a.records, r)
}

// Counts returns the numbers of requests.
func (a *Activity) Counts() map[Result]int64 {
	a.mu.Lock()
	defer a.mu.Unlock()
	return maps.Clone(a.counts)
}

// Records returns at most limit records, newest first.
func (a *Activity) Records(limit int) []Record {
	a.mu.Lock()
	defer a.mu.Unlock()

	newest := slices.Clone(a.records[max(0, len(a.records)-limit):])
	slices.Reverse(newest)
	return newest
}

// Merge returns the newest records of each kind from two nodes, newest first.
func Merge(a, b []Record) (merged []Record) {
	all := slices.Concat(a, b)
	slices.SortStableFunc(all, func(x, y Record) int { return cmp.Compare(y.At, x.At) })

	seen := map[kind]int{}
	for _, r := range all {
		seen[r.kind()]++
		if seen[r.kind()] <= KeptRecords {
			merged = append(merged, r)
		}
	}
	return merged
}
