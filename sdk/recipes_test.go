package sdk_test

import (
	"os"
	"regexp"
	"strings"
	"testing"

	"github.com/omnisales/edgerelay/sdk"
)

// The code of each recipe in the manual is part of the example that the recipe's commands start from.
func TestRecipesQuoteTheirExamples(t *testing.T) {
	page, err := os.ReadFile("../relay/docs/recipes.md")
	if err != nil {
		t.Fatal(err)
	}
	unindent := func(code string) string { return regexp.MustCompile(`(?m)^ +`).ReplaceAllString(code, "") }
	scripts := map[string]string{}
	for _, e := range sdk.Examples() {
		scripts[e.Name] = unindent(e.Text)
	}
	recipes := regexp.MustCompile("(?s)plugins new \\S+ --example (\\S+).*?```js\n(.*?)```").FindAllStringSubmatch(string(page), -1)
	if blocks := strings.Count(string(page), "```js"); blocks == 0 || blocks != len(recipes) {
		t.Fatalf("%d blocks of code, %d recipes", blocks, len(recipes))
	}
	for _, recipe := range recipes {
		for piece := range strings.SplitSeq(unindent(recipe[2]), "// …\n") {
			if !strings.Contains(scripts[recipe[1]], piece) {
				t.Errorf("the example %s doesn't have\n%s", recipe[1], piece)
			}
		}
	}
}
