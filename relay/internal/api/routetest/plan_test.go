package routetest_test

import (
	"strings"
	"testing"

	"github.com/omnisales/edgerelay/relay/server/servertest"
	"github.com/omnisales/edgerelay/sdk/client"
)

// The tests of `edgerelay apply` cover the rules of a plan.
func TestPlanIsEmptyAfterItsStepWasMade(t *testing.T) {
	servertest.Run(t, func(t *testing.T) {
		const configuration = `{"webhooks":[{"name":"a","url":"http://127.0.0.1:1/","events":["*"],"retry":{"preset":"1h"}}]}`
		n, plan := servertest.Start(t), client.Plan{}
		n.Must(t, 200, "POST", "/api/plan", configuration).Into(t, &plan)
		n.Must(t, 201, "POST", "/api/webhooks", string(plan.Steps[0].Body))
		if n.Must(t, 200, "POST", "/api/plan", configuration).Into(t, &plan); len(plan.Steps) > 0 {
			t.Errorf("steps: %+v", plan.Steps)
		}
	})
}

func TestPlanNamesTheInvalidField(t *testing.T) {
	servertest.Run(t, func(t *testing.T) {
		n := servertest.Start(t)
		for field, body := range map[string]string{
			"settings":            `{"settings":[]}`,
			"settings.user_agent": `{"settings":{"user_agent":1}}`,
			"event_types":         `{"event_types":{}}`,
			"event_types[0].name": `{"event_types":[{}]}`,
			"plugins[0]":          `{"plugins":[{"name":"a"}]}`,
			"plugins[0].module":   `{"plugins":[{"name":"a","module":"AAAA"}]}`,
			"webhooks[10000]":     `{"webhooks":[` + strings.Repeat("{},", 10_000) + `{}]}`,
		} {
			if e := n.Must(t, 400, "POST", "/api/plan", body).Body.Error; e.Field != field {
				t.Errorf("%+v, want the field %s", e, field)
			}
		}
	})
}
