package commandtest_test

import (
	"strings"
	"testing"

	"github.com/omnisales/edgerelay/cmd/edgerelay/internal/cli/clitest"
	"github.com/omnisales/edgerelay/relay/server/servertest"
	"github.com/omnisales/edgerelay/sdk/client"
)

const requestProbe = "../../../../testdata/plugins/request_probe.wasm"

func TestFileAndVersionShowTheSameRequest(t *testing.T) {
	t.Parallel()
	n := servertest.Start(t)
	n.Pushed(t, "request_probe", "request_probe")
	steps := func(steps string) []string {
		return []string{"--plugin-config", `{"do":"request","code":1,"steps":[` + steps + `]}`}
	}
	w := n.Subscribe(t, "http://127.0.0.1:1/in?k=1", `,"method":"PATCH",
		"plugins":[{"name":"request_probe@1","config":{"do":"request","steps":[["path_set","/a?b"]]}}]`)
	for want, args := range map[string][]string{
		"request  PUT https://receiver.example/webhook/a%20b?v=2\ntype     text/xml\noutput, raw, 12 bytes\n<a>\n\tü</a>\n\n": steps(
			`["method_set","put"],["path_set","a b?v=2"],["output_raw","text/xml","<a>~0a~09ü</a>~0a"]`),
		"raw, 0 bytes\n":                                 steps(`["output_raw","text/plain",""]`),
		"raw, 2 bytes\n00000000  ff 00 ":                 steps(`["output_raw","image/png","~ff~00"]`),
		"raw, 5 bytes\n\\u001b[2J\\u000d\n":              steps(`["output_raw","text/plain","~1b[2J~0d"]`),
		"type     application/json\noutput\n\"a\"\n":     steps(`["output","~22a~22"]`),
		"type     text/json\n":                           {"--plugin-config", `{"do":"header","name":"content-type","value":"text/json"}`},
		"request  PATCH http://127.0.0.1:1/in/a?k=1&b\n": {"--webhook", w.ID},
	} {
		var runs [2]client.DryRun
		for i, plugin := range []string{requestProbe, "request_probe"} {
			command := append([]string{"plugins", "test", plugin}, args...)
			clitest.Run(t, n.URL, command...).Want(t, 0, want)
			clitest.Run(t, n.URL, append(command, "-o", "json")...).Want(t, 0).JSON(t, &runs[i])
		}
		file, version := runs[0], runs[1]
		if file.OutputType != version.OutputType || file.OutputBase64 != version.OutputBase64 ||
			file.Decision == "output" && file.Request.BodyBase64+file.Request.Body != version.Request.BodyBase64+version.Request.Body {
			t.Errorf("%v: the file gives %+v, the version %+v", args, file.Request, version.Request)
		}
	}
}

func TestFileAndVersionGetKeyCustomerAndChannels(t *testing.T) {
	t.Parallel()
	n := servertest.Start(t)
	n.Pushed(t, "request_probe", "request_probe")
	flags := []string{"--ordering-key", "order-1", "--customer", "green", "--channels", "b2b,eu"}
	clitest.Run(t, n.URL, append([]string{"publish", "order.created", "--sample", "--id", "e"}, flags...)...).Want(t, 0)

	for key, want := range map[string]string{"ordering_key": "order-1", "customer": "green", "channels": "b2b,eu"} {
		config := `{"do":"get","import":"meta","key":"event.` + key + `"}`
		for _, plugin := range []string{requestProbe, "request_probe"} {
			for _, event := range [][]string{flags, {"--event-id", "e"}} {
				command := append([]string{"plugins", "test", plugin, "--plugin-config", config}, event...)
				clitest.Run(t, n.URL, command...).Want(t, 0, "output\n\""+want+"\"")
			}
		}
	}
}

func TestDroppedEventShowsNoRequest(t *testing.T) {
	s := clitest.Run(t, clitest.NoNode, "plugins", "test", requestProbe, "--plugin-config", `{"do":"return","code":2}`).Want(t, 0, "drop")
	if strings.Contains(s.Out, "receiver.example") {
		t.Error(s.Out)
	}
}

func TestCasesOfRequests(t *testing.T) {
	check := func(cases string) clitest.Result {
		return clitest.RunWithInput(t, clitest.NoNode, cases, "plugins", "test", requestProbe, "--cases", "-")
	}
	t.Run("the conformance kit passes", func(t *testing.T) {
		clitest.Run(t, clitest.NoNode, "plugins", "test", requestProbe, "--cases", "../../../../plugins/tck/request_cases.json").Want(t, 0, "ok ")
	})
	t.Run("differences are named", func(t *testing.T) {
		check(`[{"config":{"do":"request","code":1,"steps":[["output_raw","text/xml","<a/>"]]},
			"expect":{"method":"PUT","output":"<a/>","raw":"<b/>"}}]`).
			Want(t, 1, `method is "", expected "PUT"`, "expect it in raw or raw_base64", `raw is "<a/>", expected "<b/>"`)
	})
	t.Run("the attempt's time is not the event's", func(t *testing.T) {
		check(`[{"config":{"do":"attempt"},"expect":{"output":{"returned":1737023400000}}}]`).Want(t, 1, `output is {"returned":`)
	})
	t.Run("the time has the spellings of created_at", func(t *testing.T) {
		for _, at := range []string{"2025-01-16 10:30:00Z", "2025-01-16T11:30:00+0100", "2025-01-16 10:30 UTC"} {
			check(`[{"attempt_at":"`+at+`","config":{"do":"attempt"},"expect":{"output":{"returned":1737023400000}}}]`).
				Want(t, 0)
		}
	})
	t.Run("a wrong time is refused", func(t *testing.T) {
		check(`[{"attempt_at":"2025-01-16 10:30","expect":{"decision":"drop"}}]`).Want(t, 1, "has no time zone")
		check(`[{"attempt_at":"2025-01-16","expect":{"decision":"drop"}}]`).Want(t, 1, "attempt_at must be a time")
	})
}
