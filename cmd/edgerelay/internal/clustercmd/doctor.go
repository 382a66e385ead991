package clustercmd

import (
	"bytes"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"net/http"
	"slices"
	"strings"
	"time"

	"github.com/omnisales/edgerelay/cmd/edgerelay/internal/cli"
	"github.com/omnisales/edgerelay/cmd/edgerelay/internal/poll"
	"github.com/omnisales/edgerelay/relay"
	"github.com/omnisales/edgerelay/sdk/client"
)

// Doctor checks everything that the API key may see, and prints how to fix the problems that it finds.
type Doctor struct {
	Remote cli.Connection `embed:""`

	GoingLive bool     `help:"Also check the manual's checklist Going live, and fail until all its items pass."`
	Skip      []string `placeholder:"ITEM" help:"Items of the checklist that you knowingly leave out, such as sign-in."`
	SecretKey string   `type:"path" placeholder:"FILE" help:"Your copy of secret.key, to check that it is current."`
	Dismiss   string   `placeholder:"ID" help:"First dismiss a silence that is intended. Its finding has the id."`
}

// Help explains what is checked.
func (Doctor) Help() string {
	return `Checks nodes, disks, clocks, connections, settings that must be the same on all nodes, partition leaders, the age of the last backup, how far back the data reaches, and webhooks. It names tenants and customers that exceed their share of a resource, and limits that hold webhooks back. It warns of API keys and certificates that expire. It finds deliveries that failed during an outage of their receiver. With an admin key it checks the webhooks of all tenants, or of the one that --tenant names. Exit code 1 if a check fails, 0 if there are only warnings.`
}

type finding struct {
	Check   string `json:"check"`
	Status  string `json:"status"` // ok warning failed; skipped for an item of --skip
	Message string `json:"message"`
}

type findings []finding

func (f *findings) add(check, status, format string, values ...any) {
	*f = append(*f, finding{check, status, fmt.Sprintf(format, values...)})
}

// Run prints the findings.
func (d *Doctor) Run(ctx context.Context, s *cli.Session) error {
	if err := d.checkFlags(); err != nil {
		return err
	}

	if d.Dismiss != "" {
		if _, err := s.DismissConcern(ctx, d.Dismiss); err != nil {
			return err
		}
	}

	var f findings
	c, err := settledCluster(ctx, s)
	switch {
	case err == nil:
		f.clock(c.Date)
		f.cluster(c)
		if !d.GoingLive { // the checklist has an item for backups
			f.backup(c)
		}
		f.shares(c.ExceededShares, d.Remote.Tenant)
	case forbidden(err) && d.GoingLive:
		return errors.New("--going-live needs an admin key: set EDGERELAY_API_KEY")
	case forbidden(err):
		f.add("cluster", "warning", "not checked: this needs an admin key")
	case cli.HasStatus(err, http.StatusServiceUnavailable):
		f.add("cluster", "failed", "the node is not ready: %s. Start the missing nodes. If their disks are lost, see edgerelay cluster recover --help", strings.TrimSuffix(err.Error(), "."))
		return f.print(s)
	default:
		return err
	}
	f.reach(ctx, s)
	f.tenants(ctx, s, &d.Remote)

	seesCluster := err == nil
	f.expiries(ctx, s, seesCluster && d.Remote.Tenant == "")

	if d.GoingLive {
		items, err := d.runChecklist(ctx, s, c, f)
		if err != nil {
			items = findings{{"going live", "failed", fmt.Sprint("not checked: ", cli.Explain(err))}}
		}
		return append(f, items...).print(s)
	}

	err = f.print(s)
	if err == nil && seesCluster && !s.JSON {
		fmt.Fprintln(s.Out, "\nTo check the list \"Going live\" (/docs/going-live), run edgerelay doctor --going-live")
	}
	return err
}

func forbidden(err error) bool { return cli.HasStatus(err, http.StatusForbidden) }

// settleTime is how long doctor waits for elections and for nodes that are starting, so that it doesn't report a
// failover or a restart that ends by itself.
const settleTime = 6 * time.Second

