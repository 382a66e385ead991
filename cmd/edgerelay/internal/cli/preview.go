package cli

import (
	"cmp"
	"fmt"
	"io"
	"maps"
	"slices"
	"strings"

	"github.com/omnisales/edgerelay/sdk/client"
)

// previewWords turns the kind of a difference, or an outcome, into text.
var previewWords = strings.NewReplacer("_", " ", "dropped", "skipped")

// PrintPreview prints the counts of a preview and its differences.
func (s *Session) PrintPreview(w io.Writer, p *client.Preview) {
	line := func(format string, values ...any) { fmt.Fprintln(w, StripControl(fmt.Sprintf(format, values...))) }
	line("preview for %s, %d %s: %d same, %d changed, %d newly skipped, %d newly delivered, %d newly failing%s",
		p.WebhookName, p.Events, Plural(p.Events, "event", "events"), p.Same, p.Changed, p.NewlyDropped, p.NewlyDelivered,
		p.NewlyFailing, Unless(p.Skipped == 0, fmt.Sprintf(", %d not compared because their data is not stored", p.Skipped)))
	if p.TimedOut {
		line("  The time ran out, so older events were left out.")
	}
	byKind := func(a, b client.Difference) int { return cmp.Compare(a.Kind, b.Kind) }
	for _, d := range slices.SortedStableFunc(slices.Values(p.Differences), byKind) {
		line("  %s: %s (%s)", previewWords.Replace(d.Kind), d.EventID, d.Event)
		for _, text := range differenceLines(d.Before, d.After, s.ShowsValues) {
			line("    %s", text)
		}
	}

	if len(p.Differences) > 0 && !s.ShowsValues {
		s.NoteHidden()
	}
}

// NewFailures returns a sentence about the events that only the new version fails on, or "".
func NewFailures(previews ...client.Preview) string {
	deliveries := 0
	for _, p := range previews {
		deliveries += p.NewlyFailing
	}
	return Unless(deliveries == 0, fmt.Sprintf("the new version newly fails in %d %s of the preview",
		deliveries, Plural(deliveries, "delivery", "deliveries")))
}

// minCompared is how many deliveries --strict needs from a preview that ran out of time. It does not need all, because
// the time is never enough for a plugin with many webhooks.
const minCompared = 1000

// StrictReason returns why --strict refuses a change, or "". leftOut is the number of webhooks without a preview.
func StrictReason(leftOut int, previews ...client.Preview) string {
	deliveries, timedOut := 0, leftOut > 0
	for _, p := range previews {
		deliveries, timedOut = deliveries+p.Events, timedOut || p.TimedOut
	}
	tooFew := Unless(!timedOut || deliveries >= minCompared, fmt.Sprintf("the preview ran out of time after %d of "+
		"%d deliveries; make the plugin faster, or leave out --strict", deliveries, minCompared))
	return cmp.Or(NewFailures(previews...), tooFew)
}

// differenceLines describes how two outcomes differ. It leaves out the values of headers.
func differenceLines(before, after client.PreviewOutcome, showValues bool) (lines []string) {
	add := func(was, is string) {
		if was != is {
			lines = append(lines, "- "+was, "+ "+is)
		}
	}
	addValues := func(part, was, is string) {
		if showValues {
			add(was, is)
		} else if was != is {
			lines = append(lines, "the "+part+" differs")
		}
	}
	summary := func(o client.PreviewOutcome) string {
		return previewWords.Replace(o.Outcome) + Unless(o.Reason == "" || !showValues, ": "+o.Reason)
	}

	add(summary(before), summary(after))
	a, b := before.Request, after.Request
	if a == nil || b == nil {
		return lines
	}

	addValues("method or URL", a.Method+" "+a.URL, b.Method+" "+b.URL)
	addValues("content type", "Content-Type: "+a.Headers["Content-Type"], "Content-Type: "+b.Headers["Content-Type"])
	all := maps.Clone(a.Headers)
	maps.Copy(all, b.Headers)
	maps.DeleteFunc(all, func(name, _ string) bool { return name == "Content-Type" || a.Headers[name] == b.Headers[name] })
	if len(all) > 0 {
		lines = append(lines, "headers differ: "+strings.Join(slices.Sorted(maps.Keys(all)), ", "))
	}

	was, is := Excerpts([]rune(a.Body), []rune(b.Body))
	addValues("body", was, is)
	if lines == nil {
		return []string{"a masked part of the URL or of a header differs"}
	}
	return lines
}

// Excerpts returns the parts of two texts around their first difference.
func Excerpts(a, b []rune) (string, string) {
	const before, length = 30, 100
	same := 0
	for same < min(len(a), len(b)) && a[same] == b[same] {
		same++
	}
	from := max(0, same-before)
	cut := func(text []rune) string {
		to := min(len(text), from+length)
		return Unless(from == 0, "…") + string(text[from:to]) + Unless(to == len(text), "…")
	}
	return cut(a), cut(b)
}
