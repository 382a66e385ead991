package render

import "testing"

// Attempts store the hash, so another result would hide the bodies of all of them.
func TestHashIsTheSameInAllReleases(t *testing.T) {
	r := Request{"PUT", "/7", [][2]string{{"X-Key", "secret"}, {"Content-Type", "text/xml"}}, []byte("<a/>")}
	if got := r.Hash(); got != 0xcaa5bbe927457fd1 {
		t.Errorf("got %#x", got)
	}
}
