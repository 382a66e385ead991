package retention

import (
	"cmp"
	"fmt"
	"time"

	"github.com/omnisales/edgerelay/cluster"
	"github.com/omnisales/edgerelay/relay"
	"github.com/omnisales/edgerelay/relay/internal/state/partitionstate"
)

const (
	// growthWindow is the time over which the growth is averaged.
	growthWindow = 24 * time.Hour
	// forecastPercent is how much of its room a node must use before it warns. A first import is not a trend.
	forecastPercent = 10
	// overLimitRounds is for how many rounds in a row the data may exceed the limit.
	overLimitRounds = 5
)

// Problems returns what the last round found wrong with the size of the data.
func (k *Keeper) Problems() []relay.NodeProblem {
	if found := k.problems.Load(); found != nil {
		return *found
	}
	return nil
}

// Reach returns how far back the partitions on this node reach.
func (k *Keeper) Reach() (partitionstate.Reach, error) {
	var all partitionstate.Horizons
	for _, p := range k.replicas() {
		own, err := partitionstate.LoadHorizons(p.Raft().View())
		if err != nil {
			return partitionstate.Reach{}, err
		}
		all.Add(own)
	}
	return all.Reach(), nil
}

func (k *Keeper) findProblems() {
	limit := k.nodeLimit()
	found, err := k.forecast(k.Node.Usage(), limit)
	if err != nil {
		k.Logger.Warn("failed to estimate the growth of the data", "error", err)
	}

	used := k.Node.Usage().Counted()
	k.roundsOverLimit++
	if used <= limit {
		k.roundsOverLimit = 0
	}
	if k.roundsOverLimit >= overLimitRounds {
		found = append(found, relay.NodeProblem{
			Kind: relay.ProblemOverLimit,
			Message: fmt.Sprintf("the data takes %s and stays above --retention-bytes (%s)",
				sizeText(float64(used)), sizeText(float64(limit))),
			Advice: k.overLimitAdvice(),
		})
	}
	k.problems.Store(&found)
}

func (k *Keeper) overLimitAdvice() string {
	if k.Node.Usage().Pinned {
		return "space is freed when the running backup or copy of a replica ends"
	}
	return "waiting or failed deliveries keep their events: get them delivered, or raise --retention-bytes"
}

// forecast returns a problem if the events of a whole retention won't fit into the limit or on the disk.
func (k *Keeper) forecast(usage cluster.Usage, limit int64) ([]relay.NodeProblem, error) {
	room := highWater(limit) - limit/100*slackPercent
	bound := "--retention-bytes"
	advice := "finished events are deleted early: raise --retention-bytes or enlarge the disk, or lower --retention"
	if space, err := k.Disk.Space(); err == nil {
		if onDisk := max(0, usage.State+usage.Log+int64(space.Free)-int64(space.LowLimit)); onDisk < room {
			room = onDisk
			bound = "the disk"
			advice = "a full disk refuses events: enlarge it, or lower --retention or --retention-bytes"
		}
	}
	if usage.Counted() < room/100*forecastPercent {
		return nil, nil
	}

	retention := k.Partitions.Retention()
	perSecond, err := k.growth(min(growthWindow, retention))
	needed := perSecond * retention.Seconds()
	if err != nil || needed <= float64(room) {
		return nil, err
	}

	return []relay.NodeProblem{{
		Kind: relay.ProblemShortRetention,
		Message: fmt.Sprintf("at the current growth, %s holds the events of %s; the retention of %s needs %s",
			bound, timeText(float64(room)/perSecond), timeText(retention.Seconds()), sizeText(needed)),
		Advice: advice,
	}}, nil
}

// growth returns the bytes per second that the events of a recent time take, or would take with their data. It leaves
// out the details of attempts.
func (k *Keeper) growth(window time.Duration) (float64, error) {
	now := k.stamp()
	reach, err := k.Reach()
	if err != nil {
		return 0, err
	}
	since := max(now-window.Milliseconds(), reach.IDsSince)

	var sum float64
	for _, p := range k.replicas() {
		f, err := measure(p)
		if err != nil {
			return 0, err
		}
		last := f.status.Sequence
		first, err := partitionstate.FirstAcceptedSince(p.Raft().View(), since, last)

		after := max(first-1, f.status.Deleted().Events)
		withData := max(after, f.status.Deleted().Bodies)
		perBody := float64(f.bodyBytes(withData, last)) / float64(max(last-withData, 1))
		sum += perBody*float64(last-after) + float64(f.restBytes(after, last))
		if err := cmp.Or(err, f.err); err != nil {
			return 0, err
		}
	}
	return sum / max(float64(now-since)/1000, 1), nil
}

func sizeText(bytes float64) string {
	if bytes < 1e9 {
		return fmt.Sprintf("%.0f MB", bytes/1e6)
	}
	return fmt.Sprintf("%.1f GB", bytes/1e9)
}

func timeText(seconds float64) string {
	switch hours := seconds / 3600; {
	case hours >= 48:
		return fmt.Sprintf("%.1f days", hours/24)
	case hours >= 2:
		return fmt.Sprintf("%.1f hours", hours)
	}
	return fmt.Sprintf("%.1f minutes", seconds/60)
}
