// Package logrepeat counts repeated warnings and errors instead of writing each one, so that a log stays readable in an
// outage.
package logrepeat

import (
	"context"
	"log/slog"
	"regexp"
	"strings"
	"sync"
	"time"
)

const (
	// burst is how often a line is written before it is counted. So a state that changes twice keeps all its lines.
	burst = 3
	// period is the time between two counts of a line. A line is forgotten after a period in which none was left out.
	period = time.Minute
	// maxLines bounds the memory. Further different lines are all written.
	maxLines = 1000
)

// Handler is a slog.Handler that leaves out repeated lines, and writes their number once per period.
type Handler struct {
	slog.Handler
	*counts
	scope string // the attributes and groups of this logger
}

// counts is shared by all loggers that derive from one Handler.
type counts struct {
	mu     sync.Mutex
	lines  map[string]*line
	closed bool
}

type line struct {
	to               slog.Handler
	last             slog.Record
	written, leftOut int
	timer            *time.Timer
}

// New returns a Handler that writes to another one. Close ends its timers.
func New(to slog.Handler) *Handler {
	return &Handler{Handler: to, counts: &counts{lines: map[string]*line{}}}
}

// WithAttrs implements slog.Handler.
func (h *Handler) WithAttrs(attrs []slog.Attr) slog.Handler {
	return &Handler{h.Handler.WithAttrs(attrs), h.counts, h.scope + slog.GroupValue(attrs...).String()}
}

// WithGroup implements slog.Handler.
func (h *Handler) WithGroup(name string) slog.Handler {
	return &Handler{h.Handler.WithGroup(name), h.counts, h.scope + name + "."}
}

// Handle implements slog.Handler.
func (h *Handler) Handle(ctx context.Context, r slog.Record) error {
	if r.Level >= slog.LevelWarn && h.leaveOut(r) {
		return nil
	}
	return h.Handler.Handle(ctx, r)
}

// varying matches ports and durations, which differ between repetitions of one error.
var varying = regexp.MustCompile(`:\d{4,5}\b|\b\d[\d.hm]* ?[mµn]?s\b`)

func (h *Handler) keyOf(r slog.Record) string {
	key := []string{h.scope, r.Level.String(), r.Message}
	for attr := range r.Attrs {
		key = append(key, varying.ReplaceAllString(attr.String(), ""))
	}
	return strings.Join(key, "\n")
}

// leaveOut counts a line, and reports whether it was written often enough.
func (h *Handler) leaveOut(r slog.Record) bool {
	key := h.keyOf(r)

	h.mu.Lock()
	defer h.mu.Unlock()

	l := h.lines[key]
	if l == nil {
		if h.closed || len(h.lines) == maxLines {
			return false
		}
		l = &line{to: h.Handler, timer: time.AfterFunc(period, func() { h.endPeriod(key) })}
		h.lines[key] = l
	}

	if l.written < burst {
		l.written++
		return false
	}
	l.leftOut++
	l.last = r.Clone()
	return true
}

func (c *counts) endPeriod(key string) {
	c.mu.Lock()
	defer c.mu.Unlock()

	if l := c.lines[key]; l != nil && l.leftOut > 0 {
		l.writeCount()
		l.timer.Reset(period)
	} else {
		delete(c.lines, key)
	}
}

// Close writes the remaining counts. Later lines are all written.
func (c *counts) Close() {
	c.mu.Lock()
	defer c.mu.Unlock()

	for _, l := range c.lines {
		l.timer.Stop()
		if l.leftOut > 0 {
			l.writeCount()
		}
	}
	clear(c.lines)
	c.closed = true
}

func (l *line) writeCount() {
	r := l.last
	r.Add("times", l.leftOut, "last_at", r.Time)
	r.Message = "repeated: " + r.Message
	r.Time = time.Now()

	_ = l.to.Handle(context.Background(), r) // as in slog.Logger, there is nowhere to report this error
	l.leftOut = 0
}
