package partitionstate

// ReferenceErasure asks for one step of erasing, or counting, all events with a reference.
type ReferenceErasure struct {
	Tenants   []uint32
	Value     string
	Field     string // see Reference
	Anywhere  bool   // see EraseAnywhere
	CountOnly bool
	Cursor    []uint64 // ErasureStep.Next of the step before; nil for the first step

	Fields func(tenant uint32) map[string][]string // returns Reference.Fields
}

// ErasureStep is the result of one step of a ReferenceErasure.
type ErasureStep struct {
	Events          int // found in this step
	ByType, ByField map[string]int
	OtherFields     map[string]int // see Matches
	Cancelled       map[DeliveryKind]CancelledCount
	Next            []uint64 // nil: the erasure is complete
}

// DeliveryKind stands for the deliveries of one event type to one webhook.
type DeliveryKind struct {
	Webhook uint32
	Type    string
}

// CancelledCount counts the deliveries that an erasure cancels.
type CancelledCount struct{ Waiting, Failed int }

// NewErasureStep returns a step that has found nothing yet.
func NewErasureStep() *ErasureStep {
	return &ErasureStep{
		ByType:      map[string]int{},
		ByField:     map[string]int{},
		OtherFields: map[string]int{},
		Cancelled:   map[DeliveryKind]CancelledCount{},
	}
}

// Add counts the results of one part of a search.
func (s *ErasureStep) Add(found *Matches) {
	addCounts(s.OtherFields, found.OtherFields)

	for _, match := range found.ToErase {
		s.Events++
		s.ByType[match.Type]++
		if match.Field != "" {
			s.ByField[match.Field]++
		}

		for _, d := range match.Unfinished {
			kind := DeliveryKind{d.Webhook, match.Type}
			count := s.Cancelled[kind]
			if d.Failed {
				count.Failed++
			} else {
				count.Waiting++
			}
			s.Cancelled[kind] = count
		}
	}
}

// Append extends a step by the following one.
func (s *ErasureStep) Append(next *ErasureStep) {
	s.Next = next.Next
	s.Events += next.Events
	addCounts(s.ByType, next.ByType)
	addCounts(s.ByField, next.ByField)
	addCounts(s.OtherFields, next.OtherFields)

	for kind, more := range next.Cancelled {
		count := s.Cancelled[kind]
		s.Cancelled[kind] = CancelledCount{count.Waiting + more.Waiting, count.Failed + more.Failed}
	}
}

func addCounts(sum, more map[string]int) {
	for name, n := range more {
		sum[name] += n
	}
}
