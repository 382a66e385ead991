package reconcile

import (
	"fmt"
	"sync"
	"time"

	"github.com/omnisales/edgerelay/cluster"
	"github.com/omnisales/edgerelay/relay"
)

const (
	// confirmAfter is how many checks in a row must find a problem. Nodes notice a common fault at different times, and
	// after its end they connect again within three seconds of each other.
	confirmAfter = 4
	// A node leads again firstProbation after its problem has ended. Each relapse doubles that time, up to
	// maxProbation. A node that has been fit for forgetAfter starts at firstProbation again.
	firstProbation = 30 * time.Second
	maxProbation   = 30 * time.Minute
	forgetAfter    = time.Hour
)

// probation keeps reporting a measured problem for a while after its end. Such a problem may only seem to end because
// the node no longer leads.
type probation struct {
	mu       sync.Mutex
	inARow   int                // checks that have found the node unfit
	unfit    relay.NodeProblem  // the last confirmed problem
	length   time.Duration      // of the current or last probation
	until    time.Time          // its end
	reported *relay.NodeProblem // nil: none
}

// observe takes the result of a check, which is nil if nothing is wrong.
func (p *probation) observe(found *relay.NodeProblem, now time.Time) {
	p.mu.Lock()
	defer p.mu.Unlock()

	if found != nil && found.Unfit {
		p.inARow++
	} else {
		p.inARow = 0
	}

	switch {
	case p.inARow >= confirmAfter:
		if now.Sub(p.until) > forgetAfter {
			p.length = firstProbation
		} else if !now.Before(p.until) {
			p.length = min(2*p.length, maxProbation)
		}
		p.until = now.Add(p.length)
		p.unfit = *found
		p.reported = found
	case now.Before(p.until):
		ended := p.unfit
		ended.Ended = true
		ended.Message = fmt.Sprintf("the node leads again in %v, unless this problem returns: %s",
			p.until.Sub(now).Round(time.Second), ended.Message)
		p.reported = &ended
	case p.inARow == 0:
		p.reported = found
	}
}

func (p *probation) problems() []relay.NodeProblem {
	p.mu.Lock()
	defer p.mu.Unlock()

	if p.reported == nil {
		return nil
	}
	return []relay.NodeProblem{*p.reported}
}

// watchFitness checks the disk and the reach of nodes and receivers, and logs when this node becomes unfit or fit.
func (s *Status) watchFitness() {
	wasUnfit := false
	for cluster.WaitAlignedTick(s.ctx, watchEvery) {
		nodes := s.askOnce(s.ctx)
		s.linkProbation.observe(linkProblem(s.Self.ID, s.Node.Peers(), nodes), time.Now())

		syncs := relay.SyncTimes(s.Node.SyncTimes())
		s.diskProbation.observe(slowDisk(s.Self.ID, syncs, nodes), time.Now())
		if s.Egress != nil {
			s.egressProbation.observe(s.Egress(), time.Now())
		}

		problem, unfit := firstUnfit(s.Problems())
		switch {
		case unfit && !wasUnfit:
			s.Logger.Warn("this node is unfit to lead", "reason", problem.Message, "advice", problem.Advice)
		case wasUnfit && !unfit:
			s.Logger.Info("this node is fit to lead again")
		}
		wasUnfit = unfit
	}
}
