package relay

// NodeProblem is something that is wrong with a node that runs. Doctor, the status of the cluster, the admin UI and the
// metrics show all kinds alike.
type NodeProblem struct {
	Kind NodeProblemKind `json:"kind"`
	// Message says what is wrong, and Advice what the operator should do. Both name no tenant's data.
	Message string `json:"message"`
	Advice  string `json:"advice"`
	// Unfit means that other nodes should lead while the problem lasts.
	Unfit bool `json:"unfit,omitempty"`
	// Ended means that the problem is no longer observed, and that the node waits before it leads again.
	Ended bool `json:"ended,omitempty"`
}

// NodeProblemKind is the kind of a NodeProblem. It is a label of metrics.
type NodeProblemKind string

// The kinds of problems.
const (
	ProblemLowDisk   NodeProblemKind = "low_disk"
	ProblemClock     NodeProblemKind = "clock"
	ProblemSlowDisk  NodeProblemKind = "slow_disk"
	ProblemSecretKey NodeProblemKind = "secret_key"
	ProblemLink      NodeProblemKind = "link"     // it is cut off from a node that most nodes reach
	ProblemEgress    NodeProblemKind = "egress"   // it doesn't reach the receivers that other nodes reach
	ProblemDetour    NodeProblemKind = "detour"   // it misses only some of them, which a tenant can cause
	ProblemRefused   NodeProblemKind = "refused"  // a receiver fails its requests, and accepts those of others
	ProblemDrained   NodeProblemKind = "drained"  // by an operator
	ProblemMismatch  NodeProblemKind = "mismatch" // replicas have different data
	ProblemDamage    NodeProblemKind = "damage"   // it has set damaged data aside
	ProblemConflict  NodeProblemKind = "conflict" // it has entries that the other nodes have lost
	ProblemClone     NodeProblemKind = "clone"    // two processes run with copies of one data directory

	ProblemUnreadable NodeProblemKind = "unreadable" // webhooks need a key that is not one of the cluster's
	ProblemUnchecked  NodeProblemKind = "unchecked"  // the comparisons of replicas keep leaving it out

	ProblemShortRetention NodeProblemKind = "short_retention" // the size limit or the disk won't hold the retention
	ProblemOverLimit      NodeProblemKind = "over_limit"      // the data stays above the size limit
)
