package servertest

import (
	"crypto/sha256"
	"fmt"
	"io"
	"os"
	"path/filepath"

	"github.com/omnisales/edgerelay/plugins"
)

// compileOnce does the same as plugins.CompileChild, but copies the result if this test binary has compiled the module
// before. Otherwise each node with a script would spend seconds on the same JavaScript engine.
func compileOnce() (exitCode int, err error) {
	module, err := io.ReadAll(os.Stdin)
	if err != nil {
		return 1, err
	}
	self, err := os.Executable()
	if err != nil {
		return 1, err
	}

	// go test removes the directory of the binary, and so these results.
	result := fmt.Sprintf("%s-compiled-%x", self, sha256.Sum256(module))
	if _, err := os.Stat(result); err == nil {
		return 0, os.CopyFS(".", os.DirFS(result))
	}

	if err := replaceStdin(module); err != nil {
		return 1, err
	}
	if code := plugins.CompileChild(); code != 0 {
		return code, nil
	}
	return 0, saveWorkingDir(result)
}

// replaceStdin lets os.Stdin read input.
func replaceStdin(input []byte) error {
	r, w, err := os.Pipe()
	if err != nil {
		return err
	}

	os.Stdin = r
	go func() {
		_, _ = w.Write(input) // fails if the compiler doesn't read everything
		w.Close()
	}()
	return nil
}

// saveWorkingDir copies the working directory to path. Other processes never see an incomplete copy there.
func saveWorkingDir(path string) error {
	temp, err := os.MkdirTemp(filepath.Dir(path), "compiling-")
	if err != nil {
		return err
	}
	defer os.RemoveAll(temp)

	if err := os.CopyFS(temp, os.DirFS(".")); err != nil {
		return err
	}
	_ = os.Rename(temp, path) // fails if another process has saved the same result
	return nil
}
