package wire

import (
	"context"
	"errors"
	"net"
	"syscall"
	"testing"
	"time"
)

func TestDialIsRetriedDuringAShortage(t *testing.T) {
	const most = 21 // number of dials until the attempt's deadline
	for name, c := range map[string]struct {
		err      syscall.Errno
		noSource bool
		over     time.Duration // when the shortage ends
		dials    int
		want     error
	}{
		"none":                 {syscall.EADDRNOTAVAIL, false, 0, 1, nil},
		"ports":                {syscall.EADDRNOTAVAIL, false, 4 * shortagePause, 5, nil},
		"ports, for long":      {syscall.EADDRNOTAVAIL, false, time.Hour, most, syscall.EADDRNOTAVAIL},
		"no IPv6":              {syscall.EADDRNOTAVAIL, true, time.Hour, 1, syscall.EADDRNOTAVAIL},
		"files of the process": {syscall.EMFILE, false, 4 * shortagePause, 5, nil},
		"files of the system":  {syscall.ENFILE, false, 4 * shortagePause, 5, nil},
		"buffers":              {syscall.ENOBUFS, false, 4 * shortagePause, 5, nil},
		"memory":               {syscall.ENOMEM, false, 4 * shortagePause, 5, nil},
		"nothing listens":      {syscall.ECONNREFUSED, false, time.Hour, 1, syscall.ECONNREFUSED},
	} {
		run(t, name, func(t *testing.T) {
			began, dials := time.Now(), 0
			ctx, cancel := context.WithTimeout(t.Context(), (most-1)*shortagePause+shortagePause/2)
			defer cancel()
			connected, other := net.Pipe()
			defer other.Close()
			_, err := retryShortage(func(_ context.Context, network, _ string) (net.Conn, error) {
				if network == "tcp" {
					dials++
				}
				if network == "tcp" && time.Since(began) < c.over || c.noSource {
					return nil, &net.OpError{Op: "dial", Addr: &net.TCPAddr{IP: net.IPv6loopback, Port: 80}, Err: c.err}
				}
				return connected, nil
			})(ctx, "tcp", "[::1]:80")
			if !errors.Is(err, c.want) || dials != c.dials {
				t.Errorf("%d dials, %v", dials, err)
			}
		})
	}
}
