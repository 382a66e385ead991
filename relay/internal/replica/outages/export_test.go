package outages

import (
	"github.com/omnisales/edgerelay/relay/internal/state"
	"github.com/omnisales/edgerelay/relay/internal/state/metastate"
	"github.com/omnisales/edgerelay/relay/internal/systemevent"
)

// Summarize returns the summary of a window from up to limit failures of each partition.
func Summarize(partitions []state.Reader, row *metastate.OutageReport, limit int) (*systemevent.Summary, error) {
	var all findings
	for _, r := range partitions {
		var part findings
		if err := part.readFailures(r, row, limit); err != nil {
			return nil, err
		}
		all.add(part)
	}
	return all.summary(row), nil
}
