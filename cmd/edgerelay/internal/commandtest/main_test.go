// Package commandtest runs the commands of the program against whole nodes. The tests of all commands share this
// package, because each package with nodes takes seconds to link. A file is named after its command.
package commandtest_test

import (
	"os"
	"testing"

	"github.com/omnisales/edgerelay/cmd/edgerelay/internal/cli/clitest"
)

func TestMain(m *testing.M) { os.Exit(clitest.Main(m)) }

func must(t testing.TB, errs ...error) {
	t.Helper()
	for _, err := range errs {
		if err != nil {
			t.Fatal(err)
		}
	}
}
