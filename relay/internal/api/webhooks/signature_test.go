package webhooks

import (
	"testing"

	"github.com/omnisales/edgerelay/relay"
)

func TestOnlyAStoredSignatureMayRepeatTheBody(t *testing.T) {
	twice := []byte(`{"content":"{body}.{body}","headers":{"X-S":"{signature}"}}`)
	for _, was := range []*relay.Signature{nil, {Content: "{body}"}} {
		if _, _, _, err := ReadSignature(twice, was); err == nil {
			t.Errorf("accepted in place of %+v", was)
		}
	}
	if _, _, _, err := ReadSignature(twice, &relay.Signature{Content: "{body}.{body}"}); err != nil {
		t.Errorf("the stored signature can't be sent back: %v", err)
	}
}
