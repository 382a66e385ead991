// Package clustercmd has the commands that operate a cluster: status, members, backups, recovery and doctor.
package clustercmd

import (
	"cmp"
	"context"
	"fmt"
	"io"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/omnisales/edgerelay/cluster/sleep"
	"github.com/omnisales/edgerelay/cmd/edgerelay/internal/cli"
	"github.com/omnisales/edgerelay/relay"
	"github.com/omnisales/edgerelay/relay/health/concern"
	"github.com/omnisales/edgerelay/relay/health/diagnosis"
	"github.com/omnisales/edgerelay/relay/input/userinput"
	"github.com/omnisales/edgerelay/sdk/client"
)

// Cluster has the commands on nodes and partitions.
type Cluster struct {
	Status       clusterStatusCmd       `cmd:"" help:"Show nodes, partitions and leaders."`
	Remove       clusterRemoveCmd       `cmd:"" help:"Remove a node after moving its data to the others."`
	Drain        clusterDrainCmd        `cmd:"" help:"Move all leadership away from a node, and keep it away."`
	Undrain      clusterUndrainCmd      `cmd:"" help:"Let a drained node lead again."`
	Transfer     clusterTransferCmd     `cmd:"" help:"Move a partition's leadership to a node."`
	Rebalance    clusterRebalanceCmd    `cmd:"" help:"Spread partition leaders evenly over the nodes."`
	LeaderZones  clusterLeaderZonesCmd  `cmd:"" help:"Choose the zones whose nodes lead."`
	Partitions   clusterPartitionsCmd   `cmd:"" help:"Change the number of partitions of the running cluster."`
	Replicas     clusterReplicasCmd     `cmd:"" help:"Change how many nodes hold each partition: 3 or 5."`
	ConfirmClock clusterConfirmClockCmd `cmd:"" help:"Confirm that the time is correct after a clock has jumped."`
	Pause        clusterPauseCmd        `cmd:"" help:"Pause all deliveries. Events are still accepted."`
	Resume       clusterResumeCmd       `cmd:"" help:"Resume all deliveries, for example after a restore."`
	Verify       clusterVerifyCmd       `cmd:"" help:"Compare the replicas, and read all data from disk."`
	Backup       clusterBackupCmd       `cmd:"" help:"Back up the running cluster to a file, or verify a backup."`
	Restore      clusterRestoreCmd      `cmd:"" help:"Create a new single-node cluster from a backup."`
	Repair       clusterRepairCmd       `cmd:"" help:"Rebuild partitions whose majority is permanently lost."`
	Recover      clusterRecoverCmd      `cmd:"" help:"Rebuild the cluster after a majority of its nodes is permanently lost."`
	InitCA       clusterCACmd           `cmd:"" name:"init-ca" help:"Create the TLS certificates of the nodes."`
	RotateSecret clusterRotateSecretCmd `cmd:"" name:"rotate-secret-key" help:"Replace the key that encrypts webhook secrets."`
}

type clusterStatusCmd struct {
	Remote cli.Connection `embed:""`
}

// Run prints the cluster.
func (clusterStatusCmd) Run(ctx context.Context, s *cli.Session) error {
	c, err := s.GetCluster(ctx)
	if err != nil {
		return err
	}
	return printCluster(s, c)
}

type clusterTransferCmd struct {
	Remote    cli.Connection `embed:""`
	Partition int            `arg:"" help:"Number of the partition."`
	To        string         `arg:"" name:"node" help:"Node that has a replica of the partition."`
}

