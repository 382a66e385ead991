package clustertest

import (
	"bytes"
	"errors"
	"math/rand/v2"
	"slices"
	"testing"
	"time"

	"github.com/cockroachdb/pebble/v2"
	"github.com/cockroachdb/pebble/v2/vfs"

	"github.com/omnisales/edgerelay/cluster"
)

// ackWithoutN2 lets n1 and n3 acknowledge the numbers 100 to 119 while n2 is down, and then kills them. It returns a
// copy of n3's disk from when n2 had just gone down.
func ackWithoutN2(c *Cluster) (unseen *vfs.MemFS) {
	c.Propose(0, 1)
	time.Sleep(3 * time.Second)
	c.Crash("n2", 100)
	unseen = c.CopyDisk("n3")

	for number := range uint64(20) {
		c.Propose(0, 100+number)
	}
	time.Sleep(time.Second)
	c.Crash("n1", 100)
	c.Crash("n3", 100)
	return unseen
}

func wantNoLeader(c *Cluster) {
	c.T.Helper()
	time.Sleep(10 * time.Second)
	if l := c.leaseHolder(0); l != nil {
		c.T.Errorf("%s leads without the only node that has all entries", l.Name)
	}
}

func TestForgetfulNodeWaitsForTheHealthyDisk(t *testing.T) {
	t.Parallel()
	for name, harm := range map[string]Harm{"older copy": nil, "cut log": Cut, "lost log": Lose, "flipped bit": FlipBit} {
		t.Run(name, func(t *testing.T) {
			withThreeNodes(t, 1, func(c *Cluster) {
				older := c.CopyDisk("n3")
				ackWithoutN2(c)
				if harm == nil {
					c.SetDisk("n3", older)
				} else {
					c.HarmLog("n3", harm)
				}

				c.Restart("n2")
				c.Restart("n3")
				wantNoLeader(c)

				c.Crash("n3", 0) // the evidence is gone by now
				c.Restart("n3")
				wantNoLeader(c)

				c.Restart("n1")
				c.Propose(0, 2)
				c.WaitConverged()

				// Once it has caught up, it counts like any other node.
				time.Sleep(3 * time.Second)
				c.Crash("n1", 0)
				c.Crash("n3", 0)
				c.Restart("n3")
				c.Propose(0, 3)
			})
		})
	}
}

func TestOlderCopyIsNoticedAfterAnotherOneWasTried(t *testing.T) {
	t.Parallel()
	withThreeNodes(t, 1, func(c *Cluster) {
		oldest := c.CopyDisk("n3")
		for number := range uint64(20) {
			c.Propose(0, 10+number)
		}
		older := c.CopyDisk("n3")
		ackWithoutN2(c)
		c.Restart("n2")

		for _, disk := range []*vfs.MemFS{oldest, older} {
			c.SetDisk("n3", disk)
			c.Restart("n3")
			wantNoLeader(c)
			c.Crash("n3", 100)
		}
	})
}

func TestOlderCopyIsNoticedAfterManyRestarts(t *testing.T) {
	t.Parallel()
	withThreeNodes(t, 1, func(c *Cluster) {
		c.Propose(0, 50)
		older := c.CopyDisk("n3")
		ackWithoutN2(c)

		c.SetDisk("n3", older)
		for range 5 {
			c.Restart("n3")
			c.Crash("n3", 100)
		}

		c.Restart("n2")
		c.Restart("n3")
		wantNoLeader(c)
	})
}

func TestLateWitnessDoesNotAccuseANodeThatHasCaughtUp(t *testing.T) {
	t.Parallel()
	withThreeNodes(t, 1, func(c *Cluster) {
		older := c.CopyDisk("n3")
		for number := range uint64(50) {
			c.Propose(0, number)
		}
		time.Sleep(3 * time.Second)
		c.Crash("n3", 100)
		c.Leader(0)
		time.Sleep(3 * time.Second)

		late := "n1"
		if leader, _ := c.Leader(0); leader == late {
			late = "n2"
		}
		beforeTheLoss := c.CopyDisk(late)

		c.SetDisk("n3", older)
		c.Restart("n3")
		time.Sleep(10 * time.Second)

		c.Crash("n3", 100)
		c.Crash(late, 100)
		c.SetDisk(late, beforeTheLoss)
		c.restartDead()
		time.Sleep(5 * time.Second)

		if incidents := c.Process("n3").Incidents(); len(incidents) > 0 {
			c.T.Errorf("incidents: %v", incidents)
		}
	})
}

