package commandtest_test

import (
	"testing"
	"time"

	"github.com/omnisales/edgerelay/cmd/edgerelay/internal/cli/clitest"
	"github.com/omnisales/edgerelay/relay/server/servertest"
)

func TestCommandsLeadFromLostDisksToARepair(t *testing.T) {
	servertest.Run(t, func(t *testing.T) {
		c := servertest.StartCluster(t, 5)
		var holders []int
		for _, name := range c.Node(0).Settled(t, 3).Partitions[0].Replicas {
			holders = append(holders, int(name[len(name)-1]-'1'))
		}
		run := func(args ...string) clitest.Result { return clitest.Run(t, c.Node(holders[2]).URL, args...) }
		run("cluster", "repair", "--yes").Want(t, 0, "nothing to do")
		c.Node(holders[0]).LoseDisk()
		c.Node(holders[1]).LoseDisk()
		<-time.After(10 * time.Second)
		run("doctor").Want(t, 1, "has lost its majority: start node-", "edgerelay cluster repair")
		c.Restart(holders[0], holders[1])
		run("cluster", "status").Want(t, 0, "partition 1: has lost its majority: disks were lost. Run edgerelay cluster repair")
		run("cluster", "repair").Want(t, 1, "events that only the missing nodes had", "nothing was changed")
		run("cluster", "repair", "--yes").Want(t, 0, "repaired")
		run("cluster", "replicas", "5").Want(t, 0, "each partition has 5 replicas")
		run("doctor").Want(t, 0)
		for i := range 5 {
			if i != holders[2] {
				c.Node(i).Kill()
			}
		}
		<-time.After(10 * time.Second)
		run("cluster", "repair").Want(t, 1, "edgerelay cluster recover")
	})
}

func TestDoctorNamesANodeWithoutJoin(t *testing.T) {
	servertest.Run(t, func(t *testing.T) {
		clitest.Run(t, servertest.GrowCluster(t, 2).Node(1).URL, "doctor").Want(t, 0, "was started without --join")
	})
}
