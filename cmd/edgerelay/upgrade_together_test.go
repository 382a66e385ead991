//go:build slow

package main

import (
	"path/filepath"
	"strings"
	"testing"

	"github.com/omnisales/edgerelay/relay/server/servertest"
)

// A rolling upgrade that skips a release stops at the first node. The cluster opens when all nodes are upgraded.
func TestUpgrade_ClusterOfEveryOlderReleaseIsUpgradedTogether(t *testing.T) {
	previousRelease(t) // stops checking responses against the API description of this release

	for _, program := range olderReleases(t) {
		t.Run(filepath.Base(program), func(t *testing.T) {
			r := startTrioOf(t, program)
			secrets := leavePlainSecrets(t, apiOf(r.at(0)))

			r.at(0).Stop()
			r.Program = ""
			if err := r.Start(t.Context(), 0); err != nil {
				t.Fatal(err)
			}
			servertest.Eventually(t, "the reason in /readyz", func() bool {
				_, body := apiOf(r.Nodes[0]).Fetch(t, "GET", "/readyz", "")
				return strings.Contains(body, "too old for a rolling upgrade")
			})

			r.Nodes[0].Stop()
			r.Program = program
			r.again(0)

			r.Stop()
			r.Program = ""
			r.again(0, 1, 2)
			secrets.check(t, r.at(1), r.Dir)
		})
	}
}
