// Package syncedfile writes files that survive a crash or a power cut.
package syncedfile

import (
	"errors"
	"io"
	"os"
	"path/filepath"
	"runtime"
)

// Write writes a file that only its owner can read. After a crash or power loss the file is either complete or
// unchanged.
func Write(path string, content []byte) error {
	return WriteWith(path, path+".new", func(to io.Writer) error {
		_, err := to.Write(content)
		return err
	})
}

// WriteWith does the same as Write with the content that write writes. Until it is complete, the file has the path
// temporary, which must be in the same directory.
func WriteWith(path, temporary string, write func(to io.Writer) error) error {
	f, err := os.OpenFile(temporary, os.O_CREATE|os.O_TRUNC|os.O_WRONLY, 0o600)
	if err != nil {
		return err
	}
	if err = write(f); err == nil {
		err = f.Sync()
	}
	if err = errors.Join(err, f.Close()); err != nil {
		return errors.Join(err, os.Remove(f.Name()))
	}
	if err := os.Rename(f.Name(), path); err != nil {
		return errors.Join(err, os.Remove(f.Name()))
	}
	return syncDir(filepath.Dir(path))
}

// syncDir writes a directory's entries to disk. Windows can't do that.
func syncDir(path string) error {
	if runtime.GOOS == "windows" {
		return nil
	}
	dir, err := os.Open(path)
	if err != nil {
		return err
	}
	defer dir.Close()
	return dir.Sync()
}
