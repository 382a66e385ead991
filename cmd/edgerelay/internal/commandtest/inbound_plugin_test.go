package commandtest_test

import (
	"os"
	"path/filepath"
	"testing"

	"github.com/omnisales/edgerelay/cmd/edgerelay/internal/cli/clitest"
	"github.com/omnisales/edgerelay/relay/server/servertest"
)

const split = `export default ({method, headers, query, body}, {config}) => {
  if (method === 'GET') return {response: {body: query.challenge + headers['x-end']}};
  console.log('splitting');
  return {events: [body, body].flat().map((data, id) => ({topic: config.topic ?? 'item', id, data}))};
}`

func writeFile(t *testing.T, name, text string) string {
	t.Helper()
	path := filepath.Join(t.TempDir(), name)
	if err := os.WriteFile(path, []byte(text), 0o600); err != nil {
		t.Fatal(err)
	}
	return path
}

// startWithPlugin returns a node whose endpoint shop has the plugin split.
func startWithPlugin(t *testing.T) *servertest.Node {
	t.Helper()
	n := servertest.Start(t)
	clitest.Run(t, n.URL, "plugins", "push", writeFile(t, "split.js", split)).Want(t, 0)
	run(t, n, `create shop --provider shopify --secret right --plugin split={"topic":"line"}`).Want(t, 0, "split")
	return n
}

func TestPluginIsShownWithItsEndpointAndRequests(t *testing.T) {
	servertest.Run(t, func(t *testing.T) {
		n := startWithPlugin(t)
		sendOrder(t, n, "right", 200)

		run(t, n, "list").Want(t, 0, "split", "shop.line", "and 1 more")
		clitest.Run(t, n.URL, "plugins", "get", "split").Want(t, 0, "inbound endpoint shop")
	})
}

func TestConfigStaysOnlyWithItsPlugin(t *testing.T) {
	servertest.Run(t, func(t *testing.T) {
		n := startWithPlugin(t)
		clitest.Run(t, n.URL, "plugins", "push", writeFile(t, "other.js", split)).Want(t, 0)

		run(t, n, "update shop --plugin split@1 -o json").Want(t, 0, `"name":"split@1","config":{"topic":"line"}`)
		run(t, n, "update shop --plugin other -o json").Want(t, 0, `"name":"other","config":null`)
		run(t, n, "update shop --clear plugin -o json").Want(t, 0, `"plugin":null`)
	})
}

func TestPluginIsTriedOnARequest(t *testing.T) {
	servertest.Run(t, func(t *testing.T) {
		n := startWithPlugin(t)
		list := writeFile(t, "list.json", `[{"id":820982911946154508},{}]`)

		run(t, n, "test shop").Want(t, 0, "shop.line", "splitting", "line_items")
		run(t, n, "test shop --plugin split@1={} --data @"+list).Want(t, 0, "events  4", "shop.item", "820982911946154508")
		run(t, n, "test shop --method get --query ?challenge=a%20b --header X-End:!").Want(t, 0, "no event", "\na b!\n")
		run(t, n, "get shop -o json").Want(t, 0, `"last_request":null`)
	})
}

func TestFileIsTriedWithTheConfigOfTheEndpoint(t *testing.T) {
	servertest.Run(t, func(t *testing.T) {
		n := startWithPlugin(t)
		next := writeFile(t, "split.ts", "export default (_: unknown, ctx: any) => { throw Error('no ' + ctx.config.topic) }")

		run(t, n, "test shop --plugin "+next).Want(t, 1, "plugin failed", "no line", "x-shopify-topic")
		run(t, n, "test shop --plugin "+writeFile(t, "empty.js", "")).Want(t, 2, "is empty")
	})
}

func TestKeptRequestIsRetriedAfterThePluginIsCorrected(t *testing.T) {
	servertest.Run(t, func(t *testing.T) {
		n := startWithPlugin(t)
		broken := writeFile(t, "broken.js", "export default ({body}) => { body.a.b }")
		clitest.Run(t, n.URL, "plugins", "push", broken).Want(t, 0)

		run(t, n, "update shop --plugin broken --strict").Want(t, 1, "TypeError", "Nothing was saved")
		run(t, n, "update shop --plugin broken").Want(t, 0, "TypeError")
		run(t, n, "update shop --on-error refuse").Want(t, 0, "refuse")
		sendOrder(t, n, "right", 503)
		run(t, n, "update shop --on-error keep").Want(t, 0, "keep")
		sendOrder(t, n, "right", 200)

		run(t, n, "list").Want(t, 0, "kept requests: 1")
		run(t, n, "test shop --kept").Want(t, 1, "x-shopify-webhook-id")
		run(t, n, "retry shop").Want(t, 1, "failed again", "broken@1 threw TypeError")
		run(t, n, "update shop --plugin split -o json").Want(t, 0, `"on_error":"keep"`)
		run(t, n, "retry shop").Want(t, 0, "retried 1 request, and stored 2 new events")
		run(t, n, "retry shop").Want(t, 0, "keeps no requests")
	})
}
