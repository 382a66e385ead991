package client

import (
	"slices"
	"testing"
)

func TestEraseEventsFollowsTheCursorAndAddsUp(t *testing.T) {
	const counts = `{"success":true,"data":{"events":2,"by_event":{"a":2},"by_field":{"email":2},` +
		`"other_fields":{"id":1},"deliveries":[{"webhook_id":"w","waiting":1,"failed":2}],"next_cursor":`
	cl, s := scripted(t, answer(200, counts+`"c"}}`), answer(200, counts+`null}}`))

	var progress []int
	opt := EraseOptions{Field: "email", DryRun: true, Progress: func(n int) { progress = append(progress, n) }}
	e, err := cl.EraseEvents(t.Context(), "x", opt)
	if err != nil {
		t.Fatal(err)
	}

	if e.Events != 4 || e.ByEvent["a"] != 4 || e.ByField["email"] != 4 || !slices.Equal(progress, []int{2}) {
		t.Errorf("got %+v after %v", e, progress)
	}
	cancelled := []CancelledDeliveries{{WebhookID: "w", Waiting: 2, Failed: 4}}
	if e.OtherFields["id"] != 2 || !slices.Equal(e.Deliveries, cancelled) {
		t.Errorf("got %+v", e)
	}
	if got := s.got[1].body; got != `{"ref":"x","field":"email","dry_run":true,"cursor":"c"}` {
		t.Errorf("the second request is %s", got)
	}
}

func TestFindEventsWarnsOnceWithoutResults(t *testing.T) {
	const empty = `{"success":true,"data":[],"warnings":[{"code":"references_missing","message":"m"}],"next_cursor":`
	cl, s := scripted(t, answer(200, empty+`"c"}`), answer(200, empty+`null}`))

	warnings := 0
	err := drain(cl.FindEvents(t.Context(), "x", EventFilter{Event: "a"}, func(Warning) { warnings++ }))
	if err != nil || warnings != 1 {
		t.Errorf("%d warnings, %v", warnings, err)
	}
	if got := s.got[1].query; got != "cursor=c&event=a&limit=100&ref=x" {
		t.Errorf("the second request has %s", got)
	}
}
