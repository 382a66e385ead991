package applycmd

import (
	"bytes"
	"encoding/json"
	"regexp"
	"strings"
	"testing"

	"github.com/omnisales/edgerelay/relay/events/canonical"
)

func readYAML(text []byte) (*configuration, error) {
	c := newConfiguration()
	return c, c.addYAML("a.yaml", text, &variables{stored: func() (secrets, error) { return nil, nil }})
}

func FuzzWrittenTextIsReadBack(f *testing.F) {
	for _, s := range []string{
		"", "no", "~", "1e999", "0x1", "2025-01-16", "$${a}${", "<<", "\ta\n b", "a\n\n", "a\n  - b", "a\u2028b", "\x00",
		"a\ncolor: #0055cc", "a: b", "[a", "\ufeff", `CORP\udo`, `\\ud800`,
	} {
		f.Add(s)
	}
	f.Fuzz(func(t *testing.T, s string) {
		item := strings.ReplaceAll(`{"sample":{S:[S],"numbers ":[1e+21,-0.5,12345678901234567890123]},"description":S}`,
			"S", string(canonical.AppendString(nil, s)))
		if s == "numbers " {
			return
		}
		node, err := unedited("", []byte("["+item+","+item+"]"))
		if err != nil {
			t.Fatal(err)
		}
		text, err := encodeSection("event_types", node)
		if err != nil {
			t.Fatal(err)
		}
		c, err := readYAML(text)
		if err != nil || string(c.lists["event_types"][0]) != item {
			t.Fatalf("%s was written as\n%s\nand read as %s: %v", item, text, c.lists, err)
		}
	})
}

func FuzzFileGivesJSONOrALine(f *testing.F) {
	f.Add([]byte("x-a: &a {ordered: yes}\nwebhooks:\n- <<: [*a]\n  name: ${A}\n  events: [1, {a: b}]\n---\nsettings: {retry: 1.5}"))
	f.Add([]byte("event_types:\n- name: [\n"))
	located := regexp.MustCompile(`^a\.yaml:\d+: `)
	f.Fuzz(func(t *testing.T, text []byte) {
		c, err := readYAML(bytes.ReplaceAll(text, []byte("file"), nil)) // no file of this machine is read
		if err == nil {
			_, err = json.Marshal([]any{c.settings, c.lists})
		}
		if err != nil && !located.MatchString(err.Error()) {
			t.Fatal(err)
		}
	})
}

func TestMisleadingYAMLIsRefusedWithItsCause(t *testing.T) {
	for entry, want := range map[string]string{
		"name:\u00a0Books":            "2: replace the no-break",
		"name:\u00a0Books\n  url: a":  "U+00A0",
		"name: a\n\u00a0\u00a0url: a": "3: replace the no-break",
		"secret\u200b: hunter2":       "U+200B",
		"secret: hunter2\u00a0":       "U+00A0",
		"secret: “hunter2”":           "typographic quotes",
		"secret: #hunter2":            "# starts a comment",
		"secret: &hunter2":            "starts with &",
		"secret: !!hunter2":           "starts with !",
		"secret: *hunter2":            "single quotes",
	} {
		_, err := readYAML([]byte("webhooks:\n- " + entry + "\n"))
		if err == nil || !strings.Contains(err.Error(), want) || strings.Contains(err.Error(), "hunter2") {
			t.Errorf("%q: %v, want %s", entry, err, want)
		}
	}
}

func TestYAMLThatMayBeMeantGetsAtMostAWarning(t *testing.T) {
	for entry, warnings := range map[string]int{
		"name: Shop #2":           1,
		"name: “Books”":           1,
		"name: Books # a comment": 0,
		"name: 10\u00a0kg":        0,
		"secret: '“a” #b\u00a0'":  0,
		"secret: # none":          0,
	} {
		vars := &variables{}
		err := newConfiguration().addYAML("a.yaml", []byte("webhooks:\n- "+entry+"\n"), vars)
		if err != nil || len(vars.noticed) != warnings {
			t.Errorf("%q: %v, %v", entry, vars.noticed, err)
		}
	}
}