// A virtual machine that goes back with its memory still knows its leader, and nothing of its later runs.
func TestLeaderInRestoredMemoryDoesNotOutweighAWitness(t *testing.T) {
	t.Parallel()
	withThreeNodes(t, 1, func(c *Cluster) {
		for name, leader := c.Leader(0); name != "n1"; name, leader = c.Leader(0) {
			_ = leader.TransferLeadership(c.T.Context(), "n1")
		}
		time.Sleep(3 * time.Second)

		run := c.Process("n2").Peers()["n3"].Run
		c.Crash("n2", 100)
		replaceSeenRun(c, "n2", run, "later")

		c.Crash("n1", 100)
		c.Restart("n2")
		wantNoLeader(c)
	})
}

// replaceSeenRun changes which run of another node a stopped witness has seen last.
func replaceSeenRun(c *Cluster, witness, run, by string) {
	disk := c.CopyDisk(witness)
	log, err := pebble.Open("data/log", &pebble.Options{FS: disk})
	if err != nil {
		c.T.Fatal(err)
	}

	key := []byte("\xff\xff\xff\xffp")
	marks, closer, err := log.Get(key)
	if err != nil {
		c.T.Fatal(err)
	}
	marks = bytes.ReplaceAll(marks, []byte(run), []byte(by))

	if err := errors.Join(closer.Close(), log.Set(key, marks, pebble.Sync), log.Close()); err != nil {
		c.T.Fatal(err)
	}
	c.SetDisk(witness, disk)
}

func TestTwoOfThreeNodesContinueAfterAPowerCut(t *testing.T) {
	t.Parallel()
	withThreeNodes(t, 1, func(c *Cluster) {
		c.Propose(0, 1)
		time.Sleep(2 * time.Second)
		c.Propose(0, 2)
		for _, name := range Names(3) {
			c.Crash(name, 50)
		}

		c.Restart("n2")
		c.Restart("n3")
		c.Propose(0, 3)
		c.WaitConverged()
	})
}

// Disks that only pretend to sync all lose their last writes in a power cut.
func TestNodesThatHaveAllLostWritesContinueWithTheLongestLog(t *testing.T) {
	t.Parallel()
	withThreeNodes(t, 1, func(c *Cluster) {
		for number := range uint64(20) {
			c.Propose(0, number)
		}
		c.WaitConverged() // so that the last write of each node has only the next entry

		large := Number(99, 5000)
		_, _ = rand.NewChaCha8([32]byte{}).Read(large[8:]) // it must stay larger than the harm when it is compressed
		_, leader := c.Leader(0)
		_, _ = leader.Propose(large).Wait()
		c.WaitConverged()
		for _, name := range Names(3) {
			c.Crash(name, 100)
		}

		c.HarmLog("n1", Lose)
		c.HarmLog("n2", FlipBit)
		c.HarmLog("n3", Lose)
		c.restartDead()

		c.Propose(0, 100)
		c.WaitConverged()
	})
}

func TestOlderCopyFollowsALeaderThatItDoesNotKnow(t *testing.T) {
	t.Parallel()
	withThreeNodes(t, 1, func(c *Cluster) {
		older := c.CopyDisk("n3")
		c.Propose(0, 1)
		time.Sleep(3 * time.Second)
		c.Crash("n3", 100)
		c.SetDisk("n3", older)

		c.Restart("n3")
		c.Process("n3").SetPeers(nil)
		c.Propose(0, 2)
		c.WaitConverged()
	})
}

func TestHealthyNodeKeepsEntriesThatTheOthersHaveLost(t *testing.T) {
	t.Parallel()
	for _, test := range []struct {
		name        string
		firstLeader string // if it is n2, both sides elect a leader for the same term
		later       uint64 // numbers that the others acknowledge before n1 returns
		truncate    bool
	}{
		{name: "the others are idle", firstLeader: "n1"},
		{name: "the others are behind", firstLeader: "n1", later: 3},
		{name: "the others have only a snapshot", firstLeader: "n1", later: 40, truncate: true},
		{name: "the others are in the same term", firstLeader: "n2", later: 40},
		{name: "the others are idle in the same term", firstLeader: "n2"},
	} {
		t.Run(test.name, func(t *testing.T) {
			withThreeNodes(t, 1, func(c *Cluster) {
				for name, leader := c.Leader(0); name != test.firstLeader; name, leader = c.Leader(0) {
					_ = leader.TransferLeadership(c.T.Context(), test.firstLeader)
				}
				c.SetDisk("n3", ackWithoutN2(c))
				c.Checker = NewChecker() // nobody can know that n3 has gone back, so raft's guarantees end here

				c.Restart("n2")
				c.Restart("n3")
				c.Leader(0)
				for number := range test.later {
					c.Propose(0, 200+number)
				}
				if test.truncate {
					dropLogs(c, "n2", "n3")
				}

				c.Restart("n1")
				time.Sleep(5 * time.Second)
				if c.Process("n1").Failure() == nil && test.later == 0 {
					c.Propose(0, 300)
					time.Sleep(5 * time.Second)
				}
				c.Leader(0) // the others go on
				wantKept(c)
			})
		})
	}
}

