package clustertest

import (
	"context"
	"errors"
	"math/rand/v2"
	"slices"
	"time"

	"github.com/omnisales/edgerelay/cluster"
)

// Fault injects one random fault of machines or the network: it cuts a link in one direction, isolates a node, heals
// the links, kills one or all nodes or cuts their power, stalls a disk, or delays, loses and reorders frames. It takes
// a few seconds at most. Only one goroutine may call it.
func (c *Cluster) Fault(rng *rand.Rand) {
	var names []string
	for _, l := range c.Processes() {
		names = append(names, l.Name)
	}
	name := names[rng.IntN(len(names))]
	switch rng.IntN(11) {
	case 0, 1:
		c.Net.Cut(name, names[rng.IntN(len(names))])
	case 2:
		c.Net.Isolate(name, names...)
	case 3, 4:
		c.Net.Heal()
	case 5, 6:
		c.restartLater(rng, name, 100)
	case 7:
		c.restartLater(rng, name, rng.IntN(100))
	case 8:
		for _, name := range names {
			c.crashIfAlive(name, rng.IntN(101))
		}
		c.restartDead()
	case 9:
		c.stall(rng, c.Process(name))
	case 10:
		c.Net.SetFaults(Faults{Delay: time.Duration(rng.IntN(30)) * time.Millisecond, Loss: rng.Float64() * 0.05, Reorder: rng.Float64() * 0.1})
	}
}

// Heal ends all faults and restarts dead nodes.
func (c *Cluster) Heal() {
	c.Net.Heal()
	c.Net.SetFaults(Faults{})
	for _, l := range c.Processes() {
		l.Disk.Release()
	}
	c.restartDead()
}

func (c *Cluster) crashIfAlive(name string, unsynced int) {
	if c.Process(name).Alive() {
		c.Crash(name, unsynced)
	}
}

// restartLater crashes a node and starts it again after a while.
func (c *Cluster) restartLater(rng *rand.Rand, name string, unsynced int) {
	c.crashIfAlive(name, unsynced)
	time.Sleep(time.Duration(rng.Int64N(int64(3 * time.Second))))
	c.restartDead()
}

// stall makes a disk hang for a while. It first forces a new write-ahead log. If Pebble had to start one while the disk
// hangs, its writers would wait for a mutex, which stops virtual time.
func (c *Cluster) stall(rng *rand.Rand, l *Process) {
	ctx, cancel := context.WithTimeout(context.Background(), 2*time.Second)
	defer cancel()
	var g *cluster.Group
	for id := cluster.GroupID(0); g == nil && id < 3; id++ {
		g = l.Group(id)
	}
	if g == nil || g.SecureDelete(ctx, nil) != nil {
		return
	}
	l.Disk.Stall()
	time.Sleep(time.Duration(rng.Int64N(int64(7 * time.Second))))
	l.Disk.Release()
	c.restartDead()
}

// restartDead starts all nodes that are down or have ended themselves.
func (c *Cluster) restartDead() {
	c.Supervise()
	for _, l := range c.Processes() {
		if !l.Alive() {
			c.Restart(l.Name)
		}
	}
}

// Supervise restarts the nodes that have ended themselves.
func (c *Cluster) Supervise() {
	for _, l := range c.Processes() {
		select {
		case <-l.exited:
			if l.Alive() {
				if errors.Is(l.reason, cluster.ErrConflict) || errors.Is(l.reason, cluster.ErrClone) {
					c.T.Errorf("%s needs an operator: %v", l.Name, l.reason)
				}
				c.Crash(l.Name, 100)
				c.Restart(l.Name)
			}
		default:
		}
	}
}

// CheckSingleLeader reports an error if two nodes hold a group's lease at the same time. A lease can be transferred
// between two checks without any virtual time passing. So it checks twice: a node that held the lease both times also
// held it while the others were checked.
func (c *Cluster) CheckSingleLeader(id cluster.GroupID) {
	c.T.Helper()
	leads := c.Processes()
	for range 2 {
		leads = slices.DeleteFunc(leads, func(l *Process) bool {
			g := l.Group(id)
			return !l.Alive() || g == nil || !g.LeaseValid()
		})
	}
	if len(leads) > 1 {
		c.T.Errorf("%s: group %d is led by %s in term %d and %s in term %d at once", time.Now().UTC().Format("04:05.000"), id, leads[0].Name, leads[0].Group(id).Term(), leads[1].Name, leads[1].Group(id).Term())
	}
}
