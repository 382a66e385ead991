package applycmd

import (
	"cmp"
	"strings"
	"testing"
)

func expandText(text string) (string, *variables, error) {
	v := &variables{stored: func() (secrets, error) { return nil, nil }}
	value, err := v.expand(use{text: text}, place{"a.yaml", 1})
	return value, v, cmp.Or(err, v.check())
}

func TestDefaultsWorkAsInCompose(t *testing.T) {
	t.Setenv("SET", "value")
	t.Setenv("EMPTY", "")
	t.Setenv("DOLLAR", "${SET}")

	for text, want := range map[string]string{
		"${SET:-a}": "value", "${EMPTY:-a}": "a", "${UNSET:-}": "", "${UNSET:-a}-${UNSET:-b}}": "a-b}",
		"${UNSET:-http://a:1/?b:-c}": "http://a:1/?b:-c", "${UNSET:-${EMPTY:-${SET}}/a}": "value/a",
		"${SET:-${UNSET}}": "value", "${SET:-{body}}": "value", "${UNSET:-{id}.{body}}": "{id}.{body}",
		"$${SET:-a}": "${SET:-a}", "${DOLLAR:-a}": "${SET}", "${SET:?a}": "value", "pa$$word": "pa$$word",
	} {
		if got, _, err := expandText(text); got != want || err != nil {
			t.Errorf("%s is %q, %v", text, got, err)
		}
	}

	const forms = "${NAME:-default}"
	for text, want := range map[string]string{
		"${EMPTY:?see the vault}": "see the vault", "${EMPTY:-${UNSET}}": "UNSET", "${file:${SET}}": "can't contain",
		"${API-KEY}": forms, "${SET:+a}": forms, "${SET:a}": forms, "${SET:-a": forms, "${{ secrets.A }}": forms,
	} {
		if _, _, err := expandText(text); err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("%s: %v", text, err)
		}
	}
}

func FuzzExpansionShowsNoValue(f *testing.F) {
	const secret = "\x01"
	f.Setenv("A", secret)
	for _, text := range []string{"a${A}", "${B:-{${A:-}}}$${", "${B:?${A}}", strings.Repeat("${B:-", 30)} {
		f.Add(text)
	}

	f.Fuzz(func(t *testing.T, text string) {
		if strings.Contains(text, "file:") || strings.Contains(text, secret) {
			return
		}
		if got, _, err := expandText(escape(text)); got != text || err != nil {
			t.Errorf("the escaped text is read as %q, %v", got, err)
		}

		_, v, err := expandText(text)
		if err != nil && strings.Contains(err.Error(), secret) {
			t.Error(err)
		}
		for _, e := range v.expanded[""] {
			if strings.Contains(e.shown, secret) {
				t.Errorf("it is shown as %q", e.shown)
			}
		}
	})
}