// dropLogs leaves nodes without any entry that they could send, on disk or in memory.
func dropLogs(c *Cluster, names ...string) {
	c.WaitConverged()
	for _, name := range names {
		if err := c.Process(name).Group(0).SecureDelete(c.T.Context(), nil); err != nil {
			c.T.Fatal(err)
		}
		c.Crash(name, 100)
		c.Restart(name)
	}
	c.Leader(0)
}

// wantKept checks that the numbers of ackWithoutN2 are on all nodes, or that n1 has stopped and can go on alone with
// them.
func wantKept(c *Cluster) {
	c.T.Helper()
	if errors.Is(c.Process("n1").Failure(), cluster.ErrConflict) {
		for _, name := range Names(3) {
			c.Crash(name, 100)
		}
		c.Checker = NewChecker()

		c.Restart("n1")
		c.Process("n1").StopGroup(0)
		if err := c.Process("n1").ForceSingleVoter("", []cluster.GroupID{0}, nil); err != nil {
			c.T.Fatal(err)
		}
		c.StartGroup("n1", 0, nil)
	}

	for number := range uint64(20) {
		c.Checker.Ack(0, 100+number)
	}
	c.WaitConverged()
}

// runClone runs a copy of n3 that calls n1, and returns the reason why it has ended.
func runClone(c *Cluster, disk *vfs.MemFS, advertise string) error {
	ended := make(chan error, 1)
	host := c.Net.Host("clone")
	clone, err := cluster.Open(cluster.Options{
		Dir: "data", FS: disk, Merge: sum, Listener: host.Listen("clone"), Advertise: advertise, Dial: host.Dial,
		Fatal: func(err error) { ended <- err },
	})
	if err != nil {
		c.T.Fatal(err)
	}
	defer clone.Close()

	clone.SetPeers(map[string]string{"n1": "n1"})
	select {
	case err := <-ended:
		return err
	case <-time.After(3 * time.Second):
		return nil
	}
}

func TestRefusedCloneDoesNotVoteUntilItHasCaughtUp(t *testing.T) {
	t.Parallel()
	withThreeNodes(t, 1, func(c *Cluster) {
		unseen := ackWithoutN2(c)
		c.Restart("n1")
		c.Restart("n3")
		c.Propose(0, 2)
		if err := runClone(c, unseen, "n3"); !errors.Is(err, cluster.ErrClone) || errors.Is(err, cluster.ErrDisplaced) {
			c.T.Fatalf("a clone with the same settings ends with %v", err)
		}

		c.Crash("n1", 100)
		c.Crash("n3", 100)
		c.SetDisk("n3", unseen)
		c.Restart("n2")
		c.Restart("n3")
		wantNoLeader(c)
	})
}

func TestCloneIsRefused(t *testing.T) {
	t.Parallel()
	withThreeNodes(t, 1, func(c *Cluster) {
		c.Propose(0, 1)
		time.Sleep(3 * time.Second)

		if err := runClone(c, c.CopyDisk("n3"), "clone"); !errors.Is(err, cluster.ErrClone) {
			c.T.Errorf("the clone ends with %v", err)
		}
		witness := c.Process("n1")
		if address := witness.Peers()["n3"].Address; address != "n3" {
			c.T.Errorf("n1 looks for n3 at %s", address)
		}
		if !slices.ContainsFunc(witness.Incidents(), func(i cluster.Incident) bool { return i.Kind == cluster.IncidentClone }) {
			c.T.Error("n1 doesn't report the clone")
		}
	})
}

// CopyDisk returns a snapshot of a node's disk.
func (c *Cluster) CopyDisk(name string) *vfs.MemFS {
	c.mu.Lock()
	defer c.mu.Unlock()

	return copyOf(c.nodes[name].fs)
}

// SetDisk gives a node that is down a copy of a disk.
func (c *Cluster) SetDisk(name string, disk *vfs.MemFS) {
	c.mu.Lock()
	defer c.mu.Unlock()

	c.nodes[name].fs = copyOf(disk)
}

func copyOf(disk *vfs.MemFS) *vfs.MemFS {
	return disk.CrashClone(vfs.CrashCloneCfg{UnsyncedDataPercent: 100, RNG: rand.New(rand.NewPCG(1, 1))})
}

// FlipBit changes a bit near the end of a file. In a write-ahead log, Pebble takes that for an interrupted write.
func FlipBit(content []byte) []byte {
	content[len(content)-min(len(content)/2, 500)] ^= 1
	return content
}

// HarmLog harms the newest write-ahead log of a node that is down.
func (c *Cluster) HarmLog(name string, harm Harm) {
	disk := c.CopyDisk(name)
	HarmNewest(c.T, disk, "data/log", ".log", harm)
	c.SetDisk(name, disk)
}
