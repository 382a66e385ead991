package clustercmd

import (
	"context"
	"errors"
	"fmt"
	"io"
	"strconv"
	"strings"

	"github.com/omnisales/edgerelay/cmd/edgerelay/internal/cli"
	"github.com/omnisales/edgerelay/relay/health/diagnosis"
	"github.com/omnisales/edgerelay/sdk/client"
)

type clusterRepairCmd struct {
	Remote cli.Connection `embed:""`
	Yes    bool           `help:"Apply the repair. Without this flag, nothing is changed."`
}

// Help explains when a repair is right.
func (clusterRepairCmd) Help() string {
	return `Use it when disks are lost. If a node is only down, start it instead: that loses nothing. Each partition is rebuilt from its most advanced surviving replica, while the other partitions keep working. If the cluster has no metadata leader, use edgerelay cluster recover first.`
}

// Run prints the partitions that have lost their majority. With --yes it repairs them, and waits for their replicas.
func (c *clusterRepairCmd) Run(ctx context.Context, s *cli.Session) error {
	repair, err := s.RepairCluster(ctx, !c.Yes)
	if now, statusErr := s.GetCluster(ctx); err != nil && statusErr == nil && now.MetaLeader == "" {
		return errors.New("no metadata leader: " + diagnosis.RecoverAdvice)
	}
	if err != nil {
		return err
	}
	if err := s.Print(repair.Answer, func(w io.Writer) { printRepair(w, repair) }); err != nil || len(repair.Partitions) == 0 {
		return err
	}
	if !c.Yes {
		return errors.New("dry run, nothing was changed. Start every node that still has its disk. " +
			"If the missing disks are permanently lost, run the command again with --yes")
	}
	if _, err := waitReplicated(ctx, s); err != nil {
		return err
	}
	fmt.Fprintf(s.Err, "repaired %d partitions. If nodes are still missing, start them with empty data directories, or remove them\n", len(repair.Partitions))
	return nil
}

func printRepair(w io.Writer, repair *client.Repair) {
	if len(repair.Partitions) == 0 {
		fmt.Fprintln(w, "no partition has lost its majority: nothing to do")
		return
	}
	t := cli.NewTable(w, "PARTITION", "REBUILT FROM", "LAST ENTRY", "MISSING", "WHAT IS LOST")
	for _, p := range repair.Partitions {
		lost := "events that only the missing nodes had, if any"
		if p.Survivor == "" {
			lost = "ALL OF ITS EVENTS"
		}
		t.Row(strconv.Itoa(p.Partition), cli.OrDash(cli.StripControl(p.Survivor)), strconv.FormatUint(p.LastIndex, 10),
			cli.OrDash(cli.StripControl(strings.Join(p.Missing, ","))), lost)
	}
	t.Flush() // w is a buffer
	fmt.Fprint(w, `
- A survivor that was up lacks at most the events of the last moments. One that was down lacks those of that time.
- Deliveries whose result is lost are sent again.
- A missing node that returns after the repair deletes its replicas of these partitions.
`)
}