// settledCluster returns the state of the cluster as soon as all its nodes are ready and all groups have a leader, or
// after settleTime. It doesn't wait if a majority of the nodes is down.
func settledCluster(ctx context.Context, s *cli.Session) (*client.Cluster, error) {
	deadline := time.Now().Add(settleTime)
	for {
		c, err := s.GetCluster(ctx)
		if err != nil || settled(c) || time.Now().After(deadline) {
			return c, err
		}
		if poll.Sleep(ctx, settleTime/12) != nil {
			return c, nil
		}
	}
}

func settled(c *client.Cluster) bool {
	down, starting := 0, 0
	for _, n := range c.Nodes {
		switch n.Status {
		case "unreachable":
			down++
		case "starting":
			starting++
		}
	}
	if down*2 >= len(c.Nodes) {
		return true
	}
	return c.MetaLeader != "" && starting == 0 && !slices.ContainsFunc(c.Partitions, func(p client.Partition) bool {
		return p.Leader == "" && p.MajorityLost == nil
	})
}

// clock compares the clock of the node with the clock of this machine. Receivers reject signatures whose time is five
// minutes off.
func (f *findings) clock(now time.Time) {
	if off := time.Since(now).Abs().Truncate(time.Second); off > time.Minute && !now.IsZero() {
		f.add("clock", "failed", "the clocks of the node and of this machine differ by %s: synchronize them with NTP, or receivers reject the signatures", off)
	}
}

// maxBackupAge suits daily backups. The alert EdgerelayBackupOld has the same limit.
const maxBackupAge = 26 * time.Hour

// backup only warns, because a cluster works without backups.
func (f *findings) backup(c *client.Cluster) {
	switch at := c.LastBackupAt; {
	case !bytes.Contains(c.Raw, []byte(`"last_backup_at"`)): // older nodes don't record backups
	case at == nil:
		f.add("backup", "warning", "no backup is recorded: run edgerelay cluster backup --dir DIR on a schedule")
	case time.Since(*at) > maxBackupAge:
		f.add("backup", "warning", "the last good backup is %d hours old: check the timer or CronJob that makes backups",
			int(time.Since(*at).Hours()))
	default:
		f.add("backup", "ok", "the last good backup is from %s", cli.LocalTime(*at))
	}
}

var whyDeleted = map[string]string{
	relay.DeletedForSpace:    "the data exceeded --retention-bytes. Replay failures sooner, or give the nodes more disk space",
	relay.DeletedByAge:       "they were older than --retention. Replay failures sooner, or keep them longer",
	relay.DeletedWithWebhook: "their webhooks were deleted",
}

func (f *findings) cluster(c *client.Cluster) {
	if c.MetaLeader == "" {
		f.add("cluster", "failed", "no metadata leader, so nothing is accepted: %s", recoverAdvice)
	}
	if c.PausedSince != nil {
		f.add("deliveries", "warning", "all deliveries have been paused since %s. To resume them, run edgerelay cluster resume", cli.LocalTime(*c.PausedSince))
	}
	for _, d := range c.DeletedFailures {
		f.add("retention", "warning", "%d failed %s deleted from %s to %s without a replay: %s", d.Count,
			cli.Plural(d.Count, "delivery was", "deliveries were"), cli.LocalTime(d.Since), cli.LocalTime(d.Until), whyDeleted[d.Reason])
	}
	versions, down := map[string]bool{}, map[string]bool{}
	for _, n := range c.Nodes {
		if down[n.ID] = n.Status == "unreachable"; !down[n.ID] {
			versions[n.Version] = true
		}
	}
	removable := len(c.Nodes) > max(c.Replicas, 3) && !slices.ContainsFunc(c.Partitions, func(p client.Partition) bool { return p.MajorityLost != nil })
	for _, n := range c.Nodes {
		n.CannotReach = slices.DeleteFunc(n.CannotReach, func(id string) bool { return down[id] }) // reported by the finding for the node that is down
		f.node(&n, c.MetaLeader != "", removable)
		if n.WithoutJoin && len(c.Nodes) > 1 {
			f.add(n.ID, "warning", "was started without --join: add it with the addresses of the other nodes, so that it finds them after the loss of its disk")
		}
		f.certificates(&n, c.Date)
	}
	for _, w := range c.Warnings {
		f.add(w.Kind, "warning", "%s; %s", w.Message, w.Advice)
	}
	f.settings(c.Nodes)
	if len(versions) > 1 {
		f.add("versions", "warning", "the nodes run %d different versions: finish the upgrade", len(versions))
	}
	if len(c.Nodes) == 2 {
		f.add("cluster", "warning", "with two nodes, the cluster stops when one of them fails: add a third")
	}
	for _, p := range c.Partitions {
		missing := slices.DeleteFunc(slices.Clone(p.Replicas), func(id string) bool { return !down[id] })
		switch check := fmt.Sprintf("partition %d", p.ID); {
		case p.MajorityLost != nil:
			f.add(check, "failed", "has lost its majority: %s", lostAdvice(c, p.MajorityLost))
		case p.Leader == "" && len(missing) == 0:
			f.add(check, "failed", "has no leader, although its nodes run: check the network between %s", strings.Join(p.Replicas, ", "))
		case p.Leader == "":
			f.add(check, "failed", "has no leader: start %s", strings.Join(missing, ", "))
		case p.Moving:
			f.add(check, "warning", "is being copied to one of %s: do not replace another node's disk until this has finished", strings.Join(p.Replicas, ", "))
		case len(p.Replicas) < min(c.Replicas, len(c.Nodes)):
			f.add(check, "warning", "has only %d of %d replicas: start the nodes that are down, or add others", len(p.Replicas), c.Replicas)
		}
	}
}

