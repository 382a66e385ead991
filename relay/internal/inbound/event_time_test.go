package inbound

import (
	"fmt"
	"math/rand/v2"
	"strconv"
	"strings"
	"testing"
	"time"

	"github.com/omnisales/edgerelay/cluster/testseed"
	"github.com/omnisales/edgerelay/relay"
)

// sentAt is 2025-01-16T10:30:00Z.
const sentAt = 1_737_023_400

func TestShopsGiveTheirTime(t *testing.T) {
	const otherTime = `{"updated_at":"2024-01-01T00:00:00Z"}`

	for _, c := range []struct {
		provider, header, body string
		want                   int64
	}{
		{"shopify", "x-shopify-triggered-at", otherTime, sentAt},
		{"shopify", "shopify-triggered-at", `{"id":1}`, sentAt},
		{"shopify", "x-other", otherTime, 0},
		{"woocommerce", "", `{"date_modified":"2025-01-16T11:30","date_modified_gmt":"2025-01-16T10:30:00"}`, sentAt},
		{"woocommerce", "", `{"date_modified_gmt":null,"images":[{"date_modified_gmt":"2025-01-16T10:30:00"}]}`, 0},
		{"woocommerce", "", `{"id":1}`, 0},
		{"stripe", "", `{"data":{"object":{"created":1600000000}},"created":1737023400}`, sentAt},
		{"stripe", "", `{"object":"v2.core.event","created":"2025-01-16T10:30:00.123Z"}`, sentAt},
		{"github", "x-shopify-triggered-at", `{"created":1737023400}`, 0},
	} {
		e := eventOf(t, relay.Inbound{Provider: c.provider}, c.body, header{c.header: "2025-01-16T10:30:00.987654321Z"})
		if e.CreatedAt != c.want {
			t.Errorf("%+v has the time %d", c, e.CreatedAt)
		}
	}
}

func TestExpressionReplacesTheShopsTimeAlsoIfItFails(t *testing.T) {
	in := relay.Inbound{Provider: "stripe", EventTime: "body.at"}
	for body, want := range map[string]int64{
		`{"created":1600000000,"at":1737023400}`: sentAt,
		`{"created":1600000000}`:                 0,
	} {
		if e := eventOf(t, in, body, header{}); e.CreatedAt != want {
			t.Errorf("%s has the time %d, want %d", body, e.CreatedAt, want)
		}
	}
}

// timedEndpoint has an expression for the time, and ids, so that there are no other warnings.
func timedEndpoint(t testing.TB, expression string) *Endpoint {
	return endpointWith(t, longToken, relay.Inbound{Provider: Custom, EventID: `"1"`, EventTime: expression})
}

func TestUnusableTimeLeavesTheEventWithAWarning(t *testing.T) {
	ahead := func(d time.Duration) string { return strconv.FormatInt(now.Add(d).Unix(), 10) }

	for _, c := range []struct {
		expression, value, warning string
		want                       int64
	}{
		{"timestamp(body.at)", `"2025-01-16T11:30:00.5+01:00"`, "", sentAt},
		{"body.at", `1737023400.75`, "", sentAt},
		{"body.at", `1.7370234e12`, "", sentAt},
		{"body.at", `" 2025-01-16 10:30 "`, "", sentAt},
		{"body.at", ahead(tolerance), "", now.Add(tolerance).Unix()},
		{"body.at", `null`, "", 0},
		{"body.at", `""`, "", 0},
		{"null", `1737023400`, "", 0},
		{"body.other", `1737023400`, "the request has no other", 0},
		{"body.at", `true`, "type bool", 0},
		{"body.at", `"yesterday"`, "not a date with a time", 0},
		{"body.at", `"2025-01-16"`, "not a date with a time", 0},
		{"body.at", `"1737023400.x"`, "not a date with a time", 0},
		{"body.at", `"0000-00-00 00:00:00"`, "not a date with a time", 0},
		{"body.at", ahead(tolerance + time.Second), "ahead", 0},
		{"body.at", `"9999-12-31T23:59:59Z"`, "ahead", 0},
		{"body.at", `20250116103000`, "ahead", 0},
		{"body.at", `0`, "before 1990", 0},
		{"body.at", `"-9223372036854775808"`, "before 1990", 0},
		{"body.at", `20250116`, "before 1990", 0},
		{"body.at", `"0001-01-01T00:00:00Z"`, "before 1990", 0},
	} {
		call := callTo(t, timedEndpoint(t, c.expression), "POST", "", `{"at":`+c.value+`}`, header{})
		events := call.WithoutPlugin().Events
		warnings := strings.Join(call.Warnings, "\n")

		if len(events) != 1 || events[0].CreatedAt != c.want {
			t.Errorf("%+v has the time %d, and %d events", c, call.Usual.CreatedAt, len(events))
		}
		if !strings.Contains(warnings, c.warning) || (warnings == "") != (c.warning == "") {
			t.Errorf("%+v has the warnings %q", c, warnings)
		}
	}
}

