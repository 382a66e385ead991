package api

import (
	"bytes"
	"sync"

	"github.com/klauspost/compress/gzip"
)

// gzipWriters has unused writers, by their level.
var gzipWriters [gzip.BestCompression + 1]sync.Pool

// gzipped returns body compressed. fasthttp's function for this hands the work to goroutines that all servers of the
// process share, which tests in virtual time can't use.
func gzipped(body []byte, level int) []byte {
	var out bytes.Buffer
	w, ok := gzipWriters[level].Get().(*gzip.Writer)
	if !ok {
		w, _ = gzip.NewWriterLevel(nil, level) // the level is valid
	}
	w.Reset(&out)
	_, _ = w.Write(body) // a buffer takes everything
	_ = w.Close()
	gzipWriters[level].Put(w)
	return out.Bytes()
}
