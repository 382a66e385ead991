package child

import (
	"io"
	"net"
	"testing"
	"testing/synctest"
	"time"
)

func TestWritesInARowAreDelayedOnlyOnce(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		sender, src := net.Pipe()
		dst, receiver := net.Pipe()
		go copyDelayed(dst, src, time.Millisecond)

		began := time.Now()
		for _, word := range []string{"one ", "two ", "three"} {
			if _, err := io.WriteString(sender, word); err != nil {
				t.Fatal(err)
			}
		}
		sender.Close()

		got, err := io.ReadAll(receiver)
		if took := time.Since(began); err != nil || string(got) != "one two three" || took != time.Millisecond {
			t.Errorf("got %q after %v: %v", got, took, err)
		}
	})
}
