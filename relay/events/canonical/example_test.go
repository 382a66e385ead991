package canonical_test

import (
	"fmt"

	"github.com/omnisales/edgerelay/relay/events/canonical"
)

// A receiver in JavaScript gets the same bytes from JSON.stringify(JSON.parse(body)), so it can verify the signature. The
// members whose numbers it cannot represent are reported.
func ExampleAppend() {
	out, inexact, err := canonical.Append(nil, []byte(`{ "total": 1e2, "name": "Zo\u00eb", "id": 9007199254740993 }`))
	fmt.Println(string(out), inexact, err)
	// Output: {"total":100,"name":"Zoë","id":9007199254740993} [id] <nil>
}
