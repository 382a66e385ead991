package commandtest_test

import (
	"maps"
	"testing"

	"github.com/omnisales/edgerelay/cmd/edgerelay/internal/cli/clitest"
	"github.com/omnisales/edgerelay/relay/server/servertest"
)

// tagScript returns a plugin for requests, which would fail with an event. Its events have the config as their data.
func tagScript(topic string) string {
	return "export default ({headers}, ctx) =>\n" +
		"({events: [{topic: '" + topic + "', id: headers['x-shopify-webhook-id'], data: ctx.config}]})\n"
}

func shopWithPlugin(plugin string) files {
	return shopWith("secret: signing-key", "plugin: "+plugin).and("plugins/tag.js", tagScript("first"))
}

func tryShop(t *testing.T, n *servertest.Node) clitest.Result {
	t.Helper()
	return clitest.Run(t, n.URL, "inbound", "test", "shop")
}

func TestEndpointIsCreatedAfterItsPlugin(t *testing.T) {
	servertest.Run(t, func(t *testing.T) {
		n := servertest.Start(t)
		f := shopWithPlugin("{name: tag, config: {key: old-password}}")
		writesNothing(t, n, func() { lacks(t, apply(t, n, f, "--dry-run", "-o", "json").Want(t, 4), "-password") })

		lacks(t, apply(t, n, f).Want(t, 0, "Made 2 changes"), "warning")
		writesNothing(t, n, func() { apply(t, n, f).Want(t, 0, noChanges) })

		changed := apply(t, n, shopWithPlugin("{name: tag, config: {key: new-password}}"))
		lacks(t, changed.Want(t, 0, "~ plugin.config"), "-password")
		tryShop(t, n).Want(t, 0, "shop.first", "new-password")
	})
}

func TestPluginIsPrunedOnlyAfterItsEndpointLetsGo(t *testing.T) {
	servertest.Run(t, func(t *testing.T) {
		n := servertest.Start(t)
		rest := files{"a.yaml": "webhooks: []", "plugins/other.js": script("")}

		for inbound, want := range map[string]string{shop: "- plugin.name", "inbound: []": "deleted inbound endpoint"} {
			apply(t, n, shopWithPlugin("{name: tag}")).Want(t, 0)
			apply(t, n, rest, "--prune").Want(t, 0, `the inbound endpoint "shop" uses it`)
			apply(t, n, rest.and("in.yaml", inbound), "--prune").Want(t, 0, want, "deleted plugin tag")
		}
	})
}

func TestExportCopiesThePluginOfAnEndpointWithoutItsSecrets(t *testing.T) {
	servertest.RunAlone(t, func(t *testing.T) {
		from, to := servertest.Start(t), servertest.Start(t)
		const plugin = "{name: tag@1, config: {z: [], key: a-password, id: 820982911946154508, none: null}}"
		apply(t, from, shopWithPlugin(plugin).and("plugins/tag@1.js", tagScript("pinned"))).Want(t, 0)

		f := export(t, from)
		must(t, validate(t, f["inbound.yaml"]))
		lacks(t, clitest.Result{Out: f["inbound.yaml"]}, "a-password")
		apply(t, from, f, "--prune").Want(t, 0, noChanges)

		moved := f.and("inbound.yaml", servertest.Swap(t, f["inbound.yaml"], "tag@1", "other"))
		apply(t, from, moved).Want(t, 1, "set these environment variables", "INBOUND_SHOP_TAG_KEY")

		t.Setenv("INBOUND_SHOP_SECRET", "another")
		t.Setenv("INBOUND_SHOP_TAG_KEY", "b-password")
		apply(t, to, f).Want(t, 0)
		tryShop(t, to).Want(t, 0, "shop.pinned", "b-password", "820982911946154508")
		if again := export(t, to); !maps.Equal(f, again) {
			t.Errorf("the copy has\n%s", again["inbound.yaml"])
		}
	})
}

func TestNumberedFileReachesOnlyTheEndpointThatNamesIt(t *testing.T) {
	servertest.Run(t, func(t *testing.T) {
		n := servertest.Start(t)
		f := shopWithPlugin("{name: tag, config: {shop: berlin}}")
		apply(t, n, f).Want(t, 0)

		const file = "plugins/tag@7.js"
		apply(t, n, files{file: tagScript("seventh")}).Want(t, 1, `the inbound endpoint "shop" names no version`)
		apply(t, n, f.and(file, tagScript("seventh"))).Want(t, 0, "pinned inbound endpoint shop")
		tryShop(t, n).Want(t, 0, "shop.first", "berlin")

		f = shopWithPlugin("{name: tag@7}").and(file, tagScript("seventh"))
		apply(t, n, f).Want(t, 0, `+ plugin.name: "tag@2"`)
		apply(t, n, f).Want(t, 0, noChanges)
		tryShop(t, n).Want(t, 0, "shop.seventh")

		apply(t, n, shopWithPlugin("{name: tag@2}")).Want(t, 1, "in.yaml:5: there is no file for tag@2")
	})
}

func TestTrialStopsAChangeThatBreaksAWorkingEndpoint(t *testing.T) {
	servertest.Run(t, func(t *testing.T) {
		n := servertest.Start(t)
		const needsTopic = "export default (_, ctx) => ({events: [{topic: ctx.config.topic.trim()}]})"
		with := shopWithPlugin("{name: tag, config: {topic: a}}").and("plugins/tag.js", needsTopic)
		without := shopWithPlugin("{name: tag}").and("plugins/tag.js", needsTopic)

		apply(t, n, without).Want(t, 0, "failed its test", "`edgerelay inbound test shop`")
		apply(t, n, with).Want(t, 0)
		apply(t, n, files{"plugins/tag.js": "export default () => ({event: []})"}).Want(t, 1, "tag.js: ", "failed its test")
		apply(t, n, without).Want(t, 1, "in.yaml:5: ", "failed its test")
		apply(t, n, without, "--skip-trials").Want(t, 0)
		apply(t, n, without).Want(t, 0, noChanges)
	})
}

func TestUnusedPluginMayExpectRequests(t *testing.T) {
	servertest.Run(t, func(t *testing.T) {
		apply(t, servertest.Start(t), files{"plugins/tag.js": tagScript("a")}).Want(t, 0, "created plugin tag")
	})
}
