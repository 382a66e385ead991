package jobs

import "time"

// pace is a partition's share of a job's rate limit.
type pace struct {
	perSecond  int // 0: no limit
	partitions int // that share it now
	index      int // of this partition among them
}

// turn returns by how much a step at some age of the job is late for the partition's turn, or else how long it must
// wait for the next one. At a low rate, the partitions would otherwise send together and then all pause. The turns
// follow from the clock alone, so they need no messages and also hold after a wait or a change of leader.
func (p pace) turn(age time.Duration) (late, wait time.Duration) {
	const stepTime = time.Second / stepsPerSecond
	_, round := batchAndPause(p.perSecond, p.partitions, 1)
	if round <= stepTime || p.partitions <= 1 {
		return 0, 0
	}

	length := round / time.Duration(p.partitions)
	late = ((age-time.Duration(p.index)*length)%round + round) % round
	if late >= max(length/2, stepTime) {
		return 0, round - late + time.Millisecond // ages are whole milliseconds
	}
	return late, 0
}

// batchAndPause returns how many deliveries to start now and how long to wait afterwards. The given number of
// partitions share the job's rate limit.
func batchAndPause(perSecondLimit, partitions, pending int) (n int, rest time.Duration) {
	if perSecondLimit == 0 {
		return min(pending, maxPerStep), 0
	}
	perSecond := float64(perSecondLimit) / float64(max(1, partitions))
	n = min(pending, maxPerStep, max(1, int(perSecond/stepsPerSecond)))
	return n, time.Duration(float64(n) / perSecond * float64(time.Second))
}
