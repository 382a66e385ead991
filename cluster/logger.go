package cluster

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"log/slog"
	"slices"
	"strings"

	"github.com/hashicorp/go-hclog"
	"github.com/hashicorp/raft"
)

// raftLogger returns a logger for raft that writes warnings and errors to the node's log.
func raftLogger(to *slog.Logger, g GroupID) hclog.Logger {
	return hclog.New(&hclog.LoggerOptions{
		Name: "raft", Level: hclog.Warn, DisableTime: true, Output: lineWriter{to.With("group", g)},
		Exclude: func(_ hclog.Level, message string, args ...any) bool {
			return slices.ContainsFunc(args, isExpectedError) ||
				slices.ContainsFunc(suppressed, func(p string) bool { return strings.HasPrefix(message, p) })
		},
	})
}

// isExpectedError reports whether an argument of a log line is an error of normal operation.
func isExpectedError(arg any) bool {
	err, _ := arg.(error)
	return errors.Is(err, raft.ErrLogNotFound) || errors.Is(err, errReceiverBusy) ||
		errors.Is(err, errSnapshotOutdated) || errors.Is(err, errReceiverGone)
}

// suppressed lists the prefixes of raft's log lines that are not written, because they describe normal operation or are
// reported elsewhere:
//
//   - Every group starts with an election. A new replica starts none, because it does not know any members yet.
//   - To find where a follower's log equals its own, a leader goes back entry by entry. In a new replica it finds none.
//     If its own log no longer has an entry, it sends a snapshot.
//   - The mesh reports an unreachable node once; raft would repeat it for every group.
//   - Without a majority, each group repeats its election every second. The node itself reports that it waits for one.
//   - After a handover, the previous leader may learn of the new term from a follower.
var suppressed = []string{
	"heartbeat timeout reached", "Election timeout reached", "no known peers, aborting election", "failed to heartbeat to", "failed to appendEntries to", "failed to pipeline appendEntries", "failed to make requestVote RPC", "failed to contact",
	"rejecting pre-vote request since we have a leader", "appendEntries rejected, sending older logs", "previous log term mis-match", "failed to get previous log",
	"peer has newer term",
}

// lineWriter logs each line that hclog writes, at the line's level.
type lineWriter struct{ to *slog.Logger }

func (w lineWriter) Write(p []byte) (int, error) {
	line := bytes.TrimSpace(p)
	level := slog.LevelWarn
	if rest, ok := bytes.CutPrefix(line, []byte("[ERROR]")); ok {
		level, line = slog.LevelError, rest
	} else if rest, ok := bytes.CutPrefix(line, []byte("[WARN]")); ok {
		line = rest
	}
	w.to.Log(context.Background(), level, "raft", "detail", string(bytes.TrimSpace(line)))
	return len(p), nil
}

// pebbleLogger drops Pebble's informational messages.
type pebbleLogger struct {
	to    *slog.Logger
	fatal func(error) // see Options.Fatal
}

func (l pebbleLogger) Infof(string, ...any) {}

func (l pebbleLogger) Errorf(format string, args ...any) {
	l.to.Error("database", "detail", fmt.Sprintf(format, args...))
}

func (l pebbleLogger) Fatalf(format string, args ...any) {
	l.fatal(fmt.Errorf("database: "+format, args...))
	panic(fmt.Sprintf(format, args...)) // Pebble expects Fatalf not to return
}
