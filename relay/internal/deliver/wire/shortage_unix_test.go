//go:build unix

package wire

import (
	"context"
	"net/netip"
	"syscall"
	"testing"
	"time"
)

// Every connection that an attempt needs waits while the process has no free file descriptor.
func TestAttemptWaitsForAFileDescriptor(t *testing.T) {
	var limit syscall.Rlimit
	if err := syscall.Getrlimit(syscall.RLIMIT_NOFILE, &limit); err != nil {
		t.Fatal(err)
	}
	client := New(Options{})
	defer client.Close()
	for name, connect := range map[string]func(ctx context.Context){
		"to the receiver": func(ctx context.Context) { client.dialAddr(ctx, netip.MustParseAddr("127.0.0.1"), "9") },
		"to the proxy":    func(ctx context.Context) { _, _ = (&Proxy{addr: "127.0.0.1:9"}).dial(ctx, dial, "") },
		"to name servers": func(ctx context.Context) { _, _ = NewTTLResolver().Dial(ctx, "udp", "127.0.0.1:9") },
	} {
		run(t, name, func(t *testing.T) {
			began := time.Now()
			ctx, cancel := context.WithTimeout(t.Context(), time.Minute)
			defer cancel()
			if err := syscall.Setrlimit(syscall.RLIMIT_NOFILE, &syscall.Rlimit{Max: limit.Max}); err != nil {
				t.Fatal(err)
			}
			connect(ctx)
			if err := syscall.Setrlimit(syscall.RLIMIT_NOFILE, &limit); err != nil {
				t.Fatal(err)
			}
			if took := time.Since(began); took != time.Minute {
				t.Errorf("gave up after %v", took)
			}
		})
	}
}
