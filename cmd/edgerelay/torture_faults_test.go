//go:build linux && e2e

package main

import (
	"errors"
	"os"
	"path/filepath"
	"slices"
	"syscall"
	"time"

	"golang.org/x/sys/unix"

	"github.com/omnisales/edgerelay/cluster/nettest"
)

// tortureFault is a kind of fault. prepare moves the leaders as the fault requires, and returns the victim and the
// partitions that may be affected. strike starts the fault, and relieve ends it some time later.
type tortureFault struct {
	name    string
	planned bool // no delivery may be made twice
	prepare func(*lab) (victim int, suffering []int)
	strike  func(l *lab, victim int)
	relieve func(l *lab, victim int)
}

var tortureFaults = []tortureFault{
	{name: "kill -9, a leader", prepare: (*lab).anyLeader, strike: (*lab).killed, relieve: (*lab).startedAgain},
	{name: "kill -9, the meta leader, which leads no partition", prepare: (*lab).theMetaLeader, strike: (*lab).killed, relieve: (*lab).startedAgain},
	{name: "kill -9, a follower", prepare: (*lab).aFollower, strike: (*lab).killed, relieve: (*lab).startedAgain},
	{name: "kill -9, all at once", prepare: (*lab).everybody, strike: (*lab).allKilled, relieve: (*lab).allStartedAgain},
	{name: "kill -9, a leader, and its disk wiped", prepare: (*lab).anyLeader, strike: (*lab).wiped, relieve: (*lab).startedAgain},
	{name: "SIGSTOP, then SIGCONT, a leader", prepare: (*lab).anyLeader, strike: signalled(syscall.SIGSTOP), relieve: signalled(syscall.SIGCONT)},
	{name: "SIGSTOP, then SIGCONT, the meta leader, which leads no partition", prepare: (*lab).theMetaLeader, strike: signalled(syscall.SIGSTOP), relieve: signalled(syscall.SIGCONT)},
	{name: "a leader cut off", prepare: (*lab).anyLeader, strike: cut(true, true), relieve: (*lab).healed},
	{name: "a leader that is not heard", prepare: (*lab).anyLeader, strike: cut(true, false), relieve: (*lab).healed},
	{name: "a leader that hears nobody", prepare: (*lab).anyLeader, strike: cut(false, true), relieve: (*lab).healed},
	{name: "a cut between a leader and one other", prepare: (*lab).anyLeader, strike: (*lab).cutOneLink, relieve: (*lab).healed},
	{name: "3 % loss and 5 to 15 ms delay, everywhere", prepare: (*lab).everybody, strike: (*lab).badWire, relieve: (*lab).healed},
	{name: "a leader's disk full", prepare: (*lab).nodeWithDisk, strike: (*lab).diskFilled, relieve: (*lab).diskCleared},
	{name: "transfers, planned", planned: true, prepare: (*lab).everybody, strike: (*lab).transferred, relieve: func(*lab, int) {}},
	{name: "a restart, planned", planned: true, prepare: (*lab).anyLeader, strike: (*lab).stopped, relieve: (*lab).startedAgain},
}

// anyLeader returns a node that leads partitions, and not the metadata group if possible.
func (l *lab) anyLeader() (victim int, suffering []int) {
	partitions, meta := l.leaders()
	l.rng.Shuffle(len(partitions), func(i, j int) { partitions[i], partitions[j] = partitions[j], partitions[i] })
	if at := slices.IndexFunc(partitions, func(node int) bool { return node != meta }); at > 0 {
		partitions[0] = partitions[at]
	}
	return partitions[0], l.partitionsOf(partitions[0])
}

func (l *lab) theMetaLeader() (victim int, suffering []int) {
	_, meta := l.leaders()
	l.moveLeadersAway(meta)
	return meta, nil
}

func (l *lab) aFollower() (victim int, suffering []int) {
	_, meta := l.leaders()
	victim = l.other(meta)
	l.moveLeadersAway(victim)
	return victim, nil
}

