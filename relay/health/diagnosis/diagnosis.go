// Package diagnosis judges the state of a cluster. A node adds the result to GET /api/cluster, from which the admin UI,
// doctor and the cluster commands show it.
package diagnosis

import (
	"fmt"
	"time"

	"github.com/omnisales/edgerelay/relay"
	"github.com/omnisales/edgerelay/relay/health/concern"
)

// MaxBackupAge suits daily backups. The alert EdgerelayBackupOld has the same limit.
const MaxBackupAge = 26 * time.Hour

// RecoverAdvice says what to do about a metadata group without a leader.
const RecoverAdvice = "ask another node, because this one may only be cut off. Otherwise start the missing nodes. " +
	"If their disks are lost, see edgerelay cluster recover --help"

// Finding is the result of one check. The API shows it with these JSON names.
type Finding struct {
	Check    string           `json:"check"` // the subject of Message, such as backup, node-1 or partition 3
	Severity concern.Severity `json:"severity"`
	Message  string           `json:"message"`
	Remedy   string           `json:"remedy"`           // may be empty
	Node     string           `json:"node,omitempty"`   // if it is about one node
	Tenant   string           `json:"tenant,omitempty"` // if it is about one tenant
}

type findings []Finding

func (f *findings) add(check string, severity concern.Severity, message, remedy string) {
	*f = append(*f, Finding{Check: check, Severity: severity, Message: message, Remedy: remedy})
}

// Findings returns the results of all checks.
func Findings(c *Cluster, now time.Time) []Finding {
	var f findings
	switch {
	case isCutOff(c):
		f.add("cluster", concern.SeverityCritical,
			"no metadata leader can be reached, so this node accepts nothing", RecoverAdvice)
	case c.MetaLeader == "":
		f.add("cluster", concern.SeverityCritical, "no metadata leader, so nothing is accepted", RecoverAdvice)
	}
	if c.Pauses.Paused() {
		f.add("deliveries", concern.SeverityNotice, "all deliveries have been paused since "+timeText(c.Pauses.Since),
			"To resume them, run edgerelay cluster resume")
	}
	f.deletedFailures(c.DeletedFailures)

	for i := range c.Nodes {
		f = append(f, nodeFindings(c, &c.Nodes[i], now)...)
	}
	f.settings(c.Nodes)
	f.versions(c.Nodes)
	if len(c.Nodes) == 2 {
		f.add("cluster", concern.SeverityProblem,
			"with two nodes, the cluster stops when one of them fails", "add a third")
	}

	for i := range c.Partitions {
		f.partition(c, &c.Partitions[i])
	}
	f.backup(c, now)
	f.shares(c.ExceededShares)
	f.placement(c.Nodes, c.Placement)
	f.refusedNodes(c.Nodes)
	return f
}

// timeText returns a time in the form that the CLI and the admin UI convert to the reader's time zone.
func timeText(unixMS int64) string { return relay.FormatTime(unixMS / 1000) }

// backup gives only advice, because a cluster works without backups.
func (f *findings) backup(c *Cluster, now time.Time) {
	switch age := now.Sub(time.Unix(c.LastBackup, 0)); {
	case c.LastBackup == 0:
		f.add("backup", concern.SeverityNotice,
			"no backup is recorded", "run edgerelay cluster backup --dir DIR on a schedule")
	case age > MaxBackupAge:
		f.add("backup", concern.SeverityNotice,
			fmt.Sprintf("the last good backup is %d hours old", int(age.Hours())),
			"check the timer or CronJob that makes backups")
	default:
		f.add("backup", concern.SeverityOK, "the last good backup is from "+relay.FormatTime(c.LastBackup), "")
	}
}

type explanation struct{ text, remedy string }

var whyDeleted = map[string]explanation{
	relay.DeletedForSpace: {
		"the data exceeded --retention-bytes", "Resend them sooner, or give the nodes more disk space",
	},
	relay.DeletedByAge:       {"they were older than --retention", "Resend them sooner, or keep them longer"},
	relay.DeletedWithWebhook: {"their webhooks were deleted", ""},
}

func (f *findings) deletedFailures(deleted []relay.DeletedFailures) {
	for _, d := range deleted {
		subject := "deliveries were"
		if d.Count == 1 {
			subject = "delivery was"
		}

		why := whyDeleted[d.Reason]
		message := fmt.Sprintf("%d failed or skipped %s deleted from %s to %s without being resent: %s",
			d.Count, subject, timeText(d.Since), timeText(d.Until), why.text)
		f.add("retention", concern.SeverityNotice, message, why.remedy)
	}
}
