package webhooks

import (
	"reflect"
	"slices"
	"testing"

	"github.com/omnisales/edgerelay/relay"
	"github.com/omnisales/edgerelay/relay/webhooks/setting"
)

// The compiler can't check this, because parts are found by their JSON names.
func TestStoredObjectsHaveExactlyTheDeclaredParts(t *testing.T) {
	for name, field := range setting.Parts(&relay.Webhook{}) {
		s, _ := setting.Find(name)
		isRead := s.Plain || slices.Contains([]string{"rate_limit", "batch", "latest_only"}, name) // by readParts
		if !isRead || field.Kind() != reflect.Pointer {
			continue
		}

		var stored []string
		for key := range setting.Parts(reflect.New(field.Type().Elem()).Interface()) {
			stored = append(stored, name+"."+key)
		}
		slices.Sort(stored)

		declared := slices.DeleteFunc(fieldsOf(name), func(path string) bool { return path[len(path)-1] == '*' })
		if !slices.Equal(stored, declared) {
			t.Errorf("relay.Webhook stores %v, but webhook_settings.yaml declares %v", stored, declared)
		}
	}
}

func TestObjectIsStoredWithItsDefaultsAndShownInFull(t *testing.T) {
	var b *relay.Batch
	if err := readObject([]byte(`{"max_wait_ms":0,"format":"array","body":null}`), "batch", &b); err != nil {
		t.Fatal(err)
	}
	if want := (relay.Batch{MaxEvents: 100, MaxBytes: 102400}); *b != want {
		t.Errorf("stored %+v, want %+v", *b, want)
	}

	const want = `{"max_events":100,"max_bytes":102400,"max_wait_ms":0,"format":"array","body":"","path":"",` +
		`"item_success":"","item_give_up":""}`
	if shown := string(showObject("batch", b)); shown != want {
		t.Errorf("shown as %s", shown)
	}
}