func (l *lab) everybody() (victim int, suffering []int) {
	partitions, _ := l.leaders()
	for p := range partitions {
		suffering = append(suffering, p)
	}
	return -1, suffering
}

// nodeWithDisk returns the node that has its own disk, after giving it the leadership of at least one partition.
func (l *lab) nodeWithDisk() (victim int, suffering []int) {
	if suffering = l.partitionsOf(l.disk); len(suffering) == 0 {
		for p := 0; len(suffering) == 0; p++ {
			if slices.Contains(l.holders(p), l.disk) {
				l.transferTo(p, l.disk)
				suffering = []int{p}
			}
		}
	}
	return l.disk, suffering
}

func (l *lab) killed(victim int) { l.nodes[victim].Kill() }

func (l *lab) stopped(victim int) { l.nodes[victim].Stop() }

func (l *lab) startedAgain(victim int) { l.check(l.startNode(victim)) }

// wiped deletes all data of the node, which then restarts with the same id.
func (l *lab) wiped(victim int) {
	l.killed(victim)
	names, err := filepath.Glob(filepath.Join(l.data(victim), "*"))
	l.check(err)
	for _, name := range names {
		l.check(os.RemoveAll(name))
	}
}

func (l *lab) allKilled(int) {
	for _, n := range l.nodes {
		l.check(n.Cmd.Process.Kill())
	}
	for _, n := range l.nodes {
		<-n.Done
	}
}

func (l *lab) allStartedAgain(int) { l.start(l.all()...) }

func signalled(s syscall.Signal) func(*lab, int) {
	return func(l *lab, victim int) { l.check(l.nodes[victim].Cmd.Process.Signal(s)) }
}

// cut drops the packets that the victim sends to the other nodes, or those that it receives from them. Publishers and
// the receiver can still reach it.
func cut(sent, heard bool) func(*lab, int) {
	return func(l *lab, victim int) {
		for i, h := range l.hosts {
			if i != victim {
				l.net.Set(l.hosts[victim], h, nettest.LinkFault{Cut: sent})
				l.net.Set(h, l.hosts[victim], nettest.LinkFault{Cut: heard})
			}
		}
	}
}

func (l *lab) cutOneLink(victim int) {
	other := l.hosts[l.other(victim)]
	l.net.Set(l.hosts[victim], other, nettest.LinkFault{Cut: true})
	l.net.Set(other, l.hosts[victim], nettest.LinkFault{Cut: true})
}

func (l *lab) badWire(int) {
	for _, from := range append(l.hosts, l.outside) {
		for _, to := range append(l.hosts, l.outside) {
			l.net.Set(from, to, nettest.LinkFault{Loss: 0.03, Delay: 10 * time.Millisecond})
		}
	}
}

func (l *lab) healed(int) { l.net.Heal() }

// diskFilled fills the disk completely.
func (l *lab) diskFilled(victim int) {
	f, err := os.Create(filepath.Join(l.data(victim), "filler"))
	l.check(err)
	defer f.Close()
	size := int64(0)
	for chunk := int64(labDisk); chunk >= 4096; {
		switch err := unix.Fallocate(int(f.Fd()), 0, size, chunk); {
		case err == nil:
			size += chunk
		case errors.Is(err, unix.ENOSPC):
			chunk /= 2
		default:
			l.check(err)
		}
	}
}

// diskCleared frees the disk, and restarts the node if it has stopped because the disk was full.
func (l *lab) diskCleared(victim int) {
	l.check(os.Remove(filepath.Join(l.data(victim), "filler")))
	select {
	case <-l.nodes[victim].Done:
		l.Logf("the node with the full disk ended: %.2000s", l.nodes[victim].Log)
		l.startedAgain(victim)
	default:
	}
}

// transferred moves the leadership of every partition to another node, one after the other.
func (l *lab) transferred(int) {
	partitions, _ := l.leaders()
	for p, at := range partitions {
		l.transfer(p, at)
	}
}
