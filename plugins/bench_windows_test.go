package plugins

import "testing"

func processor(b *testing.B) int64 {
	b.Skip("measuring the CPU time of a thread needs Linux or macOS")
	return 0
}
