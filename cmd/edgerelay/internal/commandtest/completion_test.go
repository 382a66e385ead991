package commandtest_test

import (
	"slices"
	"strings"
	"testing"

	"github.com/omnisales/edgerelay/cmd/edgerelay/internal/cli/clitest"
	"github.com/omnisales/edgerelay/relay/server/servertest"
)

func completions(t *testing.T, words ...string) (names []string) {
	t.Helper()
	for line := range strings.Lines(clitest.Local(t, append([]string{"__complete"}, words...)...).Want(t, 0).Out) {
		name, _, _ := strings.Cut(strings.TrimSuffix(line, "\n"), "\t")
		names = append(names, name)
	}
	return names
}

func TestCompletion(t *testing.T) {
	for _, c := range []struct{ words, want string }{
		{"webhooks ro", "rotate-secret"},
		{"help webhooks ro", "rotate-secret"},
		{"bench-", ""},
		{"version --", "--help --help-all --output"},
		{"serve --conf", "--config"},
		{"version -o ", "text json"},
		{"version --output=j", "--output=json"},
		{"version -o = j", "json"}, // as bash splits the words
		{"serve --config ", ":files"},
		{"webhooks update w --no-", "--no-allow-encoded-slashes --no-active --no-paused --no-batch --no-ordered --no-auto-replay"},
		{"webhooks update w --paused --pa", ""},
		{"webhooks update w --clear tls,fil", "tls,filter"},
		{"completion zsh ", ""},
	} {
		if got := completions(t, strings.Split(c.words, " ")...); !slices.Equal(got, strings.Fields(c.want)) {
			t.Errorf("%q is completed by %q, want %q", c.words, got, c.want)
		}
	}
}

func TestCompletionOfWebhookNames(t *testing.T) {
	servertest.RunAlone(t, func(t *testing.T) {
		n := servertest.Start(t)
		for _, name := range []string{"shop", "shop-2", "other"} {
			n.Must(t, 201, "POST", "/api/webhooks", `{"name":"`+name+`","url":"http://127.0.0.1:1/","events":["*"]}`)
		}
		t.Setenv("EDGERELAY_SERVER", n.URL)
		if got := completions(t, "webhooks", "get", "s"); !slices.Equal(got, []string{"shop-2", "shop"}) {
			t.Errorf("the candidates are %q", got)
		}
	})
}
