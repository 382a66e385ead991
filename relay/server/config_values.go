package server

import (
	"errors"
	"fmt"
	"log/slog"
	"math"
	"net/netip"
	"strconv"
	"strings"

	"github.com/omnisales/edgerelay/relay/webhooks/destination"
	"github.com/omnisales/edgerelay/relay/webhooks/retry"
)

// The types of flags that need more than kong's own. Kong calls their UnmarshalText, and names the flag in the error.

// logLevel is the least severe level that a node logs.
type logLevel struct{ slog.Level }

// UnmarshalText reads a level in any case.
func (l *logLevel) UnmarshalText(text []byte) error {
	if l.Level.UnmarshalText(text) != nil {
		return errors.New("must be debug, info, warn or error")
	}
	return nil
}

// byteSize is a number of bytes.
type byteSize int64

var byteUnits = []struct {
	name  string
	bytes int64
}{
	{"KiB", 1 << 10}, {"MiB", 1 << 20}, {"GiB", 1 << 30}, {"TiB", 1 << 40},
	{"KB", 1e3}, {"MB", 1e6}, {"GB", 1e9}, {"TB", 1e12},
}

// UnmarshalText reads a whole number of bytes, or of one of the byteUnits.
func (b *byteSize) UnmarshalText(text []byte) error {
	number, unit := string(text), int64(1)
	for _, u := range byteUnits {
		if n, ok := strings.CutSuffix(number, u.name); ok {
			number, unit = strings.TrimSpace(n), u.bytes
			break
		}
	}
	n, err := strconv.ParseInt(number, 10, 64)
	if err != nil || n < 0 || n > math.MaxInt64/unit {
		return fmt.Errorf("%q is not a size: use a whole number of bytes, or a unit such as 500GB or 64GiB", text)
	}
	*b = byteSize(n * unit)
	return nil
}

// networks are address ranges.
type networks struct{ ranges []netip.Prefix }

// UnmarshalText accepts what destination.ParseAllow accepts, or nothing.
func (n *networks) UnmarshalText(text []byte) (err error) {
	n.ranges = nil
	if len(text) > 0 {
		n.ranges, err = destination.ParseAllow(string(text))
	}
	return err
}

// retrySchedule is a flag with the name of a preset or the fields of a schedule.
type retrySchedule retry.Schedule

// UnmarshalText accepts what retry.Parse accepts.
func (s *retrySchedule) UnmarshalText(text []byte) error {
	parsed, err := retry.Parse(string(text))
	*s = retrySchedule(parsed)
	return err
}
