package deliver

// inFlightSet has the deliveries of a lane that are being attempted, in no order. Each knows its index, because a map
// would take a tenth of the time under Engine.mu.
type inFlightSet []*delivery

func (s *inFlightSet) has(dl *delivery) bool {
	return dl.inFlightIndex < len(*s) && (*s)[dl.inFlightIndex] == dl
}

func (s *inFlightSet) add(dl *delivery) {
	dl.inFlightIndex = len(*s)
	*s = append(*s, dl)
}

// remove takes out a delivery that the set has.
func (s *inFlightSet) remove(dl *delivery) {
	all := *s
	last := len(all) - 1
	all[last].inFlightIndex = dl.inFlightIndex
	all[dl.inFlightIndex] = all[last]
	all[last] = nil
	*s = all[:last]
}

// find returns the delivery of an event, or nil.
func (s *inFlightSet) find(sequence uint64) *delivery {
	for _, dl := range *s {
		if dl.sequence == sequence {
			return dl
		}
	}
	return nil
}
