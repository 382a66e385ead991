package openapi

import (
	"strings"
	"testing"
)

func TestSettingMustSayWhoMaySeeIt(t *testing.T) {
	for _, customers := range []any{nil, "", "all", true} {
		doc, err := readFiles()
		if err != nil {
			t.Fatal(err)
		}

		added := new(Object).Set("type", "boolean").Set("x-customers", customers)
		doc.At("components", "schemas", "Settings", "properties").Set("compress", added)

		_, err = readSettings(doc)
		if err == nil || !strings.Contains(err.Error(), "compress doesn't say who may see it") {
			t.Errorf("with x-customers %v: %v", customers, err)
		}
	}
}
