package routetest_test

import (
	"fmt"
	"strings"
	"testing"

	"github.com/omnisales/edgerelay/cluster/longtest"
	"github.com/omnisales/edgerelay/relay/server/servertest"
)

func noteOf(size int) string { return `{"note":"` + strings.Repeat("x", size) + `"}` }

func TestLimitsOfAScriptGrowWithTheEvent(t *testing.T) {
	longtest.Skip(t)

	servertest.Run(t, func(t *testing.T) {
		n := servertest.Start(t, "--plugin-fuel", "50000000")
		run := func(code string, size int) map[string]any {
			source := "export default function transform(event, ctx) { if (event.data.note) " + code + " }"
			body := fmt.Sprintf(`{"source":%q,"event":"order.created","data":%s}`, source, noteOf(size))
			return n.Must(t, 200, "POST", "/api/plugins/test", body).Object(t)
		}

		for size, want := range map[int]int{100: 50, 512 << 10: 200} {
			if millions := int(run("for (;;);", size)["fuel"].(float64) / 1e6); millions != want {
				t.Errorf("an event of %d bytes got %d million units of fuel, want %d", size, millions, want)
			}
		}

		const longOutput = "return ctx.raw('text/plain', 'x'.repeat(200000))"
		for size, want := range map[int]string{100: "error", 49_000: "error", 50_000: "output"} {
			if result := run(longOutput, size); result["decision"] != want {
				t.Errorf("an event of %d bytes: %v %v, want %s", size, result["decision"], result["reason"], want)
			}
		}
	})
}

func TestEscapesDoNotCountTowardsTheSizeOfAnEvent(t *testing.T) {
	servertest.Run(t, func(t *testing.T) {
		n := servertest.Start(t, "--max-event-bytes", "200000")
		event := func(letters int) string {
			return `{"event":"order.created","data":{"note":"` + strings.Repeat(`\u0416`, letters) + `"}}`
		}

		n.Must(t, 202, "POST", "/api/events", event(99_000))
		for _, letters := range []int{101_000, 200_000} {
			message := n.Must(t, 413, "POST", "/api/events", event(letters)).Body.Error.Message
			if !strings.Contains(message, " 200000") || !strings.Contains(message, "--max-event-bytes") {
				t.Errorf("%d letters: %s", letters, message)
			}
		}
	})
}

func TestAFewSamplesMayBeLarge(t *testing.T) {
	longtest.Skip(t)

	servertest.Run(t, func(t *testing.T) {
		n := servertest.Start(t)
		large := `{"sample":` + noteOf(1_000_000) + `}`
		for i := range 8 {
			n.Must(t, 200, "PUT", fmt.Sprint("/api/event-types/large.n", i), large)
		}

		n.Must(t, 400, "PUT", "/api/event-types/one.more", large)
		n.Must(t, 200, "PUT", "/api/event-types/one.more", `{"sample":`+noteOf(60_000)+`}`)
		n.Must(t, 200, "PUT", "/api/event-types/large.n0", large)
	})
}
