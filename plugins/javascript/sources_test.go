package javascript

import (
	"strings"
	"testing"
)

func TestPlacesOfABundleAreTranslated(t *testing.T) {
	bundle := "helper()\n" + SourceComment("node_modules/a/a.js", 70) + "a()\nb()\n" +
		SourceComment("my shop.ts", 3) + "c()"
	sources := ReadSources([]byte(bundle))

	for text, want := range map[string]string{
		"at transform.js:1:5":                        "at transform.js:1:5",
		"at transform.js:4:1, from transform.js:6:2": "at node_modules/a/a.js:71, from my shop.ts:3:2",
		"cut at transform.js:4…":                     "cut at transform.js:4…",
	} {
		if got := sources.Translate(text); got != want {
			t.Errorf("%q became %q, want %q", text, got, want)
		}
	}
}

// Whatever precedes a source comment, and whatever a file is called, the comment is one line and is found.
func FuzzSources(f *testing.F) {
	f.Add("//# source a.js:99999999999999999999\r\n//# source :1", "a\nb:7")
	f.Fuzz(func(t *testing.T, before, file string) {
		file = "x" + file[:min(len(file), 200)]
		sources := ReadSources([]byte(before + "\n" + SourceComment(file, 5)))
		sources.Translate(before)

		last := sources[len(sources)-1]
		if last.line != 5 || last.start != strings.Count(before, "\n")+3 {
			t.Errorf("%+v", last)
		}
	})
}

func TestLargestImportsAreSummedByPackage(t *testing.T) {
	part := func(file string, kilobytes int) string {
		comment := SourceComment(file, 1)
		return comment + strings.Repeat("x", kilobytes<<10-len(comment)-1) + "\n"
	}
	bundle := part("node_modules/zod/a.js", 3) + part("table.csv", 5) + part("node_modules/zod/lib/b.js", 3) +
		part("node_modules/.pnpm/a@1/node_modules/@shop/money/a.js", 4) +
		part("a.js", 2) + part("b.js", 2) + part("c.js", 1)

	const want = "too large. The largest parts of the script are " +
		"zod (6 KB), table.csv (5 KB), @shop/money (4 KB), a.js (2 KB), b.js (2 KB)"
	if got := WithLargestImports("too large", []byte(bundle)); got != want {
		t.Error(got)
	}
	if got := WithLargestImports("too large", []byte("f()")); got != "too large" {
		t.Errorf("without imports: %s", got)
	}
}
