package clustertest

import (
	"bytes"
	"encoding/base64"
	"io"

	"github.com/cockroachdb/pebble/v2/vfs"
)

// Reveals reports whether content has a text of at least 16 bytes, as it is or as a part of Base64.
func Reveals(content []byte, text string) bool {
	for skip := range 3 {
		part := []byte(text[skip:])
		if bytes.Contains(content, base64.StdEncoding.AppendEncode(nil, part[:len(part)/3*3])) {
			return true
		}
	}
	return bytes.Contains(content, []byte(text))
}

// FilesWith returns the files below a path that reveal a text. The text should be random, so that compression does not
// hide it. Files that are deleted in the meantime are skipped.
func FilesWith(fs vfs.FS, path, text string) (found []string) {
	info, err := fs.Stat(path)
	if err != nil || fs.PathBase(path) == "ballast" {
		return nil
	}
	if info.IsDir() {
		names, _ := fs.List(path)
		for _, name := range names {
			found = append(found, FilesWith(fs, fs.PathJoin(path, name), text)...)
		}
		return found
	}
	f, err := fs.Open(path)
	if err != nil {
		return nil
	}
	defer f.Close()
	if content, _ := io.ReadAll(f); Reveals(content, text) {
		return []string{path}
	}
	return nil
}
