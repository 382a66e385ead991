package diagnosis

import (
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/omnisales/edgerelay/relay"
	"github.com/omnisales/edgerelay/relay/health/concern"
)

func nodeFindings(c *Cluster, n *relay.NodeStatus, now time.Time) (f findings) {
	f.clock(c, n)
	hasClockFinding := len(f) > 0
	f.status(c, n)

	for _, p := range n.Problems {
		// Disk space and clocks have their own findings, which also use what the other nodes know.
		isReported := p.Kind == relay.ProblemLowDisk && n.LowDisk || p.Kind == relay.ProblemClock && hasClockFinding
		if !isReported {
			f.problem(n.Node.ID, p)
		}
	}

	if n.WithoutJoin && len(c.Nodes) > 1 {
		f.add(n.Node.ID, concern.SeverityNotice, "was started without --join",
			"add it with the addresses of the other nodes, so that it finds them after the loss of its disk")
	}
	f.certificates(n, c.DistrustedBy(n), now)

	for i := range f {
		f[i].Node = n.Node.ID
	}
	return f
}

func (f *findings) clock(c *Cluster, n *relay.NodeStatus) {
	check := "clock of " + n.Node.ID
	if off := ClockSkew(n.ClockOffset); off != "" {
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
func ClockSkew(offset *time.Duration) string {
	if offset == nil {
		return ""
	}

	off := *offset
	switch amount := off.Abs().Round(100 * time.Millisecond).String(); {
	case off > relay.MaxClockSkew:
		return amount + " ahead"
	case off < -relay.MaxClockSkew:
		return amount + " behind"
	}
	return ""
}

func (f *findings) status(c *Cluster, n *relay.NodeStatus) {
	free := fmt.Sprintf("%.1f GB", float64(n.FreeBytes)/1e9)
	cutOff, _ := splitByResponse(c, n.UnreachablePeers) // a node that is down has its own finding
	reportsLink := slices.ContainsFunc(n.Problems, func(p relay.NodeProblem) bool {
		return p.Kind == relay.ProblemLink
	})

	var behind []string
	for _, p := range c.Partitions {
		if slices.Contains(p.Behind, n.Node.ID) {
			behind = append(behind, fmt.Sprint(p.ID))
		}
	}

	switch {
	case n.TooOld:
		f.add(n.Node.ID, concern.SeverityCritical, "runs a version that is too old for this cluster",
			"start it with the version of the other nodes")
	case !n.Reachable && isCertificateError(n.ConnectionError):
		f.add(n.Node.ID, concern.SeverityCritical, "has no connection because of a certificate: "+n.ConnectionError, "")
	case !n.Reachable:
		f.add(n.Node.ID, concern.SeverityCritical, "does not respond at "+n.Node.Address, downAdvice(c, n.Node.ID))
	case n.DiskFull:
		f.add(n.Node.ID, concern.SeverityCritical,
			"has only "+free+" of free disk space, so the partitions that it leads reject events",
			"free some space, or lower --retention-bytes")
	case n.LowDisk:
		f.add(n.Node.ID, concern.SeverityCritical, "has only "+free+" of free disk space and will soon reject events",
			"free some space, or lower --retention-bytes")
	case len(cutOff) > 0 && !reportsLink: // before its consequences
		f.add(n.Node.ID, concern.SeverityCritical, "cannot reach "+strings.Join(cutOff, ", "),
			"check the network between them and --advertise-addr")
	case !n.IsReady() && len(behind) > 0 && !isCutOff(c):
		f.add(n.Node.ID, concern.SeverityCritical,
			"is not ready, because it is behind in partition "+strings.Join(behind, ", "),
			"let it catch up before you stop another node")
	case !n.IsReady():
		f.add(n.Node.ID, concern.SeverityCritical, "is not ready", n.Node.APIAddress+"/readyz says why")
	case len(n.Problems) == 0:
		f.add(n.Node.ID, concern.SeverityOK, "ready, edgerelay "+n.Node.Version+", "+free+" free", "")
	}
}

// splitByResponse divides nodes into those that respond and the others.
func splitByResponse(c *Cluster, ids []string) (up, down []string) {
	for _, id := range ids {
		if slices.ContainsFunc(c.Nodes, func(n relay.NodeStatus) bool { return n.Node.ID == id && n.Reachable }) {
			up = append(up, id)
		} else {
			down = append(down, id)
		}
	}
	return up, down
}

// downAdvice suggests a removal only if there is a majority, if enough nodes remain, and if no partition is lost.
func downAdvice(c *Cluster, node string) string {
	switch {
	case othersReach(c, node):
		return "check the network to it, because other nodes reach it"
	case c.MetaLeader == "":
		return "start it, or check the network to it"
	case len(c.Nodes) <= max(c.wantedReplicas(), relay.DefaultReplicas) || countLost(c) > 0:
		return "start it. If its disk is lost, start it with an empty data directory"
	}
	return "start it, or remove it with edgerelay cluster remove " + node
}

// problem adds a problem that a node reports about itself.
func (f *findings) problem(node string, p relay.NodeProblem) {
	message := strings.TrimSuffix(p.Message, ".")
	if p.Unfit && p.Kind != relay.ProblemDrained {
		message = "unable to lead: " + message
	}

	// A detour loses nothing, and a tenant can cause it.
	severity := concern.SeverityCritical
	switch p.Kind {
	case relay.ProblemDrained, relay.ProblemDetour, relay.ProblemUnchecked, relay.ProblemShortRetention:
		severity = concern.SeverityProblem
	}
	f.add(node, severity, message, p.Advice)
}

// refusedNodes adds a notice for each receiver that refuses a node.
func (f *findings) refusedNodes(nodes []relay.NodeStatus) {
	for _, n := range nodes {
		for _, p := range n.RefusedBy {
			remedy := p.Advice
			if !n.Node.Drained {
				remedy += ". Until then, run: edgerelay cluster drain " + n.Node.ID
			}
			*f = append(*f, Finding{
				Check: string(p.Kind), Severity: concern.SeverityNotice, Node: n.Node.ID,
				Message: p.Message, Remedy: remedy,
			})
		}
	}
}

func (f *findings) certificates(n *relay.NodeStatus, distrusted []string, now time.Time) {
	for _, c := range n.Certificates.Expiries {
		check := "certificate " + c.Name + " of " + n.Node.ID
		at := time.Unix(c.ExpiresAt, 0).UTC().Format(time.DateOnly)
		if now.Unix() >= c.ExpiresAt {
			f.add(check, concern.SeverityCritical, "expired on "+at+", so new connections fail", "replace its files")
		} else if now.Unix() >= c.RenewBy {
			f.add(check, concern.SeverityProblem, "expires on "+at, "replace its files")
		}
		if c.Fault != "" {
			f.add(check, concern.SeverityCritical,
				"has new files that cannot be used: "+c.Fault, "Correct them before the node restarts")
		}
	}

	if len(distrusted) > 0 {
		f.add("certificates", concern.SeverityCritical,
			n.Node.ID+" would reject the certificate of "+strings.Join(distrusted, ", "),
			"add its CA to the file of --cluster-ca")
	}
}

// isCertificateError reports whether a node has no connection because one of the two certificates was rejected.
func isCertificateError(reason string) bool {
	return strings.Contains(reason, "the certificate of node") || strings.Contains(reason, "bad certificate")
}
