package nodetest_test

import (
	"regexp"
	"strings"
	"testing"

	"github.com/omnisales/edgerelay/relay/offeredtest"
	"github.com/omnisales/edgerelay/relay/server/servertest"
)

// Dashboards and alerts use the names of metrics. testdata/offered_metrics.txt has the metrics of all releases with the
// values of their fixed labels. Lines may only be added.
func TestOfferedMetricsKeepTheirNames(t *testing.T) {
	servertest.Run(t, func(t *testing.T) {
		n := servertest.Start(t)
		now := map[string]bool{}
		changing := regexp.MustCompile(`(version|node|group)="[^"]*"`)
		for line := range strings.Lines(n.Metrics(t)) {
			if strings.HasPrefix(line, "edgerelay_") {
				series := line[:strings.LastIndexByte(line, ' ')]
				now[changing.ReplaceAllString(series, "$1")] = true
			}
		}
		offeredtest.Check(t, "testdata/offered_metrics.txt", now)
	})
}
