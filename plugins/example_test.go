package plugins_test

import (
	"crypto/sha256"
	"encoding/hex"
	"fmt"
	"os"

	"github.com/omnisales/edgerelay/plugins"
	"github.com/omnisales/edgerelay/relay"
)

// A chain of one plugin, which removes personal data from an event.
func Example() {
	module, err := os.ReadFile("examples/redact.wasm")
	if err != nil {
		panic(err)
	}
	dir, err := os.MkdirTemp("", "plugins-")
	if err != nil {
		panic(err)
	}
	defer os.RemoveAll(dir)
	host, err := plugins.Open(plugins.Options{
		Dir:     dir,
		Compile: []string{os.Args[0], "compile-plugin"}, // a child process that calls CompileChild
		Module:  func(string) ([]byte, error) { return module, nil },
	})
	if err != nil {
		panic(err)
	}
	defer host.Close()
	sum := sha256.Sum256(module)
	chain := []relay.ResolvedPlugin{{
		Use:    relay.ChainEntry{Name: "redact", Config: []byte(`{"fields":["email"]}`), OnError: relay.OnErrorRetry},
		Plugin: &relay.Plugin{Tenant: 1, Name: "redact", Version: 1, SHA256: hex.EncodeToString(sum[:]), Size: len(module)},
	}}
	var out relay.ChainResult
	host.Run(chain, &relay.ChainInput{EventType: "customer.created", Body: []byte(`{"data":{"email":"ada@shop.example"}}`)}, &out)
	fmt.Println(out.Verdict == relay.ChainDeliver, string(out.Body))
	// Output: true {"data":{"email":"[redacted]"}}
}