// node checks one node. Without a majority, nodes can't compare their clocks. A node can only be removed if there is a
// majority, if enough others remain, and if no partition is lost.
func (f *findings) node(n *client.Node, majority, enough bool) {
	if off := clockSkew(n); off != "" {
		f.add("clock of "+n.ID, "failed", "is %s the other nodes: synchronize it with NTP. Until then other nodes take over its partitions", off)
	}
	switch {
	case n.Clock == "disputed" && majority:
		f.add("clock of "+n.ID, "failed", "no majority of the nodes has the same time: synchronize their clocks with NTP. Until then nothing is deleted by age")
	case n.Clock == "unconfirmed":
		f.add("clock of "+n.ID, "warning", "has jumped, so data is kept longer. If its time is correct now, run edgerelay cluster confirm-clock")
	}
	switch {
	case n.Status == "unreachable" && isCertificateError(n.ConnectionError):
		f.add(n.ID, "failed", "has no connection because of a certificate: %s", n.ConnectionError)
	case n.Status == "unreachable" && !majority:
		f.add(n.ID, "failed", "does not respond at %s: start it", n.Address)
	case n.Status == "unreachable" && !enough:
		f.add(n.ID, "failed", "does not respond at %s: start it. If its disk is lost, start it with an empty data directory", n.Address)
	case n.Status == "unreachable":
		f.add(n.ID, "failed", "does not respond at %s: start it, or remove it with edgerelay cluster remove %s", n.Address, n.ID)
	case n.DiskShort:
		f.add(n.ID, "failed", "has only %.1f GB of free disk space and will soon reject events: free some space, or lower --retention-bytes", float64(n.DiskFreeBytes)/1e9)
	case n.Status != "ready":
		f.add(n.ID, "failed", "is not ready: %s/readyz says why", n.APIAddress)
	case len(n.CannotReach) > 0:
		f.add(n.ID, "failed", "cannot reach %s: check the network between them and --advertise-addr", strings.Join(n.CannotReach, ", "))
	case len(n.Problems) == 0:
		f.add(n.ID, "ok", "ready, edgerelay %s, %.1f GB free", n.Version, float64(n.DiskFreeBytes)/1e9)
	}
	f.problems(n)
}

func (f findings) print(s *cli.Session) error {
	bad := 0
	for i, one := range f {
		f[i].Message = s.CompleteCommands(one.Message)
		if one.Status == "failed" {
			bad++
		}
	}
	if s.JSON {
		if err := json.NewEncoder(s.Out).Encode(f); err != nil {
			return err
		}
	} else if err := f.table(s.Out); err != nil {
		return err
	}
	if bad > 0 {
		return fmt.Errorf("%d of %d checks failed: see FINDING for how to fix them", bad, len(f))
	}
	return nil
}

func (f findings) table(w io.Writer) error {
	t := cli.NewTable(w, "STATUS", "CHECK", "FINDING")
	for _, one := range f {
		t.Row(one.Status, cli.StripControl(one.Check), cli.StripControl(one.Message))
	}
	return t.Flush()
}
