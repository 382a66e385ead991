package diagnosis

import (
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/omnisales/edgerelay/relay"
	"github.com/omnisales/edgerelay/relay/health/concern"
	"github.com/omnisales/edgerelay/sdk/client"
)

func nodeFindings(c *client.Cluster, n *client.Node, now time.Time) (f findings) {
	f.clock(c, n)
	hasClockFinding := len(f) > 0
	f.status(c, n)

	for _, p := range n.Problems {
		// Disk space and clocks have their own findings, which also work for older nodes.
		kind := relay.NodeProblemKind(p.Kind)
		isReported := kind == relay.ProblemLowDisk && n.DiskShort || kind == relay.ProblemClock && hasClockFinding
		if !isReported {
			f = append(f, OfProblem(n.ID, p))
		}
	}

	if n.WithoutJoin && len(c.Nodes) > 1 {
		f.add(n.ID, concern.SeverityNotice, "was started without --join",
			"add it with the addresses of the other nodes, so that it finds them after the loss of its disk")
	}
	f.certificates(n, now)

	for i := range f {
		f[i].Node = n.ID
	}
	return f
}

func (f *findings) clock(c *client.Cluster, n *client.Node) {
	check := "clock of " + n.ID
	if off := ClockSkew(n); off != "" {
		f.add(check, concern.SeverityCritical, "is "+off+" the other nodes",
			"synchronize it with NTP. Until then other nodes take over its partitions")
	}

	switch {
	case n.Clock == "disputed" && c.MetaLeader != "": // without a majority, nodes can't compare their clocks
		f.add(check, concern.SeverityCritical, "no majority of the nodes has the same time",
			"synchronize their clocks with NTP. Until then nothing is deleted by age")
	case n.Clock == "unconfirmed":
		f.add(check, concern.SeverityNotice, "has jumped, so data is kept longer",
			"If its time is correct now, run edgerelay cluster confirm-clock")
	}
}

// ClockSkew returns how far the clock of a node differs from most others. It returns "" if the difference is unknown or
// too small to matter.
func ClockSkew(n *client.Node) string {
	if n.ClockOffsetMS == nil {
		return ""
	}

	off := time.Duration(*n.ClockOffsetMS) * time.Millisecond
	switch amount := off.Abs().Round(100 * time.Millisecond).String(); {
	case off > relay.MaxClockSkew:
		return amount + " ahead"
	case off < -relay.MaxClockSkew:
		return amount + " behind"
	}
	return ""
}

func (f *findings) status(c *client.Cluster, n *client.Node) {
	free := fmt.Sprintf("%.1f GB", float64(n.DiskFreeBytes)/1e9)
	cutOff, _ := splitByResponse(c, n.CannotReach) // a node that is down has its own finding
	reportsLink := slices.ContainsFunc(n.Problems, func(p client.NodeProblem) bool {
		return relay.NodeProblemKind(p.Kind) == relay.ProblemLink
	})

	var behind []string
	for _, p := range c.Partitions {
		if slices.Contains(p.Behind, n.ID) {
			behind = append(behind, fmt.Sprint(p.ID))
		}
	}

	switch {
	case n.Status == "unreachable" && isCertificateError(n.ConnectionError):
		f.add(n.ID, concern.SeverityCritical, "has no connection because of a certificate: "+n.ConnectionError, "")
	case n.Status == "unreachable":
		f.add(n.ID, concern.SeverityCritical, "does not respond at "+n.Address, downAdvice(c, n.ID))
	case n.DiskFull:
		f.add(n.ID, concern.SeverityCritical,
			"has only "+free+" of free disk space, so the partitions that it leads reject events",
			"free some space, or lower --retention-bytes")
	case n.DiskShort:
		f.add(n.ID, concern.SeverityCritical, "has only "+free+" of free disk space and will soon reject events",
			"free some space, or lower --retention-bytes")
	case len(cutOff) > 0 && !reportsLink: // before its consequences
		f.add(n.ID, concern.SeverityCritical, "cannot reach "+strings.Join(cutOff, ", "),
			"check the network between them and --advertise-addr")
	case n.Status != "ready" && len(behind) > 0 && !isCutOff(c):
		f.add(n.ID, concern.SeverityCritical,
			"is not ready, because it is behind in partition "+strings.Join(behind, ", "),
			"let it catch up before you stop another node")
	case n.Status != "ready":
		f.add(n.ID, concern.SeverityCritical, "is not ready", n.APIAddress+"/readyz says why")
	case len(n.Problems) == 0:
		f.add(n.ID, concern.SeverityOK, "ready, edgerelay "+n.Version+", "+free+" free", "")
	}
}

