package plugins

import "time"

// The limits of a call grow with the event. They don't depend on the output of earlier plugins, with which a chain
// could raise its own limits.
const (
	// bytesPerBudget is how much of an event Limits.Fuel is meant for. A script that writes XML needs up to half of it.
	bytesPerBudget = 128 << 10
	// outputPerByte leaves room for XML, Base64 and percent-encoding.
	outputPerByte = 4
)

// fuelFor returns the fuel of a call for an event of size bytes.
func (h *Host) fuelFor(size int) int64 {
	proportional := h.limits.Fuel * int64(size) / bytesPerBudget
	return min(max(h.limits.Fuel, proportional), MaxFuel)
}

// withScriptMargin returns the fuel that a script gets for a limit. Lazy members cost a script that reads all of them
// a little more than eager ones. With the margin, a script that fits the limit with an older engine still does.
func withScriptMargin(fuel int64) int64 {
	const forLazyItems = 1_000_000
	return fuel + fuel/16 + forLazyItems
}

// maxOutputFor returns the limit of a call's output for an event of size bytes.
func (h *Host) maxOutputFor(size int) int { return max(h.maxOutput, outputPerByte*size) }

// extraTimeFactor multiplies the time limit with relay.ChainInput.ExtraTime.
const extraTimeFactor = 10

// wallClockFor returns the time limit of a call that has this much fuel.
func wallClockFor(fuel int64) time.Duration { return time.Duration(fuel) * wallPerFuel }
