package applycmd

import (
	"cmp"
	"crypto/rand"
	"errors"
	"fmt"
	"io/fs"
	"maps"
	"os"
	"path/filepath"
	"slices"
)

// replaceFiles writes contents to their paths. It changes no file until all are on disk, because apply --prune would
// delete the objects that an incomplete export lacks.
func replaceFiles(contents map[string][]byte) error {
	targets := map[string]string{} // by temporary path
	defer func() {
		for temporary := range targets {
			_ = os.Remove(temporary) // fails if it was renamed
		}
	}()

	for _, path := range slices.Sorted(maps.Keys(contents)) {
		if err := os.MkdirAll(filepath.Dir(path), 0o777); err != nil {
			return err
		}
		target, err := linkTarget(path)
		if err != nil {
			return err
		}

		dir, _ := filepath.Split(target)
		temporary := dir + ".export-" + rand.Text() // apply skips hidden files
		targets[temporary] = target
		if err := writeReplacement(temporary, target, contents[path]); err != nil {
			return fmt.Errorf("cannot write %s: %w; no file was changed", path, cmp.Or(errors.Unwrap(err), err))
		}
	}

	for temporary, target := range targets {
		if err := os.Rename(temporary, target); err != nil {
			return fmt.Errorf("%w; the export is incomplete, so repeat it with another --dir", err)
		}
	}
	return nil
}

// linkTarget returns the path that a write to path reaches. Unlike filepath.EvalSymlinks, it needs no file there.
func linkTarget(path string) (string, error) {
	if _, err := os.Stat(path); err != nil && !errors.Is(err, fs.ErrNotExist) { // such as a loop
		return "", err
	}

	target, err := os.Readlink(path)
	if err != nil {
		return path, nil
	}
	if !filepath.IsAbs(target) {
		dir, _ := filepath.Split(path)
		target = dir + target // Join would resolve .. before links
	}
	return linkTarget(target)
}

// writeReplacement creates the file temporary. If target exists, the file gets the same permissions.
func writeReplacement(temporary, target string, content []byte) error {
	f, err := os.OpenFile(temporary, os.O_WRONLY|os.O_CREATE|os.O_EXCL, 0o666)
	if err != nil {
		return err
	}
	if old, err := os.Stat(target); err == nil {
		_ = f.Chmod(old.Mode().Perm()) // some file systems have no permissions
	}

	_, err = f.Write(content)
	return cmp.Or(err, f.Sync(), f.Close())
}
