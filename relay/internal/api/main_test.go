package api_test

import (
	"flag"
	"fmt"
	"os"
	"testing"

	"github.com/omnisales/edgerelay/relay/server/servertest"
)

// The tests in *_node_test.go use whole nodes. Together, they must get a 2xx response from every operation.
func TestMain(m *testing.M) {
	code := servertest.Main(m)
	if code == 0 && flag.Parsed() && flag.Lookup("test.run").Value.String() == "" && !testing.Short() {
		for _, operation := range servertest.Contract.Unseen() {
			fmt.Fprintln(os.Stderr, "no test has got a 2xx response from", operation)
			code = 1
		}
	}
	os.Exit(code)
}
