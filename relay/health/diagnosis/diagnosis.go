// Package diagnosis judges the state of a cluster. A node adds the result to GET /api/cluster. Doctor applies the same
// rules to the response of a node up to 0.4.0, so they work on the client's types.
package diagnosis

import (
	"bytes"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/omnisales/edgerelay/relay"
	"github.com/omnisales/edgerelay/relay/health/concern"
	"github.com/omnisales/edgerelay/sdk/client"
)

// MaxBackupAge suits daily backups. The alert EdgerelayBackupOld has the same limit.
const MaxBackupAge = 26 * time.Hour

// RecoverAdvice says what to do about a metadata group without a leader.
const RecoverAdvice = "ask another node, because this one may only be cut off. Otherwise start the missing nodes. " +
	"If their disks are lost, see edgerelay cluster recover --help"

type findings []client.ClusterFinding

func (f *findings) add(check string, severity concern.Severity, message, remedy string) {
	*f = append(*f, client.ClusterFinding{Check: check, Severity: string(severity), Message: message, Remedy: remedy})
}

// Findings returns the results of all checks.
func Findings(c *client.Cluster, now time.Time) []client.ClusterFinding {
	var f findings
	switch {
	case isCutOff(c):
		f.add("cluster", concern.SeverityCritical,
			"no metadata leader can be reached, so this node accepts nothing", RecoverAdvice)
	case c.MetaLeader == "":
		f.add("cluster", concern.SeverityCritical, "no metadata leader, so nothing is accepted", RecoverAdvice)
	}
	if c.PausedSince != nil {
		f.add("deliveries", concern.SeverityNotice, "all deliveries have been paused since "+timeText(*c.PausedSince),
			"To resume them, run edgerelay cluster resume")
	}
	f.deletedFailures(c.DeletedFailures)

	for i := range c.Nodes {
		f = append(f, nodeFindings(c, &c.Nodes[i], now)...)
	}
	f.settings(c.Nodes)
	f.versions(c.Nodes)
	f.leaderZones(c)
	if len(c.Nodes) == 2 {
		f.add("cluster", concern.SeverityProblem,
			"with two nodes, the cluster stops when one of them fails", "add a third")
	}

	for i := range c.Partitions {
		f.partition(c, &c.Partitions[i])
	}
	f.backup(c, now)
	f.shares(c.ExceededShares)
	return f
}

// timeText returns a time in the form that the CLI and the admin UI convert to the reader's time zone.
func timeText(t time.Time) string { return relay.FormatTime(t.Unix()) }

func (f *findings) leaderZones(c *client.Cluster) {
	isHome := func(n client.Node) bool { return slices.Contains(c.LeaderZones, n.Zone) }
	if len(c.LeaderZones) > 0 && !slices.ContainsFunc(c.Nodes, isHome) {
		f.add("zone", concern.SeverityNotice, "no node is in the leader zones "+strings.Join(c.LeaderZones, ", "),
			"name other zones with edgerelay cluster leader-zones, or run it with --any")
	}
}

// backup gives only advice, because a cluster works without backups.
func (f *findings) backup(c *client.Cluster, now time.Time) {
	switch at := c.LastBackupAt; {
	case !bytes.Contains(c.Raw, []byte(`"last_backup_at"`)): // older nodes don't record backups
	case at == nil:
		f.add("backup", concern.SeverityNotice,
			"no backup is recorded", "run edgerelay cluster backup --dir DIR on a schedule")
	case now.Sub(*at) > MaxBackupAge:
		f.add("backup", concern.SeverityNotice,
			fmt.Sprintf("the last good backup is %d hours old", int(now.Sub(*at).Hours())),
			"check the timer or CronJob that makes backups")
	default:
		f.add("backup", concern.SeverityOK, "the last good backup is from "+timeText(*at), "")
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

func (f *findings) deletedFailures(deleted []client.DeletedFailures) {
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