// An id that an older release has ignored must stay ignored, or a repeat would not be recognized.
func TestOnlyTheTimeMayBeATimestamp(t *testing.T) {
	in := relay.Inbound{Provider: Custom, EventID: "timestamp(body.at)"}
	if e := eventOf(t, in, `{"at":"2025-01-16T10:30:00Z"}`, header{}); e.ID != "" {
		t.Errorf("the event has the id %s", e.ID)
	}
}

func TestAllSpellingsOfATimeGiveTheSameSecond(t *testing.T) {
	random := rand.New(rand.NewPCG(testseed.New(t), 0))
	e := timedEndpoint(t, "body.at")
	earliest := time.Date(earliestYear, 1, 2, 0, 0, 0, 0, time.UTC)

	for range 300 {
		at := earliest.Add(time.Duration(random.Int64N(int64(now.Sub(earliest)))))
		local := at.In(time.FixedZone("", (random.IntN(105)-48)*15*60))

		values := []string{fmt.Sprintf("%d.%03d", at.Unix(), at.Nanosecond()/1e6)}
		for _, n := range []int64{at.Unix(), at.UnixMilli(), at.UnixMicro(), at.UnixNano()} {
			values = append(values, fmt.Sprint(n), fmt.Sprintf(`"%d"`, n))
		}
		for _, layout := range []string{time.RFC3339, time.RFC3339Nano, "2006-01-02 15:04:05 -0700"} {
			values = append(values, strconv.Quote(local.Format(layout)))
		}
		for _, layout := range []string{time.DateTime, "2006-01-02T15:04:05", "2006-01-02T15:04:05.000000"} {
			values = append(values, strconv.Quote(at.Format(layout)))
		}

		for _, value := range values {
			if got := callTo(t, e, "POST", "", `{"at":`+value+`}`, header{}).Usual.CreatedAt; got != at.Unix() {
				t.Fatalf("%s has the time %d, want %d", value, got, at.Unix())
			}
		}
	}
}

func FuzzEventTime(f *testing.F) {
	for _, text := range []string{"1737023400123", "2025-01-16 10:30:00", "9223372036854775807", "-1.5"} {
		f.Add(text)
	}

	e := timedEndpoint(f, `headers["x-at"]`)
	f.Fuzz(func(t *testing.T, text string) {
		call := callTo(t, e, "POST", "", `{}`, header{"x-at": text})
		at := time.Unix(call.WithoutPlugin().Events[0].CreatedAt, 0)

		isPlausible := at.Year() >= earliestYear-1 && !at.After(now.Add(tolerance))
		isExplained := at.Unix() == 0 && (text == "" || len(call.Warnings) == 1)
		if !isPlausible && !isExplained {
			t.Errorf("%q has the time %v, and the warnings %q", text, at, call.Warnings)
		}
	})
}

func TestFractionOfATimeIsKept(t *testing.T) {
	e := timedEndpoint(t, "body.at")
	for _, value := range []string{`"1999-05-01T10:00:00.25Z"`, `925552800.25`, `925552800250`, `"925552800250000000"`} {
		if got := callTo(t, e, "POST", "", `{"at":`+value+`}`, header{}).Usual; got.CreatedMicros != 250_000 {
			t.Errorf("%s has %d µs", value, got.CreatedMicros)
		}
	}
}

func TestKeptRequestWithoutATimeCountsFromItsArrival(t *testing.T) {
	call := callTo(t, timedEndpoint(t, "body.at"), "POST", "", `{}`, header{})
	call.receivedAt = time.Unix(sentAt, 250e6)

	if head := call.keptHead(); head.CreatedAt != sentAt || head.Micros != 250_000 {
		t.Errorf("it has the time %d and %d µs", head.CreatedAt, head.Micros)
	}
}
