package placement_test

import (
	"fmt"

	"github.com/omnisales/edgerelay/relay/internal/replica/placement"
)

// A fourth node joins. It gets replicas one at a time, and each step is the input of the next one.
func ExampleNextStep() {
	nodes := []placement.Node{{ID: "a", Healthy: true}, {ID: "b", Healthy: true}, {ID: "c", Healthy: true}, {ID: "d", Healthy: true}}
	now := [][]string{{"a", "b", "c"}, {"b", "c", "a"}, {"c", "a", "b"}, {"a", "b", "c"}}
	for {
		next, ok := placement.NextStep(nodes, 3, now, make([]uint64, len(now)))
		if !ok {
			break
		}
		now = next
		fmt.Println(now)
	}
	// Output:
	// [[d a c] [b c a] [c a b] [a b c]]
	// [[d a c] [b c d] [c a b] [a b c]]
	// [[d a c] [b c d] [c a b] [a b d]]
}
