//go:build linux

package commandtest_test

import (
	"fmt"
	"io"
	"os"
	"testing"

	"github.com/omnisales/edgerelay/cmd/edgerelay/internal/cli"
	"github.com/omnisales/edgerelay/cmd/edgerelay/internal/cli/clitest"
	"github.com/omnisales/edgerelay/relay/server/servertest"
)

func TestPullToAnotherNameOfStdoutWritesOnlyTheModule(t *testing.T) {
	servertest.Run(t, func(t *testing.T) {
		n, dir := servertest.Start(t), t.TempDir()
		module := servertest.Module(t, "echo")
		if err := os.WriteFile(dir+"/echo.wasm", []byte(module), 0o600); err != nil {
			t.Fatal(err)
		}
		clitest.Run(t, n.URL, "plugins", "push", dir+"/echo.wasm").Want(t, 0)

		stdout, err := os.Create(dir + "/stdout")
		if err != nil {
			t.Fatal(err)
		}
		defer stdout.Close()

		code := clitest.Execute(t.Context(), n.URL, &cli.Terminal{Out: stdout, Err: io.Discard},
			"plugins", "pull", "echo", "--out", fmt.Sprint("/dev/fd/", stdout.Fd()))
		if got, _ := os.ReadFile(stdout.Name()); code != 0 || string(got) != module {
			t.Errorf("exit code %d, and the output starts with %.40q", code, got)
		}
	})
}
