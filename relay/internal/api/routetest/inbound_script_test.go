package routetest_test

import (
	"strings"
	"testing"

	"github.com/omnisales/edgerelay/relay/server/servertest"
)

func TestInboundScriptNeverPassesOnWhatItHasDeleted(t *testing.T) {
	servertest.Run(t, func(t *testing.T) {
		n := servertest.Start(t)
		n.AddShop(t)

		const masked = `"data":{"n":1}`
		for result, want := range map[string]string{
			`undefined`:                            masked,
			`{}`:                                   masked,
			`{response: {body: 'ok'}}`:             masked,
			`{events: [{data: {}}, {topic: 'a'}]}`: masked,
			`Promise.resolve({events: [{id: 1}]})`: masked,
			`{events: [{data: body.typo}]}`:        "events[0].data is undefined",
			`{events: [{data: body}]}`:             masked,
			`{events: [{get data() {}}]}`:          "events[0].data is undefined",
			`{events: [null]}`:                     "events[0] must be an object",
			`{body: 'ok'}`:                         "only events and response",
			`null`:                                 "return {events: []}",
			`[]`:                                   "only events and response",
		} {
			answer := n.Must(t, 200, "POST", "/api/inbound/shop/test", `{"request":{"body":{"email":"ada@","n":1}},`+
				`"source":"export default ({body}) => { delete body.email; return `+result+` }"}`).Raw
			wantParts(t, answer, want)

			_, events, _ := strings.Cut(answer, `"events":`)
			wantParts(t, events, "!ada@")
		}
	})
}