// Run moves the leadership, and waits until the node leads. If the node leads already, Run changes nothing.
func (c *clusterTransferCmd) Run(ctx context.Context, s *cli.Session) error {
	now, err := s.GetCluster(ctx)
	if err != nil {
		return err
	}
	for _, p := range now.Partitions {
		switch {
		case p.ID != c.Partition || !slices.Contains(p.Replicas, c.To): // the API refuses the request with a reason
		case p.Leader == c.To && p.Replicas[0] == c.To:
			fmt.Fprintf(s.Err, "%s already leads partition %d: nothing to do\n", cli.StripControl(c.To), p.ID)
			return printCluster(s, now)
		default:
			fmt.Fprintf(s.Err, "moving the leadership of partition %d from %s to %s, after requests in flight have finished\n", p.ID, cli.StripControl(cmp.Or(p.Leader, "nobody")), cli.StripControl(c.To))
		}
	}
	if now, err = s.TransferPartition(ctx, c.Partition, c.To); err != nil {
		return err
	}
	fmt.Fprintf(s.Err, "%s leads partition %d\n", cli.StripControl(c.To), c.Partition)
	return printCluster(s, now)
}

type clusterRebalanceCmd struct {
	Remote cli.Connection `embed:""`
}

const (
	rebalanceLook = 500 * time.Millisecond
	// rebalanceWait is how long Run waits without any change of a leader. It is a little longer than a leader may take
	// to finish its requests in flight.
	rebalanceWait = 20 * time.Second
)

// Run prints which leaders move, and waits until they have. The cluster continues without this command, so stopping it
// or running it again changes nothing.
func (clusterRebalanceCmd) Run(ctx context.Context, s *cli.Session) error {
	now, err := s.Rebalance(ctx)
	if err != nil {
		return err
	}
	moves := pendingTransfers(now)
	if len(moves) == 0 {
		fmt.Fprintln(s.Err, "the leaders are already spread evenly: nothing to do")
		return printCluster(s, now)
	}
	fmt.Fprintf(s.Err, "moving leaders to nodes with less load: %s\n", strings.Join(moves, ", "))
	return waitForLeaders(ctx, s, now, "the leaders are spread evenly")
}

// waitForLeaders waits until the preferred leaders lead, and prints done and the cluster. It gives up with a notice if
// they stop moving.
func waitForLeaders(ctx context.Context, s *cli.Session, now *client.Cluster, done string) (err error) {
	moves := pendingTransfers(now)
	for moved := time.Now(); len(moves) > 0; {
		if !sleep.For(ctx, rebalanceLook) {
			return ctx.Err()
		}
		if now, err = s.GetCluster(ctx); err != nil {
			return errLostNode(ctx, "leaders continue to move", err)
		}
		left := pendingTransfers(now)
		if len(left) != len(moves) {
			moved = time.Now()
		}
		if moves = left; len(moves) > 0 && time.Since(moved) > rebalanceWait {
			fmt.Fprintf(s.Err, "not moved yet: %s. They move when those nodes are up and have caught up. "+
				"To watch it, run %s\n", strings.Join(moves, ", "), s.Command("cluster", "status"))
			return printCluster(s, now)
		}
	}
	fmt.Fprintln(s.Err, done)
	return printCluster(s, now)
}

// errLostNode returns the error for a node that stops responding while the command waits for the cluster. goesOn says
// which operation continues. The cause isn't wrapped, because explain would report that no node is running.
func errLostNode(ctx context.Context, goesOn string, err error) error {
	if ctx.Err() != nil {
		return err
	}
	return fmt.Errorf("%s, but this node no longer responds. Use --server to connect to another node: %v", goesOn, err)
}

// pendingTransfers returns the partitions whose leader isn't the preferred one, as text. It leaves out those whose
// preferred leader is drained or unfit.
func pendingTransfers(c *client.Cluster) (all []string) {
	setAside := map[string]bool{}
	for _, n := range c.Nodes {
		setAside[n.ID] = n.Drained || slices.ContainsFunc(n.Problems, makesUnfit)
	}

	for _, p := range c.Partitions {
		if len(p.Replicas) > 0 && p.Leader != p.Replicas[0] && !setAside[p.Replicas[0]] {
			all = append(all, fmt.Sprintf("partition %d from %s to %s", p.ID, cli.StripControl(cmp.Or(p.Leader, "nobody")), cli.StripControl(p.Replicas[0])))
		}
	}
	return all
}

