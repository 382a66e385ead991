package concern

import "slices"

// Severity says how urgent the state of a webhook, a Concern or a finding about the cluster is. The values are those
// of the API.
type Severity string

// The severities.
const (
	SeverityOK       Severity = "ok"
	SeverityNotice   Severity = "notice"   // is ordinary, passes by itself, or is somebody else's problem
	SeverityWarning  Severity = "warning"  // is probably not intended
	SeverityProblem  Severity = "problem"  // needs attention, and raises an alarm
	SeverityCritical Severity = "critical" // the cluster or a check of it fails
)

var severities = []Severity{SeverityOK, SeverityNotice, SeverityWarning, SeverityProblem, SeverityCritical}

// Compare returns a positive number if s is more urgent than other, and a negative one if it is less urgent.
func (s Severity) Compare(other Severity) int {
	return slices.Index(severities, s) - slices.Index(severities, other)
}
