package applycmd

import (
	"fmt"
	"os"
	"path/filepath"
	"regexp"
	"strings"

	"github.com/omnisales/edgerelay/relay/input/userinput"
)

// stream matches the paths of the standard input and of a shell's <(command). They have no directory.
var stream = regexp.MustCompile(`^(-|/dev/stdin|(/dev|/proc/self)/fd/\d+)$`)

// outputDir returns the directory that the flag --dir names, in a form that filepath.Join doesn't redirect.
func outputDir(dir string) (string, error) {
	if dir == "" || dir == "-" {
		return "", userinput.Mistake("--dir must name a directory, because the command writes several files")
	}

	// After a link, ".." is the parent of the link's target.
	if i := strings.LastIndex(dir+"/", "/../"); i >= 0 {
		end := i + len("/..")
		parent, err := filepath.EvalSymlinks(dir[:end])
		return filepath.Join(parent, dir[end:]), err
	}
	return dir, nil
}

// checkRegular returns an error if one of the paths leads to a directory, a pipe or a device.
func checkRegular(paths []string) error {
	for _, path := range paths {
		if info, err := os.Stat(path); err == nil && !info.Mode().IsRegular() {
			return fmt.Errorf("%s is not a regular file; remove it, or choose another --dir", path)
		}
	}
	return nil
}