type clusterPartitionsCmd struct {
	Remote cli.Connection `embed:""`
	N      int            `arg:"" help:"New number of partitions: best a multiple of the number of nodes. It stays when nodes leave."`
}

// Run changes the number of partitions, and waits until the new partitions accept events.
func (c *clusterPartitionsCmd) Run(ctx context.Context, s *cli.Session) error {
	if c.N < 1 {
		return userinput.Mistake("the number of partitions must be 1 or more")
	}
	now, err := s.GetCluster(ctx)
	if err != nil {
		return err
	}
	open := 0
	for _, p := range now.Partitions {
		if p.State == "open" {
			open++
		}
	}
	if now, err = s.Repartition(ctx, c.N); err != nil {
		return err
	}
	if open == c.N {
		fmt.Fprintf(s.Err, "there are already %d partitions\n", open)
	} else {
		fmt.Fprintf(s.Err, "%d new partitions accept events now. The %d old ones finish their deliveries and are deleted after the retention period\n", c.N, open)
	}
	return printCluster(s, now)
}

type clusterConfirmClockCmd struct {
	Remote cli.Connection `embed:""`
}

// Help explains when the command is needed.
func (clusterConfirmClockCmd) Help() string {
	return `When a clock jumps, the program cannot know whether the time before or after is correct. Until it is certain, a node keeps data longer. edgerelay doctor reports this. If the time is correct now, this command confirms it.`
}

// Run confirms the time of the nodes.
func (clusterConfirmClockCmd) Run(ctx context.Context, s *cli.Session) error {
	return changeCluster(ctx, s, s.ConfirmClock, "the time is confirmed")
}

type clusterPauseCmd struct {
	Remote cli.Connection `embed:""`
}

// Help explains what the pause stops.
func (clusterPauseCmd) Help() string {
	return `Events are still accepted, and test deliveries are still sent. All other deliveries and resends wait, and none of them fails. To end the pause, run edgerelay cluster resume.`
}

// Run pauses all deliveries. If they are paused already, it changes nothing.
func (clusterPauseCmd) Run(ctx context.Context, s *cli.Session) error {
	return changeCluster(ctx, s, s.PauseDeliveries, "all deliveries are paused. To resume them, run edgerelay cluster resume")
}

type clusterResumeCmd struct {
	Remote cli.Connection `embed:""`
}

// Run resumes all deliveries. If they aren't paused, it changes nothing.
func (clusterResumeCmd) Run(ctx context.Context, s *cli.Session) error {
	return changeCluster(ctx, s, s.ResumeDeliveries, "deliveries are resumed")
}

// changeCluster sends a request, and prints what it has done and the cluster after it.
func changeCluster(ctx context.Context, s *cli.Session, request func(context.Context) (*client.Cluster, error), done string) error {
	now, err := request(ctx)
	if err != nil {
		return err
	}
	fmt.Fprintln(s.Err, s.CompleteCommands(done))
	return printCluster(s, now)
}

