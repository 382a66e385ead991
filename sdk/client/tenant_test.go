package client

import (
	"strings"
	"testing"
)

func TestFormerNamesStillSelectTheTenant(t *testing.T) {
	c, s := scriptedWith(t, Options{Store: "acme"}, answer(201, `{"success":true,"data":{}}`))
	if _, err := c.CreateKey(t.Context(), NewKey{Store: "eu"}); err != nil {
		t.Fatal(err)
	}

	got := s.got[0]
	if got.header.Get("Edgerelay-Store") != "acme" || !strings.Contains(got.body, `"store":"eu"`) {
		t.Errorf("the request is %+v", got)
	}
}

func TestStatusFailedIsSentAsOlderNodesKnowIt(t *testing.T) {
	empty := answer(200, `{"success":true,"data":[]}`)
	c, s := scripted(t, empty, empty)
	if err := drain(c.FindAllFailures(t.Context(), FailureFilter{Status: "failed"})); err != nil {
		t.Fatal(err)
	}
	if err := drain(c.ListEvents(t.Context(), EventFilter{Status: "failed"})); err != nil {
		t.Fatal(err)
	}

	for _, got := range s.got {
		if !strings.Contains(got.query, "status=dead") {
			t.Errorf("%s has the query %s", got.path, got.query)
		}
	}
}
