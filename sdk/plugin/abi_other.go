//go:build !wasip1

package plugin

import (
	"crypto/hmac"
	"crypto/sha256"
	"time"
)

// These functions replace the host. They exist for go vet, editors and unit tests of plugins.

func config(string) ([]byte, bool)    { return nil, false }
func meta(string) ([]byte, bool)      { return nil, false }
func headerGet(string) ([]byte, bool) { return nil, false }
func headerSet(_, _ string) int32     { return -1 }
func log(Level, string)               {}
func outputRaw(_, _ string) int32     { return 0 }
func methodSet(string) int32          { return 0 }
func pathSet(string) int32            { return 0 }
func attemptAt() int64                { return time.Now().UnixMilli() }

func hash(data []byte) []byte {
	sum := sha256.Sum256(data)
	return sum[:]
}

func mac(key, data []byte) []byte {
	h := hmac.New(sha256.New, key)
	h.Write(data)
	return h.Sum(nil)
}