// printCluster prints the nodes and partitions.
func printCluster(s *cli.Session, c *client.Cluster) error {
	return s.Print(c.Answer, func(w io.Writer) {
		nodes := cli.NewTable(w, "NODE", "STATUS", "ADDRESS", "API", "ZONE", "LEADER OF", "VOTER IN", "DISK FREE",
			"VERSION", "CLOCK SKEW", "UNREACHABLE", "CPU", "MEMORY", "EVENTS/S", "DELIVERIES/S")
		for _, n := range c.Nodes {
			free := "-"
			if n.Status != "unreachable" {
				free = fmt.Sprintf("%.1f GB", float64(n.DiskFreeBytes)/1e9)
			}
			cells := []string{
				cli.StripControl(n.ID), statusText(&n), cli.StripControl(n.Address), cli.StripControl(n.APIAddress),
				cli.OrDash(cli.StripControl(n.Zone)), strconv.Itoa(n.Leaders), strconv.Itoa(n.Voters), free,
				cli.StripControl(n.Version), cli.OrDash(clockSkew(&n)),
				cli.OrDash(cli.StripControl(strings.Join(n.CannotReach, ","))),
			}
			nodes.Row(append(cells, usageCells(n.Usage)...)...)
		}
		nodes.Flush() // w is a buffer
		printFindings(s, w, c.Findings)
		printWarnings(w, c.Findings)
		fmt.Fprintln(w)
		if len(c.LeaderZones) > 0 {
			fmt.Fprintf(w, "leader zones: %s\n", cli.StripControl(strings.Join(c.LeaderZones, ", ")))
		}
		fmt.Fprintf(w, "metadata leader: %s\n\n", cli.OrDash(cli.StripControl(c.MetaLeader)))
		partitions := cli.NewTable(w, "PARTITION", "STATE", "LEADER", "REPLICAS", "TERM", "APPLIED", "LAG", "LOAD/MIN", "BACKLOG", "OLDEST WAITING")
		for _, p := range c.Partitions {
			replicas := strings.Join(p.Replicas, ",")
			if p.Moving {
				replicas += " (moving" + arrived(p.Arrived) + ")"
			}
			if p.Moving && len(p.Receiving) > 0 {
				replicas += ", receiving: " + strings.Join(p.Receiving, ",")
			}
			if len(p.Behind) > 0 {
				replicas += ", behind: " + strings.Join(p.Behind, ",")
			}
			oldest := "-"
			if p.BacklogSince != nil {
				oldest = time.Since(*p.BacklogSince).Round(time.Second).String()
			}
			partitions.Row(strconv.Itoa(p.ID), cli.OrDash(cli.StripControl(p.State)), cli.OrDash(cli.StripControl(p.Leader)), cli.StripControl(replicas), strconv.FormatUint(p.Term, 10), strconv.FormatUint(p.AppliedIndex, 10), strconv.FormatUint(p.Lag, 10), strconv.Itoa(p.Load), strconv.Itoa(p.Backlog), oldest)
		}
		partitions.Flush()
	})
}

// statusText returns the status of a node, such as "drained, ready".
func statusText(n *client.Node) string {
	var words []string
	if n.Leaving {
		words = append(words, "leaving")
	}
	if n.Drained {
		words = append(words, "drained")
	}
	if slices.ContainsFunc(n.Problems, makesUnfit) {
		words = append(words, "unable to lead")
	}
	return strings.Join(append(words, n.Status), ", ")
}

// makesUnfit reports whether a problem keeps a node from leading although no operator has asked for that.
func makesUnfit(p client.NodeProblem) bool {
	return p.Unfit && p.Kind != string(relay.ProblemDrained)
}

func clockSkew(n *client.Node) string {
	if n.ClockOffsetMS == nil {
		return ""
	}
	return diagnosis.ClockSkew(new(time.Duration(*n.ClockOffsetMS) * time.Millisecond))
}

// printFindings prints a paragraph for each finding that needs attention, and for the pause of all deliveries.
func printFindings(s *cli.Session, w io.Writer, all []client.ClusterFinding) {
	for _, f := range all {
		if concern.Severity(f.Severity).Compare(concern.SeverityProblem) >= 0 || f.Check == "deliveries" {
			fmt.Fprintf(w, "\n%s\n", cli.StripControl(f.Check+": "+s.CompleteCommands(withRemedy(f))))
		}
	}
}

// printWarnings prints a paragraph for each risk that adding or removing a node can cause.
func printWarnings(w io.Writer, all []client.ClusterFinding) {
	for _, f := range all {
		switch f.Check {
		case "zone", "replicas", "refused":
			fmt.Fprintf(w, "\nwarning: %s\n", cli.StripControl(withRemedy(f)))
		}
	}
}

func arrived(percent *int) string {
	if percent == nil {
		return ""
	}
	return fmt.Sprintf(", %d %% copied", *percent)
}