// splitByResponse divides nodes into those that respond and the others.
func splitByResponse(c *client.Cluster, ids []string) (up, down []string) {
	for _, id := range ids {
		if slices.ContainsFunc(c.Nodes, func(n client.Node) bool { return n.ID == id && n.Status != "unreachable" }) {
			up = append(up, id)
		} else {
			down = append(down, id)
		}
	}
	return up, down
}

// downAdvice suggests a removal only if there is a majority, if enough nodes remain, and if no partition is lost.
func downAdvice(c *client.Cluster, node string) string {
	switch {
	case othersReach(c, node):
		return "check the network to it, because other nodes reach it"
	case c.MetaLeader == "":
		return "start it, or check the network to it"
	case len(c.Nodes) <= max(c.Replicas, relay.DefaultReplicas) || countLost(c) > 0:
		return "start it. If its disk is lost, start it with an empty data directory"
	}
	return "start it, or remove it with edgerelay cluster remove " + node
}

// OfProblem returns the finding for a problem that a node reports about itself.
func OfProblem(node string, p client.NodeProblem) client.ClusterFinding {
	message := strings.TrimSuffix(p.Message, ".")
	if MakesUnfit(p) {
		message = "unable to lead: " + message
	}

	// A detour loses nothing, and a tenant can cause it.
	severity := concern.SeverityCritical
	switch relay.NodeProblemKind(p.Kind) {
	case relay.ProblemDrained, relay.ProblemDetour, relay.ProblemUnchecked, relay.ProblemShortRetention:
		severity = concern.SeverityProblem
	}
	return client.ClusterFinding{Check: node, Severity: string(severity), Message: message, Remedy: p.Advice}
}

// MakesUnfit reports whether a problem keeps a node from leading although no operator has asked for that.
func MakesUnfit(p client.NodeProblem) bool {
	return p.Unfit && relay.NodeProblemKind(p.Kind) != relay.ProblemDrained
}

func (f *findings) certificates(n *client.Node, now time.Time) {
	for _, c := range n.Certificates {
		check := "certificate " + c.Name + " of " + n.ID
		if at := c.ExpiresAt.UTC().Format(time.DateOnly); !now.Before(c.ExpiresAt) {
			f.add(check, concern.SeverityCritical, "expired on "+at+", so new connections fail", "replace its files")
		} else if !now.Before(c.RenewBy) {
			f.add(check, concern.SeverityProblem, "expires on "+at, "replace its files")
		}
		if c.Error != "" {
			f.add(check, concern.SeverityCritical,
				"has new files that cannot be used: "+c.Error, "Correct them before the node restarts")
		}
	}

	if len(n.Distrusts) > 0 {
		f.add("certificates", concern.SeverityCritical,
			n.ID+" would reject the certificate of "+strings.Join(n.Distrusts, ", "),
			"add its CA to the file of --cluster-ca")
	}
}

// isCertificateError reports whether a node has no connection because one of the two certificates was rejected.
func isCertificateError(reason string) bool {
	return strings.Contains(reason, "the certificate of node") || strings.Contains(reason, "bad certificate")
}
