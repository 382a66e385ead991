package clustertest

import (
	"bytes"
	"encoding/base64"

	"github.com/cockroachdb/pebble/v2/vfs"

	"github.com/omnisales/edgerelay/cluster/disktest"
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

// FilesWith returns the files below a path that reveal a text.
func FilesWith(fs vfs.FS, path, text string) []string {
	return disktest.Find(fs, path, func(content []byte) bool { return Reveals(content, text) })
}
