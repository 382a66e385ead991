package server_test

import (
	"os"
	"regexp"
	"strings"
	"testing"

	"github.com/omnisales/edgerelay/relay/server/servertest"
)

// Dashboards and alerts use the names of metrics. testdata/offered_metrics.txt has the metrics of a release with the
// values of their fixed labels. Lines may only be added.
func TestMetricsKeepTheirNames(t *testing.T) {
	servertest.Run(t, func(t *testing.T) {
		n := servertest.Start(t)
		now := map[string]bool{}
		changing := regexp.MustCompile(`(version|node|group)="[^"]*"`)
		for line := range strings.Lines(n.Metrics(t)) {
			series := line[:max(0, strings.LastIndexByte(line, ' '))]
			now[changing.ReplaceAllString(series, "$1")] = true
		}
		offered, err := os.ReadFile("testdata/offered_metrics.txt")
		if err != nil {
			t.Fatal(err)
		}
		for _, series := range strings.Fields(string(offered)) {
			if !now[series] {
				t.Errorf("/metrics lacks %s", series)
			}
		}
	})
}
