// Package compiletest lets the tests of all packages share compiled modules. Otherwise each test with a script would
// spend seconds on the same JavaScript engine.
package compiletest

import (
	"crypto/sha256"
	"fmt"
	"io"
	"os"
	"path/filepath"
	"strings"
	"time"

	"github.com/cockroachdb/pebble/v2/vfs"
)

// Once is the main function of a test's compile process, and returns the exit code. If this run of go test has compiled
// the module before, it copies the result. Otherwise it calls compile, which is plugins.CompileChild.
func Once(compile func() int) int {
	code, err := copyOrCompile(compile)
	if err != nil {
		fmt.Fprintln(os.Stderr, err)
		return 1
	}
	return code
}

func copyOrCompile(compile func() int) (exitCode int, err error) {
	module, err := io.ReadAll(os.Stdin)
	if err != nil {
		return 1, err
	}
	dir, err := runDir()
	if err != nil {
		return 1, err
	}

	result := filepath.Join(dir, fmt.Sprintf("compiled-%x", sha256.Sum256(module)))
	lock, err := awaitLock(result + ".lock")
	if err != nil {
		return 1, err
	}
	defer lock.Close()

	if _, err := os.Stat(result); err == nil {
		return 0, os.CopyFS(".", os.DirFS(result))
	}

	if err := replaceStdin(module); err != nil {
		return 1, err
	}
	if code := compile(); code != 0 {
		return code, nil
	}
	return 0, saveWorkingDir(result)
}

// runDir returns the directory that go test has made for all its test binaries, and removes at its end. For a binary
// that was built with go test -c, it returns a directory beside it that no other build uses.
func runDir() (string, error) {
	self, err := os.Executable()
	if err != nil {
		return "", err
	}

	if dir := filepath.Dir(filepath.Dir(self)); strings.HasPrefix(filepath.Base(dir), "go-build") {
		return dir, nil
	}

	binary, err := os.Stat(self)
	if err != nil {
		return "", err
	}
	dir := fmt.Sprint(self, "-", binary.ModTime().UnixNano())
	return dir, os.MkdirAll(dir, 0o700)
}

// awaitLock locks a file, after the process that has locked it has ended.
func awaitLock(path string) (io.Closer, error) {
	deadline := time.Now().Add(10 * time.Minute)
	for {
		lock, err := vfs.Default.Lock(path)
		if err == nil || time.Now().After(deadline) {
			return lock, err
		}
		time.Sleep(50 * time.Millisecond)
	}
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
	return os.Rename(temp, path)
}
