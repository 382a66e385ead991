package metastate

import (
	"context"

	"github.com/omnisales/edgerelay/relay"
)

// A command that replaces an object has the version that it was made from. Deletions and uploads have the field
// IfVersion instead, which is 0 unless the user has asked for the check.

type ifVersionKey struct{}

// WithIfVersion returns the context of a deletion or upload that is refused unless its object has a version.
func WithIfVersion(ctx context.Context, version uint64) context.Context {
	return context.WithValue(ctx, ifVersionKey{}, version)
}

// IfVersion returns the version of WithIfVersion, or 0.
func IfVersion(ctx context.Context) uint64 {
	version, _ := ctx.Value(ifVersionKey{}).(uint64)
	return version
}

// outdated returns the error for a command that was made from another version of its object.
func outdated(message string) *relay.Error {
	return &relay.Error{Code: relay.CodeConflict, Reason: relay.ReasonOutdated, Message: message}
}

// IsOutdated reports whether a command was refused because its object has another version.
func IsOutdated(err error) bool {
	e, ok := relay.AsError(err)
	return ok && e.Code == relay.CodeConflict && e.Reason == relay.ReasonOutdated
}

func checkVersion(ifVersion, stored uint64) error {
	if ifVersion == 0 || ifVersion == stored {
		return nil
	}
	return outdated("someone else changed the object at the same time")
}

// checkNewestVersion is checkVersion for the newest version of a plugin.
func checkNewestVersion(ifVersion uint64, ascending []*relay.Plugin) error {
	if len(ascending) == 0 {
		return checkVersion(ifVersion, 0)
	}
	return checkVersion(ifVersion, uint64(ascending[len(ascending)-1].Version))
}
