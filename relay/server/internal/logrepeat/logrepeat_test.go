package logrepeat

import (
	"fmt"
	"log/slog"
	"slices"
	"strings"
	"testing"
	"testing/synctest"
	"time"
)

// logOf returns the log of a program that runs in virtual time.
func logOf(t *testing.T, program func(*slog.Logger)) string {
	var text strings.Builder
	synctest.Test(t, func(*testing.T) {
		h := New(slog.NewTextHandler(&text, nil))
		defer h.Close()
		program(slog.New(h))
	})
	return text.String()
}

func TestRepeatedLineIsCountedEachMinuteAndAtTheEnd(t *testing.T) {
	got := logOf(t, func(log *slog.Logger) {
		for i := range 20 {
			log.Warn("failed", "error", fmt.Sprintf("127.0.0.1:%d is silent for %d.5s", 40_000+i, i))
			<-time.After(7 * time.Second)
		}
	})

	lines := strings.Split(strings.TrimSpace(got), "\n")
	want := []string{"msg=failed", "msg=failed", "msg=failed", "times=6 ", "times=9 ", "times=2 "}
	if !slices.EqualFunc(lines, want, strings.Contains) || strings.Count(got, "level=WARN") != len(want) {
		t.Errorf("logged:\n%s", got)
	}
}

func TestLineIsWrittenAgainAfterAQuietPeriod(t *testing.T) {
	got := logOf(t, func(log *slog.Logger) {
		for range 2 {
			for range burst + 5 {
				log.Error("failed")
			}
			<-time.After(3 * period)
		}
	})

	if strings.Count(got, "msg=failed") != 2*burst || strings.Count(got, "times=5 ") != 2 {
		t.Errorf("logged:\n%s", got)
	}
}

func TestDifferentLinesAndInformationAreAllWritten(t *testing.T) {
	got := logOf(t, func(log *slog.Logger) {
		for i := range maxLines {
			log.Warn("failed", "partition", i)
			log.With("group", i).Warn("failed")
			log.WithGroup(fmt.Sprint("g", i)).Warn("failed", "error", "timeout")
			log.Info("connected")
		}
	})

	if n := strings.Count(got, "\n"); n != 4*maxLines {
		t.Errorf("logged %d lines of %d", n, 4*maxLines)
	}
}
