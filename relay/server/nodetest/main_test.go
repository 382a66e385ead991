// Package nodetest tests how the parts of a node work together, on whole nodes and clusters.
package nodetest_test

import (
	"os"
	"testing"

	"github.com/omnisales/edgerelay/relay/server/servertest"
)

func TestMain(m *testing.M) { os.Exit(servertest.Main(m)) }
