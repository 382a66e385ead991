// Package disktest lets tests search the files of a node for data, also where it is compressed or deleted.
package disktest

import (
	"bytes"
	"io"
	"path/filepath"
	"strconv"
	"strings"

	"github.com/cockroachdb/pebble/v2"
	"github.com/cockroachdb/pebble/v2/batchrepr"
	"github.com/cockroachdb/pebble/v2/record"
	"github.com/cockroachdb/pebble/v2/sstable"
	"github.com/cockroachdb/pebble/v2/vfs"
	"github.com/klauspost/compress/s2"
	"github.com/klauspost/compress/zstd"

	"github.com/omnisales/edgerelay/cluster/codec"
)

// FilesWith returns the files below a path that contain a text.
func FilesWith(fs vfs.FS, path, text string) []string {
	return Find(fs, path, func(content []byte) bool { return bytes.Contains(content, []byte(text)) })
}

// Find returns the files below a path whose bytes or decoded rows match. The rows include old versions and the keys of
// deletions. A file that is being written or deleted may not be decoded, so a test must show that it finds the data
// while the data exists.
func Find(fs vfs.FS, path string, match func(content []byte) bool) (found []string) {
	info, err := fs.Stat(path)
	if err != nil || fs.PathBase(path) == "ballast" {
		return nil
	}
	if info.IsDir() {
		names, _ := fs.List(path)
		for _, name := range names {
			found = append(found, Find(fs, fs.PathJoin(path, name), match)...)
		}
		return found
	}

	f, err := fs.Open(path)
	if err != nil {
		return nil
	}
	defer f.Close()
	content, _ := io.ReadAll(f)

	var rows []byte
	switch filepath.Ext(path) {
	case ".sst":
		rows = tableRows(content)
	case ".log":
		number, _ := strconv.ParseUint(strings.TrimSuffix(fs.PathBase(path), ".log"), 10, 64)
		rows = logRows(openLog(record.NewReader, content, number))
	}
	if match(content) || match(rows) || match(Unpacked(content)) || match(Unpacked(rows)) {
		return []string{path}
	}
	return nil
}

// frameStart is the magic number of zstd.
const frameStart = "\x28\xb5\x2f\xfd"

var frames, _ = zstd.NewReader(nil, zstd.WithDecoderMaxMemory(64<<20)) // it fails only for invalid options

// Unpacked returns the data of all zstd frames within some bytes. Rows, entries and backups have such frames.
func Unpacked(content []byte) (data []byte) {
	for {
		start := bytes.Index(content, []byte(frameStart))
		if start < 0 {
			return data
		}

		frame, _ := frames.DecodeAll(content[start:], nil) // the error is about the bytes after the frame
		data = append(data, frame...)
		content = content[start+len(frameStart):]
	}
}

func tableRows(content []byte) (rows []byte) {
	// Rows are not merged here, but the reader must know the name of the table's merger.
	mergers := sstable.Mergers{"edgerelay.counters.v1": pebble.DefaultMerger}
	table, err := sstable.NewMemReader(content, sstable.ReaderOptions{Mergers: mergers})
	if err != nil {
		return nil
	}
	defer table.Close()

	it, err := table.NewIter(sstable.NoTransforms, nil, nil, sstable.AssertNoBlobHandles)
	if err != nil {
		return nil
	}
	defer it.Close()

	for row := it.First(); row != nil; row = it.Next() {
		value, _, _ := row.Value(nil)
		rows = appendRow(rows, row.K.UserKey, value)
	}
	return rows
}

// openLog is generic because Pebble doesn't export the type of a file's number.
func openLog[N ~uint64](open func(io.Reader, N) *record.Reader, content []byte, number uint64) *record.Reader {
	return open(bytes.NewReader(content), N(number))
}

func logRows(log *record.Reader) (rows []byte) {
	for {
		next, err := log.Next()
		if err != nil {
			return rows
		}

		encoded, _ := io.ReadAll(next)
		for batch := batchrepr.Read(encoded); ; {
			_, key, value, ok, _ := batch.Next()
			if !ok {
				break
			}
			rows = appendRow(rows, key, value)
		}
	}
}

// appendRow appends a key and its value. If the value is a compressed raft entry, it also appends the entry's data.
func appendRow(rows, key, value []byte) []byte {
	const compressedVersion, checksumBytes, maxEntryBytes = 2, 4, 4 << 20

	rows = append(append(rows, key...), value...)
	if len(value) < 2+checksumBytes || value[0] != compressedVersion {
		return rows
	}

	entry := codec.NewReader(value[2 : len(value)-checksumBytes])
	entry.Uint()  // term
	entry.Sint()  // time
	entry.Bytes() // extensions
	if size, err := s2.DecodedLen(entry.Rest()); err != nil || size > maxEntryBytes {
		return rows
	}
	data, _ := s2.Decode(nil, entry.Rest())
	return append(rows, data...)
}
