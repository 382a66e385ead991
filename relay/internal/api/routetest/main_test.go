// Package routetest tests the routes of the API on whole nodes.
package routetest_test

import (
	"flag"
	"fmt"
	"os"
	"testing"

	"github.com/omnisales/edgerelay/relay/server/servertest"
)

// Together, the tests must get a 2xx response from every operation.
func TestMain(m *testing.M) {
	code := servertest.Main(m)
	value := func(name string) string { return flag.Lookup(name).Value.String() }
	ranAll := flag.Parsed() && value("test.run") == "" && !testing.Short() && value("grown") == "false"
	if code == 0 && ranAll {
		for _, operation := range servertest.Contract.Unseen() {
			fmt.Fprintln(os.Stderr, "no test has got a 2xx response from", operation)
			code = 1
		}
	}
	os.Exit(code)
}
